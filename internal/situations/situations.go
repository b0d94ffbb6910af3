// Package situations decides which row of the table of situations each run gets. The table is in nemesis/situations.go.
package situations

import (
	"slices"
	"time"
)

// The families of rows.
const (
	Timed      = "timed"
	Steps      = "steps"
	Simple     = "simple"
	Tactics    = "tactics"
	Sweep      = "sweep"
	Operations = "operations"
	Corruption = "corruption"
	Wipes      = "wipes"
	Long       = "long"
	Noise      = "noise"
	RareSteps  = "rare steps"
	Scenarios  = "scenarios"
	Conflicts  = "conflicts"
	Replicas   = "replicas"
	Procedures = "procedures"

	Dependencies = "dependencies"
	Silence      = "silence"
	Connections  = "connections"
	MessageTypes = "message types"
	ServiceCalls = "service calls"
)

// A Family is a group of rows that has a fixed share of a set's work.
type Family struct {
	Name   string
	About  string
	Preset string // the preset that selects it, besides "all"

	Design, Program, Compose int // its share under "all", for each kind of subject that gets the adversary
}

// Families returns the families, the simple ones first. A design needs many timed runs for its availability guarantees.
func Families() []Family {
	return []Family{
		{Timed, "any of the list, with fault-free periods", "timed", 4, 2, 1},
		{Steps, "at protocol steps of admin operations", "steps", 2, 0, 0},
		{Simple, "repeated crashes, or outages of the leader", "adversary", 1, 4, 7},
		{Tactics, "around elections and catch-up", "adversary", 2, 9, 5},
		{Sweep, "at the least tried call sites", "sweep", 0, 3, 4},
		{Operations, "around administrative operations", "adversary", 0, 0, 12},
		{Corruption, "damaged files on one node", "adversary", 0, 0, 7},
		{Wipes, "wiped nodes that start while they are cut off", "all", 0, 0, 7},
		{Dependencies, "HTTP faults, and restarts of services that must drain", "adversary", 0, 0, 9},
		{Silence, "connections to dependencies that stay silent", "adversary", 0, 0, 2},
		{Connections, "rolling restarts and half-open connections", "adversary", 0, 0, 2},
		{Long, "late requests, and outages of up to 20 minutes", "outages", 3, 8, 10},
		{Noise, "jitter, duplicates and starvation at once", "noise", 0, 4, 0},
		{MessageTypes, "loss or delay of some types of message", "message-types", 2, 2, 0},
		{RareSteps, "at rare log lines, calls and messages", "steps", 0, 0, 0},
		{Scenarios, "combinations at fixed times", "scenarios", 0, 0, 0},
		{Conflicts, "conflicting requests at the same instant", "conflicts", 1, 1, 1},
		{ServiceCalls, "crashes between a node's requests to Maelstrom's services", "message-types", 0, 0, 0},
		{Replicas, "lost Raft messages of one type, repeated wipes, and restarts with other knobs", "all", 1, 0, 0},
		{Procedures, "an impatient operator, and nodes that never return", "all", 3, 0, 0},
	}
}

// A Row has what a [Picker] needs to know of a situation.
type Row struct {
	Family string
	Share  int // of its family
	Weight int // within its family
}

// A Turn is the choice for one run.
type Turn struct {
	Row    int
	Number uint64 // counts the turns of that row, from 1
}

// A Picker gives each run the family with the least work so far for its share, and likewise a row of that family. Among
// equals, it takes the first.
type Picker struct {
	families balance
	rows     []balance // by family
	places   [][2]int  // by row: its family, and its index there
}

// NewPicker returns the picker for the runs from a seed on. It assumes that the earlier seeds, from 1, have had their turns
// at equal cost, so the parts of a set continue each other. The rows of a family must be adjacent.
func NewPicker(rows []Row, seed uint64) *Picker {
	p := &Picker{}
	for i, row := range rows {
		if i == 0 || row.Family != rows[i-1].Family {
			p.families = append(p.families, account{share: int64(row.Share)})
			p.rows = append(p.rows, nil)
		}
		family := len(p.rows) - 1
		p.places = append(p.places, [2]int{family, len(p.rows[family])})
		p.rows[family] = append(p.rows[family], account{share: int64(row.Weight)})
	}
	p.families.skip(seed - 1)
	for i, family := range p.families {
		p.rows[i].skip(family.turns())
	}
	return p
}

// Next returns the turn that is due. It stays due until [Picker.Start] or [Picker.Finish] is called.
func (p *Picker) Next() Turn {
	family := p.families.least()
	i := p.rows[family].least()
	return Turn{slices.Index(p.places, [2]int{family, i}), p.rows[family][i].turns() + 1}
}

// Start counts a run of a row. Until it has finished, it is charged the mean work of that row's runs.
func (p *Picker) Start(row int) {
	for _, a := range p.accounts(row) {
		a.started++
	}
}

// Finish records the work of a run that has started.
func (p *Picker) Finish(row int, work time.Duration) {
	for _, a := range p.accounts(row) {
		a.finished++
		a.workMicros += max(1, work.Microseconds())
	}
}

func (p *Picker) accounts(row int) []*account {
	family, i := p.places[row][0], p.places[row][1]
	return []*account{&p.families[family], &p.rows[family][i]}
}

// An account counts the runs of a family or a row.
type account struct {
	share, started, finished, workMicros int64

	cycles uint64 // before the first seed; in each, the account had as many runs as its share
}

func (a account) turns() uint64 { return a.cycles*uint64(a.share) + uint64(a.started) }

// A balance has the accounts that compete for runs.
type balance []account

func (b balance) total() (sum account) {
	for _, a := range b {
		sum.share += a.share
		sum.finished += a.finished
		sum.workMicros += a.workMicros
	}
	return sum
}

// skip gives out n turns at equal cost.
func (b balance) skip(n uint64) {
	cycle := uint64(b.total().share)
	for i := range b {
		b[i].cycles = n / cycle
	}
	for range n % cycle {
		b[b.least()].started++
	}
}

// least returns the index of the first account with the least work for its share.
func (b balance) least() (best int) {
	all := b.total()
	work := func(a account) int64 {
		if a.finished == 0 {
			a.finished, a.workMicros = max(1, all.finished), max(1, all.workMicros)
		}
		return a.started * (a.workMicros / a.finished)
	}
	for i, a := range b {
		if work(a)*b[best].share < work(b[best])*a.share {
			best = i
		}
	}
	return best
}
