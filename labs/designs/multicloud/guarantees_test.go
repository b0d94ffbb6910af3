package multicloud

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/replicated"
)

const s = time.Second

type (
	ops    = []history.Op
	events = []history.Event
)

func judge(id string, h history.History) history.Result {
	t, _ := topology(0)
	for _, m := range t.Members {
		h.Members = append(h.Members, history.Member{ID: string(m.ID), Region: m.Region})
	}
	for i := range h.Ops {
		h.Ops[i].Index = i
	}
	for i := range h.Events {
		if l, is := h.Events[i].Event.(p.Logged); is {
			l.Number = uint64(i + 1)
			h.Events[i].Event = l
		}
	}
	h.End = time.Minute
	all := guarantees(t)
	return all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == id })].Checker.Check(&h)
}

func op(seconds time.Duration, in, out any) history.Op {
	return history.Op{
		Client: "c1", Region: "gcp", In: in, Out: out, Call: seconds * s, Return: seconds*s + 1, Outcome: labs.Told(in, out),
	}
}

var (
	create = op(1, p.Create{ID: "a", Kind: "machine", Size: 1, Where: "any"}, p.Accepted{Resource: "r1"})
	get    = p.Get{Resource: "r1"}
)

func is(generation uint64, size int) p.Is {
	return p.Is{State: "ready", Cloud: "aws", Generation: generation, Size: size}
}

func TestAGenerationMayStartAtAnyTimeButNeverGoesBack(t *testing.T) {
	update := func(condition uint64) p.Update { return p.Update{ID: "b", Resource: "r1", Size: 2, If: condition} }
	changed := replicated.Refused{Why: p.WhyChanged}
	for i, c := range []struct {
		ops   ops
		fails bool
	}{
		{ops{op(2, get, is(3, 1))}, false},
		{ops{op(2, get, is(3, 1)), op(3, get, is(2, 1))}, true},
		{ops{op(2, get, is(3, 2))}, true}, // only an update changes the size
		{ops{op(2, update(0), p.Updated{Generation: 5}), op(3, get, is(6, 2))}, false},
		{ops{op(2, update(1), p.Updated{Generation: 3})}, true},
		{ops{op(2, update(1), changed), op(3, get, is(2, 1))}, false},
		{ops{op(2, update(1), changed), op(3, get, is(1, 1))}, true},
		{ops{op(2, p.Delete{Resource: "r1"}, p.Deleting{}), op(3, get, is(1, 1))}, true},
	} {
		if r := judge("M3", history.History{Ops: append(ops{create}, c.ops...)}); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("history %d: got unexpected M3 verdict %v: %s", i, r.Verdict, r.Reason)
		}
	}
}

func TestEachCheckFailsOnItsSmallestViolation(t *testing.T) {
	key := p.Key{Resource: 1, Generation: 1}
	logged := func(seconds time.Duration, what string) history.Event {
		l := p.Logged{What: what, Key: key, Cloud: "aws", Kind: "machine", Size: 1, Where: "any", Cause: "create"}
		if what == p.LogGiven {
			l.Singles = []p.Key{key}
		}
		return history.Event{At: seconds * s, Node: "ka", Event: l}
	}
	alive := history.Event{At: s, Node: "aws", Event: p.Alive{Cloud: "aws", Instance: p.Instance{Name: "i", Tag: "r1.1", Kind: "machine", Size: 1}}}
	fault := func(kind, form string, down ...string) []history.Window {
		return []history.Window{{Kind: kind, Form: form, Nodes: []string{"aws"}, Down: down, Start: 10 * s, End: 30 * s, Took: true}}
	}
	running := func() events { return events{logged(1, p.LogPlaced), alive, logged(2, p.LogReady)} }
	making := p.Is{State: "making", Cloud: "aws", Generation: 1}
	for _, c := range []struct {
		id string
		h  history.History
	}{
		{"M13", history.History{Ops: ops{op(1, p.Get{Resource: "moon"}, is(1, 1))}}},
		{"M13", history.History{Ops: ops{op(1, get, replicated.Refused{Why: "no"})}}},
		{"M14", history.History{Events: running(), Ops: ops{op(3, p.Bill{}, p.Owes{Limit: p.Limit})}}},
		{"M15", history.History{Windows: fault("kill", "role", "ka", "kz"), Ops: ops{op(15, get, is(1, 1))}}},
		{"M16", history.History{Events: running(), Ops: ops{create, op(3, get, is(2, 1))}}},
		{"M17", history.History{Events: append(running(), logged(3, p.LogGone))}},
		{"M18", history.History{Windows: fault("ops", "outage"), Events: events{logged(20, p.LogPlaced)}}},
		{"M19", history.History{Windows: fault("kill", "role", "ka", "kz"), Events: events{logged(20, p.LogGiven)}}},
		{"A4", history.History{Windows: fault("ops", "evacuate"), Events: running()}},
		{"A5", history.History{Events: events{logged(1, p.LogPlaced)}}},
		{"A6", history.History{Windows: fault("kill", "region", "ka", "aws"), Events: running()}},
		{"R1", history.History{Ops: ops{op(15, get, making), op(30, get, making)}}},
		{"R2", history.History{Events: events{logged(1, p.LogPlaced)}}},
	} {
		r := judge(c.id, c.h)
		if t.Logf("%s: %s", c.id, r.Reason); r.Verdict != history.Fail {
			t.Errorf("%s: got verdict %v, want fail", c.id, r.Verdict)
		}
	}
}
