package workload

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func TestPassNamesNodeThatMissedFinalReads(t *testing.T) {
	for oldPrimary, want := range map[string]string{"dead": "n1 did not answer the final reads", "back": ""} {
		behavior := failover{oldPrimary: oldPrimary}.behavior()
		if oldPrimary == "back" {
			store := newMemoryStore()
			behavior = func(c testCall) any { return store.apply(c.invocation) }
		}
		run := trial{workload: "set", behavior: behavior, options: labs.Options{Plan: marker()}}.run(t)
		expectPass(t, run)
		if note := run.Impact.Losses.Note; note != want {
			t.Errorf("n1 is %s: the note is %q, want %q", oldPrimary, note, want)
		}
	}
}

func TestClientThatFailsOnMissingKeysPassesOnlyWithoutALoss(t *testing.T) {
	for _, loses := range []bool{false, true} {
		store, wiped := newMemoryStore(), false
		behavior := func(c testCall) any {
			if loses && !wiped && c.now > 5*time.Second {
				store, wiped = newMemoryStore(), true
			}
			if _, exists := store.registers[c.Key]; !exists && !c.writes {
				return wire.Error{Code: wire.Crash, Text: "status 404"}
			}
			return store.apply(c.invocation)
		}
		run := trial{workload: "lin-kv", behavior: behavior, options: labs.Options{Plan: marker()}}.run(t)
		if loses {
			expect(t, run, "W1", history.Undetermined, "status 404")
		} else {
			expectPass(t, run)
		}
	}
}

// alternating returns a system in which only one of every period reads of a node reaches the primary. The others reach a
// replica that stopped at 5 s. If loses is set, the primary drops the writes of the next second.
func alternating(period int, loses bool) behavior {
	primary, stale, turns := newMemoryStore(), newMemoryStore(), map[string]int{}
	return func(c testCall) any {
		request := fmt.Sprint(c.node, c.Key, c.Steps)
		switch {
		case c.now < 5*time.Second:
			stale.apply(c.invocation)
		case c.writes && loses && c.now < 6*time.Second:
			return primary.clone().apply(c.invocation)
		case !c.writes:
			turns[request]++
			if turns[request]%period != 0 {
				return stale.apply(c.invocation)
			}
		}
		return primary.apply(c.invocation)
	}
}

func TestAlternatingReadsNeitherHideNorInventALoss(t *testing.T) {
	for _, name := range []string{"set", "log", "counter", "bank", "txn-list-append"} {
		t.Run(name, func(t *testing.T) {
			run := func(period int, loses bool) *labs.Run {
				return trial{workload: name, behavior: alternating(period, loses), options: labs.Options{Plan: marker()}}.run(t)
			}
			want := run(1, true).Impact.Losses.Lost
			for _, period := range []int{2, 3} {
				lossy := run(period, true)
				expect(t, lossy, "W1", history.Fail, "lost")
				if got := lossy.Impact.Losses.Lost; got != want {
					t.Errorf("with the period %d, %d writes are lost, want %d", period, got, want)
				}
				expect(t, run(period, false), "W1", history.Pass, "")
			}
		})
	}
}

func TestAlternatingReadsAreNoProgressOfAStaleNode(t *testing.T) {
	for _, name := range []string{"set", "counter", "bank", "lin-kv"} {
		tr := replicaSet{lags: onN3(time.Hour)}.trial(name, false, 1)
		lagging, turns := tr.behavior, map[int64]int{}
		tr.behavior = func(c testCall) any {
			if onN3(time.Hour)(c) && !c.writes {
				turns[c.Key]++
				if turns[c.Key]%2 == 0 {
					return newMemoryStore().apply(c.invocation)
				}
			}
			return lagging(c)
		}
		run := tr.run(t)
		expect(t, run, "R2", history.Fail, "n3 stayed behind")
		expect(t, run, "A1", history.Fail, "disagreed")
	}
}

func TestProgressIsAWriteThatNoEarlierReadHad(t *testing.T) {
	lacks := func(values ...int64) (f finding) {
		for _, v := range values {
			f.missing = append(f.missing, change{value: v})
		}
		f.lacks = len(values)
		return f
	}
	for name, c := range map[string]struct {
		reads    []finding // one in each second
		progress bool      // of the last read
		lacks    int
	}{
		"alternates":        {[]finding{lacks(1), lacks(1, 2), lacks(1)}, false, 1},
		"ends stale":        {[]finding{lacks(), lacks(1), lacks(), lacks(1)}, false, 0},
		"rolls back":        {[]finding{lacks(1), lacks(), lacks(1)}, false, 1},
		"stops alternating": {[]finding{lacks(), lacks(1), lacks(), lacks(1), lacks(1)}, false, 1},
		"another replica":   {[]finding{lacks(1), lacks(1, 2, 3), lacks(2, 3)}, true, 2},
		"a counter":         {[]finding{{lacks: 2}, {lacks: 9}, {lacks: 3}}, false, 3},
		"new balances":      {[]finding{{lacks: 2, state: "a"}, {lacks: 9, state: "b"}, {lacks: 3, state: "c"}}, true, 3},
	} {
		all, progress := catchUps{}, false
		for i, f := range c.reads {
			progress = all.observe(f, &history.Op{Call: time.Duration(i) * time.Second})
		}
		if got := all[0].best(2 * time.Second).lacks; progress != c.progress || got != c.lacks {
			t.Errorf("%s: progress is %v, and the node lacks %d", name, progress, got)
		}
	}
}

func TestRepeatedDeliveryIsNoProgressOfADrain(t *testing.T) {
	for last, want := range map[int64]history.Verdict{1: history.Fail, 2: history.Undetermined} {
		var h history.History
		add := func(phase history.Phase, in, out any) {
			at := time.Duration(len(h.Ops)) * time.Minute
			h.Ops = append(h.Ops, history.Op{Phase: phase, In: in, Out: out, Outcome: history.OK, Call: at, Return: at + 1})
		}
		for value := range int64(3) {
			add(history.Safety, enqueue{Value: value}, acknowledged{})
		}
		for _, value := range []*int64{new(int64(1)), nil, &last} {
			add(history.Final, dequeue{}, found{Value: value})
		}
		if r := auditQueue(queue().settings(Config{}), &h).result; r.Verdict != want {
			t.Errorf("the last dequeue returns %d: got %s: %s", last, r.Verdict, r.Reason)
		}
	}
}
