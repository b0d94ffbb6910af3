package controlplane

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/controlplane"
)

// judge returns the result of one guarantee.
func judge(id string, h history.History) history.Result {
	t, _ := topology(0)
	all := guarantees(t)
	return all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == id })].Checker.Check(&h)
}

func event(seconds time.Duration, body any) history.Event {
	return history.Event{At: seconds * time.Second, Node: "a1", Event: body}
}

// outage returns 30 s of requests in region A, of which those from 15 s to 17 s get no reply.
func outage(request any) history.History {
	h := history.History{Healed: 30 * time.Second, End: 30 * time.Second}
	for at := time.Duration(0); at < h.End; at += 50 * time.Millisecond {
		op := history.Op{
			Index: len(h.Ops), Client: "c1", Region: "A", In: request,
			Call: at, Return: at + time.Millisecond, Outcome: history.OK, Phase: history.Safety,
		}
		if 15*time.Second <= at && at < 17*time.Second {
			op.Outcome, op.Return = history.Unknown, at+time.Second
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

func TestWearIsAFaultUntilTheMachineIsBack(t *testing.T) {
	call := p.Call{Service: "A/s3", Units: 1}
	for _, c := range []struct {
		id      string
		request any
		events  []history.Event
		death   time.Duration // in seconds
	}{
		{"A4", call, []history.Event{event(0, p.Switched{Number: 1, Switch: p.Switch{Region: "A", What: "mute", On: true}})}, 15},
		{"A5", call, []history.Event{event(0, p.Planned{Region: "A", Plan: p.Plan{Service: "A/s3", Target: 1}})}, 15},
		{"A7", p.Read{Volume: "v1"}, nil, 19}, // the volume moves before the machine dies
	} {
		h := outage(c.request)
		h.Events = c.events
		if r := judge(c.id, h); r.Verdict != history.Fail {
			t.Errorf("%s without wear is %v: %s", c.id, r.Verdict, r.Reason)
		}
		death := history.Event{At: c.death * time.Second, Node: "am3", Event: p.Died{}}
		start := death.At - 8*time.Second
		h.Events = append(h.Events, death)
		h.Windows = []history.Window{
			{Kind: "ops", Form: "wear", Nodes: []string{"am3"}, Start: start, End: start + time.Second/2, Took: true},
		}
		if r := judge(c.id, h); r.Verdict != history.Pass {
			t.Errorf("%s with wear that was healed early is %v: %s", c.id, r.Verdict, r.Reason)
		}
	}
}

func TestOnlyADrainMayFollowThreeFailedRepairs(t *testing.T) {
	for symptom, want := range map[string]history.Verdict{"asked": history.Pass, "worn": history.Fail} {
		h := history.History{End: time.Minute}
		for n := range uint64(3) {
			r := p.Repair{Number: n + 1, Machine: "am1", Symptom: "silent", Remedy: "restart"}
			at := time.Duration(2 * n)
			h.Events = append(h.Events, event(at, p.Repairs{Region: "A", Repair: r}), event(at+1, p.Repaired{Region: "A", Repair: r}))
		}
		fourth := p.Repair{Number: 4, Machine: "am1", Symptom: symptom, Remedy: "move"}
		h.Events = append(h.Events, event(10, p.Repairs{Region: "A", Repair: fourth}))
		if r := judge("H3", h); r.Verdict != want {
			t.Errorf("symptom %s: H3 is %v, want %v: %s", symptom, r.Verdict, want, r.Reason)
		}
	}
}

// drain is the window of a drain of am1 from 10 s to 20 s.
func drain() history.Window {
	return history.Window{Kind: "ops", Form: "drain", Nodes: []string{"am1"}, Start: 10 * time.Second, End: 20 * time.Second}
}

func TestAMachineStaysEmptyUntilItsDrainIsEnded(t *testing.T) {
	w := drain()
	w.Took = true
	for _, c := range []struct {
		ended p.Undrained
		fails bool
	}{
		{p.Undrained{Machine: "am1", After: 2}, false},
		{p.Undrained{Machine: "am1", After: 1}, true}, // a restarted controller reports the end of an earlier drain
		{p.Undrained{Machine: "am2", After: 2}, true},
	} {
		r := judge("H3", history.History{End: time.Minute, Windows: []history.Window{w}, Events: []history.Event{
			event(11, p.Repairs{Region: "A", Repair: p.Repair{Number: 2, Machine: "am1", Symptom: "asked", Remedy: "move"}}),
			event(12, c.ended),
			event(12, p.Planned{Region: "A", Plan: p.Plan{Service: "A/s1", Replicas: []nodes.ID{"am1"}}}),
		}})
		if (r.Verdict == history.Fail) != c.fails {
			t.Errorf("after %+v H3 is %v: %s", c.ended, r.Verdict, r.Reason)
		}
	}
}

func TestADrainMayWaitOnlyForTheGuardrailsOfItsRegion(t *testing.T) {
	w := drain()
	w.Why = nemesis.Requested
	on := func(region, what string) any {
		return p.Switched{Switch: p.Switch{Region: region, What: what, On: true}}
	}
	for _, c := range []struct {
		event any
		fails bool
	}{
		{on("A", "freeze"), false},
		{on("A", "mute"), false},
		{on("A", "shadow"), true},
		{on("B", "freeze"), true},
		{p.Repaired{Region: "A", Repair: p.Repair{Machine: "am2"}}, false},
		{p.Repaired{Region: "A", Repair: p.Repair{Machine: "am1"}}, true},
		{p.Repaired{Region: "B", Repair: p.Repair{Machine: "bm1"}}, true},
	} {
		h := history.History{End: time.Minute, Windows: []history.Window{w}, Events: []history.Event{event(11, c.event)}}
		if r := judge("H15", h); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("with %+v H15 is %v: %s", c.event, r.Verdict, r.Reason)
		}
	}
}
