package storestages

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

const (
	moveGrace  = 500 * time.Millisecond // after a move is acknowledged, for the new owner's members to learn of it
	faultGrace = 4 * time.Second        // for a group to get over the start or the end of a fault

	stuckAfter      = 10 // unserved transactions in a row, after which their key counts as locked
	stuckSinceCrash = 3  // the same, for a key that was in use at a crash, and has not been served since
	finalTries      = 5  // the same, in the final phase
	// Transactions that start within burstWidth count as one. The fault client:conflict sends such bursts, and a store
	// may abort all but one transaction of a burst.
	burstWidth = 10 * time.Millisecond

	localPerMille = 900
	localLeast    = 10 // transactions that are needed to judge one range in one group
)

// A placement says which groups the transactions of a history depend on.
type placement struct {
	sharedFrom map[string]time.Duration // by key: the first request of a transaction across ranges that uses it
	requested  map[int]time.Duration    // by epoch: the first request of its move
	acked      map[int]time.Duration    // by epoch: the first acknowledgement of its move
}

func placementOf(h *history.History) placement {
	p := placement{map[string]time.Duration{}, map[int]time.Duration{}, map[int]time.Duration{1: -moveGrace}}
	for i := range h.Ops {
		switch op := &h.Ops[i]; in := op.In.(type) {
		case MoveRange:
			keepEarliest(p.requested, in.Epoch, op.Call)
			if op.Outcome == history.OK {
				keepEarliest(p.acked, in.Epoch, op.Return)
			}
		case Txn:
			if len(in.ranges()) > 1 {
				for _, step := range in.Ops {
					keepEarliest(p.sharedFrom, step.Key, op.Call)
				}
			}
		}
	}
	return p
}

func keepEarliest[K comparable](times map[K]time.Duration, key K, at time.Duration) {
	if before, known := times[key]; !known || at < before {
		times[key] = at
	}
}

// needs returns the groups that a transaction depends on. A key that a transaction across ranges has used may be locked
// until both groups are reachable. It returns nil for a move, and for a transaction on a range that may be moving.
func (p placement) needs(op *history.Op) []string {
	t, isTxn := op.In.(Txn)
	if !isTxn {
		return nil
	}
	for _, step := range t.Ops {
		if from, shared := p.sharedFrom[step.Key]; shared && from <= op.Return {
			return []string{"A", "B"}
		}
	}
	if ranges := t.ranges(); ranges[0] != movable {
		return ranges
	}
	for epoch, acked := range p.acked {
		if next, ends := p.requested[epoch+1]; acked+moveGrace <= op.Call && (!ends || op.Return < next) {
			return []string{ownerIn(epoch)}
		}
	}
	return nil
}

// unfounded returns a test for the refusals that nothing in the history explains.
func unfounded(h *history.History) func(*history.Op) bool {
	m, explained := merged(h), map[txnID]bool{}
	lists := listsOf(m)
	for i := range m.Ops {
		if op := &m.Ops[i]; isAnswer(op) && op.Outcome != history.OK {
			explained[op.In.(Txn).id()] = lists.mustCommit(op) == ""
		}
	}
	return func(op *history.Op) bool {
		switch {
		case !rejected(op.In, op.Out):
			return false
		case isStale(op.Out):
			return !superseded(h, op)
		}
		return !explained[op.In.(Txn).id()]
	}
}

func noLockLeft(cluster project.Cluster) labs.Guarantee {
	return labs.Guarantee{
		ID: "S6", Name: "no-lock-left", Class: labs.ClassLiveness,
		Statement: fmt.Sprintf("No key stays locked. Without faults, and from %s after a crash that leaves "+
			"both groups a majority, no key has %d unserved transactions in a row. "+
			"The limit is %d for a key that was in use at the crash, and has not been served since. "+
			"Transactions that start within %s count as one. "+
			"After the recovery phase, every key accepts an append within %d tries.",
			judging.Limit(faultGrace), stuckAfter, stuckSinceCrash, judging.Limit(burstWidth), finalTries),
		Checker: checker.Func(func(h *history.History) history.Result {
			if r := checkReleased(cluster, h); r.Verdict == history.Fail {
				return r
			}
			return checkUnlocked(h)
		}),
	}
}

// checkReleased looks for a key that stays locked while both groups have a majority. A1 can miss such a key, because
// most transactions use other keys.
func checkReleased(cluster project.Cluster, h *history.History) history.Result {
	p := placementOf(h)
	unserved := map[string][]int{} // by key: the judged operations since the last one that was served
	lastServed := map[string]time.Duration{}
	for i := range h.Ops {
		op := &h.Ops[i]
		groups := p.needs(op)
		if len(groups) < 2 || !served(op) && !mustServe(cluster, h, op, groups) {
			continue
		}
		for _, step := range op.In.(Txn).Ops {
			ops := unserved[step.Key]
			if served(op) {
				ops, lastServed[step.Key] = nil, op.Call
			} else if len(ops) == 0 || op.Call >= h.Ops[ops[len(ops)-1]].Call+burstWidth {
				ops = append(ops, op.Index)
			}
			unserved[step.Key] = ops
			sinceCrash := func(w history.Window) bool {
				mayBeLocked := p.sharedFrom[step.Key] < w.Start && lastServed[step.Key] < w.Start
				return mayBeLocked && len(ops) >= stuckSinceCrash && h.Ops[ops[len(ops)-stuckSinceCrash]].Call > w.Start
			}
			if len(ops) == stuckAfter || slices.ContainsFunc(faultsNear(h, op), sinceCrash) {
				return history.Refuted(ops, "%d transactions in a row on %s were not served, the last at %s, although both groups had a majority; a transaction may still hold a lock there",
					len(ops), step.Key, judging.Seconds(op.Call))
			}
		}
	}
	return history.Passed("no key stayed locked")
}

// mustServe reports whether op must be served despite the faults near it. That is the case if all those faults are
// crashes from which the groups have had time to recover, and the operation's node still reaches a majority of each
// group.
func mustServe(cluster project.Cluster, h *history.History, op *history.Op, groups []string) bool {
	near := faultsNear(h, op)
	excused := slices.ContainsFunc(near, func(w history.Window) bool { return w.Kind != "kill" || op.Call < w.Start+faultGrace })
	return op.Phase != history.WarmUp && !excused && cluster.Reaches(checker.Faults{Active: near}, op.Node, groups)
}

// checkUnlocked judges the new transactions of the final phase that append to a key and read it.
func checkUnlocked(h *history.History) history.Result {
	tries, free := map[string][]int{}, 0
	sent := map[txnID]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		t, _ := op.In.(Txn)
		resent := sent[t.id()]
		sent[t.id()] = true
		if op.Phase != history.Final || resent || len(t.Ops) > 2 || !t.appends() {
			continue
		}
		switch key := t.Ops[0].Key; {
		case len(tries[key]) == finalTries: // a later success is too late
		case op.Outcome == history.OK:
			delete(tries, key)
			free++
		default:
			tries[key] = append(tries[key], op.Index)
		}
	}
	stuck := slices.DeleteFunc(slices.Sorted(maps.Keys(tries)), func(key string) bool { return len(tries[key]) < finalTries })
	switch {
	case len(stuck) > 0:
		return history.Refuted(tries[stuck[0]], "after the recovery phase, %d tries in a row could not append to %s; a transaction may still hold a lock there",
			finalTries, judging.List(stuck))
	case len(tries) > 0 || free == 0:
		return history.Doubted("the run ended before all keys were tried")
	}
	return history.Passed("%s accepted an append at the end", plural.Count(free, "key"))
}

func localLatency(cluster project.Cluster) labs.Guarantee {
	return labs.Guarantee{
		ID: "S7", Name: "local-is-fast", Class: labs.ClassBudget, Timed: true,
		Statement: fmt.Sprintf("Without faults, %s of the local transactions on each range are served in less than %s, the round trip between the regions.",
			judging.Percent(localPerMille), judging.Limit(project.RoundTrip)),
		Checker: checker.Func(func(h *history.History) history.Result { return checkLocal(cluster, h) }),
	}
}

// checkLocal judges the latency of the transactions that need only the group of the node that received them.
func checkLocal(cluster project.Cluster, h *history.History) history.Result {
	type site struct{ name, group string } // a range in a group
	p := placementOf(h)
	asked, slow := map[site]int{}, map[site][]int{}
	var sites []site
	total, fast := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		group := cluster.GroupOf(nodes.ID(op.Node)).Name
		if op.Phase == history.WarmUp || len(faultsNear(h, op)) > 0 || !slices.Equal(p.needs(op), []string{group}) {
			continue
		}
		s := site{op.In.(Txn).ranges()[0], group}
		if asked[s]++; asked[s] == localLeast {
			sites = append(sites, s)
		}
		total++
		if served(op) && op.Return-op.Call < project.RoundTrip {
			fast++
		} else {
			slow[s] = append(slow[s], op.Index)
		}
	}
	var shares []history.Share
	for _, s := range sites {
		good := asked[s] - len(slow[s])
		what := fmt.Sprintf("local transactions on range %s in group %s were served in less than %s",
			s.name, s.group, judging.Limit(project.RoundTrip))
		shares = append(shares, history.Share{What: what, Good: good, Total: asked[s], PerMille: localPerMille})
		if checker.BelowShare(good, asked[s], localPerMille) {
			return history.Refuted(slow[s][:min(5, len(slow[s]))],
				"while group %s owned range %s, its nodes served only %d of %d local transactions on that range in less than %s; %s are required",
				s.group, s.name, good, asked[s], judging.Limit(project.RoundTrip), judging.Percent(localPerMille))
		}
	}
	if n := asked[site{movable, "B"}]; n < localLeast {
		return judging.Missing(h, "too few local transactions on range %s while group B owned it (%d; the minimum is %d)", movable, n, localLeast)
	}
	r := history.Passed("%d of %d local transactions were served in less than %s", fast, total, judging.Limit(project.RoundTrip))
	r.Shares = shares
	return r
}

// faultsNear returns the faults that overlap an operation, or that ended less than faultGrace before it.
func faultsNear(h *history.History, op *history.Op) (near []history.Window) {
	for _, w := range h.Windows {
		if w.Took && w.Start <= op.Return && op.Call < w.End+faultGrace {
			near = append(near, w)
		}
	}
	return near
}
