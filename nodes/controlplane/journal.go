package controlplane

import (
	"encoding/json"

	"faultlab/nodes"
)

const keepMost = 48 // records on disk before one takes the place of all

// A journal is the disk of a machine.
type journal struct {
	log     nodes.Log
	records int // since the last that is all
	written belongings
}

// Belongings are what a machine keeps on its disk.
type belongings struct {
	lost  bool             // its disk is new, and it does nothing until a leader has sent the plans
	disk  uint64           // a random number that identifies the disk
	plans map[string]*Plan // in force, by service
	held  map[string]*held // copies of volumes
}

func nothing() belongings { return belongings{plans: map[string]*Plan{}, held: map[string]*held{}} }

// A record is a change of what a machine has, or all that it has.
type record struct {
	Whole  bool   `json:"whole,omitempty"` // it is all, and what was before is gone
	Lost   bool   `json:"lost,omitempty"`
	Disk   uint64 `json:"disk,omitempty"` // only while Lost
	Plans  []Plan `json:"plans,omitempty"`
	Copies []Copy `json:"copies,omitempty"` // of volumes, each in place of the one before
	Volume string `json:"volume,omitempty"` // that has more items
	Items  []Item `json:"items,omitempty"`
	Drop   string `json:"drop,omitempty"` // a volume
}

// recover reads what this machine had, if that is whole.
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
			panic("controlplane: decode a journal record on disk: " + err.Error()) // checksummed below us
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

// keep writes a change that has been made, and has it synced before anything leaves this machine.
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
		panic(err) // plain values
	}
	if n := m.log.Append(data); m.records > keepMost {
		m.log.Snapshot(n, data)
		m.records = 0
	}
	env.Disk().Sync()
	m.wrote(r, env.ID())
}

// forget makes this machine one that has nothing, and knows it.
func (m *machine) forget(env nodes.Env) {
	m.disk = env.Rand().Uint64() | 1
	clear(m.plans)
	clear(m.held)
	m.lost, m.records = true, keepMost
	m.keep(env, record{})
}
