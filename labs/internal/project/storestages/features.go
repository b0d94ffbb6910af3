package storestages

import (
	"slices"
	"strconv"

	"faultlab/checker/history"
	"faultlab/labs/internal/project"
)

// features returns Stage.Work and Stage.Topic.
func features(c project.Cluster, m mix) (work, topic []project.Feature) {
	v := project.Values(values)
	alone := func(group, name string) project.Feature {
		return c.Alone(group, "writes to range "+name, writesTo(name))
	}
	work = []project.Feature{v.Shared(c)}
	switch {
	case !c.Replicated():
		return work, v.Durable()
	case len(c) == 1:
		return work, v.Replicated(c, writesTo("A"))
	case m.movable > 0:
		return work, []project.Feature{alone("A", "A"), alone("B", movable)}
	case m.across > 0:
		work = []project.Feature{{Name: "atomic commits that append to both ranges", Least: 5, Count: atomicCommits}}
	}
	return work, []project.Feature{alone("A", "A"), alone("B", "B")}
}

// writesTo returns a test for transactions that append, and use only one range.
func writesTo(name string) func(*history.Op) bool {
	return func(op *history.Op) bool {
		t, _ := op.In.(Txn)
		return t.appends() && slices.Equal(t.ranges(), []string{name})
	}
}

func values(op *history.Op) (written, read []string) {
	t, _ := op.In.(Txn)
	for _, step := range t.Ops {
		if step.F == stepAppend {
			written = append(written, strconv.FormatInt(step.Value, 10))
		}
	}
	out, _ := op.Out.(TxnOK)
	for _, result := range out.Results {
		for _, value := range result.List {
			read = append(read, strconv.FormatInt(value, 10))
		}
	}
	return written, read
}

// atomicCommits counts the committed transactions whose appends are in the final lists of both ranges. It returns 0 if
// aborted transactions routinely leave appends, because the ranges then do not agree on outcomes at all.
func atomicCommits(h *history.History) (committed int) {
	final := map[string]bool{}
	for i := range h.Ops {
		if _, read := values(&h.Ops[i]); h.Ops[i].Phase == history.Final {
			for _, value := range read {
				final[value] = true
			}
		}
	}
	aborted, leaked := 0, 0
	for _, op := range merged(h).Ops {
		t := op.In.(Txn)
		kept := Txn{Ops: slices.DeleteFunc(slices.Clone(t.Ops), func(step Op) bool {
			return step.F != stepAppend || !final[strconv.FormatInt(step.Value, 10)]
		})}
		switch {
		case len(t.ranges()) < 2 || !isAnswer(&op):
		case op.Outcome != history.OK:
			aborted, leaked = aborted+1, leaked+min(len(kept.Ops), 1)
		case len(kept.ranges()) > 1:
			committed++
		}
	}
	if 5*leaked > aborted {
		return 0
	}
	return committed
}
