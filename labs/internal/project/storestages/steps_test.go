package storestages

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A model is a correct store that records the shapes of the transactions that it executes.
type model struct {
	lists   map[string][]int64
	numbers map[string]int  // by session
	joined  map[string]bool // session names, each followed by a number
	shapes  map[string]bool
}

func (m *model) note(shape string, found bool) { m.shapes[shape] = m.shapes[shape] || found }

func (m *model) execute(t Txn) any {
	joined := fmt.Sprint(t.Session, t.Number)
	m.note("ids that need a separator", m.joined[joined])
	m.note("a gap in the numbers", t.Number > m.numbers[t.Session]+1)
	m.note("a number above 255", t.Number > 255)
	m.note("a long transaction", len(t.Ops) > 12 && t.appends())
	m.note("a long read-only transaction", len(t.Ops) > 12 && !t.appends())
	m.joined[joined], m.numbers[t.Session] = true, t.Number

	changed, reply := map[string][]int64{}, TxnOK{make([]Result, len(t.Ops))}
	var held []bool
	for i, step := range t.Ops {
		list := slices.Concat(m.lists[step.Key], changed[step.Key])
		switch step.F {
		case stepRead:
			reply.Results[i].List = list
		case stepAppend:
			changed[step.Key] = append(changed[step.Key], step.Value)
			m.note("the value 2^31", step.Value == 1<<31)
			m.note("the largest value", step.Value == 1<<53-1)
		case stepExpect:
			held = append(held, step.Length == len(list))
			m.noteExpect(t, i, len(list))
		}
	}
	m.note("several expect steps that hold", len(held) > 1 && !slices.Contains(held, false))
	m.note("only the first expect step fails", slices.Equal(held, []bool{false, true}))
	m.note("only the last expect step fails", slices.Equal(held, []bool{true, false}))
	if slices.Contains(held, false) {
		return TxnAborted{}
	}
	for key, values := range changed {
		m.lists[key] = append(m.lists[key], values...)
	}
	return reply
}

func (m *model) noteExpect(t Txn, i, length int) {
	step, others := t.Ops[i], Txn{Ops: slices.Delete(slices.Clone(t.Ops), i, i+1)}
	holds := step.Length == length
	alone := !slices.ContainsFunc(others.Ops, func(other Op) bool { return other.Key == step.Key })
	m.note("a lone expect step that holds", alone && holds)
	m.note("a lone expect step that fails", alone && !holds)
	m.note("an expect step as the first step", i == 0)
	m.note("an expect step after a read of its key", i > 0 && t.Ops[i-1] == read(step.Key))
	m.note("an expect step after an append to its key", holds && appendsTo(step.Key, t.Ops[:i]) > 0)
	m.note("an expect step before an append to its key", holds && appendsTo(step.Key, t.Ops[i:]) > 0)
	m.note("an expect step on an empty list", length == 0)
	m.note("a length that is too small", step.Length < length)
	m.note("a length that is too large", step.Length > length && length > 0)
	for _, name := range []string{"A", "B"} {
		only := strings.HasPrefix(step.Key, name) && !slices.Contains(others.ranges(), name)
		m.note("across ranges: only an expect step in "+name, only && holds)
	}
}

func TestWorkloadSendsEachShapeAndMostlyCommits(t *testing.T) {
	for i, stage := range Project().Stages {
		r := rand.New(rand.NewPCG(1, 2))
		w, c := stage.Workload(r).(*workload), &labs.Client{ID: "c1", Zone: "n1", Rand: r}
		w.clients[c.ID] = &clientState{}
		m, s := &model{map[string][]int64{}, map[string]int{}, map[string]bool{}, map[string]bool{}}, &script{phase: history.Safety}
		aborts := 0
		for range 2000 {
			next := w.submit(c, w.steps(c))
			op := s.call(next, m.execute(next))
			w.Done(c, op)
			if op.Outcome != history.OK {
				aborts++
			}
		}
		for shape, found := range m.shapes {
			if !found && (i >= 3 || !strings.HasPrefix(shape, "across ranges")) {
				t.Errorf("stage %d never sends %s", i+1, shape)
			}
		}
		if 100*aborts > 7*len(s.Ops) {
			t.Errorf("stage %d: %d of %d transactions abort, want at most 7%%", i+1, aborts, len(s.Ops))
		}
		for _, id := range []string{"S1", "S5"} {
			if got := judge(id, s); got.Verdict != history.Pass {
				t.Errorf("stage %d: %s is %v (%s)", i+1, id, got.Verdict, got.Reason)
			}
		}
	}
}

func TestContendersSendOppositeTransactionsOnTheSameKeys(t *testing.T) {
	own := rand.New(rand.NewPCG(1, 2))
	w := Project().Stages[3].Workload(own).(*workload)
	pairs := map[[2]string]bool{} // the key of the expect step, and that of the append
	w.used["A"], w.used["B"] = 1000, 1000
	for n := range 50 {
		home := nodes.Member{Zone: fmt.Sprint("n", 1+n%6)}
		steps := w.crossing(own, w.teamPairs(&labs.Client{Member: home, Rand: rand.New(rand.NewPCG(3, 4))})[own.IntN(2)])
		if steps[0].F == stepAppend {
			slices.Reverse(steps[:2])
		}
		pairs[[2]string{steps[0].Key, steps[1].Key}] = true
	}
	for pair := range pairs {
		if len(pairs) != 4 || !pairs[[2]string{pair[1], pair[0]}] {
			t.Fatalf("the team expects and appends to %v, want two pairs of keys in both orders", pairs)
		}
	}
}
