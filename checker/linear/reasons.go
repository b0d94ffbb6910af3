package linear

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
)

func (m *Model[S]) say(in, out any) string {
	if m.Say != nil {
		return m.Say(in, out)
	}
	if out == nil {
		return fmt.Sprint(in)
	}
	return fmt.Sprintf("%v = %v", in, out)
}

func (m *Model[S]) show(s S) string {
	if m.Show != nil {
		return m.Show(s)
	}
	return fmt.Sprint(s)
}

// clock formats a time since the start: "1.200 s".
func clock(d time.Duration) string {
	switch {
	case d >= time.Millisecond:
		return fmt.Sprintf("%d.%03d s", d/time.Second, d%time.Second/time.Millisecond)
	default: // a history without times counts its events in nanoseconds
		return fmt.Sprintf("%d ns", d)
	}
}

// client names the caller of an operation: "client 4", "client c4", "alice".
func client(o *Op) string {
	if o.Client == "" {
		return fmt.Sprintf("operation %d", o.Index)
	}
	if c := o.Client[0]; c >= '0' && c <= '9' || spelling.IsClientID(o.Client) {
		return "client " + o.Client
	}
	return o.Client
}

// who returns the client of an operation, its node if that is known, and its completion time:
// "client c4 via node n1, 1.200 s".
func who(o *Op) string {
	caller := client(o)
	if o.node != "" {
		if caller == o.Client { // a client and a node may have the same name
			caller = "client " + caller
		}
		caller += " via node " + o.node
	}
	if o.Outcome == history.Unknown {
		return fmt.Sprintf("%s, from %s, outcome unknown", caller, clock(o.called()))
	}
	return caller + ", " + clock(o.over())
}

// cite names an operation and its client in the reason of a failure.
func (m *Model[S]) cite(o *Op) string {
	if m.brief != nil {
		return m.brief(o.In) + " (" + who(o) + ")"
	}
	return m.say(o.In, o.Out) + " (" + who(o) + ")"
}

// spent returns the reason for a search that ran out of budget.
func spent(what string, budget, stage, stages int) string {
	return fmt.Sprintf("the search gave up after %d %s; it had linearized %d of %d completed operations",
		budget, what, stage, stages)
}

// around returns the positions of the operation that could not be linearized, of the operations that may directly
// precede it, and of a few that overlap it.
func around[S comparable](ops []Op, f found[S]) []int {
	const most = 8
	near, stuck := []int{f.stuck}, &ops[f.stuck]
	for _, w := range f.ways {
		if w.last >= 0 {
			near = append(near, w.last)
		}
	}
	for i := range ops {
		if o := &ops[i]; len(near) < most && o.Outcome == history.OK && o.Call <= end(stuck) && end(o) >= stuck.Call {
			near = append(near, i)
		}
	}
	slices.Sort(near)
	return slices.Compact(near)
}

// objection returns the model's clause about a state that rejects o, or "" if the state accepts o.
func (m *Model[S]) objection(state S, o *Op) string {
	var err error
	if m.Branch != nil {
		_, err = m.Branch(state, o.In, o.Out)
	} else {
		_, err = m.Step(state, o.In, o.Out)
	}
	if err == nil {
		return ""
	}
	return err.Error()
}

// words explains why operations are not linearizable. They are a minimal set, unless whole says that they are all
// operations of an object. It also returns Finding.named.
func (m *Model[S]) words(ops []Op, f found[S], whole bool) (reason string, named []int, keys []string) {
	named = []int{f.stuck}
	o := &ops[f.stuck]
	said := m.cite(o)
	var ways []string
	for _, w := range f.ways {
		way := m.objection(w.state, o)
		if way == "" {
			continue
		}
		if m.disputed != nil {
			keys = append(keys, m.disputed(w.state, o)...)
		}
		if w.last >= 0 {
			l := &ops[w.last]
			named = append(named, w.last)
			way += " after " + m.cite(l)
		}
		ways = append(ways, way)
	}
	if len(ways) == 0 {
		return said + " cannot happen in any order of these operations that respects real time", named, nil
	}
	last := ""
	if whole && len(ops) > 2 {
		last = ", and no other order of the earlier operations allows it"
	} else if len(ops) > 2 {
		last = fmt.Sprintf(", in whatever order these %d operations happened", len(ops))
	}
	return said + " cannot happen: " + strings.Join(ways, ", or ") + last, named, keys
}
