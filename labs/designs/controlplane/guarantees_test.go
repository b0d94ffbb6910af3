package controlplane

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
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

// silence returns 30 s of requests in region A, of which those from 15 s to 17 s get no reply.
func silence(request any) history.History {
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
		windows []history.Window
		death   time.Duration // in seconds
	}{
		{"A4", call, []history.Window{{Kind: "ops", Form: "mute", End: time.Minute, Took: true}}, 15},
		{"A5", call, nil, 15},
		{"A7", p.Read{Volume: "v1"}, nil, 19}, // the volume moves before the machine dies
	} {
		h := silence(c.request)
		h.Windows = c.windows
		if r := judge(c.id, h); r.Verdict != history.Fail {
			t.Errorf("%s without wear: got %v, want fail: %s", c.id, r.Verdict, r.Reason)
		}
		death := history.Event{At: c.death * time.Second, Node: "am3", Event: p.Died{}}
		start := death.At - 8*time.Second
		h.Events = append(h.Events, death)
		h.Windows = append(h.Windows, wear(start, start+time.Second/2, "am3"))
		if r := judge(c.id, h); r.Verdict != history.Pass {
			t.Errorf("%s with wear that was healed early: got %v, want pass: %s", c.id, r.Verdict, r.Reason)
		}
		h.Events = nil
		if r := judge(c.id, h); r.Verdict != history.Pass {
			t.Errorf("%s with wear of third-party nodes: got %v, want pass: %s", c.id, r.Verdict, r.Reason)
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

// drain returns the window of a drain of am1 from 10 s to 20 s.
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
		r := judge("H21", history.History{End: time.Minute, Windows: []history.Window{w}, Events: []history.Event{
			event(11, p.Repairs{Region: "A", Repair: p.Repair{Number: 2, Machine: "am1", Symptom: "asked", Remedy: "move"}}),
			event(12, c.ended),
			event(12, p.Planned{Region: "A", Plan: p.Plan{Service: "A/s1", Replicas: []nodes.ID{"am1"}}}),
		}})
		if (r.Verdict == history.Fail) != c.fails {
			t.Errorf("H21 after %+v: got the wrong verdict %v: %s", c.ended, r.Verdict, r.Reason)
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
			t.Errorf("H15 with the event %+v: got the wrong verdict %v: %s", c.event, r.Verdict, r.Reason)
		}
	}
}

const s = time.Second

func wear(from, to time.Duration, machine string) history.Window {
	return history.Window{Kind: "ops", Form: "wear", Nodes: []string{machine}, Start: from, End: to, Took: true}
}

func on(node string, seconds time.Duration, body any) history.Event {
	return history.Event{At: seconds * s, Node: node, Event: body}
}

func TestFurtherWearInTheRegionIsAnotherFault(t *testing.T) {
	full := p.Died{Ready: []string{"A/s1"}}
	for _, c := range []struct {
		id           string
		death, other history.Event
		fails        bool
	}{
		{"H7", on("am1", 20, full), on("am2", 18, p.Died{}), false},
		{"H7", on("am1", 20, full), on("bm2", 18, p.Died{}), true},
		{"H7", on("am1", 20, full), on("am2", 7, p.Died{}), true},
		{"H19", on("am1", 20, p.Died{}), on("am1", 32, p.Died{}), false}, // its incident is still open
		{"H19", on("am1", 20, p.Died{}), on("bm1", 32, p.Died{}), true},
	} {
		h := history.History{End: 35 * s, Events: []history.Event{c.death, c.other}}
		if r := judge(c.id, h); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s with a death of %s at %v: got the wrong verdict %v: %s", c.id, c.other.Node, c.other.At, r.Verdict, r.Reason)
		}
	}
}

func TestAMachineThatDiedOfWearCannotAnswerAnAdministrator(t *testing.T) {
	w := wear(10*s, 20*s, "am1")
	w.Took, w.Why = false, nemesis.Requested
	for died, fails := range map[time.Duration]bool{9: false, 40: true} {
		h := history.History{End: time.Minute, Windows: []history.Window{w}, Events: []history.Event{on("am1", died, p.Died{})}}
		if r := judge("H15", h); (r.Verdict == history.Fail) != fails {
			t.Errorf("H15 with a death at %d s: got the wrong verdict %v: %s", died, r.Verdict, r.Reason)
		}
	}
}

func TestEachCheckFailsOnItsSmallestViolation(t *testing.T) {
	top, _ := topology(0)
	var members []history.Member
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"a1"}, Start: 10 * s, End: 20 * s, Took: true}
	for _, a := range top.Members {
		members = append(members, history.Member{ID: string(a.ID), Region: a.Region})
		for _, b := range top.Members {
			if (a.Region == "A") != (b.Region == "A") {
				cut.Cuts = append(cut.Cuts, history.Link{From: string(a.ID), To: string(b.ID)})
			}
		}
	}
	op := func(seconds time.Duration, in, out any) history.Op {
		return history.Op{Client: "c2", Region: "B", In: in, Out: out, Call: seconds * s, Return: seconds*s + 1, Outcome: history.OK}
	}
	plan := func(seconds time.Duration, x p.Plan) history.Event {
		x.Service, x.Generation = "A/s3", uint64(seconds)
		return event(seconds, p.Planned{Region: "A", Plan: x})
	}
	call, restart := p.Call{Service: "B/s1", Units: 1}, p.Repair{Machine: "am1", Symptom: "stuck", Remedy: "restart"}
	mute := event(1, p.Switched{Switch: p.Switch{Region: "A", What: "mute", On: true}})
	type events = []history.Event
	for _, c := range []struct {
		id string
		h  history.History
	}{
		{"H1", history.History{Ops: []history.Op{op(1, call, p.Served{By: "bm1", Plan: 2}), op(2, call, p.Served{By: "bm1", Plan: 1})}}},
		{"H9", history.History{Ops: []history.Op{op(1, call, p.Served{By: "bm1"})}}},
		{"H10", history.History{Events: events{event(9, p.Decided{Service: "A/s1", Readings: slices.Repeat([]int{9}, 10)})}}},
		{"H11", history.History{Ops: []history.Op{op(1, p.Call{Service: "B/s1"}, p.Served{})}}},
		{"H12", history.History{Events: events{plan(1, p.Plan{Target: 1})}}},
		{"H17", history.History{
			Windows: []history.Window{cut},
			Ops:     []history.Op{op(15, p.Fleet{}, p.Seen{Regions: []p.Summary{{Region: "A", AgeMs: 900}}})},
		}},
		{"H18", history.History{Events: events{mute, plan(2, p.Plan{Target: 3}), plan(9, p.Plan{Target: 2, Cause: "load", Decision: "d"})}}},
		{"H20", history.History{Events: events{on("am1", 1, p.Stopped{Service: "A/s1"})}}},
		{"H21", history.History{Events: events{event(1, p.Repaired{Region: "A", Repair: restart})}}},
		{"H21", history.History{Events: events{event(1, p.Repaired{Region: "A", Repair: restart, Cancelled: true})}}},
		{"H22", history.History{Events: events{on("am1", 1, p.Runs{Copies: []string{"v1@1"}}), on("am1", 2, p.Runs{})}}},
		{"H23", history.History{Events: events{event(1, p.Opened{Region: "A", Incident: p.Incident{Cause: "am1"}})}}},
		{"A6", history.History{Events: events{plan(1, p.Plan{}), plan(2, p.Plan{})}}},
		{"R2", history.History{Events: events{plan(1, p.Plan{}), plan(2, p.Plan{})}}},
	} {
		c.h.Members, c.h.End = members, time.Minute
		r := judge(c.id, c.h)
		if t.Logf("%s: %s", c.id, r.Reason); r.Verdict != history.Fail {
			t.Errorf("%s on its smallest violation: got %v, want fail", c.id, r.Verdict)
		}
	}
}

func TestBusyMachineExcusesNoOverlappingRepairsOrUnpermittedStop(t *testing.T) {
	repair := func(n uint64) p.Repairs { return p.Repairs{Region: "A", Repair: p.Repair{Number: n, Machine: "am1"}} }
	for id, events := range map[string][]history.Event{
		"H3":  {event(1, repair(1)), event(2, repair(2))},
		"H20": {event(1, p.Stopped{Service: "A/s1"})},
	} {
		h := history.History{End: time.Minute, Events: events, Stalls: []history.Stall{{End: time.Minute}}}
		if r := judge(id, h); r.Verdict != history.Fail {
			t.Errorf("%s on a busy host: got %v, want fail: %s", id, r.Verdict, r.Reason)
		}
	}
}

func TestAFlappingPartitionIsNoOutage(t *testing.T) {
	top, _ := topology(0)
	w := history.Window{Kind: "partition", Nodes: []string{"am3"}, Start: 10 * s, End: 20 * s, Took: true}
	var members []history.Member
	for _, m := range top.Members {
		id := string(m.ID)
		if members = append(members, history.Member{ID: id, Region: m.Region}); id != "am3" {
			w.Cuts = append(w.Cuts, history.Link{From: id, To: "am3"}, history.Link{From: "am3", To: id})
		}
	}
	for form, want := range map[string]history.Verdict{"one-node": history.Fail, "flapping": history.NotJudged} {
		w.Form = form
		if r := judge("H8", history.History{Members: members, Windows: []history.Window{w}, End: time.Minute}); r.Verdict != want {
			t.Errorf("H8 under partition:%s without an incident: got the wrong verdict %v: %s", form, r.Verdict, r.Reason)
		}
	}
}

func TestALinkOfADeadMachineMayBeBlamedOnlyIfAnotherFaultDelaysIt(t *testing.T) {
	kill := history.Window{Kind: "kill", Nodes: []string{"am1"}, Down: []string{"am1"}, Start: 10 * s, End: 20 * s, Took: true}
	blamed := event(11, p.Opened{Region: "A", Incident: p.Incident{Cause: "am1 - am3"}})
	for other, want := range map[string]history.Verdict{"duplicate": history.Fail, "reorder": history.Pass, "clock": history.Pass} {
		windows := []history.Window{{Kind: other, Start: 8 * s, End: 12 * s, Took: true}, kill}
		if r := judge("H23", history.History{Windows: windows, Events: []history.Event{blamed}, End: time.Minute}); r.Verdict != want {
			t.Errorf("H23 under %s: got the wrong verdict %v: %s", other, r.Verdict, r.Reason)
		}
	}
}

func TestAClockFaultInTheRegionIsAnotherFaultBesideWear(t *testing.T) {
	death := on("am1", 20, p.Died{Ready: []string{"A/s1"}})
	for node, fails := range map[string]bool{"a1": false, "b1": true} {
		strobe := history.Window{Kind: "clock", Form: "strobe", Nodes: []string{node}, Start: 11 * s, End: 22 * s, Took: true}
		h := history.History{End: 35 * s, Windows: []history.Window{strobe}, Events: []history.Event{death}}
		if r := judge("H7", h); (r.Verdict == history.Fail) != fails {
			t.Errorf("H7 with a clock fault on %s: got the wrong verdict %v: %s", node, r.Verdict, r.Reason)
		}
	}
}

func TestLatencyIsJudgedFromTheRestartOfAWornMachine(t *testing.T) {
	for death, want := range map[time.Duration]history.Verdict{13: history.Fail, 14: history.Pass} {
		h := silence(p.Fleet{})
		h.Healed = 5 * time.Second
		for i := range h.Ops {
			h.Ops[i].Phase = history.Recovery
		}
		h.Windows = []history.Window{{Kind: "ops", Form: "wear", Nodes: []string{"am1"}, End: h.Healed, Took: true}}
		h.Events = []history.Event{{At: death * time.Second, Node: "am1", Event: p.Died{}}}
		if got := judge("A8", h); got.Verdict != want {
			t.Errorf("death at %d s, no replies from 15 s to 17 s: got %+v, want %v", int(death), got, want)
		}
	}
}
