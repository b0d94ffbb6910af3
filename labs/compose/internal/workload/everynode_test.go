package workload

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/wire"
)

// A replicaSet applies one log of writes on three nodes. Its fields plant bugs.
type replicaSet struct {
	leaderReads bool                // only n1 serves reads
	ticking     bool                // positions grow without load
	lags        func(testCall) bool // the node does not apply the log now
	fails       func(testCall) any  // a reply instead of the right one
	skipsAt     time.Duration       // n3 skips the writes of the second from this time on
}

func (r replicaSet) behavior() behavior {
	var log []invocation
	primary := newMemoryStore()
	stores, applied := map[nodes.ID]*memoryStore{}, map[nodes.ID]int{}
	return func(c testCall) any {
		if r.fails != nil {
			if reply := r.fails(c); reply != nil {
				return reply
			}
		}
		asksState := strings.HasSuffix(c.function, " state")
		if c.writes && !asksState {
			log = append(log, c.invocation)
			return primary.apply(c.invocation)
		}
		if stores[c.node] == nil {
			stores[c.node] = newMemoryStore()
		}
		m := stores[c.node]
		for ; applied[c.node] < len(log) && (r.lags == nil || !r.lags(c)); applied[c.node]++ {
			in := log[applied[c.node]]
			if c.node != "n3" || r.skipsAt == 0 || in.now < r.skipsAt || in.now > r.skipsAt+time.Second {
				m.apply(in)
			}
		}
		switch {
		case asksState && r.ticking:
			return []any{c.now, "same"}
		case asksState:
			return []any{applied[c.node], fmt.Sprint(m.registers, m.lists, m.balances, m.count)}
		case r.leaderReads && c.node != "n1":
			return wire.Error{Code: wire.Abort, Text: "not the leader"}
		}
		return m.apply(c.invocation)
	}
}

func (r replicaSet) trial(name string, state bool, seed uint64) trial {
	w, _ := Named(name)
	c := Config{EveryNode: true}
	for _, f := range w.Functions {
		c.Defined = append(c.Defined, f.Name)
	}
	if state {
		c.Defined = append(c.Defined, stateFunction)
	}
	return trial{workload: name, behavior: r.behavior(), config: c, options: labs.Options{Seed: seed, Rate: 30}}
}

// onN3 returns a condition that holds for the requests to n3 from 5 s until a time.
func onN3(until time.Duration) func(testCall) bool {
	return func(c testCall) bool { return c.node == "n3" && c.now > 5*time.Second && c.now < until }
}

func replies(when func(testCall) bool, reply any) func(testCall) any {
	return func(c testCall) any {
		if when(c) {
			return reply
		}
		return nil
	}
}

var connectionRefused = wire.Error{Code: wire.Abort, Text: "connection refused"}

func TestEveryNodePassesACorrectSystem(t *testing.T) {
	for i, name := range []string{"lin-kv", "set", "counter", "bank", "txn-list-append", "txn-rw-register", "log"} {
		for _, state := range []bool{false, true} {
			tr := replicaSet{}.trial(name, state, uint64(i+1))
			tr.options.Nemesis = []string{"partition", "kill", "pause"}
			run := tr.run(t)
			expectPass(t, run)
			expect(t, run, "R2", history.Pass, "3 nodes answered and caught up")
			expect(t, run, "A1", history.Pass, "3 nodes")
		}
	}
}

func TestWaitForDuplicatesDoesNotHideALaggingNode(t *testing.T) {
	tr := replicaSet{lags: onN3(healed + RedeliveryWait - 5*time.Second)}.trial("set", false, 1)
	tr.config.Simulated, tr.config.Consistency = true, exactlyOnce
	tr.options.Nemesis = []string{"pause"}
	expect(t, tr.run(t), "R2", history.Fail, "n3 stayed behind")
}

func TestEveryNodeVerdicts(t *testing.T) {
	const pass, unknown, fail = history.Pass, history.Undetermined, history.Fail
	type want struct {
		verdict history.Verdict
		text    string
	}
	always := onN3(time.Hour)
	refusesReads := func(c testCall) bool { return always(c) && c.function == "set read" }
	for _, c := range []struct {
		name   string
		system replicaSet
		state  bool
		r2, a1 want
	}{
		{"down", replicaSet{fails: replies(always, connectionRefused)}, true,
			want{fail, "n3 answered no call of state"}, want{unknown, "n3 without an answer"}},
		{"hangs", replicaSet{fails: replies(always, noReply{})}, false,
			want{fail, "on n3: no reply within the timeout"}, want{unknown, "n3 did not answer"}},
		{"refuses reads", replicaSet{fails: replies(refusesReads, connectionRefused)}, true,
			want{fail, "n3 answered no read"}, want{pass, ""}},
		{"behind", replicaSet{lags: always}, true, want{fail, "n3 stayed at position"}, want{unknown, "n3 at "}},
		{"behind in reads", replicaSet{lags: always}, false, want{fail, "n3 stayed behind"}, want{fail, "n3 disagreed"}},
		{"diverged", replicaSet{skipsAt: 5 * time.Second}, true, want{pass, ""}, want{fail, "has two states"}},
		{"diverged in reads", replicaSet{skipsAt: 5 * time.Second}, false, want{fail, "lacks"}, want{fail, "disagreed"}},

		{"catches up", replicaSet{lags: onN3(20 * time.Second)}, true, want{pass, ""}, want{pass, ""}},
		{"catches up in reads", replicaSet{lags: onN3(20 * time.Second)}, false, want{pass, ""}, want{pass, ""}},
		{"catches up late", replicaSet{lags: onN3(35 * time.Second)}, true, want{unknown, "raise recover_within"}, want{pass, ""}},
		{"restarts late", replicaSet{fails: replies(onN3(45*time.Second), connectionRefused)}, false,
			want{unknown, "raise recover_within"}, want{pass, ""}},
		{"leader reads", replicaSet{leaderReads: true}, true, want{pass, ""}, want{pass, ""}},
		{"leader reads without state", replicaSet{leaderReads: true}, false, want{unknown, "define state"}, want{unknown, ""}},
		{"positions grow", replicaSet{ticking: true}, true, want{pass, ""}, want{unknown, "no digests differ"}},
		{"state never works", replicaSet{fails: replies(func(c testCall) bool {
			return c.node == "n3" && c.function == "set state"
		}, connectionRefused)}, true, want{unknown, "never worked"}, want{unknown, ""}},
		{"all down", replicaSet{fails: replies(func(c testCall) bool { return c.now > 5*time.Second }, connectionRefused)}, true,
			want{unknown, "did not serve either"}, want{unknown, ""}},
		{"state fails everywhere", replicaSet{fails: replies(func(c testCall) bool {
			return c.function == "set state" && c.now > 5*time.Second
		}, connectionRefused)}, true, want{unknown, "did not serve either"}, want{unknown, ""}},
		{"slow progress", replicaSet{fails: func(c testCall) any {
			if c.function != "set state" || c.now < healed {
				return nil
			}
			if c.node == "n3" {
				return []any{1000 + c.now/(10*time.Second), ""}
			}
			return []any{2000, ""}
		}}, true, want{unknown, "without progress"}, want{unknown, ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := range uint64(2) {
				run := c.system.trial("set", c.state, seed+1).run(t)
				expect(t, run, "R2", c.r2.verdict, c.r2.text)
				expect(t, run, "A1", c.a1.verdict, c.a1.text)
				if c.name != "all down" { // a long series of state queries is no outage of reads
					expect(t, run, "R1", pass, "")
				}
			}
		})
	}
}

func TestLateNodeFailsInTheSimulator(t *testing.T) {
	passingError := func(c testCall) bool { return c.node == "n2" && c.now > 30*time.Second && c.now < 33*time.Second }
	for name, c := range map[string]struct {
		system replicaSet
		state  bool
		want   history.Verdict
	}{
		"catches up in time":       {replicaSet{lags: onN3(20 * time.Second)}, true, history.Pass},
		"catches up late":          {replicaSet{lags: onN3(35 * time.Second)}, true, history.Fail},
		"catches up late in reads": {replicaSet{lags: onN3(35 * time.Second)}, false, history.Fail},
		"restarts late":            {replicaSet{fails: replies(onN3(45*time.Second), connectionRefused)}, false, history.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			tr := c.system.trial("set", c.state, 1)
			tr.config.Simulated = true
			expect(t, tr.run(t), "R2", c.want, "")
		})
	}
	tr := replicaSet{lags: onN3(40 * time.Second), fails: replies(passingError, connectionRefused)}.trial("set", false, 1)
	tr.config.Simulated = true
	expect(t, tr.run(t), "R2", history.Fail, "n3 recovered more than") // and not n2
}

func TestEveryNodeFailsOnlyForUnexplainedDowntime(t *testing.T) {
	tr := replicaSet{fails: replies(onN3(time.Hour), connectionRefused)}.trial("lin-kv", true, 1)
	down := tr.run(t).History
	s := linKV().settings(Config{
		Nodes: []nodes.ID{"n1", "n2", "n3"}, Defined: tr.config.Defined, RecoverWithin: 10 * time.Second,
		EveryNode: true, Destructive: []string{"reimage"},
	})
	fault := func(w history.Window) func(*history.History) {
		w.Took, w.Nodes = true, []string{"n3"}
		return func(h *history.History) { h.Windows = []history.Window{w} }
	}
	exits := func(n int, restarts bool) func(*history.History) {
		exit := docker.Exited{Status: 2, Restarts: restarts, Log: []string{"snapshot not found"}}
		return func(h *history.History) {
			h.Events = slices.Repeat([]history.Event{{At: healed, Node: "n3", Event: exit}}, n)
		}
	}
	for _, c := range []struct {
		change func(*history.History)
		want   history.Verdict
		text   string
	}{
		{fault(history.Window{Kind: "kill"}), history.Fail, "connection refused"},
		{fault(history.Window{Kind: "disk", Form: "full"}), history.Fail, "n3 answered no"},
		{fault(history.Window{Kind: "custom", Form: "failover"}), history.Fail, "n3 answered no"},
		{fault(history.Window{Kind: "custom", Form: "failover", Permanent: []string{"n3"}}), history.Pass, "n3 is exempt"},
		{fault(history.Window{Kind: "custom", Form: "reimage"}), history.Pass, "exempt after reimage of n3"},
		{fault(history.Window{Kind: "wipe"}), history.Pass, "n3 is exempt"},
		{fault(history.Window{Kind: "disk", Form: "bit-flip"}), history.Pass, "n3 is exempt"},
		{exits(5, true), history.Fail, "5 exits since its last answer, and last exited by itself with status 2; its last line: snap"},
		{exits(2, false), history.Fail, "2 exits"},
		{exits(1, false), history.Undetermined, "restart policy"},
		{func(h *history.History) {
			h.Stalls = []history.Stall{{Start: h.End - 5*time.Second, End: h.End - 4*time.Second}}
		}, history.Fail, "n3 answered no"},
		{func(h *history.History) { h.Stalls = []history.Stall{{Start: healed, End: h.End}} }, history.Undetermined, "overloaded"},
		{func(h *history.History) { h.Ops = h.Ops[:len(h.Ops)-20] }, history.Undetermined, "the check fails only after"},
	} {
		h := *down
		c.change(&h)
		check := checker.Func(func(h *history.History) history.Result { return newVerdicts(linKV(), s, h).liveness() })
		if r := liveness("R2", "", "", check).Judge(&h); r.Verdict != c.want || !strings.Contains(r.Reason, c.text) {
			t.Errorf("got %s: %s\nwant %s with %q", r.Verdict, r.Reason, c.want, c.text)
		}
	}
}

func TestEveryNodeJudgesWipedNodes(t *testing.T) {
	const pass, fail, unknown = history.Pass, history.Fail, history.Undetermined
	correct := replicaSet{}.trial("set", true, 1)
	run := correct.run(t)
	stuck := replicaSet{lags: onN3(time.Hour)}.trial("set", true, 1).run(t)
	diverged := replicaSet{skipsAt: 5 * time.Second}.trial("set", true, 1).run(t)
	for name, c := range map[string]struct {
		run     *labs.Run
		wiped   string
		rejoins bool
		r2, a1  history.Verdict
	}{
		"all rejoin":               {run: run, wiped: "n1 n2 n3", r2: pass, a1: pass},
		"two of three rejoin":      {run: stuck, wiped: "n1 n2 n3", r2: pass, a1: pass},
		"the intact node is stuck": {run: stuck, wiped: "n1 n2", r2: fail, a1: unknown},
		"one diverges":             {run: diverged, wiped: "n1 n2 n3", r2: pass, a1: unknown},
		"declared, all rejoin":     {run: run, wiped: "n1 n2 n3", rejoins: true, r2: pass, a1: pass},
		"declared, one is stuck":   {run: stuck, wiped: "n3", rejoins: true, r2: fail, a1: unknown},
		"declared, one diverges":   {run: diverged, wiped: "n3", rejoins: true, r2: pass, a1: fail},
	} {
		h := *c.run.History
		h.Windows = []history.Window{{Kind: "wipe", Took: true, Nodes: strings.Fields(c.wiped)}}
		w, _ := Named("set")
		v := newVerdicts(*w.definition, w.definition.settings(Config{
			Nodes: []nodes.ID{"n1", "n2", "n3"}, Defined: correct.config.Defined, RecoverWithin: 10 * time.Second,
			EveryNode: true, Rejoins: c.rejoins,
		}), &h)
		if r2, a1 := v.liveness(), v.agreement(); r2.Verdict != c.r2 || a1.Verdict != c.a1 {
			t.Errorf("%s: R2 is %s (%s), and A1 is %s (%s)", name, r2.Verdict, r2.Reason, a1.Verdict, a1.Reason)
		}
	}
}

func TestParseState(t *testing.T) {
	for text, want := range map[string]any{
		`[7, "ab"]`:                              stateAt{7, "ab"},
		`{"position": "7", "digest": 12}`:        stateAt{7, "12"},
		`[7, {"b": 1, "a": null}]`:               stateAt{7, `{"a":null,"b":1}`},
		`[7, 18446744073709551615]`:              stateAt{7, "18446744073709551615"},
		`[7, "` + strings.Repeat("a", 65) + `"]`: stateAt{7, "sha256:635361c48bb9eab14198e76e"},
		`7`:                                      nil,
		`["x", 1]`:                               nil,
		`{"position": 7}`:                        nil,
		``:                                       nil,
	} {
		if got, err := parseState(json.RawMessage(text)); got != want || (err == nil) != (want != nil) {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestEveryNodeNeedsReadsAndTwoNodes(t *testing.T) {
	for name, ids := range map[string][]nodes.ID{"queue": {"a", "b"}, "lock": {"a", "b"}, "unique-ids": {"a", "b"}, "set": {"a"}} {
		if w, _ := Named(name); w.OnEveryNode().Validate(Config{Nodes: ids}) == nil {
			t.Errorf("%s on %v is accepted", name, ids)
		}
	}
}
