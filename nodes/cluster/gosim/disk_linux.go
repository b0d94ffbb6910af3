//go:build amd64 || arm64

package gosim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/vfs"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/words"
)

// maxLoggedLosses is the number of files and directory entries that the log lists for one power loss.
const maxLoggedLosses = 100

// A fileSystem is the disk of a machine.
type fileSystem struct {
	*vfs.FS
	machine *machine
	losses  *rand.Rand
}

func newDisk(m *machine) (disk, error) {
	mode, err := crashfs.ParseMode(m.cluster.spec.DiskModel)
	if err != nil {
		return nil, err
	}
	mounts, err := m.mounts()
	if err != nil {
		return nil, err
	}
	config := vfs.Config{Mode: mode, Rand: m.generator("disk"), Mounts: mounts, Faulted: func() { m.diskFaulted = true }}
	if root := m.service.Root; root != nil {
		config.Root, config.Owner = root.dir, m.mountOwner
	}
	if m.cluster.options.Receive != nil {
		config.Sink, config.OpenSink = SinkFile, m.openSink
	}
	fs, err := vfs.New(m.Machine, config)
	return &fileSystem{fs, m, m.generator("power loss")}, err
}

func (f *fileSystem) logf(format string, args ...any) {
	f.machine.cluster.log(f.machine.member.ID, fmt.Sprintf(format, args...))
}

func (f *fileSystem) powerLoss(dropAll bool) (discarded bool) {
	random := f.losses
	if random.IntN(2) == 0 || dropAll {
		random = nil // nothing unsynced has reached the disk
	}
	losses := f.PowerLoss(random)
	f.logf("%schanges to %d files or directory entries were lost", tracetext.PowerLossNote, len(losses))
	for _, l := range losses[:min(len(losses), maxLoggedLosses)] {
		f.logf("%s%s", tracetext.PowerLossNote, l)
	}
	return len(losses) > 0
}

func (f *fileSystem) corrupt(d nodes.Damage) {
	random := rand.New(nodes.Generator(d.Seed, "damage to "+string(f.machine.member.ID)))
	var description string
	switch how := crashfs.CorruptionNamed(string(d.Form)); {
	case d.Form == nodes.Rollback:
		description = f.Rollback(random)
	case d.ByFile:
		description = f.CorruptFile(how, random)
	default:
		classOf := func(string) string { return "" }
		if d.ByClass {
			classOf = words.PathPattern
		}
		description = f.Corrupt(how, classOf, random)
	}
	if description == "" {
		description = "the service has written no data that could be corrupted"
	} else if f.machine.diskFaulted = true; f.machine.Traced != nil {
		file, what, _ := strings.Cut(description, ": ")
		f.machine.Traced.Changed(file, fmt.Sprintf("%s%s: %s", tracetext.Damaged, d.Form, what))
	}
	f.logf("%s: %s", d.Form, description)
}

func (f *fileSystem) impair(d nodes.Damage, sign int) {
	switch d.Form {
	case nodes.Full:
		f.AddFaults(vfs.Faults{Full: sign})
	case nodes.FailedFsync:
		f.AddFaults(vfs.Faults{FailedSync: sign})
	default:
		f.AddFaults(vfs.Faults{Slow: d.Delay * time.Duration(sign)})
	}
}

func (f *fileSystem) copyFrom(source disk, from, to string) error {
	tree, err := source.(*fileSystem).Export(from, maxSourceBytes)
	if err != nil {
		return err
	}
	return f.Import(to, tree)
}

func (f *fileSystem) readDir(name string) map[string]os.FileMode { return f.ReadDir(name) }

func (f *fileSystem) wipe() error                               { return f.Format() }
func (f *fileSystem) sync()                                     { f.Sync() }
func (f *fileSystem) save(to *os.Root, dir string) (int, error) { return f.Save(to, dir) }

func (f *fileSystem) bindSocket(c *kernel.Call, path string, socket any) error {
	return f.BindSocket(c, path, socket)
}

func (f *fileSystem) findSocket(c *kernel.Call, path string) (any, error) {
	return f.FindSocket(c, path)
}
