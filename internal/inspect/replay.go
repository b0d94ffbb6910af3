package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// A Replay is a saved run that can be simulated again. Each question takes one or more replays.
type Replay struct {
	Lab     labs.Lab
	Options labs.Options
	Saved   *labs.Run

	// DivergedAt is the time of the first operation in which a replay differed from the saved run, or 0.
	DivergedAt time.Duration
}

func (r *Replay) open(ctx context.Context, traced *labs.TraceOptions) (*Cursor, error) {
	o := r.Options
	o.Trace = traced
	return Open(ctx, r.Lab, o)
}

// runTo runs a replay up to a time, and notes whether it differs from the saved run.
func (r *Replay) runTo(c *Cursor, at time.Duration) error {
	if err := c.RunTo(min(at, r.Saved.History.End)); err != nil {
		return err
	}
	saved := r.Saved.History.Ops
	for i, op := range c.History().Ops {
		if i >= len(saved) || op.Call != saved[i].Call || op.Return != 0 && op.Return != saved[i].Return {
			r.DivergedAt = max(op.Call, 1)
			break
		}
	}
	return nil
}

// At calls look with a replay that is paused at the given time.
func (r *Replay) At(ctx context.Context, at time.Duration, look func(*Cursor) error) error {
	c, err := r.open(ctx, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := r.runTo(c, at); err != nil {
		return err
	}
	return look(c)
}

// Events calls found with the events that match q, in order, until found returns false. A long period takes several
// replays, because the size of a trace is limited.
func (r *Replay) Events(ctx context.Context, q Query, found func(trace.Event) bool) error {
	q.To = min(q.To, r.Saved.History.End)
	for margin := nodes.LateUsual; q.From <= q.To; { // a message may arrive long after its send
		t, err := r.trace(ctx, max(0, q.From-margin), q.To)
		if err != nil {
			return err
		}
		part := q
		if len(t.Events) >= trace.MaxEvents {
			part.To = t.Events[trace.MaxEvents-1].At - 1
		}
		if part.To < q.From && margin == 0 {
			return fmt.Errorf("the run has more than %d events at %.3f s", trace.MaxEvents, q.From.Seconds())
		} else if part.To < q.From {
			margin = (margin / 8).Truncate(100 * time.Millisecond)
			continue
		}
		if slices.ContainsFunc(part.Select(t), func(e trace.Event) bool { return !found(e) }) {
			break
		}
		q.From = part.To + 1
	}
	return nil
}

func (r *Replay) trace(ctx context.Context, from, to time.Duration) (*trace.Trace, error) {
	c, err := r.open(ctx, &labs.TraceOptions{From: from})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := r.runTo(c, to); err != nil {
		return nil, err
	}
	return c.Trace(), nil
}

// Changes calls found with the steps of a design that change the part of a state that f selects, until found returns
// false. Of q, it uses only the times and the nodes.
func (r *Replay) Changes(ctx context.Context, q Query, f state.Filter, found func(Step) bool) error {
	c, err := r.open(ctx, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	more := true
	selects := func(a nodes.Action) bool {
		return more && a.At >= q.From && (q.Nodes == nil || slices.Contains(q.Nodes, string(a.Node)))
	}
	c.Watch(f, selects, func(changed bool, step func() Step) { more = ctx.Err() == nil && (!changed || found(step())) })
	for to := min(q.To, r.Saved.History.End); more && c.Time() < to; {
		if err := c.RunTo(min(to, max(q.From, c.Time()+labs.Beat))); err != nil {
			return err
		}
	}
	return r.runTo(c, c.Time())
}

// An Answer is what a question about one moment has returned.
type Answer struct {
	At   time.Duration `json:"at_ns"`
	Text string        `json:"text"`
}

// ErrNoChange means that a question has the same answer at both ends of a period.
var ErrNoChange = errors.New("the answer is the same at both ends of the period")

// Bisect returns two moments between from and to, at most within apart. The first has the same answer as from, and the
// second has another. If the answer changes several times, Bisect may miss a change that is undone again.
func Bisect(from, to, within time.Duration, ask func(time.Duration) (string, error)) (before, after Answer, err error) {
	before.At, after.At = from, to
	before.Text, err = ask(from)
	if err != nil {
		return before, after, err
	}
	after.Text, err = ask(to)
	if err != nil {
		return before, after, err
	}
	if before.Text == after.Text {
		return before, after, ErrNoChange
	}
	for after.At-before.At > within {
		middle := Answer{At: before.At + max(within, ((after.At-before.At)/2).Truncate(within))}
		middle.Text, err = ask(middle.At)
		if err != nil {
			return before, after, err
		}
		if middle.Text == before.Text {
			before = middle
		} else {
			after = middle
		}
	}
	return before, after, nil
}
