package graph

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

const (
	againTicks = 4 // ticks after which an unanswered request is repeated
	clearTicks = 8 // ticks between two removals of acknowledged edge updates from the outbox
	savesNeed  = 2 // nodes that must store a shard's checkpoint
)

// CheckpointWait is how long a shard's leader looks for a checkpoint in its region before the job restarts without one.
const CheckpointWait = 800 * time.Millisecond

const lackTicks = int(CheckpointWait / (50 * time.Millisecond))

// A worker is the leader of a shard. It sends edge updates to other shards, and runs the shard's vertices during a job.
// Its job state is only in memory, and is lost with the leadership.
type worker struct {
	s    *shard
	l    *replicated.Lead
	e    *engine // nil until this leader has started an attempt
	ends bool

	mail    []Batch    // received batches for the next step, or for later ones
	lacks   []int      // the indexes in Shards of the shards whose batch for the next step is missing
	leaders []nodes.ID // the leaders of all shards, from the last Go
	out     []Batch    // the last step's batches, by shard, kept for resending
	did     *Did       // the last step's report, which is sent once all batches have arrived
	ticks   int
	saved   map[Place][]nodes.ID // the nodes that have acknowledged each checkpoint
	begins  *Go                  // the command of an attempt that waits for its checkpoint
	since   int                  // ticks for which begins has waited
	copies  map[int]bool         // the communities with a Copies request in flight
	taken   map[uint64]bool      // by number: acknowledged edge updates that are still in the outbox
	clears  int                  // ticks since the last call of clear
}

// Lead returns the leader's logic when this member starts to lead the shard.
func (s *shard) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &worker{s: s, l: l, saved: map[Place][]nodes.ID{}, copies: map[int]bool{}, taken: map[uint64]bool{}}
}

// Asked proposes a request to the shard's log.
func (w *worker) Asked(env nodes.Env, a replicated.Asker, request any) { w.l.Propose(env, a, request) }

// Resign makes the worker ignore outstanding replies when this member loses the leadership.
func (w *worker) Resign(nodes.Env) { w.ends = true }

// Busy always returns true, so that Tick is called even while no request is waiting.
func (w *worker) Busy() bool { return true }

func (w *worker) tell(env nodes.Env, message any) { w.l.Node.Tell(env, leaderFor(message), message) }

// Applied sends new edge updates as soon as a log entry adds them to the outbox.
func (w *worker) Applied(env nodes.Env) {
	if len(w.s.Outbox) > 0 {
		w.post(env)
	}
}

// post sends the unacknowledged edge updates in the outbox. At most one request is in flight for each community.
func (w *worker) post(env nodes.Env) {
	of := map[int][]Copy{}
	var order []int
	for _, c := range w.s.Outbox {
		to := c.community()
		if w.copies[to] || w.taken[c.Number] {
			continue
		}
		if of[to] == nil {
			order = append(order, to)
		}
		of[to] = append(of[to], c)
	}
	for _, to := range order {
		w.copies[to] = true
		w.l.Node.Beside().(*role).ask(env, to, Copies{to, of[to]}, func(env nodes.Env, answer any) {
			if w.ends {
				return
			}
			delete(w.copies, to)
			if _, ok := answer.(Entered); !ok {
				return // the next tick sends the updates again
			}
			for _, c := range of[to] {
				w.taken[c.Number] = true
			}
			w.post(env)
		})
	}
}

// clear proposes to remove the acknowledged edge updates from the outbox. It removes many in one entry, because no
// request waits for the removal.
func (w *worker) clear(env nodes.Env) {
	w.clears = 0
	var numbers []uint64
	for _, c := range w.s.Outbox {
		if w.taken[c.Number] {
			numbers = append(numbers, c.Number)
		}
	}
	clear(w.taken)
	for _, n := range numbers {
		w.taken[n] = true
	}
	if len(numbers) > 0 {
		w.l.Propose(env, replicated.Asker{}, Sent{numbers})
	}
}

// Told handles a message from the coordinator's leader, from another shard's leader, or from a node that stores
// checkpoints.
func (w *worker) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Go:
		w.goOn(env, b)
	case Batch:
		w.receive(env, b)
	case Missing:
		for _, m := range w.out {
			if m.Place == b.Place && m.Shard == b.To {
				env.Reached("graph: messages were sent again")
				env.Send(b.By, m)
			}
		}
	case Kept:
		w.kept(env, b)
	case Have:
		if g := w.begins; g != nil && g.Job == b.Job && g.Step == b.Step {
			w.begin(env, *g, b.Data)
		}
	}
}

// older reports whether p belongs to an older job, or to an older attempt of the same job.
func (p Place) older(than Place) bool {
	return p.Job < than.Job || p.Job == than.Job && p.Attempt < than.Attempt
}

// goOn handles a command from the coordinator's leader. Depending on the command, it runs a step, resends the last
// step's report, sends the job's final values, or starts a new attempt. It reports [Lost] if the worker lacks the state
// that the step needs.
func (w *worker) goOn(env nodes.Env, b Go) {
	e := w.e
	if b.Job < w.s.Job || e != nil && b.older(e.Place) {
		return // the command is of an older job or attempt
	}
	w.l.Node.Heard(Jobs, b.By) // otherwise reports could go to a former leader of S that is down
	w.tell(env, Heard{b.Place, w.s.Name})
	w.leaders = b.Leaders
	if now := e != nil && !e.older(b.Place); now {
		switch {
		case b.End && b.Step == e.Step:
			w.tell(env, Gave{b.Place, w.s.Name, e.values()})
		case b.Step == e.Step-1:
			w.report(env)
		case b.Step == e.Step && len(w.lacks) == 0:
			w.step(env, b)
		case b.Step >= e.Step:
			w.tell(env, Lost{Place: b.Place, By: w.s.Name})
		}
		return
	}
	if !b.First {
		env.Reached("graph: a new leader did not know what its shard had computed")
		w.tell(env, Lost{Place: b.Place, By: w.s.Name})
		return
	}
	if w.s.bug == redoOnePart && e != nil && e.Job == b.Job {
		e.Place = b.Place
		for i := range w.mail {
			if w.mail[i].Attempt < b.Attempt {
				w.mail[i].Step = b.Step - 1
			}
		}
		w.step(env, b)
		return
	}
	if b.Step == 0 {
		w.begin(env, b, nil)
		return
	}
	if data, ok := w.l.Node.Beside().(*role).saved(w.s.Name, b.Job, b.Step); ok || w.s.bug == emptyIsWhole {
		w.begin(env, b, data)
		return
	}
	if g := w.begins; g == nil || g.older(b.Place) {
		w.begins, w.since = &b, 0
		w.askSaved(env)
	}
}

// begin starts an attempt and runs its first step. data is the checkpoint, and is empty if the attempt starts at step 0.
func (w *worker) begin(env nodes.Env, b Go, data []byte) {
	e := newEngine(w.s, b.Place, &b.Task)
	if len(data) > 0 {
		pack.Read(data, e.state)
	}
	e.first = true
	w.e, w.begins = e, nil
	clear(w.saved)
	if w.s.bug != unfenced {
		w.mail = slices.DeleteFunc(w.mail, func(m Batch) bool { return m.older(e.Place) })
	}
	env.Emit(Took{b.Place, w.s.Name, e.edges, e.sum})
	w.step(env, b)
}

// receive stores a batch from another shard, which may be ahead of this one. It drops duplicates and batches of older
// attempts.
func (w *worker) receive(env nodes.Env, b Batch) {
	if w.e != nil && b.older(w.e.Place) && (w.s.bug != unfenced || b.Job < w.e.Job) {
		env.Reached("graph: messages of an older attempt were refused")
		env.Emit(Fenced{b.Place, w.s.Name})
		return
	}
	same := func(m Batch) bool { return m.Place == b.Place && m.From == b.From }
	if w.e != nil && !w.e.older(b.Place) && b.Step < w.e.Step-1 || slices.ContainsFunc(w.mail, same) && w.s.bug != takenTwice {
		env.Reached("graph: messages came again")
		return
	}
	if w.e == nil || w.e.older(b.Place) || b.Step >= w.e.Step {
		env.Reached("graph: messages came before their receiver was ready")
		if w.s.bug == earlyIsLost {
			b.Targets, b.Numbers = nil, nil
		}
	}
	w.mail = append(w.mail, b)
	if len(w.lacks) > 0 {
		w.report(env)
	}
}

// due reports whether a batch is input for the next step.
func (w *worker) due(b *Batch) bool {
	return b.Job == w.e.Job && b.Step == w.e.Step-1 && (b.Attempt == w.e.Attempt || w.s.bug == unfenced || w.s.bug == redoOnePart)
}

// report notifies the coordinator that the last step is complete, if the message batches of all shards have arrived.
// Otherwise it records the missing shards in lacks.
func (w *worker) report(env nodes.Env) {
	w.lacks = nil
	if w.e == nil || w.did == nil {
		return
	}
	for i, shard := range Shards {
		if !slices.ContainsFunc(w.mail, func(b Batch) bool { return b.From == shard && w.due(&b) }) {
			w.lacks = append(w.lacks, i)
		}
	}
	if len(w.lacks) == 0 {
		w.tell(env, *w.did)
	}
}

// step delivers the batches that are due, saves a checkpoint if the command requires one, runs the vertices and sends
// their messages.
func (w *worker) step(env nodes.Env, b Go) {
	e := w.e
	told := Stepped{Place: b.Place, Shard: w.s.Name, First: e.first}
	if !e.first {
		for _, shard := range Shards { // in a fixed order, regardless of the order of arrival
			for i := range w.mail {
				if m := &w.mail[i]; m.From == shard && w.due(m) {
					e.deliver(m)
					told.In = append(told.In, Pile{shard, m.Attempt, m.Step, len(m.Targets)})
				}
			}
		}
	}
	w.mail = slices.DeleteFunc(w.mail, func(m Batch) bool { return m.Job == e.Job && m.Attempt <= e.Attempt && m.Step < e.Step })
	w.checkMail(&told)
	if b.Save && !e.first {
		w.save(env)
	}
	did := Did{Place: b.Place, By: w.s.Name}
	w.out = e.work(b.Totals)
	for i, m := range w.out {
		did.Messages += len(m.Targets)
		told.Out = append(told.Out, Pile{m.Shard, m.Attempt, m.Step, len(m.Targets)})
		if m.Shard == w.s.Name {
			w.mail = append(w.mail, m)
		} else {
			env.Send(b.Leaders[i], m)
		}
	}
	did.Totals = Totals{int64(len(e.vertices)), e.loose}
	w.did, w.ticks = &did, 0
	env.Emit(told)
	w.report(env)
}

// Tick resends edge updates, removes acknowledged ones, and requests missing batches and checkpoints again. It reports
// Lost if no node supplies a checkpoint within CheckpointWait.
func (w *worker) Tick(env nodes.Env) {
	w.ticks++
	if len(w.s.Outbox) > 0 {
		w.post(env)
	}
	if w.clears++; w.clears >= clearTicks {
		w.clear(env)
	}
	if w.ticks%againTicks == 0 {
		for _, i := range w.lacks {
			env.Send(w.leaders[i], Missing{Shards[i], w.did.Place, w.s.Name, env.ID()})
		}
	}
	if w.begins == nil {
		return
	}
	if w.since++; w.since >= lackTicks {
		env.Reached("graph: what was saved is nowhere")
		w.tell(env, Lost{w.begins.Place, w.s.Name, true})
		w.begins = nil
	} else if w.since%againTicks == 0 {
		w.askSaved(env)
	}
}
