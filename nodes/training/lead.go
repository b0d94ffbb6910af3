package training

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	silent    = 20 // ticks of 50 ms after which a worker counts as gone
	tellsEach = 10 // ticks between two words to the stores
	ahead     = 4  // steps to one that was asked for: by then all workers know
)

// A leader knows which workers are there, and hear each other. It begins with the best: all have just been heard.
type leader struct {
	s       *state
	l       *replicated.Lead
	t       nodes.Topology
	workers []nodes.ID
	ticks   int
	heard   map[nodes.ID]int // when, in ticks
	said    map[nodes.ID]Beat
	beats   serial.Filter[nodes.ID] // a late duplicate of a beat must not revive a worker
	plan
}

// A plan is what a leader has under way in a generation.
type plan struct {
	of      int                    // the generation
	chunks  map[int]map[int]uint64 // sums of those that two stores have, by step and rank
	forming bool                   // the next one is proposed
	saving  int                    // the step of the checkpoint that is proposed
	extra   int                    // a step after which there is to be one, since an administrator has asked
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (s *state) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &leader{
		s: s, l: l, t: env.Topology(), workers: Workers(env.Topology()), heard: map[nodes.ID]int{}, said: map[nodes.ID]Beat{}, plan: newPlan(s.Generation),
	}
	for _, id := range d.workers { // those that told the one before would find out too late
		env.Send(id, replicated.Relayed{Group: Coordinators, Leader: env.ID()})
	}
	return d
}

func newPlan(generation int) plan { return plan{of: generation, chunks: map[int]map[int]uint64{}} }

// Asked answers how far a job is, and begins what changes something.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Status:
		d.l.Confirm(env, a, func(nodes.Env) any { return d.status(b.Job) })
	case Save:
		d.l.Confirm(env, a, func(nodes.Env) any {
			if last := d.step(); d.s.Job > 0 && d.extra <= last { // or one is about to be made
				d.extra = min(last+ahead, d.s.Jobs[d.s.Job-1].Steps)
			}
			return replicated.Done{}
		})
	default:
		d.l.Propose(env, a, request)
	}
}

func (d *leader) status(job string) any {
	j := d.s.named(job)
	if j == nil {
		return replicated.Refused{Why: NoJob}
	}
	at := At{Step: j.Saved, Generation: d.s.Generation, Saved: j.Saved}
	if name(d.s.Job) == job && !j.done() {
		at.Step, at.Workers = max(at.Step, d.step()), len(distinct(d.s.Hosts))
		for _, id := range d.s.Hosts {
			if b := d.said[id]; b.Generation == d.s.Generation && b.Loss > 0 {
				at.Loss = b.Loss
				break
			}
		}
	}
	return at
}

// step is the last one that a worker of this generation has told of.
func (d *leader) step() (last int) {
	for _, id := range d.s.Hosts {
		if b := d.said[id]; b.Generation == d.s.Generation {
			last = max(last, b.Step)
		}
	}
	return last
}

// Told hears a worker, and tells it what it is to do.
func (d *leader) Told(env nodes.Env, message any) {
	b, ok := message.(Beat)
	if !ok || !d.beats.Fresh(b.Worker, b.Serial) {
		return
	}
	d.heard[b.Worker], d.said[b.Worker] = d.ticks, b
	env.Send(b.Worker, d.assignment())
	if b.Generation != d.s.Generation {
		return
	}
	for _, c := range b.Saved {
		if c.Step <= max(d.saving, d.s.Jobs[d.s.Job-1].Saved) {
			continue
		}
		if d.chunks[c.Step] == nil {
			d.chunks[c.Step] = map[int]uint64{}
		}
		if d.chunks[c.Step][c.Rank] = c.Sum; len(d.chunks[c.Step]) == Ranks {
			d.whole(env, c.Step)
		}
	}
}

func (d *leader) assignment() Assign {
	a := Assign{Generation: d.s.Generation, Extra: d.extra}
	if d.s.Job > 0 {
		j := &d.s.Jobs[d.s.Job-1]
		a.Job, a.Task, a.From, a.Sums, a.Hosts, a.Lives = name(d.s.Job), j.Submit, j.Saved, j.Sums, d.s.Hosts, d.s.Lives
	}
	return a
}

// whole logs a checkpoint, since two stores have each of its chunks.
func (d *leader) whole(env nodes.Env, step int) {
	sums := make([]uint64, Ranks)
	for rank := range sums {
		sums[rank] = d.chunks[step][rank]
	}
	d.saving = step
	d.l.Propose(env, replicated.Asker{}, Whole{d.s.Generation, step, sums})
	maps.DeleteFunc(d.chunks, func(s int, _ map[int]uint64) bool { return s <= step })
}

// Applied goes on after an entry of the log: with what was waiting for a checkpoint.
func (d *leader) Applied(env nodes.Env) {
	if d.of != d.s.Generation {
		d.plan = newPlan(d.s.Generation)
		for _, id := range d.workers {
			env.Send(id, d.assignment())
		}
	}
	if d.saving != 0 && d.s.Jobs[d.s.Job-1].Saved == d.saving {
		d.saving = 0
		d.tell(env) // before anybody can ask a store for it
		d.look(env, true)
	}
}

// Tick looks whether all is well.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	d.look(env, false)
	if d.ticks%tellsEach == 0 {
		d.tell(env)
	}
}

// look begins a generation where this one cannot go on. What is but better waits until a checkpoint was just saved, so that no step is
// done twice for it: another job whose turn it is, and more workers or fewer.
func (d *leader) look(env nodes.Env, saved bool) {
	turn := d.s.turn()
	if d.forming || turn == 0 || d.ticks < silent {
		return // a new leader has to hear the workers first
	}
	there := d.there()
	over, lost := d.s.Job == 0 || d.s.Jobs[d.s.Job-1].done(), false
	for rank, id := range d.s.Hosts {
		lost = lost || !slices.Contains(there, id) || d.said[id].Life != d.s.Lives[rank]
	}
	better := saved && (turn != d.s.Job || len(distinct(d.s.Hosts)) != min(len(there), d.s.Workers))
	if !over && !lost && !better || len(there) < Fewest {
		return
	}
	if lost && !over {
		env.Reached("training: a generation ended since a worker was gone")
	}
	hosts, lives := place(there[:min(len(there), d.s.Workers)]), make([]uint64, Ranks)
	for rank, id := range hosts {
		lives[rank] = d.said[id].Life
	}
	f := Form{d.s.Generation + 1, turn, hosts, lives, lost && !over}
	d.forming = true
	d.l.Propose(env, replicated.Asker{}, f)
}

// there are the workers that are heard and hear each other: those who have work, and of the others all who can join them.
func (d *leader) there() (all []nodes.ID) {
	var idle, busy []nodes.ID
	for _, id := range d.workers {
		if at, ever := d.heard[id]; !ever || d.ticks-at > silent {
			continue
		}
		if slices.Contains(d.s.Hosts, id) {
			busy = append(busy, id)
		} else {
			idle = append(idle, id)
		}
	}
	deaf := func(a, b nodes.ID) bool { return slices.Contains(d.said[a].Deaf, b) }
	left := clique(busy, deaf)
	for _, id := range idle {
		if more := append(slices.Clone(left), id); len(clique(more, deaf)) == len(more) {
			left = more
		}
	}
	return slices.DeleteFunc(slices.Clone(d.workers), func(id nodes.ID) bool { return !slices.Contains(left, id) })
}

// tell tells the stores which checkpoints are whole.
func (d *leader) tell(env nodes.Env) {
	var all []Checkpoint
	for i := range d.s.Jobs {
		if j := &d.s.Jobs[i]; j.Saved > 0 {
			all = append(all, Checkpoint{name(i + 1), j.Saved, j.Sums})
		}
	}
	for _, id := range PerRack(d.t, 1) {
		env.Send(id, Wholes{all})
	}
}

// Busy has the leader count ticks.
func (d *leader) Busy() bool { return true }

// Resign forgets all: the next leader hears the workers for itself.
func (d *leader) Resign(nodes.Env) {}
