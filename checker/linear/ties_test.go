package linear

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// before is what a history with a coarse clock says: operations that meet overlap, unless they are of one client.
func before(a, b *Op) bool {
	return a.Outcome != history.Unknown && (a.Return < b.Call || a.Return == b.Call && a.Client == b.Client && a.Index < b.Index)
}

// coarse plays an object to clients that have one operation at a time, on a clock that ticks seldom.
func coarse(r *rand.Rand, call func(done bool) (in, out any)) []Op {
	clients := 1 + r.IntN(4)
	free, names := make([]time.Duration, clients), make([]int, clients)
	var ops []Op
	for range 2 + r.IntN(6) {
		c := r.IntN(clients)
		o := Op{Client: fmt.Sprint(c, ".", names[c]), Call: free[c] + time.Duration(r.IntN(6)/5), Outcome: history.OK}
		o.Return = o.Call + time.Duration(r.IntN(5)/2)
		free[c] = o.Return
		if r.IntN(12) == 0 {
			o.Outcome = history.Unknown
			names[c]++
		}
		ops = append(ops, o)
	}
	slices.SortStableFunc(ops, func(a, b Op) int { return int(a.Call - b.Call) })
	for i := range ops {
		ops[i].Index = i
	}
	happened := make([]bool, len(ops))
	for range ops { // in one of the orders that are possible
		var next []int
		for i := range ops {
			first := !happened[i]
			for j := range ops {
				first = first && (happened[j] || !before(&ops[j], &ops[i]))
			}
			if first {
				next = append(next, i)
			}
		}
		i := next[r.IntN(len(next))]
		happened[i] = true
		if ops[i].In, ops[i].Out = call(ops[i].Outcome == history.OK || r.IntN(2) == 0); ops[i].Outcome == history.Unknown {
			ops[i].Out = nil
		}
	}
	for range r.IntN(2) * r.IntN(12) { // answer as another did, or as if it had not been done
		i, j := r.IntN(len(ops)), r.IntN(len(ops))
		if ops[i].Out != nil && ops[j].Out != nil && fmt.Sprintf("%T", ops[i].In) == fmt.Sprintf("%T", ops[j].In) {
			ops[i].Out = ops[j].Out
		} else if did, ok := ops[i].Out.(bool); ok {
			ops[i].Out = !did
		}
	}
	return ops
}

// possible tries all orders.
func possible[S comparable](m *Model[S], ops []Op, done int, s S) bool {
	all := true
	for i := range ops {
		if done&(1<<i) != 0 {
			continue
		}
		all = all && ops[i].Outcome == history.Unknown
		free := true
		for j := range ops {
			free = free && (done&(1<<j) != 0 || !before(&ops[j], &ops[i]))
		}
		if !free {
			continue
		}
		var next []S
		if m.Branch != nil {
			next, _ = m.Branch(s, ops[i].In, ops[i].known())
		} else if one, err := m.Step(s, ops[i].In, ops[i].known()); err == nil {
			next = []S{one}
		}
		for _, n := range next {
			if possible(m, ops, done|1<<i, n) {
				return true
			}
		}
	}
	return all
}

// possibleTogether is possible for at most eight keys as one object. The order of a client's operations at one timestamp
// can make a history impossible although each key alone is possible.
func possibleTogether[S comparable](m *Model[S], ops []Op) bool {
	keys, _ := partition(m.Key, ops)
	var all Model[[8]S]
	for i := range keys {
		all.Init[i] = m.Init
	}
	all.Branch = func(states [8]S, in, out any) (next [][8]S, err error) {
		i := 0
		if m.Key != nil {
			i = slices.Index(keys, m.Key(in))
		}
		var own []S
		if m.Branch != nil {
			own, _ = m.Branch(states[i], in, out)
		} else if one, err := m.Step(states[i], in, out); err == nil {
			own = []S{one}
		}
		for _, state := range own {
			states[i] = state
			next = append(next, states)
		}
		return next, nil
	}
	return possible(&all, ops, 0, all.Init)
}

func ordered[S comparable](t *testing.T, s subject[S]) {
	t.Helper()
	m := s.model
	verdicts := map[history.Verdict]int{}
	tangles, strict := 0, 0
	for seed := range uint64(*histories) {
		seed += rotation.FirstSeed(*histories) - 1
		r := rand.New(rand.NewPCG(seed, 3))
		ops := coarse(r, s.fresh(r))
		want := history.Pass
		if !possibleTogether(&m, ops) {
			want = history.Fail
		}
		got := checkConfirmed(t, m, ops)
		if got.Verdict != want {
			t.Fatalf("seed %d: %s (%s: %s), not %s, of %s", seed, got.Verdict, got.Engine, got.Reason, want, inFull(&m, ops))
		}
		if want == history.Fail {
			var named []Op
			for _, i := range got.Ops {
				named = append(named, ops[i])
			}
			if possibleTogether(&m, named) {
				t.Fatalf("seed %d: %v is no counterexample (%s) in %s", seed, got.Ops, got.Reason, inFull(&m, ops))
			}
		}
		verdicts[want]++
		if _, tangled := apart(ops, true); tangled {
			tangles++
			if want == history.Fail {
				strict++
			}
		}
	}
	if rotation.Full() && *histories >= 1000 && (verdicts[history.Fail] < *histories/50 || tangles < *histories/50 || strict == 0) {
		t.Errorf("the histories are too much alike: %v, %d tangled, of which %d fail", verdicts, tangles, strict)
	}
}

func inFull[S comparable](m *Model[S], ops []Op) string {
	s := "\n"
	for _, o := range ops {
		s += fmt.Sprintf("%3d %-4s %-8s [%d, %d] %s\n", o.Index, o.Client, o.Outcome, o.Call, o.Return, m.say(o.In, o.Out))
	}
	return s
}

func TestSessionOrderHoldsOnAnyClock(t *testing.T) {
	enqueue, dequeue := func(v string) any { return Enqueue{"", v} }, func(string) any { return Dequeue{} }
	push, pop := func(v string) any { return Push{"", v} }, func(string) any { return Pop{} }
	front := func(*rand.Rand, int) int { return 0 }
	back := func(_ *rand.Rand, n int) int { return n - 1 }

	t.Run("register of unique values", func(t *testing.T) { ordered(t, subject[string]{Register("0"), registerObject(true, false)}) })
	t.Run("cas-register", func(t *testing.T) { ordered(t, subject[string]{CASRegister("0"), registerObject(false, true)}) })
	t.Run("fifo-queue", func(t *testing.T) {
		ordered(t, subject[string]{FIFOQueue(), queueObject(true, enqueue, dequeue, front)})
	})
	t.Run("unordered-queue", func(t *testing.T) {
		ordered(t, subject[string]{UnorderedQueue(), queueObject(true, enqueue, dequeue, front)})
	})
	t.Run("stack", func(t *testing.T) { ordered(t, subject[string]{Stack(), queueObject(true, push, pop, back)}) })
	for _, kind := range []string{"members", "membership", "mixed"} {
		t.Run("set, "+kind, func(t *testing.T) { ordered(t, subject[string]{Set(), setObject(kind)}) })
	}
	t.Run("append-log", func(t *testing.T) { ordered(t, subject[string]{AppendLog(), logObject}) })
	t.Run("mutex", func(t *testing.T) { ordered(t, subject[Holder]{Mutex(), mutexObject(true)}) })
	t.Run("bounded-counter", func(t *testing.T) { ordered(t, subject[int64]{BoundedCounter(0, 5), counterObject}) })
}
