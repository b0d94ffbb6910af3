package host

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/nodelog"
	"faultlab/nodes/internal/synctime"
)

// ErrDamaged is wrapped by errors about a log whose synced data cannot be read.
var ErrDamaged = errors.New("synced data is corrupt")

// A disk holds a node's logs, as files in a folder, and its fsyncs, each of which covers all logs. One fsync runs at a time,
// in a goroutine, and Syncs requested in the meantime share the next one. Fsyncs are numbered. A message sent after a Sync
// waits for the fsync that completes that Sync.
//
// Appends during one call of the node are buffered. settle writes them before any of the node's messages can be sent. To
// other nodes, a killed node therefore appears to have died either before or after the call.
type disk struct {
	dir    string
	limit  func() // called before each disk operation of the node
	logs   map[string]*log
	marker *marker
	dirty  []*log // written since the last fsync started
	faults DiskFaults
	frugal bool  // see Config.Frugal
	err    error // the first error; no further I/O is done after it

	begun, done uint64 // counts of fsyncs
	running     bool   // the last fsync is still running
	wanted      bool   // another fsync must start
	barrier     uint64 // messages sent now wait for this fsync
	results     chan error
	meter       synctime.Meter
	created     time.Time // the origin of the meter's clock

	opened  []*log   // the logs whose files are open
	uses    uint64   // counts the uses of files
	buffers [][]byte // empty, for appends
}

// A log holds the current generation (file) of one log. Each snapshot starts a new generation. Earlier generations are
// kept until an fsync covers the current one.
type log struct {
	d    *disk
	stem string
	salt uint32

	gen    uint64
	file   *os.File // nil while the log is idle; see use
	size   int64    // of the file, including buf
	buf    []byte   // appended, but not yet written
	first  uint64
	frames []int64 // the offset of each record's frame
	bad    int64   // the offset of damage to synced data; -1 if there is none

	draft *draft // nil unless a snapshot is being prepared
	old   []generation
	fresh bool // its file name is not yet durable
	dirty bool

	used    uint64     // disk.uses at the last use of its file
	fsync   uint64     // the last fsync that covers it
	verdict chan error // of the running Verify
}

type generation struct {
	file *os.File
	name string
}

// openDisk reads the logs in a folder, and truncates torn tails.
func openDisk(dir string, faults DiskFaults) (*disk, error) {
	d := &disk{
		dir: dir, limit: func() {}, logs: map[string]*log{}, faults: faults, results: make(chan error, 1),
		created: time.Now(),
	}
	if faults.IOError {
		return nil, fmt.Errorf("host: disk: read %s: %w", dir, syscall.EIO)
	}
	found, err := generations(dir)
	if err != nil {
		return nil, fmt.Errorf("host: disk: %w", err)
	}
	known, number, err := readMarks(dir)
	lost := errors.Is(err, errMarks)
	if err != nil && !lost {
		return nil, fmt.Errorf("host: disk: %w", err)
	}
	for stem := range known {
		if _, there := found[stem]; !there {
			found[stem] = nil
		}
	}
	synced := marks{}
	for _, stem := range slices.Sorted(maps.Keys(found)) {
		m, marked := known[stem]
		if !marked {
			m = mark{bad: -1}
		}
		l, err := d.open(stem, found[stem], m)
		if err != nil {
			return nil, fmt.Errorf("host: disk: %w", err)
		}
		if lost && l.bad < 0 { // the expected length is unknown
			l.bad = l.size
		}
		d.logs[stem] = l
		d.addOpened(l)
		if marked || l.bad >= 0 {
			if m.gen == l.gen {
				m.bad = l.bad
			}
			synced[stem] = m
		}
		if lost {
			synced[stem] = mark{l.gen, l.size, l.bad}
		}
		if l.fresh || l.size > synced[stem].size {
			l.markDirty()
		}
	}
	if d.marker, err = openMarker(dir, synced, number); err != nil {
		return nil, fmt.Errorf("host: disk: %w", err)
	}
	return d, nil
}

// open finds the valid generation (file) of a log. That is the newest generation or, if the newest is unsynced and
// incomplete, the synced generation. All others are deleted, but older ones only once their replacement is durable.
func (d *disk) open(stem string, gens []uint64, m mark) (*log, error) {
	l := &log{d: d, stem: stem, salt: salt(stem), first: 1, bad: -1}
	for _, gen := range slices.Backward(gens) {
		if gen < m.gen || l.file != nil {
			name := logName(d.dir, stem, gen)
			if l.gen == m.gen && gen < m.gen {
				if err := os.Remove(name); err != nil {
					return nil, err
				}
				continue
			}
			l.old = append(l.old, generation{nil, name})
			continue
		}
		var older []uint64 // the generations that this one replaces, unless it is known to be durable
		if gen > m.gen {
			older = gens[:slices.Index(gens, gen)]
		}
		if err := l.load(gen, m, older); err != nil {
			return nil, err
		}
	}
	if l.file == nil { // the synced data is gone
		if err := l.create(max(m.gen, 1)); err != nil {
			return nil, err
		}
		l.bad = 0
		if m.gen == 0 {
			l.bad = -1
		}
	}
	return l, nil
}

// scanGeneration reads one generation (file) of the log. It stops at the damage that the sync mark m records, if any.
func (l *log) scanGeneration(gen uint64, m mark) (contents, error) {
	content, err := os.ReadFile(logName(l.d.dir, l.stem, gen))
	if gen == m.gen && m.bad >= 0 {
		content = content[:min(m.bad, int64(len(content)))]
	}
	return scan(content, l.salt), err
}

// load reads one generation (file) of the log. A power loss may have torn a generation that was replacing older ones.
// Such a generation is deleted unless it contains its snapshot and its records reach as far as those of the older
// generations.
func (l *log) load(gen uint64, m mark, older []uint64) error {
	name := logName(l.d.dir, l.stem, gen)
	c, err := l.scanGeneration(gen, m)
	if err != nil {
		return err
	}
	for _, old := range older {
		o, err := l.scanGeneration(old, m)
		if err != nil {
			return err
		}
		if c.snapshot == nil || c.first+uint64(len(c.frames)) < o.first+uint64(len(o.frames)) {
			return os.Remove(name)
		}
	}
	size, bad := int64(0), int64(-1)
	if gen == m.gen {
		size, bad = m.size, m.bad
	}
	if l.file, err = os.OpenFile(name, os.O_RDWR, 0); err != nil {
		return err
	}
	l.gen, l.first, l.frames, l.bad, l.fresh = gen, c.first, c.frames, bad, gen != m.gen
	info, err := l.file.Stat()
	if err != nil {
		return err
	}
	l.size = info.Size()
	if bad < 0 && c.end < size {
		l.bad = c.end
	}
	if l.bad < 0 && c.end < l.size {
		l.size = c.end
		return l.file.Truncate(c.end)
	}
	return nil
}

func (l *log) create(gen uint64) error {
	file, err := os.OpenFile(logName(l.d.dir, l.stem, gen), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	l.gen, l.file, l.fresh = gen, file, true
	return nil
}

// holdsData reports whether any log has been written. The log [nodelog.Name] does not count, because a node writes it also
// while it only waits for its peers.
func (d *disk) holdsData() bool {
	for stem, l := range d.logs {
		if stem != stemOf(nodelog.Name) && (l.size > 0 || l.bad >= 0) {
			return true
		}
	}
	return false
}

// Log implements nodes.Disk.
func (d *disk) Log(name string) nodes.Log {
	stem := stemOf(name)
	l := d.logs[stem]
	if l == nil {
		d.limit()
		l = &log{d: d, stem: stem, salt: salt(stem), first: 1, bad: -1}
		d.logs[stem] = l
		if d.err == nil {
			d.fail("create a log", l.create(1))
			d.addOpened(l)
		}
	}
	return l
}

// Sync implements nodes.Disk.
func (d *disk) Sync() {
	d.limit()
	d.sync()
}

// SyncTime implements [synctime.Reporter].
func (d *disk) SyncTime() time.Duration { return d.meter.Recent(time.Since(d.created), d.running) }

func (d *disk) sync() {
	if len(d.dirty) == 0 {
		d.barrier = d.begun
		return
	}
	d.wanted = true
	d.barrier = d.begun + 1
}

// fail records the first I/O error. It ignores a nil error.
func (d *disk) fail(doing string, err error) {
	if err != nil && d.err == nil {
		d.err = fmt.Errorf("host: disk: %s: %w", doing, err)
	}
}

// settle runs after the node's handler returns. It writes the buffered appends, and starts an fsync if the node
// requested one and none is running.
func (d *disk) settle() {
	d.flush()
	if d.wanted && !d.running && d.err == nil {
		d.begin()
	}
}

func (d *disk) flush() {
	for _, l := range d.dirty {
		l.flush()
	}
}

func (l *log) flush() {
	d := l.d
	if len(l.buf) == 0 || d.err != nil {
		return
	}
	switch {
	case d.faults.IOError:
		d.fail("write "+l.name(), syscall.EIO)
		return
	case d.faults.Full:
		d.fail("write "+l.name(), syscall.ENOSPC)
		return
	}
	_, err := writeAt(d.quick(), l.file, l.buf, l.size-int64(len(l.buf)))
	d.fail("write", err)
	if cap(l.buf) <= 1<<20 && len(d.buffers) < buffersMax {
		d.buffers = append(d.buffers, l.buf[:0])
	}
	l.buf = nil
}

func (d *disk) begin() {
	quick := d.quick()
	d.wanted, d.running = false, true
	d.begun++
	d.meter.Start(time.Since(d.created))
	next := marks{}
	j := job{dir: d.dir, fail: d.faults.FailSync, slow: time.Duration(d.faults.Slow)}
	for _, l := range d.dirty {
		l.dirty = false
		l.fsync = d.begun
		j.files = append(j.files, generation{l.file, l.name()})
		j.names = j.names || l.fresh
		j.remove = append(j.remove, l.old...)
		l.fresh, l.old = false, nil
		next[l.stem] = mark{l.gen, l.size, l.bad}
	}
	d.dirty = d.dirty[:0]
	if d.marker.tearable {
		j.files = append(j.files, generation{file: d.marker.file})
	}
	j.quick = quick && len(j.files) <= quickFilesMax
	d.marker.quick = quick
	j.mark = func() error { return d.marker.write(next) }
	go func() { d.results <- j.do() }()
}

// complete ends the running fsync.
func (d *disk) complete(err error) {
	d.running = false
	d.meter.End(time.Since(d.created))
	d.fail("fsync", err)
	if d.err == nil {
		d.done = d.begun
	}
}

// close waits for a running fsync, and closes all files.
func (d *disk) close() {
	if d.running {
		d.complete(<-d.results)
	}
	for _, l := range d.logs {
		l.discardDraft()
		l.closeFiles()
	}
	d.marker.file.Close()
}

// Append implements nodes.Log.
func (l *log) Append(rec []byte) uint64 {
	l.d.limit()
	l.markDirty()
	number := l.first + uint64(len(l.frames))
	l.frames = append(l.frames, l.size)
	if len(rec) > dataSizeMax {
		l.d.fail("append", fmt.Errorf("a record of %d bytes is too large", len(rec)))
		return number
	}
	if last := len(l.d.buffers) - 1; l.buf == nil && last >= 0 {
		l.buf, l.d.buffers = l.d.buffers[last], l.d.buffers[:last]
	}
	before := len(l.buf)
	l.buf = appendFrame(l.buf, l.salt, 'r', number, rec)
	l.size += int64(len(l.buf) - before)
	return number
}

func (l *log) read(from, to int64) ([]byte, error) {
	if l.d.faults.IOError {
		return nil, syscall.EIO
	}
	l.use()
	b := make([]byte, to-from)
	n, err := l.file.ReadAt(b, from)
	if n == len(b) || errors.Is(err, io.EOF) {
		return b[:n], nil
	}
	return nil, err
}

// Read implements nodes.Log.
func (l *log) Read() (snapshot []byte, first uint64, records [][]byte, err error) {
	d := l.d
	d.limit()
	l.flush()
	to := l.size
	if l.bad >= 0 {
		to = min(to, l.bad)
	}
	var file []byte
	if d.err == nil {
		file, err = l.read(0, to)
		d.fail("read "+l.name(), err)
	}
	if d.err != nil {
		return nil, l.first, nil, d.err
	}
	c := scan(file, l.salt)
	if l.bad >= 0 || c.end < to {
		err = fmt.Errorf("host: disk: log %s at byte %d: %w", l.stem, c.end, ErrDamaged)
	}
	return c.snapshot, c.first, c.records, err
}

func (l *log) markDirty() {
	l.use()
	if !l.dirty {
		l.dirty = true
		l.d.dirty = append(l.d.dirty, l)
	}
}
