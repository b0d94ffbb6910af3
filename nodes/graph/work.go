package graph

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

const (
	againTicks = 4 // after which what is missing is asked for again
	clearTicks = 8 // after which the outbox is rid of what was taken in
	savesNeed  = 2 // nodes that must have what a shard saved
)

// CheckpointWait is how long a shard's leader looks for a checkpoint in its region before the job restarts without one.
const CheckpointWait = 800 * time.Millisecond

const lackTicks = int(CheckpointWait / (50 * time.Millisecond))

// A worker is the leader of a shard. It tells other shards of edges, and has its vertices work. All that it knows of a job is lost
// with it.
type worker struct {
	s    *shard
	l    *replicated.Lead
	e    *engine // nil if this leader was not there when the attempt began
	ends bool

	mail    []Batch    // for this step, or for later ones
	lacks   []int      // shards whose messages for the next step have not come, by place in Shards
	leaders []nodes.ID // of all shards, as S last said
	out     []Batch    // of the last step, by shard: some may ask for them again
	did     *Did       // what is reported of it, once all mail has come
	ticks   int
	saved   map[Place][]nodes.ID // who has what was saved
	begins  *Go                  // the attempt that waits for what was saved
	since   int                  // ticks
	copies  map[int]bool         // communities that are being told
	taken   map[uint64]bool      // copies that were taken in, by number, and are in the outbox yet
	clears  int                  // ticks since it was last rid of them
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (s *shard) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &worker{s: s, l: l, saved: map[Place][]nodes.ID{}, copies: map[int]bool{}, taken: map[uint64]bool{}}
}

// Asked puts a request in the log.
func (w *worker) Asked(env nodes.Env, a replicated.Asker, request any) { w.l.Propose(env, a, request) }

// Resign ends the leadership.
func (w *worker) Resign(nodes.Env) { w.ends = true }

// Busy has it tick, though it may find nothing to do.
func (w *worker) Busy() bool { return true }

func (w *worker) tell(env nodes.Env, message any) { w.l.Node.Tell(env, leaderFor(message), message) }

// Applied sends copies as soon as there are any.
func (w *worker) Applied(env nodes.Env) {
	if len(w.s.Outbox) > 0 {
		w.post(env)
	}
}

// post sends what is in the outbox, to one community after another.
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
				return // it is sent again
			}
			for _, c := range of[to] {
				w.taken[c.Number] = true
			}
			w.post(env)
		})
	}
}

// clear has the log say which copies were taken in: many at once, since nothing waits for that.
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

// Told takes what S and other shards say.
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

// older says that a place is one of an older attempt, or of an older job.
func (p Place) older(than Place) bool {
	return p.Job < than.Job || p.Job == than.Job && p.Attempt < than.Attempt
}

// goOn does what the leader of S wants, if this leader can.
func (w *worker) goOn(env nodes.Env, b Go) {
	e := w.e
	if b.Job < w.s.Job || e != nil && b.older(e.Place) {
		return // it comes late
	}
	w.l.Node.Heard(Jobs, b.By) // else what this leader reports would go to one that is lost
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

// begin begins an attempt, with what was saved if it does not begin at the first step.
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

// receive takes messages of another shard, which may be ahead of this one.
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

// due says whether messages are for the next step.
func (w *worker) due(b *Batch) bool {
	return b.Job == w.e.Job && b.Step == w.e.Step-1 && (b.Attempt == w.e.Attempt || w.s.bug == unfenced || w.s.bug == redoOnePart)
}

// report tells S that a step is done, once all messages of it have come.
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

// step has the vertices work, and sends what they say.
func (w *worker) step(env nodes.Env, b Go) {
	e := w.e
	told := Stepped{Place: b.Place, Shard: w.s.Name, First: e.first}
	if !e.first {
		for _, shard := range Shards { // in this order, whatever came first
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

// Tick asks again for what is missing.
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
