package sim

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/synctime"
)

// fsyncTime is the duration of an fsync. An fsync covers the writes made before it started.
const fsyncTime = 500 * time.Microsecond

// A disk holds a node's logs and its fsyncs, each of which covers all logs. One fsync runs at a time, and Syncs requested in
// the meantime share the next one. Fsyncs are numbered. A message sent after a Sync waits for the fsync that completes that
// Sync.
type disk struct {
	m       *member
	tear    *rand.PCG
	logs    []*log // in the order of first use
	byName  map[string]*log
	dirty   []*log // written since the last fsync started
	flushed []*log // covered by the running fsync

	begun, done uint64 // counts of fsyncs; one is running if they differ
	wanted      bool   // another fsync starts when the running one ends
	barrier     uint64 // messages sent now wait for this fsync
	failures    uint32 // power losses; an fsync that started before one never completes
	syncs       uint64 // calls of Sync
	outages     uint64 // calls of fail
	discards    int    // outages that discarded data
	lastDiscard uint64 // the number of the last such outage
	lastDropAll uint64 // the number of the last outage that had to drop all unsynced data

	failing []nodes.DamageForm // the active faults that make an fsync fail; see damage.go
	slow    time.Duration      // added to every fsync
	meter   synctime.Meter

	droppedAt int64 // when dropOldNotes last visited the logs
}

// A log is one simulated log file. It keeps three versions of its content: as written, as the running fsync will leave
// it, and as a power loss would leave it.
type log struct {
	d                     *disk
	name                  string
	dirty                 bool
	after                 uint64 // the number of Sync calls before its last write
	written, next, synced version
	earlier, kept         version // two earlier synced states; kept was saved at notedAt: see damage.go
	notedAt               int64

	cutBefore func(record []byte) bool // see CutOnlyBefore; nil allows a cut anywhere
}

// A version is the content of a log. Versions share their records, which are only ever appended after the end of the longest
// version.
type version struct {
	snapshot []byte
	first    uint64
	records  [][]byte
	damaged  bool // synced data after this point was lost
}

func (v version) end() uint64 { return v.first + uint64(len(v.records)) }

func (d *disk) init(m *member, tear *rand.PCG) { d.m, d.tear, d.byName = m, tear, map[string]*log{} }

func (d *disk) Log(name string) nodes.Log {
	l := d.byName[name]
	if l == nil {
		d.m.limit()
		l = &log{d: d, name: name, written: version{first: 1}, synced: version{first: 1}}
		d.byName[name] = l
		d.logs = append(d.logs, l)
	}
	return l
}

func (d *disk) Sync() {
	if !d.m.acting() {
		return
	}
	d.m.limit()
	d.syncs++
	if d.m.c.tracer != nil {
		d.traceSync()
	}
	switch {
	case len(d.dirty) == 0:
		d.barrier = d.begun
	case d.begun == d.done:
		d.begin()
		d.barrier = d.begun
	default:
		d.wanted = true
		d.barrier = d.begun + 1
	}
	d.m.wrote(nodes.Syncing)
}

// Unsynced implements nodes.Unsynced.
func (d *disk) Unsynced(name string) bool {
	l := d.byName[name]
	return l != nil && l.dirty && l.after == d.syncs && d.m.acting()
}

// SyncTime implements [synctime.Reporter].
func (d *disk) SyncTime() time.Duration {
	return d.meter.Recent(time.Duration(d.m.c.now), d.begun != d.done)
}

func (d *disk) begin() {
	d.begun++
	d.meter.Start(time.Duration(d.m.c.now))
	if d.m.c.tracer != nil {
		d.traceBegin()
	}
	d.dirty, d.flushed = d.flushed[:0], d.dirty
	for _, l := range d.flushed {
		l.next, l.dirty = l.written, false
	}
	d.m.c.push(d.m.c.now+int64(fsyncTime+d.slow), event{kind: fsyncEvent, node: d.m.index, gen: d.failures})
}

// complete ends the running fsync, unless the power has failed since it started.
func (d *disk) complete(failures uint32) {
	if failures != d.failures {
		return
	}
	d.m.c.handled++
	if len(d.failing) > 0 {
		d.m.stop(d.failing[0])
		return
	}
	d.done = d.begun
	d.meter.End(time.Duration(d.m.c.now))
	d.m.wiped = false
	if d.m.c.tracer != nil {
		d.traceSynced()
	}
	for _, l := range d.flushed {
		l.synced, l.next = l.next, version{}
		l.note()
	}
	d.dropOldNotes()
	if d.wanted {
		d.wanted = false
		d.begin()
	}
	d.m.wrote(nodes.Synced)
	d.m.flush()
}

// forget drops the pending Syncs of a dead process. A running fsync belongs to the kernel, and continues.
func (d *disk) forget() { d.wanted, d.barrier = false, 0 }

// fail simulates a power loss. Each log keeps a random prefix of its unsynced records. The prefix is empty in at least
// 50% of cases, and always with dropAll.
func (d *disk) fail(dropAll bool) {
	d.outages++
	if dropAll {
		d.lastDropAll = d.outages
	}
	d.failures++
	d.done = d.begun
	d.dirty, d.flushed = d.dirty[:0], d.flushed[:0]
	for _, l := range d.logs {
		kept := l.synced
		kept.records = slices.Clip(kept.records)
		if w := l.written; w.first <= kept.end() && kept.end() < w.end() {
			loose := w.records[kept.end()-w.first:]
			keep := 0
			if below(d.tear, 2) == 1 && !dropAll {
				keep = int(below(d.tear, int64(len(loose))+1))
			}
			for l.cutBefore != nil && keep < len(loose) && !l.cutBefore(loose[keep]) {
				keep++
			}
			kept.records = append(kept.records, loose[:keep]...)
		}
		if w := l.written; kept.end() < w.end() || kept.first != w.first || !bytes.Equal(kept.snapshot, w.snapshot) {
			d.Discarded()
		}
		l.written, l.next, l.synced, l.dirty = kept, version{}, kept, false
	}
	if d.m.c.tracer != nil {
		d.traceFailure()
	}
}

func (l *log) Append(rec []byte) uint64 {
	if !l.d.m.acting() {
		return l.written.end()
	}
	l.d.m.limit()
	l.markDirty()
	l.written.records = append(l.written.records, rec)
	at := l.written.end() - 1
	if l.d.m.c.tracer != nil {
		l.traceWrite(nodes.LogRecord{Number: at, Data: rec})
	}
	l.d.m.wrote(nodes.Appended)
	return at
}

func (l *log) Snapshot(upTo uint64, data []byte) {
	if !l.d.m.acting() {
		return
	}
	l.d.m.limit()
	w := &l.written
	if upTo+1 < w.first {
		panic(fmt.Sprintf("cannot snapshot log %s up to record %d: an earlier snapshot already covers record %d",
			l.name, upTo, w.first-1))
	}
	l.markDirty()
	end := w.end()
	gone := min(upTo+1-w.first, uint64(len(w.records)))
	rest := w.records[gone:]
	if gone >= uint64(len(rest)) {
		rest = slices.Clone(rest) // otherwise the dropped records would stay in memory
	}
	*w = version{snapshot: data, first: upTo + 1, records: rest, damaged: w.damaged && upTo+1 < end}
	if l.d.m.c.tracer != nil {
		l.traceWrite(nodes.LogRecord{Number: upTo, Snapshot: true, Data: data})
	}
	l.d.m.wrote(nodes.Appended)
}

func (l *log) Read() (snapshot []byte, first uint64, records [][]byte, err error) {
	w := l.written
	if w.damaged {
		err = fmt.Errorf("log %s: from record %d on: %w", l.name, w.end(), ErrDamaged)
	}
	return w.snapshot, w.first, slices.Clip(w.records), err
}

func (l *log) markDirty() {
	l.after = l.d.syncs
	if !l.dirty {
		l.dirty = true
		l.d.dirty = append(l.d.dirty, l)
	}
}
