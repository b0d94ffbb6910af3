package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/filelog"
)

// On disk, each group is one log with this format:
//
//	a record is    term, vote, commit; then entries, each as its length and its protocol buffer
//	a snapshot is  a base: id, term, vote, commit, index, term at index, tail, term at tail; the length of the members'
//	               protocol buffer and that buffer; the rest is the machine's
//
// Every number is an unsigned varint. A later entry replaces an earlier entry with the same index, and all entries after that
// one. The current term and vote are those of the last record, or of the snapshot if no record follows it. The commit index
// is the highest one anywhere, because no record is written for a commit alone. The records after a snapshot hold at least
// the entries after tail. tail may be below index, so that followers that lag a little can still get entries.

// A base is the metadata of a snapshot on disk.
type base struct {
	id       uint64
	hard     raftpb.HardState
	index    uint64
	term     uint64
	tail     uint64
	tailTerm uint64
	conf     raftpb.ConfState
}

// A disk writes a group's log.
type disk struct {
	log   nodes.Log
	last  uint64 // number of the last record
	marks []mark // of records that hold entries, in order
	head  int    // bytes of the snapshot that precede the machine's state
	owes  bool   // a record or snapshot that messages will depend on is not yet synced
}

// A mark pairs the number of a disk record with the highest Raft index in that record.
type mark struct{ record, index uint64 }

// encode returns one record of the log.
func (g *Group) encode(hard raftpb.HardState, entries []raftpb.Entry) []byte {
	size := 16
	for i := range entries {
		size += 4 + entries[i].Size()
	}
	rec := appendHard(make([]byte, 0, size), hard)
	for i := range entries {
		n := entries[i].Size()
		rec = binary.AppendUvarint(rec, uint64(n))
		rec = slices.Grow(rec, n)[:len(rec)+n]
		if _, err := entries[i].MarshalToSizedBuffer(rec[len(rec)-n:]); err != nil {
			panic(fmt.Sprintf("raftlog: group %s: entry %d: %v", g.cfg.Name, entries[i].Index, err))
		}
	}
	return rec
}

// append writes one record and returns its size.
func (d *disk) append(g *Group, entries []raftpb.Entry) int {
	rec := g.encode(g.durable(), entries)
	d.last, d.owes = d.log.Append(rec), true
	if len(entries) > 0 {
		d.marks = append(d.marks, mark{d.last, entries[len(entries)-1].Index})
	}
	return len(rec)
}

// replaceable returns the last record that a snapshot replaces. Records with entries after the index b.tail must stay.
func (d *disk) replaceable(b base) uint64 {
	for _, m := range d.marks {
		if m.index > b.tail {
			return m.record - 1
		}
	}
	return d.last
}

// snapshot replaces the records up to upTo with a snapshot. It returns bytes that equal machine. They are those that the
// log holds, if any, so that the caller need not keep a second copy.
func (d *disk) snapshot(b base, upTo uint64, machine []byte) (written []byte) {
	head := b.encode()
	d.replaced(upTo, len(head))
	if log, ok := d.log.(filelog.Log); ok && len(machine) > largeBytes { // saves a copy
		log.PrepareSnapshot(upTo, func(w io.Writer) {
			_, _ = w.Write(head) // the log records errors
			_, _ = w.Write(machine)
		})
		log.CommitSnapshot()
		return machine
	}
	data := slices.Concat(head, machine)
	d.log.Snapshot(upTo, data)
	return slices.Clip(data[len(head):])
}

// replaced notes that a snapshot, whose base has head bytes, has replaced the records up to upTo.
func (d *disk) replaced(upTo uint64, head int) {
	for len(d.marks) > 0 && d.marks[0].record <= upTo {
		d.marks = d.marks[1:]
	}
	d.head = head
}

func (b base) encode() []byte {
	conf, err := b.conf.Marshal()
	if err != nil {
		panic(fmt.Sprintf("raftlog: members: %v", err))
	}
	data := make([]byte, 0, 9*binary.MaxVarintLen64+len(conf))
	data = binary.AppendUvarint(data, b.id)
	data = appendHard(data, b.hard)
	for _, n := range [...]uint64{b.index, b.term, b.tail, b.tailTerm, uint64(len(conf))} {
		data = binary.AppendUvarint(data, n)
	}
	return append(data, conf...)
}

// create starts a new log, discarding a damaged one if necessary. The log is durable after the next Sync. create first
// appends a record, so that the snapshot is numbered after all existing records. That record is empty, because the node
// may crash before the snapshot is written.
func (d *disk) create(b base, machine []byte) {
	d.last = d.log.Append(appendHard(nil, raftpb.HardState{}))
	d.replace(b, machine)
}

// replace replaces all records with a snapshot.
func (d *disk) replace(b base, machine []byte) {
	d.marks, d.owes = nil, true
	d.snapshot(b, d.last, machine)
}

func appendHard(rec []byte, h raftpb.HardState) []byte {
	rec = binary.AppendUvarint(rec, h.Term)
	rec = binary.AppendUvarint(rec, h.Vote)
	return binary.AppendUvarint(rec, h.Commit)
}

var (
	errFresh   = errors.New("the log is empty")
	errDamaged = errors.New("the log is corrupt")
)

// recover reads the log. It returns errFresh if the log holds no vote or acknowledged entry, and errDamaged if it may have
// lost one.
func (d *disk) recover() (b base, entries []raftpb.Entry, machine []byte, err error) {
	snapshot, first, records, err := d.log.Read()
	d.last, d.marks = first+uint64(len(records))-1, nil
	if err != nil {
		return b, nil, nil, errDamaged
	}
	if snapshot == nil {
		for _, rec := range records {
			if !bytes.Equal(rec, appendHard(nil, raftpb.HardState{})) {
				return b, nil, nil, errDamaged
			}
		}
		return b, nil, nil, errFresh
	}
	b, machine, ok := readBase(snapshot)
	if !ok {
		return b, nil, nil, errDamaged
	}
	d.head = len(snapshot) - len(machine)
	entries = make([]raftpb.Entry, 0, len(records))
	for i, rec := range records {
		r := reader{rest: rec}
		hard := r.hard()
		hard.Commit = max(hard.Commit, b.hard.Commit)
		b.hard = hard
		var e raftpb.Entry
		for !r.bad && len(r.rest) > 0 {
			e = raftpb.Entry{}
			if data := r.bytes(); r.bad || e.Unmarshal(data) != nil {
				return b, nil, nil, errDamaged
			}
			switch next := b.tail + 1 + uint64(len(entries)); {
			case e.Index <= b.tail:
				entries = entries[:0]
			case e.Index <= next:
				entries = append(entries[:e.Index-b.tail-1], e)
			default:
				return b, nil, nil, errDamaged
			}
		}
		if r.bad {
			return b, nil, nil, errDamaged
		}
		if e.Index > 0 {
			d.marks = append(d.marks, mark{first + uint64(i), e.Index})
		}
	}
	if b.tail+uint64(len(entries)) < max(b.index, b.hard.Commit) {
		return b, nil, nil, errDamaged
	}
	return b, entries, machine, nil
}

// readBase splits a snapshot on disk into its base and the machine's state.
func readBase(snapshot []byte) (b base, machine []byte, ok bool) {
	r := reader{rest: snapshot}
	b.id = r.number()
	b.hard = r.hard()
	b.index, b.term, b.tail, b.tailTerm = r.number(), r.number(), r.number(), r.number()
	conf := r.bytes()
	return b, r.rest, !r.bad && b.conf.Unmarshal(conf) == nil
}

// A reader decodes numbers and byte strings from a record. It sets bad if the record is too short or malformed.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) number() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.bad, r.rest = true, nil
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *reader) bytes() []byte {
	n := r.number()
	if n > uint64(len(r.rest)) {
		r.bad, r.rest = true, nil
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) hard() raftpb.HardState {
	return raftpb.HardState{Term: r.number(), Vote: r.number(), Commit: r.number()}
}
