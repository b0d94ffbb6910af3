package serve

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"faultlab/labs/inspect"
)

// A followView has the steps of the request that is followed, the oldest first. The lines of a step are the later
// messages that are no steps themselves; see [inspect.Hop].
type followView struct {
	Op      int
	Request string
	Steps   []stepView
	Done    bool
}

// follow goes back to the start of the operation with the given number, and follows it. The default is the person's
// latest request, or else the latest operation.
func (p *playground) follow(number string) error {
	ops := p.cursor.History().Ops
	if len(ops) == 0 {
		return errors.New("there is no request to follow; send one first")
	}
	last := len(ops) - 1
	if manual := p.cursor.ManualOps(); len(manual) > 0 {
		last = slices.Max(manual)
	}
	n, err := strconv.Atoi(cmp.Or(number, strconv.Itoa(last)))
	if err != nil || n < 0 || n >= len(ops) {
		return fmt.Errorf("follow takes the number of a request, from 0 to %d", len(ops)-1)
	}
	p.selectKey(ops[n])
	p.followedOp, p.trail = ops[n], &inspect.Trail{}
	p.keepSchedule()
	return p.restart(ops[n].Call)
}

// attachTrail makes a new cursor record the trail of the followed request.
func (p *playground) attachTrail() {
	if p.trail != nil {
		p.trail = p.cursor.Follow(p.followedOp.Index, p.cursor.Names(p.followedOp))
	}
}

// followedOpStarted reports whether the followed request has started. After going back, another request may have its number.
func (p *playground) followedOpStarted() bool {
	ops, op := p.cursor.History().Ops, p.followedOp
	return p.trail != nil && op.Index < len(ops) && ops[op.Index].Call == op.Call
}

// following reports whether the followed request is in progress.
func (p *playground) following() bool {
	return p.followedOpStarted() && p.cursor.History().Ops[p.followedOp.Index].Return == 0
}

// stepRequest runs until the followed request has one more step.
func (p *playground) stepRequest() error {
	for seen := len(p.trail.Hops); p.following() && p.cursor.Time() < p.end(); {
		next, _ := p.cursor.Simulator().NextEvent() // at least the request's timeout is pending
		if err := p.runTo(min(next, p.end())); err != nil {
			return err
		}
		for ; seen < len(p.trail.Hops); seen++ {
			if p.trail.Hops[seen].Stop {
				return nil
			}
		}
	}
	return nil
}

// followView returns nil unless a followed request has started.
func (p *playground) followView() *followView {
	if !p.followedOpStarted() {
		return nil
	}
	op := p.operation(p.cursor.History().Ops[p.followedOp.Index])
	v := &followView{Op: op.Index, Request: op.Request, Done: op.Return > 0}
	for _, hop := range p.trail.Hops {
		if last := len(v.Steps) - 1; hop.Stop || last < 0 {
			v.Steps = append(v.Steps, stepView{At: hop.At, Text: inspect.Sentence(hop.Event)})
		} else {
			v.Steps[last].Lines = append(v.Steps[last].Lines, inspect.Sentence(hop.Event))
		}
	}
	if v.Done && op.Out == nil {
		v.Steps = append(v.Steps, stepView{At: op.Return, Text: op.Reply})
	}
	return v
}

// followLines returns the last step for the console, after the other messages since the step before it.
func (p *playground) followLines() (lines []string) {
	v := p.followView()
	if v == nil {
		return nil
	}
	n := len(v.Steps)
	if n == 0 {
		return []string{fmt.Sprintf("following request %d: %s", v.Op, v.Request)}
	}
	if n > 1 {
		for _, line := range v.Steps[n-2].Lines {
			lines = append(lines, "  "+line)
		}
	}
	return append(lines, fmt.Sprintf("step %d, %.4f s: %s", n, v.Steps[n-1].At.Seconds(), v.Steps[n-1].Text))
}
