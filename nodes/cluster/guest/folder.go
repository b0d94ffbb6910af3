package guest

import (
	"fmt"
	"path"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/internal/unsynced"
	"faultlab/nodes"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/pack"
)

const (
	logName = "files"
	// snapshotMin is the least number of bytes written to the log before a snapshot replaces it.
	snapshotMin = 1 << 20
	// lossesMax is the maximum number of lost changes that are listed in a node's log output after a power loss.
	lossesMax = 8
)

// A folder is a program's file system, which follows the crash-consistency model of package crashfs.
//
// Every operation, fsync included, is a record in one log of the node's disk, and each boot replays that log. So the
// simulator's disk supplies the latency of fsync and the faults. A program does not wait for an fsync (only its messages
// do), so a power loss cuts the log before an fsync that had not completed. The next boot then appends a record that
// makes the model drop unsynced changes.
type folder struct {
	*crashfs.Memory
	mode crashfs.Mode
	env  nodes.Env // the simulator's, which is the same value in every call
	disk simulatedDisk

	trace *fileTrace // nil unless the run is traced

	outages  uint64 // the power losses that the log accounts for
	snapshot int    // the size of the log's snapshot, in bytes
	since    int    // the size of the log's records, in bytes

	syncFailed bool // an fsync has returned EIO to this process
	ended      bool // the process is dead, so env may not be used
}

// simulatedDisk is the disk of package sim.
type simulatedDisk interface {
	nodes.Disk
	Outages() uint64
	DroppedAllSince(outages uint64) bool
	Discarded()
	CutOnlyBefore(log string, match func(record []byte) bool)
	FailsFsync() bool
	Stop()
}

// A change is one file system operation, stored as a record in the log on the simulated disk.
type change struct {
	kind      byte // the first byte of the record
	at        int64
	inode     crashfs.Inode
	entry, to crashfs.Entry
	number    uint64 // an offset, a size, the disk's count of outages, or 1 for an fsync that is an fdatasync
	seed      uint64 // of a power loss
	data      []byte
}

// The kinds of change.
const (
	makeFile = iota
	makeFolder
	link
	remove
	rename
	write
	truncate
	closeFile
	fsync
	failedFsync
	powerLoss
)

func (c *change) pack(p *pack.Pack) {
	p.Octet(&c.kind)
	p.Signed(&c.at)
	p.Number((*uint64)(&c.inode))
	for _, e := range []*crashfs.Entry{&c.entry, &c.to} {
		p.Number((*uint64)(&e.Dir))
		p.Text(&e.Name)
	}
	p.Number(&c.number)
	p.Number(&c.seed)
	data := string(c.data)
	if p.Text(&data); p.Reading() {
		c.data = []byte(data)
	}
}

// openFolder returns the file system of a booting node. The seed is that of the run, and t may be nil.
func openFolder(env nodes.Env, mode crashfs.Mode, seed uint64, t *tracer) *folder {
	disk := env.Disk().(simulatedDisk)
	disk.CutOnlyBefore(logName, func(record []byte) bool { return record[0] == fsync })
	snapshot, first, records, err := disk.Log(logName).Read()
	if err != nil {
		env.Logf("the disk lost some recent changes, so the node's files are in an earlier state: %v", err)
	}
	f := replay(mode, snapshot, records)
	f.env, f.disk, f.trace = env, disk, t.open(env, f.Memory)
	if disk.DroppedAllSince(f.outages) {
		f.losePower(unsynced.DropAllSeed)
	} else if f.outages != disk.Outages() {
		// The seed depends on the position in the log. If another power loss drops this record, the next boot therefore
		// computes the same state.
		concern := fmt.Sprintf("power loss of %s at %d", env.ID(), first+uint64(len(records)))
		f.losePower(nodes.Generator(seed, concern).Uint64())
	}
	return f
}

// replay returns the file system that a log describes.
func replay(mode crashfs.Mode, snapshot []byte, records [][]byte) *folder {
	f := &folder{Memory: crashfs.NewMemory(mode), mode: mode, snapshot: len(snapshot)}
	if snapshot != nil {
		var image string
		pack.Read(snapshot, func(p *pack.Pack) { p.Number(&f.outages); p.Text(&image) })
		var err error
		f.Memory, err = crashfs.LoadMemory(mode, []byte(image))
		must(err)
	}
	for _, r := range records {
		var c change
		pack.Read(r, c.pack)
		f.apply(&c)
		f.since += len(r)
	}
	return f
}

// losePower applies a power loss, and writes its effects to the node's log.
func (f *folder) losePower(seed uint64) {
	paths := map[crashfs.Inode]string{}
	losses := f.do(change{kind: powerLoss, number: f.disk.Outages(), seed: seed})
	for name, n := range f.All() {
		paths[n.Inode] = name
	}
	listed := 0
	for _, l := range losses {
		name, exists := paths[l.Inode]
		if !exists {
			continue
		}
		if listed++; listed <= lossesMax {
			f.env.Logf("%s%s: %s", tracetext.PowerLossNote, path.Join(name, l.Name), l.What)
		}
	}
	if listed > 0 {
		f.disk.Discarded()
	}
	if listed > lossesMax {
		f.env.Logf("%s%d more not listed", tracetext.PowerLossNote, listed-lossesMax)
	}
}

// do appends a change to the log and applies it. If the change is a power loss, do returns a list of the lost data.
func (f *folder) do(c change) []crashfs.Loss {
	f.trace.begin(&c)
	c.at = f.env.Now().UnixNano()
	record := pack.Write(48+len(c.entry.Name)+len(c.to.Name)+len(c.data), c.pack)
	number := f.disk.Log(logName).Append(record)
	losses := f.apply(&c)
	f.trace.applied(&c)
	if f.since += len(record); f.since > max(snapshotMin, 2*f.snapshot, 2*int(f.Used())) {
		encoded, err := f.Snapshot()
		must(err)
		image := string(encoded)
		snapshot := pack.Write(len(image)+32, func(p *pack.Pack) { p.Number(&f.outages); p.Text(&image) })
		f.disk.Log(logName).Snapshot(number, snapshot)
		f.since, f.snapshot = 0, len(snapshot)
	}
	return losses
}

func (f *folder) apply(c *change) (losses []crashfs.Loss) {
	if c.kind != powerLoss { // which is logged at the next boot, and nothing is written back while the power is off
		must(f.Advance(time.Duration(c.at)))
	}
	if c.inode != 0 && f.Node(c.inode) == nil {
		return nil // the file is open, but its removal is durable
	}
	var err error
	switch c.kind {
	case makeFile, makeFolder:
		err = f.Create(c.entry, c.kind == makeFolder)
	case link:
		err = f.Link(c.entry, c.inode)
	case remove:
		err = f.Unlink(c.entry)
	case rename:
		err = f.Rename(c.entry, c.to)
	case write:
		_, err = f.Write(c.inode, c.data, int64(c.number))
	case truncate:
		err = f.Truncate(c.inode, int64(c.number))
	case closeFile:
		err = f.Closed(c.inode)
	case fsync:
		err = f.Sync(c.inode, c.number == 1)
	case failedFsync:
		err = f.FailSync(c.inode)
	case powerLoss:
		f.outages = c.number
		losses, err = f.PowerLoss(unsynced.Random(c.seed))
	}
	must(err)
	return losses
}

// must panics on an error of the in-memory file system, which can only be a bug of ours.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
