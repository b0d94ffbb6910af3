package graph

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A driver is the leader of S. It takes snapshots, moves communities, and has jobs go on. A new one begins all of that again from
// what the log says.
type driver struct {
	s     *jobs
	l     *replicated.Lead
	ends  bool
	shoot int // the job whose snapshot is being taken
	move  int // the move that is being done
	coordinator
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (s *jobs) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &driver{s: s, l: l}
	if n, j := s.current(); j != nil && j.Attempt > 0 {
		env.Reached("graph: a new leader of S began an attempt")
		d.Place = Place{Job: n, Attempt: j.Attempt} // which it does not know
		l.Propose(env, replicated.Asker{}, Attempt{Job: n, Number: j.Attempt + 1})
	}
	d.Applied(env)
	return d
}

// Resign ends the leadership.
func (d *driver) Resign(nodes.Env) { d.ends = true }

// Busy has it tick, though it may find nothing to do.
func (d *driver) Busy() bool { return true }

// Asked begins a job or a move.
func (d *driver) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Run:
		if why := b.wrong(); why != "" {
			d.l.Answer(env, a, replicated.Refused{Why: why})
			return
		}
		d.l.Wait(b.ID, a, b)
		if d.s.named(b.ID) == 0 {
			d.l.Propose(env, replicated.Asker{}, b) // which is done once
		}
		d.answer(env)
	case Checkpoint:
		if n, j := d.s.current(); n == 0 || j.Attempt == 0 {
			d.l.Answer(env, a, replicated.NotYet{Why: "no job runs"})
			return
		}
		d.save = true
		d.l.Answer(env, a, replicated.Done{})
	default:
		d.l.Propose(env, a, request)
	}
}

// wrong says why there is no such job.
func (b Run) wrong() string {
	client, number := nameOf(b.ID)
	switch _, known := programs[b.What]; {
	case client == "" || number == 0:
		return "an id is a client, a slash and a number from 1"
	case !known:
		return "what is paths, triangles, embed, rank or components"
	case b.What == "paths" && !Is(b.From):
		return NoVertex
	}
	return ""
}

// Applied goes on with what the log has begun.
func (d *driver) Applied(env nodes.Env) {
	d.answer(env)
	n, j := d.s.current()
	switch {
	case d.s.Move != nil:
		if d.move != d.s.Moves {
			d.move = d.s.Moves
			d.bring(env, d.move, *d.s.Move)
		}
	case j != nil && j.Attempt == 0 && d.shoot != n:
		d.shoot = n
		d.snapshot(env, n)
	}
	if j != nil && j.Attempt > 0 && (Place{Job: n, Attempt: j.Attempt}) != (Place{Job: d.Job, Attempt: d.Attempt}) {
		d.start(env, n, j)
	}
}

// queuedTicks is how long a [Run] waits for earlier jobs until it gets not_yet. An HTTP client waits for 5 s.
const queuedTicks = int(4 * time.Second / replicated.TickInterval)

// answer replies to the waiting [Run] requests that have a snapshot, reuse an id, or have been queued for too long.
func (d *driver) answer(env nodes.Env) {
	d.l.Late(env, 0, func(id string, w *replicated.Waiter) any {
		n := d.s.named(id)
		if n == 0 {
			return nil
		}
		b, j := w.Request.(Run), &d.s.Jobs[n-1]
		switch current, _ := d.s.current(); {
		case b.What != j.Task.What, b.What == "paths" && b.From != j.Task.From:
			return replicated.Refused{Why: reusedID}
		case j.Attempt > 0:
			return Running{fmt.Sprint("j", n), j.Task.At}
		case n > current && w.Ticks >= queuedTicks:
			return replicated.NotYet{Why: fmt.Sprintf("job j%d waits for earlier jobs", n)}
		}
		return nil
	})
}

// insist asks a shard until it answers.
func (d *driver) insist(env nodes.Env, shard string, request any, then func(nodes.Env, any)) {
	d.l.Node.Ask(env, shard, request, func(env nodes.Env, answer any) {
		_, not := answer.(replicated.NotNow)
		switch {
		case d.ends:
		case answer == nil || not:
			env.Reached("graph: a shard was asked again")
			d.insist(env, shard, request, then)
		default:
			then(env, answer)
		}
	})
}

// all asks all shards, and calls then once all have answered.
func (d *driver) all(env nodes.Env, request any, heard func(answer any), then func(nodes.Env)) {
	waiting := len(Shards)
	for _, shard := range Shards {
		d.insist(env, shard, request, func(env nodes.Env, answer any) {
			heard(answer)
			if waiting--; waiting == 0 {
				then(env)
			}
		})
	}
}

// snapshot finds a stamp that no write has passed which was acknowledged before, and has all later ones pass it.
func (d *driver) snapshot(env nodes.Env, job int) {
	shot := Shot{Job: job}
	d.all(env, Open{job}, func(answer any) { shot.At = max(shot.At, answer.(Opened).Stamp) }, func(env nodes.Env) {
		d.all(env, Close{shot.At}, func(answer any) { shot.Dropped = append(shot.Dropped, answer.(Closed).Dropped...) }, func(env nodes.Env) {
			slices.Sort(shot.Dropped)
			d.l.Propose(env, replicated.Asker{}, shot)
		})
	})
}

// bring takes a community from one shard to another.
func (d *driver) bring(env nodes.Env, move int, b Move) {
	d.insist(env, d.s.Places[b.Community], Seal{move, b.Community, b.To}, func(env nodes.Env, answer any) {
		h, sealed := answer.(Handed)
		if !sealed {
			return // the move is over, and this leader does not know it yet
		}
		d.insist(env, b.To, Adopt{move, b.Community, h.Stamp, h.Part}, func(env nodes.Env, _ any) {
			d.l.Propose(env, replicated.Asker{}, Moved{move})
		})
	})
}
