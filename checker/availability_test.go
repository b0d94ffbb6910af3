package checker_test

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// steady is one request of 5 ms every 10 ms, for so long; outcome says what becomes of one called at that time.
func steady(until time.Duration, outcome func(at time.Duration, region string) history.Outcome) []history.Op {
	var ops []history.Op
	for at := time.Duration(0); at < until; at += 10 * ms {
		region := [...]string{"A", "B"}[at/(10*ms)%2]
		op := history.Op{Client: "c" + region, Region: region, Call: at, Return: at + 5*ms, Outcome: outcome(at, region)}
		if op.Outcome == history.Unknown {
			op.Return = at + time.Second
		}
		ops = append(ops, op)
	}
	return number(ops)
}

func window(kind string, from, to time.Duration) history.Window {
	return history.Window{Kind: kind, Form: "region", Start: from, End: to, Took: true, Nodes: []string{"a1"}}
}

func fine(time.Duration, string) history.Outcome { return history.OK }

// cutOnly is the tolerated set of a promise under a cut of region A.
func cutOnly(f checker.Faults) bool {
	for _, w := range f.All() {
		if w.Kind != "partition" {
			return false
		}
	}
	return len(f.Active) > 0
}

func TestAvailabilityRequiresServiceDuringFault(t *testing.T) {
	inB := checker.Availability{
		Class: "requests in B", When: cutOnly, Least: 3 * time.Second,
		Of: func(op *history.Op, f checker.Faults) bool { return op.Region == "B" },
	}
	cut := window("partition", 10*time.Second, 20*time.Second)
	lost := window("partition", 10*time.Second, 20*time.Second)
	lost.Took = false
	kill := window("kill", 12*time.Second, 13*time.Second)
	removal := window("membership", 11*time.Second, 12*time.Second) // which was given up
	removal.Took = false
	undone := removal
	undone.Undone = 16 * time.Second
	const end = 30 * time.Second
	h := func(outcome func(time.Duration, string) history.Outcome, windows ...history.Window) *history.History {
		return &history.History{Ops: steady(end, outcome), Windows: windows, Healed: end, End: end}
	}
	// down says that requests of a region are unknown from one time to another.
	down := func(region string, from, to time.Duration) func(time.Duration, string) history.Outcome {
		return func(at time.Duration, r string) history.Outcome {
			if r == region && from <= at && at < to {
				return history.Unknown
			}
			return history.OK
		}
	}
	run(t, inB, []verdictCase{
		{"clients outside the cut are served", h(down("A", 10*time.Second, 20*time.Second), cut), history.Pass, "450 of 450 requests in B were served", nil},
		{"clients outside the cut are not served", h(down("B", 11*time.Second, 19*time.Second), cut), history.Fail, "partition:region on a1 was active, only 50 of 450", nil},
		{"the fault of another promise excuses it", h(down("B", 12*time.Second, 16*time.Second), cut, kill), history.Pass, "", nil},
		{"a change of members that was given up may take effect until it is undone", h(down("B", 12*time.Second, 18*time.Second), cut, undone), history.NotJudged, "for only 0.000 s of this run", nil},
		{"one that never could excuses nothing", h(down("B", 12*time.Second, 18*time.Second), cut, removal), history.Fail, "", nil},
		{"outside of the fault nothing is judged", h(down("B", 21*time.Second, 29*time.Second), cut), history.Pass, "", nil},
		{"a run without the fault is not judged", h(fine, kill), history.NotJudged, "0.000 s of this run", nil},
		{"a fault that never struck leaves it open", h(fine, lost), history.Undetermined, "scheduled, but were active for only 0.000 s", nil},
		{"too little was asked", &history.History{Ops: steady(10500*ms, fine), Windows: []history.Window{cut}, Healed: end, End: end}, history.Undetermined, "(25; the minimum is 50)", nil},
		{"an operation whose deadline lies after the interval does not count", h(down("B", 19010*ms, 20*time.Second), cut), history.Pass, "", nil},
	})

	t.Run("a gap may not be longer than is promised, however good the share", func(t *testing.T) {
		lenient := inB
		lenient.PerMille = 500
		expect(t, lenient.Check(h(down("B", 12*time.Second, 14100*ms), cut)), history.Fail, "from 12.010 s to 14.", 1201, 1203, 1205, 1207, 1209)
		expect(t, lenient.Check(h(down("B", 12*time.Second, 13900*ms), cut)), history.Pass, "the longest gap in service was 1.905 s")
	})
	t.Run("a gap of one kind of operation is not hidden by the others", func(t *testing.T) {
		all := inB
		all.PerMille, all.Of = 500, func(*history.Op, checker.Faults) bool { return true }
		expect(t, all.Check(h(down("B", 12*time.Second, 15*time.Second), cut)), history.Pass, "")
		all.Per = func(op *history.Op) string { return op.Region }
		expect(t, all.Check(h(down("B", 12*time.Second, 15*time.Second), cut)), history.Fail, "(B) were served")
	})
	t.Run("a share is tested unless it is counted", func(t *testing.T) {
		few := cut
		few.End = 15 * time.Second // 200 operations
		missing := func(n time.Duration) *history.History {
			return h(down("B", 11*time.Second, 11*time.Second+n*20*ms), few)
		}
		expect(t, inB.Check(missing(8)), history.Pass, "192 of 200")
		expect(t, inB.Check(missing(9)), history.Fail, "only 191 of 200")
		counted, total := inB, inB
		counted.Counted, total.PerMille = true, 1000
		expect(t, counted.Check(missing(3)), history.Pass, "197 of 200")
		expect(t, counted.Check(missing(4)), history.Fail, "only 196 of 200")
		expect(t, total.Check(missing(1)), history.Fail, "only 199 of 200")
	})
	t.Run("the time in which leaders are chosen is left out", func(t *testing.T) {
		slow := inB
		expect(t, slow.Check(h(down("B", 10*time.Second, 11*time.Second), cut)), history.Fail, "")
		slow.Settle = 2 * time.Second
		expect(t, slow.Check(h(down("B", 10*time.Second, 11*time.Second), cut)), history.Pass, "")
	})
	t.Run("too few operations say nothing", func(t *testing.T) {
		many := inB
		many.AtLeast = 1000
		expect(t, many.Check(h(fine, cut)), history.Undetermined, "too few requests in B in the fault scenario that this guarantee covers (450;")
	})
	t.Run("short intervals are judged together", func(t *testing.T) {
		var flaps []history.Window
		for at := 5 * time.Second; at < 29*time.Second; at += 4 * time.Second {
			flaps = append(flaps, window("partition", at, at+1300*ms))
		}
		short := inB
		short.When = func(f checker.Faults) bool { return len(f.Active) > 0 }
		short.Least = time.Second
		expect(t, short.Check(h(down("B", 5*time.Second, 5200*ms), flaps...)), history.Fail, "over several short intervals, only 80 of 90")
		expect(t, short.Check(h(fine, flaps...)), history.Pass, "90 of 90 requests")
	})
}

func TestRefusalForbidsSuccessAcrossPartition(t *testing.T) {
	cut := window("partition", 10*time.Second, 20*time.Second)
	refuse := checker.Availability{
		Class: "requests from B to A", Refuse: true,
		When: func(f checker.Faults) bool { return len(f.Active) > 0 },
		Of:   func(op *history.Op, f checker.Faults) bool { return op.Region == "B" },
	}
	made := cut // and undone, each in half a second
	made.Struck, made.Healing = 10500*ms, 19500*ms
	real := func(h *history.History) *history.History {
		h.Windows = []history.Window{made}
		return h
	}
	h := func(serves func(time.Duration) bool) *history.History {
		return &history.History{Windows: []history.Window{cut}, Healed: 30 * time.Second, End: 30 * time.Second,
			Ops: steady(30*time.Second, func(at time.Duration, region string) history.Outcome {
				if region == "A" || serves(at) {
					return history.OK
				}
				return history.Unknown
			})}
	}
	run(t, refuse, []verdictCase{
		{"nothing completes across a cut", h(func(at time.Duration) bool { return at < 9995*ms || at >= 20*time.Second }), history.Pass, "from B to A succeeded", nil},
		{"one that completes across a cut refutes it", h(func(at time.Duration) bool { return at == 15010*ms || at < 10*time.Second }), history.Fail, "operation 1501 (client cB, 15.010 s) succeeded", []int{1501}},
		{"while a cut is made and undone anything may be", real(h(func(at time.Duration) bool { return at < 10495*ms || at >= 19500*ms })), history.Pass, "from B to A succeeded", nil},
		{"and not between", real(h(func(at time.Duration) bool { return at < 10520*ms })), history.Fail, "from 10.500 s to 19.500 s", []int{1051}},
	})
}

func TestRecoveryRequiresLastingServiceAfterHeal(t *testing.T) {
	const healed, end = 10 * time.Second, 40 * time.Second
	h := func(outcome func(time.Duration, string) history.Outcome) *history.History {
		return &history.History{Ops: steady(end, outcome), Healed: healed, End: end}
	}
	until := func(at time.Duration) func(time.Duration, string) history.Outcome {
		return func(t time.Duration, region string) history.Outcome {
			if region == "B" && t < at {
				return history.Unknown
			}
			return history.OK
		}
	}
	faulted := h(until(19 * time.Second))
	faulted.Windows = []history.Window{{Kind: "partition", End: healed, Took: true}}
	r := checker.Recovery{Class: "requests"}
	run(t, r, []verdictCase{
		{"everybody is served again in time", faulted, history.Pass, "resumed 9.015 s after the last fault was healed", nil},
		{"no fault was injected", h(fine), history.Pass, "the run had no faults", nil},
		{"one region is served again too late", h(until(21 * time.Second)), history.Fail, "clients in B: none of 500 requests was served within 10.000 s", nil},
		{"one region is never served again", h(until(end)), history.Fail, "none was served later", nil},
		{"it does not last", h(func(at time.Duration, region string) history.Outcome {
			if at > 20*time.Second && at < 21*time.Second {
				return history.Unknown
			}
			return history.OK
		}), history.Fail, "after service resumed at 10.015 s, only", nil},
		{"nothing was asked", &history.History{Healed: healed, End: end}, history.Undetermined, "no request was made", nil},
		{"the run ended too early to say", &history.History{Ops: steady(15*time.Second, until(end)), Healed: healed, End: 15 * time.Second}, history.Undetermined, "clients in B", nil},
	})
	r.Expect = []string{"clients in A", "clients in C"}
	expect(t, r.Check(h(fine)), history.Undetermined, "clients in C")
	r.Expect = nil
	r.Each = func(op *history.Op) []string { return []string{[]string{"key a", "key b"}[op.Index%50/49]} }
	one := h(func(time.Duration, string) history.Outcome { return history.OK })
	expect(t, r.Check(one), history.Pass, "")
	for i := range one.Ops {
		if one.Ops[i].Index%50 == 49 && one.Ops[i].Call > healed {
			one.Ops[i].Outcome = history.Unknown
		}
	}
	r.PerMille = 900
	expect(t, r.Check(one), history.Fail, "key b was never served after the last heal")
	r.Each, r.PerMille = nil, 0
	r.Unfinished = func(*history.History) []string { return []string{"txn 7"} }
	expect(t, r.Check(h(fine)), history.Fail, "still unfinished 30.000 s after the last heal: txn 7")
}

func TestRecoveryFailsOnlyIfClientsKeptTrying(t *testing.T) {
	const s = time.Second
	for until, want := range map[time.Duration]history.Verdict{2 * s: history.Undetermined, 6 * s: history.Fail} {
		h := &history.History{End: 20 * s, Ops: steady(until, func(time.Duration, string) history.Outcome { return history.Unknown })}
		c := checker.Recovery{Writes: func(*history.Op) []string { return []string{"puts"} }}
		if r := c.Check(h); r.Verdict != want {
			t.Errorf("attempts for %s: %s, want %s: %s", until, r.Verdict, want, r.Reason)
		}
	}
}

func TestRecoveryNeedsMoreThanOneEarlyFailure(t *testing.T) {
	const s = time.Second
	for second, want := range map[time.Duration]history.Verdict{10 * s: history.Fail, 12 * s: history.Fail, 15 * s: history.Undetermined} {
		h := &history.History{End: 20 * s}
		for i, call := range []time.Duration{9800 * time.Millisecond, second, 16 * s} {
			op := history.Op{Index: i, Call: call, Outcome: history.Unknown, Phase: history.Recovery}
			if call >= 15*s {
				op.Outcome = history.OK
			}
			op.Return = op.Call + s/2
			h.Ops = append(h.Ops, op)
		}
		if r := (checker.Recovery{}).Check(h); r.Verdict != want {
			t.Errorf("second request at %s: %s, want %s: %s", second, r.Verdict, want, r.Reason)
		}
	}
}

func TestAvailabilityGapOmitsThePausesOfAThinnedLoad(t *testing.T) {
	const end = 20 * time.Minute
	cut := window("partition", 0, end)
	cut.Thin = true
	a := checker.Availability{When: cutOnly, Of: func(*history.Op, checker.Faults) bool { return true }}
	for timeouts, want := range map[int]history.Verdict{2: history.Pass, 3: history.Fail} {
		var ops []history.Op
		for at := time.Duration(0); at < end; at += 3 * time.Second {
			ops = append(ops, history.Op{Call: at, Return: at + time.Second, Outcome: history.OK})
		}
		for i := range timeouts {
			ops[100+i].Outcome = history.Unknown
		}
		r := a.Check(&history.History{Ops: number(ops), Windows: []history.Window{cut}, Healed: end, End: end})
		if r.Verdict != want {
			t.Errorf("%d timeouts in a row: got %s, want %s: %s", timeouts, r.Verdict, want, r.Reason)
		}
	}
}
