package raftstages

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file checks Raft's rules for logs against the State reports.

// heldWithEntries returns a pass, unless the nodes left their logs out of their reports.
func heldWithEntries(h *history.History, reason string) history.Result {
	hasEntry := func(r report[State]) bool { return r.body.LastIndex > 0 && r.body.LastTerm > 0 }
	if !slices.ContainsFunc(reports[State](h), hasEntry) {
		return history.Doubted("no node reported a log entry")
	}
	return history.Passed("%s", reason)
}

func electionRestriction() labs.Guarantee {
	return labs.Guarantee{
		ID: "S5", Name: "election-restriction",
		Statement: "A node votes only for a candidate whose log is at least as up to date as its own.",
		Checker: checker.Func(func(h *history.History) history.Result {
			candidates := map[candidacy]State{}
			for _, c := range changes(h) {
				s := c.body
				// A node that knows the leader may already have its entries, and some implementations record it as their vote.
				if s.Leader != "" || s.Term == c.old.Term && s.Vote == c.old.Vote || s.LastTerm == s.Term {
					continue
				}
				if s.Vote == s.Node {
					candidates[candidacy{s.Node, s.Term}] = s
				}
				theirs, ok := candidates[candidacy{s.Vote, s.Term}]
				if ok && cmp.Or(cmp.Compare(theirs.LastTerm, s.LastTerm), cmp.Compare(theirs.LastIndex, s.LastIndex)) < 0 {
					return history.Refuted(nil, "at %s, %s voted for %s in term %d, although its own log ends with "+
						"entry %d of term %d, and the candidate's with entry %d of term %d",
						c.when(), s.Node, s.Vote, s.Term, s.LastIndex, s.LastTerm, theirs.LastIndex, theirs.LastTerm)
				}
			}
			return heldWithEntries(h, "no node voted for a candidate with an older log")
		}),
	}
}

// keepsEntries relies on the Log Matching property. A log that ends in the current term is a prefix of the leader's
// log, so no message of that term conflicts with it.
func keepsEntries() labs.Guarantee {
	return labs.Guarantee{
		ID: "S6", Name: "keeps-entries",
		Statement: "A node never loses a log entry of its current term, unless a snapshot covers the entry.",
		Checker: checker.Func(func(h *history.History) history.Result {
			for _, c := range changes(h) {
				s, old := c.body, c.old
				if s.Term == old.Term && old.LastTerm == s.Term && (s.LastIndex < old.LastIndex || s.LastTerm < s.Term) {
					return history.Refuted(nil,
						"at %s, %s lost entry %d of its current term %d: its log now ends with entry %d of term %d",
						c.when(), s.Node, old.LastIndex, s.Term, s.LastIndex, s.LastTerm)
				}
			}
			return heldWithEntries(h, "no node lost an entry of its current term")
		}),
	}
}

func commitRule() labs.Guarantee {
	return labs.Guarantee{
		ID: "S7", Name: "commit-rule",
		Statement: "A leader advances its commit index only to an entry of its own term that a majority has already " +
			"reported in that term. An append succeeds only if a leader and a majority report a new entry. " +
			"While no fault is active, some node also reports a higher commit index for the append, " +
			"and some leader reports a commit in the run.",
		Checker: checker.Func(func(h *history.History) history.Result {
			ends := map[int]map[string]int{} // by term and node, the highest index so far of an entry of that term
			commits := 0
			for _, c := range changes(h) {
				s := c.body
				if ends[s.Term] == nil {
					ends[s.Term] = map[string]int{}
				}
				if s.LastTerm == s.Term { // a node that gets the entry in a later term does not acknowledge it to this leader
					ends[s.Term][s.Node] = max(ends[s.Term][s.Node], s.LastIndex)
				}
				if s.Leader != s.Node || s.Term != c.old.Term || s.CommitIndex <= c.old.CommitIndex {
					continue
				}
				if s.CommitTerm != s.Term {
					return history.Refuted(nil, "at %s, %s led term %d and advanced its commit index to entry %d of term %d",
						c.when(), s.Node, s.Term, s.CommitIndex, s.CommitTerm)
				}
				var holders []string
				for node, end := range ends[s.Term] {
					if end >= s.CommitIndex {
						holders = append(holders, node)
					}
				}
				if !isMajority(h, holders) {
					return history.Refuted(nil, "at %s, %s committed entry %d of term %d, which %s had reported by then",
						c.when(), s.Node, s.CommitIndex, s.Term, tooFew(len(holders), len(h.Members)))
				}
				commits++
			}
			if op := unreportedAppend(h); op != nil {
				return history.Refuted([]int{op.Index}, "%s acknowledged an append at %s, but no majority that includes "+
					"a leader reported a new entry for it", op.Node, judging.Seconds(op.Return))
			}
			if op := uncommittedAppend(h); op != nil {
				return history.Refuted([]int{op.Index}, "%s acknowledged an append at %s, but no node reported "+
					"a higher commit index for it", op.Node, judging.Seconds(op.Return))
			}
			if commits == 0 {
				return withoutCommits(h)
			}
			return history.Passed("every commit was of a replicated entry of the leader's term")
		}),
	}
}

// withoutCommits judges a run in which no leader reported a commit. A follower may commit an append before its leader
// does, but only a fault can keep the leader from doing so too.
func withoutCommits(h *history.History) history.Result {
	for _, op := range settled(h) {
		if _, appends := op.In.(ListAppend); appends && !disturbed(h, op.Call, op.Return+reportDelay) {
			return history.Refuted([]int{op.Index}, "%s acknowledged an append at %s, but no leader reported "+
				"a higher commit index in the whole run", op.Node, judging.Seconds(op.Return))
		}
	}
	return history.Doubted("no leader reported a new commit index")
}

// unreportedAppend returns the first acknowledged append that the reports do not explain, or nil. Without this check, a
// node could avoid every violation by no longer reporting its log. It does not assume that an entry has only one command.
func unreportedAppend(h *history.History) *history.Op {
	grown := slices.DeleteFunc(changes(h), func(c change) bool {
		return c.body.LastIndex == c.old.LastIndex && c.body.LastTerm == c.old.LastTerm
	})
	for _, op := range settled(h) {
		for len(grown) > 0 && grown[0].at < op.Call {
			grown = grown[1:]
		}
		if _, appends := op.In.(ListAppend); appends && !replicatedBy(h, grown, op.Return+reportDelay) {
			return op
		}
	}
	return nil
}

// uncommittedAppend returns the first acknowledged append during which no reported commit index advanced, or nil. Without
// this check, a node could avoid the commit rule by no longer reporting its commits.
//
// It skips an append near a fault or a stall, because a correct node may crash or pause between its reply and its report.
func uncommittedAppend(h *history.History) *history.Op {
	commits := slices.DeleteFunc(changes(h), func(c change) bool { return c.body.CommitIndex <= c.old.CommitIndex })
	for _, op := range settled(h) {
		for len(commits) > 0 && commits[0].at < op.Call {
			commits = commits[1:]
		}
		deadline := op.Return + reportDelay
		reported := len(commits) > 0 && commits[0].at <= deadline
		if _, appends := op.In.(ListAppend); appends && !reported && !disturbed(h, op.Call, deadline) {
			return op
		}
	}
	return nil
}

// disturbed reports whether a fault or a stall overlaps the time from..to.
func disturbed(h *history.History, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Start <= to && from <= w.End }) ||
		soften.Disturbed(h, from, to)
}

// replicatedBy reports whether the changes up to the deadline come from a majority that includes a leader.
func replicatedBy(h *history.History, grown []change, deadline time.Duration) bool {
	var holders []string
	led := false
	for _, c := range grown {
		if c.at > deadline {
			break
		}
		if !slices.Contains(holders, c.body.Node) {
			holders = append(holders, c.body.Node)
		}
		led = led || c.body.Leader == c.body.Node
		if led && isMajority(h, holders) {
			return true
		}
	}
	return false
}
