package inspect

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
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
	o.Record.Trace = traced
	return Open(ctx, r.Lab, o)
}

// runTo runs a replay up to a time, and notes whether it differs from the saved run.
func (r *Replay) runTo(c *Cursor, at time.Duration) error {
	if err := c.RunTo(min(at, r.Saved.History.End)); err != nil {
		return err
	}
	r.DivergedAt = cmp.Or(Divergence(r.Saved.History.Ops, c.History().Ops), r.DivergedAt)
	return nil
}

// Divergence returns the start of the first operation of a replay that differs from the saved one, or 0. Of an operation
// in progress, it compares only the start.
func Divergence(saved, replayed []history.Op) time.Duration {
	for i, op := range replayed {
		if i >= len(saved) || op.Call != saved[i].Call || op.Return != 0 && !sameEnd(op, saved[i]) {
			return max(op.Call, 1)
		}
	}
	return 0
}

func sameEnd(a, b history.Op) bool {
	return a.Return == b.Return && a.Outcome == b.Outcome &&
		(reflect.DeepEqual(a.Out, b.Out) || reflect.DeepEqual(asSaved(a.Out), asSaved(b.Out)))
}

// asSaved returns the part of a reply that a run folder keeps, or nil if JSON cannot hold the reply.
func asSaved(reply any) (saved any) {
	data, _ := json.Marshal(reply)
	_ = json.Unmarshal(data, &saved)
	return saved
}

// DivergenceNote returns the note for the user about a replay that differs from the given time on.
func DivergenceNote(at time.Duration) string {
	return fmt.Sprintf("From %.3f s on, the replay differs from the saved run, so lab or a program has changed. "+
		"You see the replay; lab replay saves it as a run.", at.Seconds())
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
	for q.From <= q.To {
		events, to, err := r.firstEvents(ctx, q)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(events, func(e trace.Event) bool { return !found(e) }) {
			break
		}
		q.From = to + 1
	}
	return nil
}

// firstEvents returns the events that match q up to a time that is at least q.From. It takes at most three replays: the
// margin shrinks if it leaves less than about a quarter of the trace for the period.
func (r *Replay) firstEvents(ctx context.Context, q Query) (events []trace.Event, to time.Duration, err error) {
	wide := min(r.margin(q), nodes.LateUsual, q.From)
	for _, margin := range slices.Compact([]time.Duration{wide, wide / 8, 0}) {
		events, to, err = r.traced(ctx, q, margin)
		if err != nil || to >= min(q.To, q.From+margin/3) {
			return events, to, err
		}
	}
	return nil, 0, fmt.Errorf("the run has more than %d events at %.3f s", trace.MaxEvents, q.From.Seconds())
}

// margin returns how long before q.From a trace must start. A trace has the arrival of a message only if it has the send,
// and the loss of a write only if it has the write.
func (r *Replay) margin(q Query) time.Duration {
	transit, first := time.Second, q.From // the longest time from a send to its arrival, and the earliest cause
	for _, f := range r.Saved.Schedule {
		if link := f.Quality; link != nil && link.LatePerMille > 0 {
			transit = max(transit, nodes.LateUsual)
		} else if link != nil {
			transit = max(transit, 10*(link.Delay+link.Jitter)) // a delay may be a mean
		}
	}
	for _, w := range r.Saved.History.Windows {
		switch {
		case w.Start > q.To || w.End+transit < q.From, w.Kind == "partition":
		case len(w.Down) > 0 && w.Kind != "pause" && w.Start >= q.From: // an unsynced write may be old
			return nodes.LateUsual
		default: // the fault may hold messages back
			first = min(first, w.Start)
		}
	}
	for _, op := range r.Saved.History.Ops {
		if op.Return >= q.From {
			first = min(first, op.Call)
		}
	}
	return q.From - first + time.Second
}

// traced selects the events of a trace that starts a margin before q.From. The trace is complete up to the returned time.
func (r *Replay) traced(ctx context.Context, q Query, margin time.Duration) ([]trace.Event, time.Duration, error) {
	c, err := r.open(ctx, &labs.TraceOptions{From: max(0, q.From-margin)})
	if err != nil {
		return nil, 0, err
	}
	defer c.Close()
	if err := r.runTo(c, q.To); err != nil {
		return nil, 0, err
	}
	t := c.Trace()
	if len(t.Events) >= trace.MaxEvents {
		q.To = t.Events[trace.MaxEvents-1].At - 1
	}
	return q.Select(t), q.To, nil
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
	At      time.Duration `json:"at_ns"`
	Text    string        `json:"text"`
	skipped bool
}

// ErrNoChange means that a question has the same answer at both ends of a period.
var ErrNoChange = errors.New("the answer is the same at both ends of the period")

// A Question returns the answer at a moment. If skip is true, the text or the error describes an outage.
type Question func(at time.Duration) (text string, skip bool, err error)

// Bisect returns two moments between from and to. The first still has the earliest answer, and the second has another.
// They are at most within apart, unless the moments that were tried between them were skipped. Bisect may miss a change
// that is reverted. With ErrNoChange, it returns the earliest and the latest answer. If every moment is skipped, it
// starts again without skipping.
func Bisect(from, to, within time.Duration, ask Question) (before, after Answer, err error) {
	var tried []Answer // sorted by time
	for at := from; ; {
		text, skip, err := ask(at)
		if err != nil && !skip {
			return before, after, err
		}
		tried = append(tried, Answer{at, text, skip})
		slices.SortFunc(tried, func(a, b Answer) int { return cmp.Compare(a.At, b.At) })
		first, same, other := findChange(tried)
		at = cmp.Or(nextMoment(tried[:first+1], within), nextMoment(tried[same:other+1], within))
		switch {
		case len(tried) == 1:
			at = to
		case at > 0:
		case tried[first].skipped:
			return Bisect(from, to, within, func(at time.Duration) (string, bool, error) {
				text, _, err := ask(at)
				return text, false, err
			})
		case tried[other].skipped || other == same:
			return tried[first], tried[same], ErrNoChange
		default:
			return tried[same], tried[other], nil
		}
	}
}

// findChange returns the indexes of the earliest answer, of its last repetition before another answer, and of that other
// answer. The last index stands for an answer that does not exist.
func findChange(tried []Answer) (first, same, other int) {
	last := len(tried) - 1
	first, same = last, last
	for i, a := range tried {
		if a.skipped {
			continue
		}
		first = min(first, i)
		if a.Text != tried[first].Text {
			return first, same, i
		}
		same = i
	}
	return first, same, last
}

// nextMoment returns the middle of the widest gap that is worth a replay, or 0. Two skipped moments probably belong to one
// outage, so the gap between them must exceed an eighth of the period.
func nextMoment(tried []Answer, within time.Duration) (at time.Duration) {
	widest, period := within, tried[len(tried)-1].At-tried[0].At
	for i, end := range tried[1:] {
		gap, inOutage := end.At-tried[i].At, tried[i].skipped && end.skipped
		if gap > widest && (!inOutage || gap > period/8) {
			widest, at = gap, tried[i].At+max(within, (gap/2).Truncate(within))
		}
	}
	return at
}
