package standard

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file checks the leaders and voters of the consensus groups of nodes/raftlog.

// unseated is like [labs.Vacant], but also reports nodes that lost their disks and never rejoined. Use it only for labs whose nodes
// have always emitted membership changes: older saved runs of other labs lack those events.
func unseated(h *history.History, voters func(group string) []nodes.ID) []string {
	missing := labs.Vacant(h, voters)
	led := map[string]bool{}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Leads); is {
			led[b.Group] = true
		}
	}
	for _, group := range slices.Sorted(maps.Keys(led)) {
		for _, id := range voters(group) {
			if _, lost := keptVoteAfterWipe(h, group, id); lost {
				missing = append(missing, fmt.Sprintf("%s lost its disk and never rejoined group %s", id, group))
			}
		}
	}
	return missing
}

// OneLeader checks that each term of a group has at most one leader, and that the terms in which one node leads a group strictly
// increase. It uses the events that nodes emit when they win an election.
func OneLeader(h *history.History) history.Result {
	type term struct {
		group  string
		number uint64
	}
	leaders := map[term]string{}
	own := map[[2]string]uint64{} // by group and node: the last term in which the node led
	for i := range h.Events {
		e := &h.Events[i]
		b, is := e.Event.(raftlog.Leads)
		if !is {
			continue
		}
		t, me := term{b.Group, b.Term}, [2]string{b.Group, e.Node}
		if other := leaders[t]; other != "" && other != e.Node {
			return history.Refuted(nil, "%s and %s both led group %s in term %d", other, e.Node, b.Group, b.Term).
				As(anomaly.TwoLeaders)
		}
		if own[me] >= b.Term {
			return history.Refuted(nil,
				"%s became the leader of group %s in term %d at %s, although it had already led term %d", e.Node, b.Group, b.Term, history.Seconds(e.At), own[me]).
				As(anomaly.TwoLeaders)
		}
		leaders[t], own[me] = e.Node, b.Term
	}
	if len(leaders) == 0 {
		return history.Doubted("no node reported an election")
	}
	return history.Passed("no Raft term had two leaders (%s checked)", plural.Count(len(leaders), "term"))
}

// A run may have freeFailedElections failed elections, plus one per electionsPerFailure successful ones.
const freeFailedElections, electionsPerFailure = 3, 20

// survivablePause is the longest silence of a node that never causes an election. A follower's election timeout runs from
// the last heartbeat. This bound holds for all settings of the two knobs.
var survivablePause = time.Duration(replicated.ElectionTimeout.Min - replicated.Heartbeat.Max)

// longestAdaptedFsync is the longest fsync delay to which nodes/raftlog fully adapts its timeouts.
const longestAdaptedFsync = 2 * time.Second

// ledTerms checks that few terms pass without a leader, using the events that nodes emit when they win an election. Such a term
// comes from competing candidates, and leaves the group unavailable for one more election. Some faults make failed
// elections unavoidable, and excuse them:
//
//   - While messages are delayed or lost, any number of elections may fail.
//   - The end of a pause excuses one term. The resumed node delivers old heartbeats and pre-votes, which can make a
//     candidate lose after it has won its pre-vote.
//   - A crash during an election excuses one term; see interruptedElections.
//   - A slow disk excuses one term, or more if it stalls; see slowDiskElections.
//
// founders holds the original voters of the groups for which they are known. Only a delay or a pause at a group's own
// voters excuses an election. If they are unknown, one at any node does.
func ledTerms(h *history.History, founders map[string][]nodes.ID) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	type victory struct {
		raftlog.Leads
		at time.Duration
	}
	var victories []victory
	candidates := map[string][]string{} // by group: the nodes that led it at some time
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Leads); is {
			victories = append(victories, victory{b, h.Events[i].At})
			if !slices.Contains(candidates[b.Group], string(b.Node)) {
				candidates[b.Group] = append(candidates[b.Group], string(b.Node))
			}
		}
	}
	// A paused node may report its election after that of a later term.
	slices.SortStableFunc(victories, func(a, b victory) int { return cmp.Compare(a.Term, b.Term) })
	last := map[string]victory{} // by group
	led, lost := len(victories), 0
	excused := 0
	for _, v := range victories {
		if before := last[v.Group]; before.Term > 0 && v.Term > before.Term+1 {
			from := min(before.at, v.at)
			interrupted := interruptedElections(h, string(before.Node), candidates[v.Group], from, v.at)
			failed := int(v.Term - before.Term - 1)
			unexcused := unexcusedElections(h, votersOf(h, v.Group, founders[v.Group]), failed-interrupted, from, v.at)
			lost += unexcused
			excused += failed - unexcused
		}
		last[v.Group] = v
	}
	tally.Cases(judging.UndisturbedElection, excused)
	counts := fmt.Sprintf("%s succeeded and %d failed", plural.Count(led, "leader election"), lost+excused)
	if excused > 0 {
		counts += fmt.Sprintf(", of which faults excuse %d", excused)
	}
	switch {
	case led == 0:
		return history.Doubted("no node reported an election")
	case lost > freeFailedElections+led/electionsPerFailure:
		return history.Refuted(nil, "%s; at most %d may fail without an excuse",
			counts, freeFailedElections+led/electionsPerFailure).
			As(anomaly.FailedElections)
	}
	return history.Passed("%s", counts)
}

// interruptedElections returns how many crashes hit a group's candidates between two victories, after the first victory's
// leader had crashed, or had paused long enough for an election. Each such crash can cost one term in any Raft
// implementation:
//
//  1. A candidate stores its new term, and requests votes.
//  2. The candidate or its voters crash before the votes arrive.
//  3. The stored term survives the restart, so the next election has a higher term.
//
// The crash that deposes the leader does not count, because it precedes the election.
func interruptedElections(h *history.History, leader string, candidates []string, from, to time.Duration) (crashes int) {
	deposed := to
	for _, w := range h.Windows {
		deposes := judging.Crashes.Has(w.Kind) || w.End-w.Start > survivablePause
		if deposes && w.Took && w.Surely().Start >= from && slices.Contains(w.Down, leader) {
			deposed = min(deposed, w.Start)
		}
	}
	isCandidate := func(id string) bool { return slices.Contains(candidates, id) }
	for _, w := range h.Windows {
		leaderless := deposed < w.Start && w.Start < to
		if leaderless && w.Took && judging.Crashes.Has(w.Kind) && slices.ContainsFunc(w.Down, isCandidate) {
			crashes++
		}
	}
	return crashes
}

// votersOf returns the nodes that vote in a group at some time of the run. It returns nil if founders is empty.
func votersOf(h *history.History, group string, founders []nodes.ID) []string {
	if len(founders) == 0 {
		return nil
	}
	ids := slices.Clone(founders)
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Seats); is && b.Group == group {
			ids = append(ids, b.Voters...)
		}
	}
	var voters []string
	for _, id := range ids {
		voters = append(voters, string(id))
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}

// hitsAny reports whether a fault affects one of the nodes, or a link between two of them. It returns true if the nodes or
// the fault's targets are unknown.
func hitsAny(w history.Window, ids []string) bool {
	among := func(id string) bool { return ids == nil || slices.Contains(ids, id) }
	if links := slices.Concat(w.Cuts, w.Hurts); len(links) > 0 {
		between := func(l history.Link) bool { return among(l.From) && among(l.To) }
		return slices.ContainsFunc(links, between) || slices.ContainsFunc(w.Down, among)
	}
	targets := slices.Concat(w.Nodes, w.Down)
	return len(targets) == 0 || slices.ContainsFunc(targets, among)
}

// unexcusedElections returns how many of the failed elections between two victories count for [ledTerms].
func unexcusedElections(h *history.History, voters []string, failed int, from, to time.Duration) int {
	recently := to - judging.Recovery
	if soften.Disturbed(h, recently, to) {
		return 0
	}
	for _, w := range h.Windows {
		end := w.EffectEnd()
		switch {
		case w.Start > to || end < from || !hitsAny(w, voters):
		case (judging.Degrades | judging.Reorders).Has(w.Kind):
			return 0
		case !w.Took || end < recently:
		case w.FsyncDelay > 0:
			failed -= slowDiskElections(totalFsyncDelay(h, w), min(end, to)-max(w.Start, from))
		case judging.Pauses.Has(w.Kind) && w.Surely().End <= to:
			failed--
		}
	}
	return max(0, failed)
}

// slowDiskElections returns how many elections may fail because fsyncs have the given delay for a period.
//
// A voter with an idle disk does not know that the disk is slow until it has stored a vote, so one candidate may time out.
// Beyond longestAdaptedFsync, every candidate may time out. The slow voter still sets the pace: each of its fsyncs releases
// pre-votes for at most two terms, the one that it has stored and the next.
func slowDiskElections(delay, period time.Duration) int {
	switch {
	case delay <= survivablePause:
		return 0
	case delay <= longestAdaptedFsync:
		return 1
	}
	return 1 + 2*int(period/delay)
}

// totalFsyncDelay returns the sum of the fsync delays of w and of the faults that overlap with it on some disk.
func totalFsyncDelay(h *history.History, w history.Window) (sum time.Duration) {
	for _, other := range h.Windows {
		if other.Took && other.Start <= w.End && w.Start <= other.End && hitsAny(other, w.Nodes) {
			sum += other.FsyncDelay
		}
	}
	return sum
}

// backWithin is how long after its restart a node that lost its disk may remain a voter without its groups noticing.
const backWithin = 10 * time.Second

// KeepsVotes checks that a node that lost its disk does not vote until it has caught up, and that no other node loses its vote.
// It uses the events that nodes emit on membership changes. voters returns a group's original voters. asked reports whether an
// operation requested the removal of a node's vote.
func KeepsVotes(h *history.History, groups []string, voters func(group string) []nodes.ID, asked func(op *history.Op, id nodes.ID) bool) history.Result {
	for _, g := range groups {
		for _, id := range voters(g) {
			if at, lost := keptVoteAfterWipe(h, g, id); lost {
				return history.Refuted(nil, "%s lost its disk at %s, but kept voting in group %s",
					id, history.Seconds(at), g).
					As(anomaly.UnsafeVote)
			}
		}
	}
	askedBy := func(at time.Duration, id nodes.ID) bool {
		for i := range h.Ops {
			if op := &h.Ops[i]; op.Call <= at && asked(op, id) {
				return true
			}
		}
		return false
	}
	changes := 0
	for i := range h.Events {
		e := &h.Events[i]
		b, is := e.Event.(raftlog.Seats)
		if !is {
			continue
		}
		changes++
		for _, id := range voters(b.Group) {
			if slices.Contains(b.Voters, id) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
				return w.Start <= e.At && judging.Unseats.Has(w.Kind) && (slices.Contains(w.Nodes, string(id)) || slices.Contains(w.Down, string(id)))
			}) || askedBy(e.At, id) {
				continue
			}
			return history.Refuted(nil, "%s lost its vote in group %s at %s without a disk fault or an admin request",
				id, b.Group, history.Seconds(e.At)).
				As(anomaly.LostVote)
		}
	}
	return history.Passed("no node wrongly lost or kept its Raft vote (%s checked)",
		plural.Count(changes, "membership change"))
}

// keptVoteAfterWipe reports whether a node lost its disk but kept its vote in a group, and returns when it lost the disk.
func keptVoteAfterWipe(h *history.History, group string, id nodes.ID) (at time.Duration, is bool) {
	for _, w := range h.Windows {
		if w.Kind == "wipe" && w.Took && slices.Contains(w.Nodes, string(id)) && w.End+backWithin < h.End && !slices.ContainsFunc(h.Events, func(e history.Event) bool {
			b, is := e.Event.(raftlog.Seats)
			return is && e.At >= w.Start && b.Group == group && !slices.Contains(b.Voters, id)
		}) {
			return w.Start, true
		}
	}
	return 0, false
}

// Succeeded checks that a group elects a new leader within the given time after its leader crashes. A crash counts only if no
// other fault is active and no node may still be rejoining. Under a full or failing disk, the time counts from the leader's stop.
func Succeeded(h *history.History, within time.Duration) history.Result {
	return soften.Check(h, func(h *history.History) history.Result { return succeeded(h, within) })
}

// A faultCrash is the crash of one node by a fault. On a real runtime, its time is known only within bounds.
type faultCrash struct {
	node             string
	fault            int // the index in History.Windows
	earliest, latest time.Duration
}

// faultCrashes returns the crashes that faults caused. A node crashes when the fault is injected, unless the window
// records when its nodes stopped.
func faultCrashes(windows []history.Window) (all []faultCrash) {
	for i, w := range windows {
		if !w.Took || !slices.Contains([]string{"kill", "power-loss", "wipe", "disk"}, w.Kind) {
			continue
		}
		for _, node := range w.Down {
			if w.Stopped == nil {
				all = append(all, faultCrash{node, i, w.Start, w.Surely().Start})
			} else if at, stopped := w.Stopped[node]; stopped {
				all = append(all, faultCrash{node, i, at, at})
			}
		}
	}
	return all
}

// A reign starts when a node becomes a group's leader.
type reign struct {
	at     time.Duration
	newest raftlog.Leads // the leader with the highest term so far
}

// reignsOf returns the reigns of each group, in the order of time.
func reignsOf(h *history.History) map[string][]reign {
	reigns := map[string][]reign{}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Leads); is {
			reigns[b.Group] = append(reigns[b.Group], reign{h.Events[i].At, b})
		}
	}
	for _, all := range reigns {
		slices.SortStableFunc(all, func(a, b reign) int { return cmp.Compare(a.at, b.at) })
		for i := 1; i < len(all); i++ {
			if all[i].newest.Term <= all[i-1].newest.Term {
				all[i].newest = all[i-1].newest
			}
		}
	}
	return reigns
}

func succeeded(h *history.History, within time.Duration) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	const back = 10 * time.Second // for a wiped or removed node to become a voter again
	judged, reigns := 0, reignsOf(h)
	groups := slices.Sorted(maps.Keys(reigns))
	for _, c := range faultCrashes(h.Windows) {
		deadline := soften.Deadline(h, c.latest, within)
		alone := len(h.Windows[c.fault].Down) == 1 && deadline < h.End
		for k := 0; alone && k < len(h.Windows); k++ {
			o := &h.Windows[k]
			if k == c.fault || !o.Took || o.Start > deadline || o.End+back < c.earliest {
				continue
			}
			harmless := !(judging.Any &^ (judging.Administers | judging.Repeats | judging.HitsClients)).Has(o.Kind)
			alone = harmless || o.End < c.earliest && !judging.Unseats.Has(o.Kind)
		}
		for _, group := range groups {
			all := reigns[group]
			next := sort.Search(len(all), func(i int) bool { return all[i].at >= c.earliest })
			if next == 0 || string(all[next-1].newest.Node) != c.node || tally.Case(judging.IsolatedCrash, !alone) {
				continue
			}
			if judged++; next == len(all) || all[next].at > deadline {
				return history.Refuted(nil, "%s, the leader of group %s, crashed at %s; the group had no leader %s later, although no other fault was active",
					c.node, group, judging.Seconds(c.earliest), judging.Seconds(within)).As(anomaly.SlowElection)
			}
		}
	}
	if judged == 0 {
		return history.Skipped("the run had no leader crash that was isolated from other faults")
	}
	return history.Passed("a new leader was elected within %s of each crash (%s checked)",
		judging.Limit(within), plural.Count(judged, "leader crash"))
}

// raftChecks returns four implementation checks of a design's consensus groups: elections, votes, admin operations and
// replication lag. ids holds their ids in that order. Their bounds are those for the default knobs.
func raftChecks(groups []replicated.Group, ids [4]string) []labs.Guarantee {
	voters := map[string][]nodes.ID{}
	var names []string
	for _, g := range groups {
		voters[g.Name] = g.Voters
		names = append(names, g.Name)
	}
	admin, keepUp := judging.AdminDeadline(3*time.Second), judging.KeepUp{Voters: voters, Within: 300 * time.Millisecond}
	return []labs.Guarantee{
		{
			ID: ids[0], Name: "elections-succeed", Tier: labs.TierImplementation,
			Statement: "Each Raft term has at most one leader. A term without a leader, between two terms with one, is a failed election. " +
				"A run has at most 3 failed elections, plus 1 per 20 successful ones. " +
				"Those that the assumption undisturbed-election excuses are reported, but do not count.",
			Under: labs.SafetyFaults, Inside: true,
			Assumptions: exempt.Assuming(judging.UndisturbedElection),
			Checker:     checker.Func(func(h *history.History) history.Result { return elections(h, voters) }),
		}, {
			ID: ids[1], Name: "votes-are-kept", Tier: labs.TierImplementation,
			Statement: "A node that lost its disk does not vote until it has caught up. A node that only crashed or lost power keeps its vote.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				return KeepsVotes(h, names, func(name string) []nodes.ID { return voters[name] }, func(*history.Op, nodes.ID) bool { return false })
			}),
		}, {
			ID: ids[2], Name: "operations-are-done", Tier: labs.TierImplementation,
			Statement: admin.Statement(),
			Under:     labs.SafetyFaults, Checker: admin,
			Exercised: labs.Lacks("this run has no admin operation", func(f nemesis.Fault) bool { return f.Kind == "ops" || f.Kind == "membership" }),
		}, {
			ID: ids[3], Name: "members-keep-up", Tier: labs.TierImplementation,
			Statement: keepUp.Statement(),
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Assumptions: exempt.Assuming(judging.StableGroup),
			Checker:     keepUp,
		},
	}
}

// elections checks that each term has one leader. It also counts failed elections.
func elections(h *history.History, founders map[string][]nodes.ID) history.Result {
	one := OneLeader(h)
	if one.Verdict == history.Pass {
		return ledTerms(h, founders)
	}
	return one
}
