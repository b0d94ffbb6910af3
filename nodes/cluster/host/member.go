package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"faultlab/nodes"
)

const memberName = "member"

// member is the content of the file that records which node a data folder belongs to.
type member struct {
	Format int      `json:"format"`
	ID     nodes.ID `json:"id"`
	Boots  uint64   `json:"boots"`

	Checksum uint32 `json:"checksum,omitempty"` // of Format and ID; earlier releases wrote none
}

func (m member) checksum() uint32 { return crc32.ChecksumIEEE(fmt.Append(nil, m.Format, " ", m.ID)) }

// parseMember returns the content of the member file. It takes a corrupt file to belong to id: the file only guards against
// an operator's mistake, and the logs detect their own corruption.
func parseMember(text []byte, id nodes.ID) member {
	m := member{Format: 1, ID: id}
	if err := json.Unmarshal(text, &m); err != nil || m.Checksum != 0 && m.Checksum != m.checksum() {
		return member{Format: 1, ID: id}
	}
	return m
}

// recordBoot records a boot of a node in its folder, and returns the kind of boot.
func recordBoot(dir string, id nodes.ID, word string) (boot nodes.Boot, err error) {
	text, err := os.ReadFile(filepath.Join(dir, memberName))
	used := err == nil
	if !used && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("host: %w", err)
	}
	m := parseMember(text, id)
	if m.Format != 1 {
		return 0, fmt.Errorf("host: %s has an unknown format", filepath.Join(dir, memberName))
	}
	if m.ID != id {
		return 0, fmt.Errorf("host: the folder %s belongs to %s, not to %s", dir, m.ID, id)
	}
	switch word {
	case "":
		if used {
			boot = nodes.Restart
		}
	case nodes.New.String():
		boot = nodes.New
	case nodes.Restart.String():
		boot = nodes.Restart
	case nodes.Replaced.String():
		boot = nodes.Replaced
	default:
		return 0, fmt.Errorf("host: invalid boot %q: use new, restart or replaced", word)
	}
	m.Boots++
	m.Checksum = m.checksum()
	text, err = json.Marshal(m)
	if err == nil {
		err = writeWhole(filepath.Join(dir, memberName), append(text, '\n'))
	}
	if err == nil {
		err = syncDir(dir)
	}
	if err != nil {
		return 0, fmt.Errorf("host: %w", err)
	}
	return boot, nil
}
