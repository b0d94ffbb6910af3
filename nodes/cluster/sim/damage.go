package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/internal/diskstop"
	"faultlab/internal/tracetext"
	"faultlab/nodes"
)

// This file implements disk faults. A damaged log is truncated where the damage starts. The log's sync mark, its
// recorded durable length (see logfile.go), reveals the damage. Reading the log therefore returns an error until a
// snapshot has replaced the whole log.

const (
	noteEvery = time.Second     // the interval between the states that a log can be rolled back to
	notedFor  = 2 * time.Minute // the minimum time for which a log that is no longer written keeps those states
)

// Damage injects a fault into a node's disk: see nodes.Damage. Stored data can be corrupted only while the node is down. The
// corrupted data counts as synced, because the dead process's page cache has been written back by then.
func (c *Cluster) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	m, err := c.member("damage the disk of", id)
	if err != nil {
		return nil, err
	}
	disk := &m.disk
	switch {
	case d.Form.Stored():
		if m.node != nil {
			return nil, fmt.Errorf("sim: damage the disk of %s: the node is running; kill it first", id)
		}
		disk.settle()
		return noHeal, disk.corruptStored(d)
	case d.Form == nodes.Full || d.Form == nodes.FailedFsync:
		disk.failing = append(disk.failing, d.Form)
	case d.Form == nodes.SlowFsync && d.Delay > 0:
		disk.slow += d.Delay
	default:
		return nil, fmt.Errorf("sim: damage the disk of %s: invalid fault %q with a delay of %s", id, d.Form, d.Delay)
	}
	healed := false
	return func(context.Context) error {
		switch i := slices.Index(disk.failing, d.Form); {
		case healed:
		case i >= 0:
			disk.failing = slices.Delete(disk.failing, i, i+1)
		default:
			disk.slow -= d.Delay
		}
		healed = true
		return nil
	}, nil
}

// noHeal is the heal function for damage that cannot be undone.
func noHeal(context.Context) error { return nil }

// Wipe kills a node and erases its disk. The node boots as nodes.Replaced or nodes.Empty until it has synced something.
func (c *Cluster) Wipe(_ context.Context, id nodes.ID) error {
	m, err := c.member("wipe", id)
	if err != nil {
		return err
	}
	m.die(killed)
	d := &m.disk
	d.settle()
	c.trace(nodes.Action{Kind: nodes.ActionFile, Node: id, Detail: "the disk is wiped"})
	d.logs, d.byName = nil, map[string]*log{}
	m.wiped = m.booted
	return nil
}

// stop ends a node whose fsync failed. Unsynced data may be lost.
func (m *member) stop(why nodes.DamageForm) {
	if m.node != nil && m.c.spec.Observer != nil {
		m.c.spec.Observer.Log(m.c.Now(), m.id, diskstop.Simulated+map[nodes.DamageForm]string{nodes.Full: "full", nodes.FailedFsync: "failing"}[why])
	}
	m.die("stopped after a failed fsync")
	m.disk.fail(false)
}

// settle makes the writes of a dead process durable, and ends the running fsync.
func (d *disk) settle() {
	if d.m.c.tracer != nil {
		d.traceSettled()
	}
	d.failures++
	d.done = d.begun
	d.dirty, d.flushed = d.dirty[:0], d.flushed[:0]
	for _, l := range d.logs {
		l.synced, l.next, l.dirty = l.written, version{}, false
	}
}

// note saves the log's synced state, so that a rollback fault can restore it. It does so at most once per noteEvery.
func (l *log) note() {
	if now := l.d.m.c.now; now-l.notedAt >= int64(noteEvery) {
		l.notedAt = now
		l.earlier, l.kept = l.kept, l.synced
	}
}

// dropOldNotes drops the earlier states of the logs that are no longer written. They would otherwise keep every record
// that a snapshot has replaced in memory.
func (d *disk) dropOldNotes() {
	now := d.m.c.now
	if now-d.droppedAt < int64(notedFor/4) {
		return
	}
	d.droppedAt = now
	for _, l := range d.logs {
		if now-l.notedAt > int64(notedFor) {
			l.earlier, l.kept = version{}, version{}
		}
	}
}

// frames returns the number of items in a version that can be damaged: its snapshot and its records.
func (v version) frames() int {
	n := len(v.records)
	if v.snapshot != nil {
		n++
	}
	return n
}

// cut returns a damaged copy of the log's content that has only its first n items, counting the snapshot and the
// records.
func (v version) cut(n int) version {
	if v.snapshot == nil {
		n++
	}
	if n == 0 {
		return version{first: 1, damaged: true}
	}
	return version{snapshot: v.snapshot, first: v.first, records: slices.Clip(v.records[:n-1]), damaged: true}
}

// corruptStored corrupts the stored data.
func (d *disk) corruptStored(how nodes.Damage) error {
	draw := rand.New(nodes.Generator(how.Seed, "damage to "+string(d.m.id)))
	var able, grown []*log
	for _, l := range d.logs {
		if l.synced.frames() > 0 {
			able = append(able, l)
			if l.earlier.first > 0 && (l.earlier.first != l.synced.first || len(l.earlier.records) != len(l.synced.records)) {
				grown = append(grown, l)
			}
		}
	}
	if how.Form == nodes.Rollback && len(grown) > 0 {
		able = grown
	}
	if len(able) == 0 {
		return fmt.Errorf("sim: damage the disk of %s: the disk has no data that %s could corrupt", d.m.id, how.Form)
	}
	l := able[draw.IntN(len(able))]
	n := l.synced.frames()
	d.m.c.trace(nodes.Action{Kind: nodes.ActionFile, Node: d.m.id, Name: l.name, Detail: tracetext.Damaged + string(how.Form)})
	switch how.Form {
	case nodes.BitFlip, nodes.Truncate:
		l.spoiled(l.synced.cut(draw.IntN(n)))
	case nodes.Torn:
		l.spoiled(l.synced.cut(n - 1))
	case nodes.Misdirect: // a write is missing from its position, and the data that it overwrote is lost
		l.spoiled(l.synced.cut(draw.IntN(n)))
		if over := able[draw.IntN(len(able))]; over.synced.frames() > 0 {
			over.spoiled(over.synced.cut(draw.IntN(over.synced.frames())))
		}
	case nodes.Rollback:
		back := version{first: 1} // without a recent earlier state, roll back to the empty log
		if len(grown) > 0 {
			back = l.earlier
		}
		back.damaged = true
		l.spoiled(back)
	}
	return nil
}

func (l *log) spoiled(v version) {
	l.written, l.synced = v, v
	l.earlier, l.kept = version{}, version{}
}
