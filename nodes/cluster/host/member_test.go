package host

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"faultlab/nodes"
)

// bootWith boots the node a1 in a folder whose member file has the given text.
func bootWith(t *testing.T, text []byte) (boot nodes.Boot, written []byte, err error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), memberName)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	boot, err = recordBoot(filepath.Dir(path), "a1", "")
	written, _ = os.ReadFile(path)
	return boot, written, err
}

func TestNodeRestartsWithACorruptMemberFile(t *testing.T) {
	_, intact, err := bootWith(t, []byte(`{"format":1,"id":"a1","boots":1}`))
	if err != nil {
		t.Fatal(err)
	}
	for i := range intact {
		flipped := slices.Clone(intact)
		flipped[i] ^= 2
		for _, text := range [][]byte{intact[:i], flipped} {
			boot, written, err := bootWith(t, text)
			if err != nil || boot != nodes.Restart || parseMember(written, "b1").ID != "a1" {
				t.Errorf("%q: boot %v, new file %q, error %v", text, boot, written, err)
			}
		}
	}
}

func TestNodeRefusesAnIntactMemberFileOfAnotherNodeOrFormat(t *testing.T) {
	for _, text := range []string{`{"format":1,"id":"b1"}`, `{"format":2,"id":"a1"}`} {
		if _, _, err := bootWith(t, []byte(text)); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
