package txn

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/txn/internal/polygraph"
)

// stores are workloads with blind writes, each with a model that its store provides.
var stores = []struct {
	name, model string
	store
}{
	{"textbook", "snapshot-isolation", store{clients: 3, keys: 10, blind: 100, edges: true}},
	{"hot-rotating-keys", "strong-snapshot-isolation", store{clients: 20, keys: 10, hot: true, perKey: 32, blind: 100, unknown: 5}},
	{"50-clients", "strong-session-snapshot-isolation", store{clients: 50, keys: 100, blind: 70, unknown: 20}},
	{"stale-snapshots", "snapshot-isolation", store{clients: 20, keys: 100, blind: 90, stale: 5, unknown: 5}},
	{"skewed-clocks", "snapshot-isolation", store{clients: 20, keys: 50, blind: 100, skew: 10}},
	{"no-times", "snapshot-isolation", store{clients: 10, keys: 50, blind: 100, untimed: true}},
	{"serial", "strict-serializable", store{clients: 50, keys: 10, blind: 100, serial: true, unknown: 5}},
	{"serial-no-times", "repeatable-read", store{clients: 10, keys: 20, ops: 8, blind: 100, serial: true, untimed: true}},
	{"two-sites", "parallel-snapshot-isolation", store{clients: 6, keys: 10, blind: 80, lag: 1, unknown: 5}},
	{"last-writer-wins", "prefix", store{clients: 30, keys: 20, blind: 100, overwrite: true}},
}

func TestHistoriesWithBlindWritesAreDecided(t *testing.T) {
	for _, c := range stores {
		t.Run(c.name, func(t *testing.T) {
			c.txns = 1000
			if c.name == "textbook" {
				c.txns = 10_000
			}
			// The budget per transaction is that of 10,000 transactions by default.
			txns, opts := c.history(), Options{Models: []string{c.model}, Steps: 2000 * c.txns}
			if r := Check(txns, opts); r.Verdict != history.Pass {
				t.Errorf("valid history: %s: %s", r.Verdict, r.Reason)
			}
			if c.model == "prefix" {
				return // it allows the planted anomaly
			}
			if r := Check(plant(txns, c.txns/2), opts); r.Verdict != history.Fail || len(r.Ops) > 6 {
				t.Errorf("planted anomaly: %s by %v: %s", r.Verdict, r.Ops, r.Reason)
			}
		})
	}
}

// Every order that the solver finds is replayed on a store, which shares no code with the solver.
func TestFoundOrderExplainsEveryRead(t *testing.T) {
	answers := map[polygraph.Answer]int{}
	for i, c := range stores {
		c.seed, c.txns = uint64(i), 400
		r := newRegisters(c.history(), Options{})
		r.link()
		tl := r.timeline()
		for _, g := range goals[:7] { // parallel snapshot isolation has no total order to replay
			steps := 1_000_000
			e := r.newPuzzle(tl).encode(g, tl.byCall, &steps)
			answer, events := polygraph.Solve(&e.Problem, &steps)
			if answers[answer]++; answer != polygraph.Possible {
				continue
			}
			if err := replay(e, events); err != nil {
				t.Errorf("%s, %s: %v", c.name, g.model, err)
			}
		}
	}
	if answers[polygraph.Possible] < 20 || answers[polygraph.Impossible] < 20 || answers[polygraph.Unsure] > 0 {
		t.Errorf("answers: %v", answers)
	}
}

func replay(e *encoding, events []int32) error {
	now, written := state{}, map[string]int{}
	started, writes := map[*Txn]int{}, map[*Txn]map[string][]int64{}
	for at, event := range events {
		if int(event/e.width) >= len(e.members) {
			continue
		}
		t := &e.txns[e.members[event/e.width]]
		if event%e.width == 0 {
			own, ok := agrees(t, now)
			if !ok {
				return fmt.Errorf("T%d reads from another snapshot", t.Index)
			}
			for u := range started {
				if e.goal.base.has(rt) && inTime(t, u) || e.goal.base.has(so) && inSession(t, u) {
					return fmt.Errorf("T%d starts after T%d", t.Index, u.Index)
				}
			}
			for u := range writes {
				if e.goal.base.has(rt) && inTime(u, t) || e.goal.base.has(so) && inSession(u, t) {
					return fmt.Errorf("T%d starts before T%d commits", t.Index, u.Index)
				}
			}
			started[t], writes[t] = at, own
		}
		if event%e.width == e.width-1 {
			for key, value := range writes[t] {
				if written[key] > started[t] && e.goal.shape != behind {
					return fmt.Errorf("T%d overwrites a concurrent write of %s", t.Index, key)
				}
				now[key], written[key] = value, at
			}
			delete(writes, t)
		}
	}
	if len(started) != len(e.members) || len(writes) > 0 {
		return fmt.Errorf("%d of %d transactions ran", len(started)-len(writes), len(e.members))
	}
	return nil
}

func TestExhaustedBudgetNamesRequestedCheck(t *testing.T) {
	txns := store{txns: 500, clients: 30, keys: 8, blind: 100}.history()
	for _, opts := range []Options{
		{Models: []string{"snapshot-isolation"}}, {Models: []string{"PL-SI"}}, {Models: []string{"strong-snapshot-isolation"}},
		{Models: []string{"consistent-view"}}, {Models: []string{"update-atomic"}}, {Models: []string{"prefix-cerone"}},
		{Models: []string{"monotonic-snapshot-read"}}, {Anomalies: []string{"G-nonadjacent"}},
	} {
		opts.Steps = 10
		name := slices.Concat(opts.Models, opts.Anomalies)[0]
		r := Check(txns, opts)
		if r.Verdict != history.Undetermined || !r.OutOfSteps || !strings.HasPrefix(r.Reason, name+" is unknown: the search") {
			t.Errorf("%s: %s, out of steps %v: %s", name, r.Verdict, r.OutOfSteps, r.Reason)
		}
	}
}

func TestACycleWithAdjacentAntiDependenciesIsNoLongFork(t *testing.T) {
	txns := parse(t, "a 0 9 x+1\nb 0 9 x:1 y+1\nc 0 9 y:1 z:\nd 0 9 z+1 x:", true)
	r := Check(txns, Options{Models: []string{"snapshot-isolation"}})
	if r.Verdict != history.Pass || r.Counts[g2] == 0 || !(oracle{txns, never}).snapshot() {
		t.Errorf("%s: %s %v", r.Verdict, r.Reason, r.Counts)
	}
}

// BenchmarkBlindWrites judges 10,000 register transactions with the default budget, without and with an anomaly.
func BenchmarkBlindWrites(b *testing.B) {
	for _, c := range stores {
		c.txns = 10_000
		valid := c.history()
		for _, want := range []history.Verdict{history.Pass, history.Fail} {
			txns := valid
			if want == history.Fail {
				if c.model == "prefix" {
					continue // it allows the planted anomaly
				}
				txns = plant(valid, c.txns/2)
			}
			b.Run(fmt.Sprintf("%s/%s", c.name, want), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if r := Check(txns, Options{Models: []string{c.model}}); r.Verdict != want {
						b.Fatal(r.Verdict, r.Reason)
					}
				}
			})
		}
	}
}
