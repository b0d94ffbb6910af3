package training

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	silent    = 20 // ticks of 50 ms without a heartbeat after which a worker counts as failed
	tellsEach = 10 // ticks between two Wholes messages to the stores
	ahead     = 4  // steps from a Save to its checkpoint, so that all workers learn of it in time

	// unevenFor is the number of ticks after which the leader prefers the workers that reach two stores. The workers
	// report the failure or the return of the stores up to two heartbeats apart, which must not start a generation.
	unevenFor = 12
)

// A leader holds the logic that runs only on the coordinators' Raft leader. It tracks which workers are alive and can
// reach each other. A new leader collects heartbeats for one timeout period before it assigns any work.
type leader struct {
	s       *state
	l       *replicated.Lead
	workers []nodes.ID
	stores  []nodes.ID
	ticks   int
	uneven  int              // consecutive ticks in which enough workers could save a checkpoint, but not all
	heard   map[nodes.ID]int // the tick of each worker's last heartbeat
	said    map[nodes.ID]Beat
	beats   serial.Filter[nodes.ID] // a late duplicate of a beat must not revive a worker
	plan
}

// A plan is the leader's pending work in one generation.
type plan struct {
	of      int                    // the generation
	chunks  map[int]map[int]uint64 // checksums of the chunks that are on two stores, by step and rank
	forming bool                   // the next generation has been proposed
	saving  int                    // the step of the checkpoint that has been proposed, or 0
	extra   int                    // the step of the additional checkpoint that Save has requested
}

// Lead returns the leader-only logic. Package replicated calls it when this member starts to lead.
func (s *state) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &leader{
		s: s, l: l, workers: Workers(env.Topology()), stores: PerRack(env.Topology(), 1),
		heard: map[nodes.ID]int{}, said: map[nodes.ID]Beat{}, plan: newPlan(s.Generation),
	}
	for _, id := range d.workers { // announce the new leader, or the workers would find it too late
		env.Send(id, replicated.Relayed{Group: Coordinators, Leader: env.ID()})
	}
	return d
}

func newPlan(generation int) plan { return plan{of: generation, chunks: map[int]map[int]uint64{}} }

// Asked answers Status and Save after confirming the leadership. It proposes all other requests to the log.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Status:
		d.l.Confirm(env, a, func(nodes.Env) any { return d.status(b.Job) })
	case Save:
		d.l.Confirm(env, a, func(nodes.Env) any {
			if last := d.step(); d.s.Job > 0 && d.extra <= last { // otherwise a requested checkpoint is still pending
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

// step returns the highest step that a worker of the current generation has reported.
func (d *leader) step() (last int) {
	for _, id := range d.s.Hosts {
		if b := d.said[id]; b.Generation == d.s.Generation {
			last = max(last, b.Step)
		}
	}
	return last
}

// Told handles a worker's heartbeat, and replies with the current assignment. It also notes which checkpoint chunks the
// worker has saved. Once the chunks of all ranks are saved, it proposes to record the checkpoint as complete.
func (d *leader) Told(env nodes.Env, message any) {
	b, ok := message.(Beat)
	if !ok || !d.beats.Fresh(b.Worker, b.Serial) {
		return
	}
	d.heard[b.Worker], d.said[b.Worker] = d.ticks, b
	if b.Via == "" {
		env.Send(b.Worker, d.assignment())
	} else {
		env.Send(b.Via, indirectAssign{b.Worker, d.assignment()})
	}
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

// whole proposes to record the checkpoint of a step as complete. Each of its chunks must be on two stores.
func (d *leader) whole(env nodes.Env, step int) {
	sums := make([]uint64, Ranks)
	for rank := range sums {
		sums[rank] = d.chunks[step][rank]
	}
	d.saving = step
	d.l.Propose(env, replicated.Asker{}, Whole{d.s.Generation, step, sums})
	maps.DeleteFunc(d.chunks, func(s int, _ map[int]uint64) bool { return s <= step })
}

// Applied reacts to an applied log entry. It announces a new generation to the workers. After a checkpoint, it notifies
// the stores, and starts any planned change that was waiting for the checkpoint.
func (d *leader) Applied(env nodes.Env) {
	if d.of != d.s.Generation {
		d.plan = newPlan(d.s.Generation)
		for _, id := range d.workers {
			env.Send(id, d.assignment())
		}
	}
	if d.saving != 0 && d.s.Jobs[d.s.Job-1].Saved == d.saving {
		d.saving = 0
		d.tell(env) // at once, before a worker or a client requests the checkpoint from a store
		d.look(env, true)
	}
}

// Tick starts a new generation if one is needed, and periodically notifies the stores of the complete checkpoints.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	d.uneven++
	if !slices.ContainsFunc(d.live(), d.cannotSave) || len(d.connected(d.savers())) < Fewest {
		d.uneven = 0
	}
	d.look(env, false)
	if d.ticks%tellsEach == 0 {
		d.tell(env)
	}
}

// look proposes a new generation (an assignment of ranks to workers) if one is needed. A generation is needed if the
// current job has finished, or if one of its workers has failed, restarted or become unreachable. look does nothing if
// all jobs are finished, or if too few workers are connected (see Fewest).
//
// look switches to another job, or changes the number of workers, only right after a checkpoint, so that few steps must
// be repeated. The boolean argument is true if a checkpoint has just completed.
func (d *leader) look(env nodes.Env, saved bool) {
	turn := d.s.turn()
	if d.forming || turn == 0 || d.ticks < silent {
		return // a new leader must first collect the workers' heartbeats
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

// there returns the workers that may take part in a generation. It leaves out the workers that cannot save a
// checkpoint, provided that enough others can. Otherwise training continues without checkpoints.
func (d *leader) there() []nodes.ID {
	if d.uneven > unevenFor {
		return d.connected(d.savers())
	}
	return d.connected(d.live())
}

// live returns the workers whose heartbeats arrive.
func (d *leader) live() []nodes.ID {
	return slices.DeleteFunc(slices.Clone(d.workers), func(id nodes.ID) bool {
		at, ever := d.heard[id]
		return !ever || d.ticks-at > silent
	})
}

// savers returns the live workers that reach two stores.
func (d *leader) savers() []nodes.ID { return slices.DeleteFunc(d.live(), d.cannotSave) }

// cannotSave reports whether a worker reaches fewer than two stores.
func (d *leader) cannotSave(worker nodes.ID) bool {
	reached := 0
	for _, id := range d.stores {
		if !slices.Contains(d.said[worker].Deaf, id) {
			reached++
		}
	}
	return reached < 2
}

// connected returns a subset of the given workers that can all reach each other. It prefers the workers of the current
// generation, and adds each idle worker that can reach all those chosen so far.
func (d *leader) connected(workers []nodes.ID) []nodes.ID {
	var idle, busy []nodes.ID
	for _, id := range workers {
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

// tell sends the last complete checkpoint of each job to all stores.
func (d *leader) tell(env nodes.Env) {
	var all []Checkpoint
	for i := range d.s.Jobs {
		if j := &d.s.Jobs[i]; j.Saved > 0 {
			all = append(all, Checkpoint{name(i + 1), j.Saved, j.Sums})
		}
	}
	for _, id := range d.stores {
		env.Send(id, Wholes{all})
	}
}

// Busy always returns true, so that Tick is called even when no request is waiting.
func (d *leader) Busy() bool { return true }

// Resign does nothing. The next leader rebuilds its state from the workers' heartbeats.
func (d *leader) Resign(nodes.Env) {}
