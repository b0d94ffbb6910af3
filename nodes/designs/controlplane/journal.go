package controlplane

import (
	"encoding/json"

	"faultlab/nodes"
)

const keepMost = 48 // journal records after which a snapshot replaces them

// A journal is a machine's log of changes on disk.
type journal struct {
	log     nodes.Log
	records int // records since the last snapshot
	written belongings
}

// belongings is the state that a machine keeps on its disk.
type belongings struct {
	lost  bool             // the disk is new; the machine serves nothing until a leader sends the plans
	disk  uint64           // a random number that identifies the disk
	plans map[string]*Plan // the current plans, by service
	held  map[string]*held // copies of volumes
}

func nothing() belongings { return belongings{plans: map[string]*Plan{}, held: map[string]*held{}} }

// A record is an entry in a machine's journal. It is either one change to the machine's plans and volume copies, or a
// snapshot of all of them.
type record struct {
	Whole  bool   `json:"whole,omitempty"` // the record is a snapshot, and replaces all earlier state
	Lost   bool   `json:"lost,omitempty"`
	Disk   uint64 `json:"disk,omitempty"` // set only if Lost is set
	Plans  []Plan `json:"plans,omitempty"`
	Copies []Copy `json:"copies,omitempty"` // each replaces the earlier copy of its volume
	Volume string `json:"volume,omitempty"` // the volume to which Items are appended
	Items  []Item `json:"items,omitempty"`
	Drop   string `json:"drop,omitempty"` // the volume whose copy is deleted
}

// recover restores the machine's plans and volume copies from its journal. If the journal is empty or unreadable, the
// machine starts with no plans and no volumes.
func (m *machine) recover(env nodes.Env) {
	m.log = env.Disk().Log("machine")
	snapshot, _, records, err := m.log.Read()
	if snapshot != nil {
		records = append([][]byte{snapshot}, records...)
	}
	if err != nil || len(records) == 0 {
		m.forget(env)
		return
	}
	for _, data := range records {
		var r record
		if err := json.Unmarshal(data, &r); err != nil {
			panic("controlplane: decode a journal record on disk: " + err.Error()) // the log has verified the checksum
		}
		m.redo(r)
		m.wrote(r, env.ID())
	}
	m.records = len(records)
}

func (b *belongings) redo(r record) {
	if r.Whole {
		clear(b.plans)
		clear(b.held)
	}
	b.lost, b.disk = r.Lost, r.Disk
	for _, p := range r.Plans {
		b.plans[p.Service] = &p
	}
	for _, c := range r.Copies {
		b.held[c.Volume] = hold(c)
	}
	for _, x := range r.Items {
		b.held[r.Volume].add(x)
	}
	delete(b.held, r.Drop)
}

// keep appends r to the journal. The caller must already have applied the change in memory. The record is synced to
// disk before this machine sends any message.
func (m *machine) keep(env nodes.Env, r record) {
	if m.records++; m.records > keepMost {
		r = record{Whole: true}
		for _, name := range sorted(m.plans) {
			r.Plans = append(r.Plans, *m.plans[name])
		}
		for _, name := range sorted(m.held) {
			r.Copies = append(r.Copies, m.held[name].Copy)
		}
	}
	if m.lost {
		r.Lost, r.Disk = true, m.disk
	}
	data, err := json.Marshal(r)
	if err != nil {
		panic(err) // a record holds only values that can be encoded
	}
	if n := m.log.Append(data); m.records > keepMost {
		m.log.Snapshot(n, data)
		m.records = 0
	}
	env.Disk().Sync()
	m.wrote(r, env.ID())
}

// forget discards the machine's plans and volumes. It gives the disk a new random ID, and writes a journal record that
// marks the disk as new.
func (m *machine) forget(env nodes.Env) {
	m.disk = env.Rand().Uint64() | 1
	clear(m.plans)
	clear(m.held)
	m.lost, m.records = true, keepMost
	m.keep(env, record{})
}
