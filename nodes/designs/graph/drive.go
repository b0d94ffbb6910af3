package graph

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A driver is the leader of S, the coordinator's Raft group. It takes snapshots, moves communities between shards and
// runs jobs. A new leader restarts these operations from the replicated state.
type driver struct {
	s     *jobs
	l     *replicated.Lead
	ends  bool
	shoot int // the job whose snapshot is being taken
	move  int // the number of the last move that this leader started
	coordinator
}

// Lead returns the leader's logic when this node becomes the coordinator's leader. If a job is running, Lead proposes to
// restart it as a new attempt.
func (s *jobs) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &driver{s: s, l: l}
	if n, j := s.current(); j != nil && j.Attempt > 0 {
		env.Reached("graph: a new leader of S began an attempt")
		d.Place = Place{Job: n, Attempt: j.Attempt} // do not resume the old attempt, whose progress is unknown
		l.Propose(env, replicated.Asker{}, Attempt{Job: n, Number: j.Attempt + 1})
	}
	d.Applied(env)
	return d
}

// Resign stops the retries of requests to shards when this member loses the leadership.
func (d *driver) Resign(nodes.Env) { d.ends = true }

// Busy always returns true, so that Tick is called even while no request is waiting.
func (d *driver) Busy() bool { return true }

// Asked handles a request to the coordinator's leader. It queues a job for Run, schedules a checkpoint for Checkpoint,
// and proposes any other request.
func (d *driver) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Run:
		if why := b.wrong(); why != "" {
			d.l.Answer(env, a, replicated.Refused{Why: why})
			return
		}
		d.l.Wait(b.ID, a, b)
		if d.s.named(b.ID) == 0 {
			d.l.Propose(env, replicated.Asker{}, b) // the log ignores a repeated id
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

// wrong returns the reason why the request is invalid, or "" if it is valid.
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

// Applied starts the work that the replicated state calls for: a move, a snapshot, or a new attempt of the current job.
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

// answer replies to waiting [Run] requests. The reply is [Running] once the job has a snapshot. The reply is a refusal
// if the request's ID belongs to a different job. The reply is not_yet if the request has waited queuedTicks ticks for
// earlier jobs to finish.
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

// insist sends a request to a shard, and passes the reply to the callback. It retries after each timeout or NotNow
// reply, as long as this node is the coordinator's leader.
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

// all sends a request to every shard. It passes each reply to the first callback. After the last reply, it calls the
// second callback.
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

// snapshot takes a job's snapshot in two rounds. The first round finds a timestamp that is at least that of every
// acknowledged write. The second round makes all shards give later writes a higher timestamp.
func (d *driver) snapshot(env nodes.Env, job int) {
	shot := Shot{Job: job}
	d.all(env, Open{job}, func(answer any) { shot.At = max(shot.At, answer.(Opened).Stamp) }, func(env nodes.Env) {
		d.all(env, Close{shot.At}, func(answer any) { shot.Dropped = append(shot.Dropped, answer.(Closed).Dropped...) }, func(env nodes.Env) {
			slices.Sort(shot.Dropped)
			d.l.Propose(env, replicated.Asker{}, shot)
		})
	})
}

// bring moves a community of vertices: the old shard stops serving it and hands it over, the new shard adopts it, and
// then the coordinator records the new location.
func (d *driver) bring(env nodes.Env, move int, b Move) {
	d.insist(env, d.s.Places[b.Community], Seal{move, b.Community, b.To}, func(env nodes.Env, answer any) {
		h, sealed := answer.(Handed)
		if !sealed {
			return // the move has ended, but this leader does not know that yet
		}
		d.insist(env, b.To, Adopt{move, b.Community, h.Stamp, h.Part}, func(env nodes.Env, _ any) {
			d.l.Propose(env, replicated.Asker{}, Moved{move})
		})
	})
}
