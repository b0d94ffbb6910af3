package analytics

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
)

const (
	few  = 20 // a cohort of fewer people is always rejected
	many = 70 // a cohort of at least this many people is never rejected as too small
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts {
		f := factsOf(h)
		f.t = t
		return f
	}}
	claim := func(id, name, statement string, check func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: statement, Under: labs.SafetyFaults, Checker: known.Judge(check)}
	}
	onDisks := func(g labs.Guarantee) labs.Guarantee { // no client can see a disk, so each node searches its own
		g.Inside = true
		return g
	}
	windows := claim("P10", "windows-end", fmt.Sprintf("A region closes each aggregation window after %s. "+
		"The region closes a window earlier on learning that another region has closed that window, "+
		"but not before the window is %s old. An administrator may close a window at any time.",
		judging.Limit(lasts), judging.Limit(atLeast)), windowsEnd)
	windows.Tier, windows.Inside, windows.Timed = labs.TierImplementation, true, true
	dashboards := claim("P15", "dashboards-converge", fmt.Sprintf("While no fault is active, "+
		"a query's result appears on every node's dashboard within %s. The result is also there after recovery, "+
		"unless a disk loss or power loss destroyed its only copy.", judging.Limit(spread)), dashboardsConverge)
	counts := claim("P3", "people-plus-noise", "A query returns the true number of people per histogram bucket, "+
		"plus random noise of the scale that its ε requires. Each person counts once, "+
		"despite retries and invalid reports.", peoplePlusNoise)
	counts.Assumptions = exempt.Assuming(currentKeys)
	groups := a.Groups(t)
	return slices.Concat([]labs.Guarantee{
		claim("P1", "budget-holds", fmt.Sprintf("No data consumer exceeds its privacy budget (ε = %d) "+
			"across all regions. Queries rejected for covering too few people are charged too. "+
			"Answers state the remaining budget correctly.", a.Budget), budgetHolds),
		claim("P2", "one-answer", "A valid query has exactly one result, "+
			"which every retry and every dashboard returns. The query is not rejected without cause.", oneAnswer),
		counts,
		claim("P4", "small-cohorts", fmt.Sprintf("A query is rejected as too_few if it covers fewer than %d people "+
			"in one of its regions. This never happens with at least %d people per region.",
			few, many), smallCohorts),
		onDisks(claim("P5", "stays-home", "No event is stored outside its region, and no user name is stored anywhere.", staysHome)),
		onDisks(claim("P6", "no-node-alone",
			"No single node can read a secret-shared report: the keys on its disk never decrypt both shares.",
			noNodeAlone)),
		claim("P7", "audit-trail", "Each region's audit trail is one append-only Merkle log. It has a correct entry, "+
			"with an inclusion proof, for every closed aggregation window and every answered query.", auditTrail),
		claim("P9", "refused-with-cause", "A malformed request is rejected as invalid. "+
			"A query that reuses the id of a different query is rejected as other_question. "+
			"A valid request for a dashboard or for keys is never rejected.", refusedWithCause),
		dashboards,
	}, available(t, known), []labs.Guarantee{labs.SameStates("P8", "same-states"), windows},
		standard.Raft(t, groups, standard.RaftIDs{Elections: "P11", Votes: "P12", Operations: "P13", KeepUp: "P14"}),
		[]labs.Guarantee{latencyBounds(t), standard.CleansUp("every Raft group has all its voters.",
			standard.MissingVoters(groups)), standard.GroupsCommit(groups)})
}

// budgetHolds checks P1: no consumer spends more than its privacy budget. It also treats a budget as a sequence of
// numbered units, and checks that no unit is spent twice. The units that a query spent follow from its cost and from
// the remaining budget in its answer.
func budgetHolds(f *facts) history.Result {
	type unit struct {
		consumer string
		n        int // index of the unit in the budget; unit 0 is spent last
	}
	paid := map[unit]int{}         // the operation that spent each unit
	spenders := map[string][]int{} // by consumer: the operations that were charged
	spent, used, from := map[string]int{}, map[string]bool{}, map[string]map[string]bool{}
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		if from[b.Consumer] == nil {
			from[b.Consumer] = map[string]bool{}
		}
		for region := range b.from {
			from[b.Consumer][region] = true
		}
		no, _ := out.(replicated.Refused)
		if no.Why == a.WhyBudget {
			used[b.Consumer] = true
		}
		answer, told := out.(a.Answer)
		if !told && no.Why != a.WhyTooFew {
			continue
		}
		spenders[b.Consumer] = append(spenders[b.Consumer], op)
		if spent[b.Consumer] += b.Epsilon; spent[b.Consumer] > a.Budget {
			return history.Refuted(slices.Sorted(slices.Values(spenders[b.Consumer])),
				"%s brought the spending of consumer %s to ε = %d; the privacy budget is ε = %d",
				describe(&f.h.Ops[op]), b.Consumer, spent[b.Consumer], a.Budget)
		}
		for n := answer.Left; told && n < answer.Left+b.Epsilon; n++ {
			if before, again := paid[unit{b.Consumer, n}]; again || n < 0 || n >= a.Budget {
				return history.Refuted([]int{before, op}, "%s cost ε = %d and reported a remaining budget of ε = %d, "+
					"which contradicts the other answers to consumer %s",
					describe(&f.h.Ops[op]), b.Epsilon, answer.Left, b.Consumer)
			}
			paid[unit{b.Consumer, n}] = op
		}
	}
	both := 0
	for consumer := range used {
		if len(from[consumer]) > 1 {
			both++
		}
	}
	r := history.Passed("no privacy budget was exceeded (%s used up, %d by queries from several regions)",
		plural.Count(len(used), "budget"), both)
	return judging.Enough(judging.Enough(r, len(used), 10, "budgets were used up"), both, 1, "budgets were used up from several regions")
}

// oneAnswer checks P2: every retry of a query and every dashboard shows the query's first result, and the history
// justifies each refusal.
func oneAnswer(f *facts) history.Result {
	repeated := 0
	for _, id := range f.order {
		b := f.asks[id]
		out, first := f.first(b)
		if no, refused := out.(replicated.Refused); refused && !f.due(no.Why, b, first) {
			return history.Refuted([]int{first}, "%s was rejected with the error %q, but nothing in the history justifies that error", describe(&f.h.Ops[first]), no.Why)
		}
		for _, op := range b.told[min(1, len(b.told)):] {
			repeated++
			if !reflect.DeepEqual(f.h.Ops[op].Out, out) {
				return history.Refuted([]int{first, op}, "%s got %s, but its retry at %s got %s",
					describe(&f.h.Ops[first]), outcome(out), judging.Seconds(f.h.Ops[op].Call), outcome(f.h.Ops[op].Out))
			}
		}
	}
	for i := range f.h.Ops {
		if r := f.shown(i); r.Verdict == history.Fail {
			return r
		}
	}
	r := history.Passed("%s got the same answer as before", plural.Count(repeated, "repeated query"))
	return judging.Enough(r, repeated, 30, "queries were repeated")
}

// shown checks operation i if it is a dashboard read. It fails if the dashboard lists an answer twice, or lists an
// answer that was not requested. It also fails if a listed answer differs from the answer that the consumer received.
func (f *facts) shown(i int) history.Result {
	op := &f.h.Ops[i]
	in, _ := op.In.(a.Dashboard)
	all, shows := op.Out.(a.Answers)
	if !shows {
		return history.Passed("the operation is not a dashboard")
	}
	has := map[string]bool{}
	for _, k := range all.Answers {
		b := f.asks[k.ID]
		if b == nil || has[k.ID] || k.Consumer != in.Consumer || in.Metric != "" && k.Metric != in.Metric {
			return history.Refuted([]int{i},
				"%s shows a duplicate or unrequested answer, for query %q",
				describe(op), k.ID)
		}
		has[k.ID] = true
		if k.Consumer != b.Consumer || k.Metric != b.Metric || k.Window != b.Window || !slices.Equal(k.Regions, b.Regions) {
			return history.Refuted([]int{i}, "%s shows query %q with the wrong consumer, metric, window or region",
				describe(op), k.ID)
		}
		if out, told := f.first(b); told >= 0 {
			if answer, _ := out.(a.Answer); !slices.Equal(answer.Counts, k.Counts) {
				return history.Refuted([]int{told, i}, "%s got %s, but %s shows %v", describe(&f.h.Ops[told]), outcome(out), describe(op), k.Counts)
			}
		}
	}
	return history.Passed("the dashboard is correct")
}

// due reports whether the history justifies the refusal of the query b. The parameter why is the reason for the
// refusal, and op is the index of the refused operation. The query is valid, so only the four reasons below can be
// justified. For too_few, due checks only that the window may still have been retained; P4 checks the size of the
// cohort.
func (f *facts) due(why string, b *answer, op int) bool {
	switch why {
	case a.WhyBudget:
		asked := b.Epsilon
		for _, x := range f.asks {
			out, _ := f.first(x)
			// A query that is refused for lack of budget costs nothing. Any other query may have been charged.
			if no, _ := out.(replicated.Refused); x.Consumer == b.Consumer && no.Why != a.WhyBudget {
				asked += x.Epsilon
			}
		}
		return asked > a.Budget
	case a.WhyLost:
		for _, region := range b.Regions {
			lost := map[string]bool{}
			for _, w := range f.h.Windows {
				for _, id := range w.Nodes {
					if judging.LosesData.Has(w.Kind) && w.Start < f.h.Ops[op].Return && labs.RegionOf(id) == region {
						lost[id] = true
					}
				}
			}
			if len(lost) > 1 {
				return true
			}
		}
		return false
	case a.WhyGone:
		return slices.ContainsFunc(b.Regions, func(region string) bool { return f.mayBeGone(region, b.Window, f.h.Ops[op].Return) })
	}
	return why == a.WhyTooFew && f.openAtLeast(b.Regions[0], b.call) < b.Window+a.Keeps
}

// peoplePlusNoise checks P3. It first checks that the replies to uploads agree with the batches that were counted. It
// then subtracts the true counts from each answer, and tests the remainder against the distribution of the noise.
func peoplePlusNoise(f *facts) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	if r := f.publicKeys(); r.Verdict == history.Fail {
		return r
	}
	in := map[string]int{}
	for _, b := range f.batches {
		in[b.ID] = b.Window
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, acked := op.Out.(a.Taken)
		switch counted := in[batchID(op.In)]; {
		case acked && counted == 0:
			return history.Refuted([]int{i}, "%s was acknowledged for window %d, but was never counted under that id", describe(op), out.Window)
		case acked && counted != out.Window:
			return history.Refuted([]int{i}, "%s was acknowledged for window %d, but was counted in window %d", describe(op), out.Window, counted)
		}
		no, refused := op.Out.(replicated.Refused)
		if refused && in[batchID(op.In)] > 0 && !abroad(op) {
			return history.Refuted([]int{i}, "%s was rejected with the error %q, but was counted in window %d", describe(op), no.Why, in[batchID(op.In)])
		}
		suspect := refused && batchID(op.In) != "" && !isInvalid(op.In) && !abroad(op)
		if suspect && !tally.Request(op, currentKeys, no.Why == a.WhyOldKey && f.rekeyed(op)) {
			return history.Refuted([]int{i}, "%s was valid, but was rejected with the error %q", describe(op), no.Why)
		}
	}
	known, answers := laws{}, 0
	samples := map[string][]sample{}
	drawn, drawnBefore, again := count{}, map[string]int{}, 0
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		told, ok := out.(a.Answer)
		if !ok {
			continue
		}
		answers++
		counts, draws := told.Counts, len(b.Regions)
		if strings.HasPrefix(b.Metric, "income/") {
			draws *= 2 // each node of a pair adds its own noise
		}
		if b.Metric == health {
			counts = reported(counts)
		}
		open := 0
		for _, t := range f.on(b) {
			open += t.unordered + t.unknown
			for i, n := range t.counts {
				counts = slices.Clone(counts)
				counts[i] -= n
			}
		}
		if open == 0 && b.Epsilon == 1 && len(b.Regions) == 1 && b.Metric != health {
			noise := fmt.Sprint(b.Regions, counts)
			// Two queries get equal noise by chance in some runs, so the first match is tolerated.
			if earlier, same := drawnBefore[noise]; same {
				if again++; again > 1 {
					return history.Refuted([]int{earlier, op},
						"%s got the same noise as an earlier query, so subtracting the two answers cancels the noise",
						describe(&f.h.Ops[op]))
				}
			}
			drawnBefore[noise] = op
		}
		for _, n := range counts {
			samples[b.Metric] = append(samples[b.Metric], sample{n, open, &f.h.Ops[op], known.of(b.Epsilon, draws)})
		}
	}
	for _, b := range f.batches {
		events, _ := b.first.In.(a.Events)
		for _, e := range events.Events {
			if e.Metric == health {
				drawn.add(e.Bucket == truth(e.User, health), chanceOfTruth)
			}
		}
	}
	if drawn.seldom() {
		return history.Refuted(nil, "randomized response reported the true bucket %.0f times; about %.0f were expected", drawn.seen, drawn.mean)
	}
	r := history.Passed("the privacy noise in %s fits the expected distribution", plural.Count(answers, "answer"))
	for _, metric := range slices.Sorted(maps.Keys(samples)) {
		if each := fits(metric, samples[metric]); each.Verdict == history.Fail {
			return each
		}
	}
	for _, need := range []struct {
		n, least int
		what     string
	}{
		{answers, 100, "queries were answered"},
		{f.again + f.twice, 20, "events were repeated"},
		{f.cheats, 20, "reports were invalid"},
	} {
		r = judging.Enough(r, need.n, need.least, need.what)
	}
	return r
}

var currentKeys = history.Assumption{
	Name: "current-keys",
	Text: "The client of an upload that is rejected as old_key fetched its keys at least " + judging.Limit(spread) +
		" after the last change of keys or loss of data. That time starts again after each fault in the client's region, or " +
		"after the failover if just one other node is down.",
}

// rekeyed reports whether the upload op may have been encrypted to an outdated key. It returns true if a key rotation
// or a loss of data may have changed a key after the client fetched that key. It also returns true if the history does
// not show the fetch.
func (f *facts) rekeyed(op *history.Op) bool {
	in, _ := op.In.(a.Shared)
	told := time.Duration(-1)
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(a.KeysOk)
		if ok && f.h.Ops[i].Region == op.Region && f.h.Ops[i].Return <= op.Call && slices.EqualFunc(in.To, in.Keys, func(id nodes.ID, key []byte) bool { return bytes.Equal(out.Keys[id], key) }) {
			told = f.h.Ops[i].Call
		}
	}
	return told < 0 || slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return (judging.LosesData.Has(w.Kind) || w.Form == "rekey") && w.Start < op.Return && f.announcedBy(op.Region, w.Nodes, w.End) > told
	})
}

// announcedBy returns the deadline by which newly generated keys must be in a region's log. The parameter owners lists
// the nodes that generated the keys, and created is the time of generation. The deadline is normally created+spread. A
// node needs its region's leader to announce a key, so the period restarts at the end of each fault in the region that
// interrupts it. If the fault stops only one node and that node is not an owner, the region keeps its quorum. The
// period then restarts after the failover.
func (f *facts) announcedBy(region string, owners []string, created time.Duration) time.Duration {
	faults := slices.DeleteFunc((judging.Harmful &^ judging.HitsClients).Windows(f.h.Windows), func(w history.Window) bool {
		return !w.Took || !hitsRegion(w, region)
	})
	for i, w := range faults {
		end := w.End
		overlaps := func(o history.Window) bool { return o.Start <= w.End && w.Start <= o.Felt().End+judging.Recovery }
		stopsOne := slices.Contains([]string{"kill", "power-loss", "pause"}, w.Kind) && len(w.Down) == 1 && w.Every == 0
		if stopsOne && !slices.Contains(owners, w.Down[0]) &&
			!slices.ContainsFunc(faults[:i], overlaps) && !slices.ContainsFunc(faults[i+1:], overlaps) {
			end = min(end, w.Surely().Start+judging.Failover(f.t))
		}
		if w.Start < created+spread && end > created {
			return f.announcedBy(region, owners, end)
		}
	}
	return created + spread
}

// chanceOfTruth is the probability that randomized response with ε = 2 reports the true bucket.
const chanceOfTruth = 7389.0 / 14389

// reported is the inverse of [a.Correct]: it returns the number of people who reported each bucket, given the estimated
// counts.
func reported(estimate []int) (counts []int) {
	people := 0
	for _, n := range estimate {
		people += n
	}
	for _, n := range estimate {
		x := 6389*n + 1000*people + 14389/2
		counts = append(counts, (x-((x%14389)+14389)%14389)/14389)
	}
	return counts
}

// smallCohorts checks P4. A query must not be answered if any of its regions has fewer than 20 people. A query must not
// be rejected as too_few if each of its regions has at least 70 people.
func smallCohorts(f *facts) history.Result {
	small, large, cheated := 0, 0, 0
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		if op < 0 {
			continue
		}
		_, told := out.(a.Answer)
		no, _ := out.(replicated.Refused)
		least, cheats := many, 0
		for i, t := range f.on(b) {
			if told && t.people+t.unknown < few {
				return history.Refuted([]int{op}, "%s was answered, although metric %s in window %d of region %s had only %s (and %d invalid)",
					describe(&f.h.Ops[op]), b.Metric, b.Window, b.Regions[i], plural.Count(t.people, "valid report"), t.cheats)
			}
			least = min(least, t.people)
			cheats = max(cheats, t.cheats)
		}
		if no.Why == a.WhyTooFew && least >= many {
			return history.Refuted([]int{op}, "%s was rejected as too_few, although each of its regions had at least %d people",
				describe(&f.h.Ops[op]), many)
		}
		switch {
		case told && least >= many:
			large++
		case no.Why == a.WhyTooFew && least < few:
			if small++; cheats >= 40 {
				cheated++
			}
		}
	}
	r := history.Passed("queries that covered too few people were rejected (%d), "+
		"and queries that covered enough people were answered (%d)", small, large)
	r = judging.Enough(r, large, 10, "queries were about a large cohort")
	r = judging.EnoughFaultFree(f.h, r, small, 10, "queries were about a small cohort")
	return judging.EnoughFaultFree(f.h, r, cheated, 1, "queries were about a small cohort with 40 invalid reports")
}

// staysHome checks P5: no disk holds a user name, and no disk holds an event from another region. The check relies on
// each node's search of its own disk.
func staysHome(f *facts) history.Result {
	l, found := f.looksFor(), map[string]bool{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, refused := op.Out.(replicated.Refused)
		if _, searches := op.In.(a.Search); searches && refused {
			return history.Refuted([]int{i}, "node %s refused to search its disk", op.Node)
		}
		if out, ok := op.Out.(a.Found); ok {
			if why := l.misplaced(op.Node, out, found); why.Text != "" {
				return history.Refuted([]int{i}, "%s", why)
			}
		}
	}
	r := history.Passed("the disks held %s, each only in its own region, and no user name", plural.Count(len(found), "event"))
	return judging.Enough(r, len(found), 500, "events were found on disks")
}

// noNodeAlone checks P6: the keys on one node's disk never decrypt both shares of a report.
func noNodeAlone(f *facts) history.Result {
	opened := 0
	for i := range f.h.Ops {
		out, _ := f.h.Ops[i].Out.(a.Found)
		if opened += out.Opened; out.Read > 0 {
			return history.Refuted([]int{i}, "the keys on the disk of node %s decrypt both shares of %s",
				f.h.Ops[i].Node, plural.Count(out.Read, "report"))
		}
	}
	r := history.Passed("no node's keys decrypted more than one of a report's two secret shares (%s)",
		plural.Count(opened, "report"))
	return judging.Enough(r, opened, 100, "secret shares were decrypted in the search of the disks")
}

// auditTrail checks P7: each region's audit trail is one append-only Merkle log, its proofs verify, and its entries
// match the answers and the closed windows.
func auditTrail(f *facts) history.Result {
	type size struct {
		region string
		n      int
	}
	roots, proofs := map[size]merkle.Hash{}, 0
	shown := map[size]int{}   // the operation that returned each root
	batches := map[page]int{} // number of batches in each window of each region
	for _, b := range f.batches {
		batches[page{region: b.Region, window: b.Window}]++
	}
	for i := range f.h.Ops {
		in, asks := f.h.Ops[i].In.(a.Proof)
		out, ok := f.h.Ops[i].Out.(a.Proven)
		if !ok {
			// Clients request proofs only for answered queries and closed windows, so the entry must exist. The
			// exception is a window that the region may have deleted.
			no, refused := f.h.Ops[i].Out.(replicated.Refused)
			if later, _ := f.h.Ops[i].Out.(replicated.NotNow); asks && !isInvalid(in) && (refused || later.Why == a.WhyNoEntry && !f.faded(in, f.h.Ops[i].Return)) {
				return history.Refuted([]int{i}, "%s failed with %q, although the audit trail must have that entry",
					describe(&f.h.Ops[i]), no.Why+later.Why)
			}
			continue
		}
		proofs++
		wrongSize := func(hash []byte) bool { return len(hash) != len(merkle.Hash{}) }
		if wrongSize(out.Root) || slices.ContainsFunc(slices.Concat(out.Path, out.Consistent), wrongSize) {
			return history.Refuted([]int{i}, "%s returned a hash of the wrong size", describe(&f.h.Ops[i]))
		}
		now := size{in.Region, out.Size}
		root := merkle.Hash(out.Root)
		// An append-only log has one root for each size. A second root means that an entry was rewritten.
		if before, seen := roots[now]; seen && before != root {
			return history.Refuted([]int{shown[now], i},
				"%s returned a root hash for the Merkle tree of size %d, but an earlier reply had a different root hash for that size",
				describe(&f.h.Ops[i]), out.Size)
		}
		roots[now], shown[now] = root, i
		if !merkle.Included(merkle.Leaf([]byte(out.Entry)), uint64(out.Index), uint64(out.Size), hashes(out.Path), root) {
			return history.Refuted([]int{i}, "%s returned an inclusion proof that does not verify", describe(&f.h.Ops[i]))
		}
		// The consistency proof can be verified only if an earlier reply showed the root for the size Since.
		if old, seen := roots[size{in.Region, in.Since}]; seen && !merkle.Consistent(uint64(in.Since), old, uint64(out.Size), root, hashes(out.Consistent)) {
			return history.Refuted([]int{shown[size{in.Region, in.Since}], i}, "%s returned a tree of size %d that does not extend the earlier tree of size %d",
				describe(&f.h.Ops[i]), out.Size, in.Since)
		}
		// A query's entry must match the consumer's answer. A window's entry must state its number of batches, unless a
		// batch of unknown outcome makes that number uncertain.
		if b := f.asks[in.ID]; b != nil && !f.says(b, out.Entry) {
			return history.Refuted([]int{i}, "%s returned the entry %q, which differs from the consumer's answer", describe(&f.h.Ops[i]), out.Entry)
		} else if b == nil {
			window := 0
			fmt.Sscanf(in.ID, "window %d", &window)
			if want := fmt.Sprintf("%s is closed, with %d batches", in.ID, batches[page{region: in.Region, window: window}]); out.Entry != want && !f.isVague(in.Region, window) {
				return history.Refuted([]int{i}, "%s returned the entry %q instead of %q", describe(&f.h.Ops[i]), out.Entry, want)
			}
		}
	}
	r := history.Passed("each region's audit trail was one consistent Merkle log (%s verified)",
		plural.Count(proofs, "proof"))
	return judging.Enough(r, proofs, 50, "proofs were returned")
}

// faded reports whether a proof request is about a window that its region may have deleted by the given time.
func (f *facts) faded(in a.Proof, by time.Duration) bool {
	window := 0
	fmt.Sscanf(in.ID, "window %d", &window)
	return window > 0 && f.mayBeGone(in.Region, window, by)
}

// says reports whether an audit entry describes the query b. If the query covers one region, the entry must also hold
// the result that the consumer received. The health metric is exempt from this rule, because its counts are corrected
// after they leave the region.
func (f *facts) says(b *answer, entry string) bool {
	said, about := strings.CutPrefix(entry, b.ID+": "+b.About()+": ")
	out, _ := f.first(b)
	if len(b.Regions) > 1 || b.Metric == health {
		return about
	}
	switch out := out.(type) {
	case a.Answer:
		return about && said == fmt.Sprint(out.Counts)
	case replicated.Refused:
		return about && said == out.Why
	}
	return about
}

func hashes(proof [][]byte) (all []merkle.Hash) {
	for _, h := range proof {
		all = append(all, merkle.Hash(h))
	}
	return all
}
