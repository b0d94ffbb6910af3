package raftstages

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A candidacy is a node's attempt to lead a term.
type candidacy struct {
	node string
	term int
}

// A tally holds the nodes that reported a vote for each candidacy.
type tally map[candidacy][]string

func (t tally) add(s State) {
	if c := (candidacy{s.Vote, s.Term}); c.node != "" && !slices.Contains(t[c], s.Node) {
		t[c] = append(t[c], s.Node)
	}
}

// voters returns the tally of a whole run.
func voters(h *history.History) tally {
	all := tally{}
	for _, r := range reports[State](h) {
		all.add(r.body)
	}
	return all
}

func isMajority(h *history.History, nodes []string) bool { return 2*len(nodes) > len(h.Members) }

func electionSafety() labs.Guarantee {
	return labs.Guarantee{
		ID: "S1", Name: "election-safety",
		Statement: "All reports and replies that name a leader of a term name the same node. " +
			"Before it led, a majority voted for it in that term, and it heard from a majority.",
		Checker: checker.Func(func(h *history.History) history.Result {
			votes, first := tally{}, map[int]report[State]{}
			for _, r := range reports[State](h) {
				s := r.body
				votes.add(s)
				if s.Leader == "" {
					continue
				}
				if other, ok := first[s.Term]; !ok {
					first[s.Term] = r
				} else if other.body.Leader != s.Leader {
					return history.Refuted(nil, "term %d has two leaders: %s reported %s at %s, and %s reported %s at %s",
						s.Term, other.body.Node, other.body.Leader, other.when(), s.Node, s.Leader, r.when())
				}
				if got := votes[candidacy{s.Leader, s.Term}]; !isMajority(h, got) {
					return history.Refuted(nil,
						"at %s, %s reported %s as the leader of term %d, but %s had reported that vote by then",
						r.when(), s.Node, s.Leader, s.Term, tooFew(len(got), len(h.Members)))
				}
			}
			return confirmLeaders(h, first)
		}),
	}
}

// confirmLeaders compares the first report of each term's leader with the measured messages and with the replies.
func confirmLeaders(h *history.History, first map[int]report[State]) history.Result {
	if t, measured := trafficOf(h); measured {
		heard := map[candidacy]int{}
		for _, e := range t.Elections {
			c := candidacy{e.Node, e.Term}
			heard[c] = max(heard[c], e.Heard)
		}
		for _, term := range slices.Sorted(maps.Keys(first)) {
			r := first[term]
			if n := heard[candidacy{r.body.Leader, term}]; n < len(h.Members)/2 {
				return history.Refuted(nil, "at %s, %s reported %s as the leader of term %d, but %s received messages "+
					"from %s between its own reports as the candidate and as the leader; a majority needs %d",
					r.when(), r.body.Node, r.body.Leader, term, r.body.Leader, plural.Count(n, "other node"), len(h.Members)/2)
			}
		}
	}
	for _, op := range settled(h) {
		if out, ok := op.Out.(FindLeaderOK); ok && first[out.Term].body.Leader != out.Leader {
			return history.Refuted([]int{op.Index}, "%s answered that %s leads term %d, but no node reported that leader",
				op.Node, out.Leader, out.Term)
		}
	}
	if len(first) == 0 {
		return history.Doubted("no node reported a leader")
	}
	return history.Passed("%s had one elected leader", plural.Count(len(first), "term"))
}

func termsAndVotes() labs.Guarantee {
	return labs.Guarantee{
		ID: "S2", Name: "terms-and-votes",
		Statement: "A node's term never decreases, and the node never changes or forgets its vote within a term.",
		Checker: checker.Func(func(h *history.History) history.Result {
			for _, c := range changes(h) {
				switch s := c.body; {
				case s.Term < c.old.Term:
					return history.Refuted(nil, "at %s, the term of %s went back from %d to %d",
						c.when(), s.Node, c.old.Term, s.Term)
				case s.Term == c.old.Term && c.old.Vote != "" && s.Vote != c.old.Vote:
					return history.Refuted(nil, "at %s, the vote of %s in term %d changed from %s to %s",
						c.when(), s.Node, s.Term, c.old.Vote, cmp.Or(s.Vote, "none"))
				}
			}
			if len(voters(h)) == 0 {
				return history.Doubted("no node reported a vote")
			}
			return history.Passed("no term decreased, and no vote changed")
		}),
	}
}

// withoutFaults is the labs.Guarantee.Exercised of a guarantee about runs without faults.
func withoutFaults(s nemesis.Schedule) string {
	if len(s) > 0 {
		return "this run has faults"
	}
	return ""
}

func stableLeader() labs.Guarantee {
	const settle, observed = 4 * time.Second, 4 * time.Second
	return labs.Guarantee{
		ID: "L1", Name: "stable-leader",
		Statement: "In a run without faults, at most one leader is elected after the first " + judging.Limit(settle) + ".",
		Exercised: withoutFaults,
		Checker: checker.Func(func(h *history.History) history.Result {
			if len(h.Windows) > 0 {
				return history.Skipped("this run has faults")
			}
			term, elected := 0, 0
			for _, r := range reports[State](h) {
				if r.body.Leader == "" || r.body.Term <= term {
					continue
				}
				term = r.body.Term
				if r.at > settle && !soften.Disturbed(h, r.at-settle, r.at) {
					elected++
				}
			}
			switch {
			case term == 0:
				return history.Doubted("no node reported a leader")
			case elected > 1:
				return history.Refuted(nil, "%d leaders were elected although no fault was active", elected)
			case h.End-settle < observed:
				return history.Skipped("the run is shorter than %s", judging.Limit(settle+observed))
			}
			return history.Passed("the leader was stable while no fault was active")
		}),
	}
}

// reportedLeader is the stages' labs.Lab.Resolve. It returns the node that reported itself as the leader of the highest
// term.
func reportedLeader(h *history.History, _ string) (leader []nodes.ID) {
	term := 0
	for _, r := range reports[State](h) {
		if s := r.body; s.Leader == s.Node && (leader == nil || s.Term > term) {
			leader, term = []nodes.ID{nodes.ID(s.Node)}, s.Term
		}
	}
	return leader
}

// electedReplies counts the replies that name a leader for which a majority voted.
func electedReplies(h *history.History) (n int) {
	votes := voters(h)
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(FindLeaderOK); ok && isMajority(h, votes[candidacy{out.Leader, out.Term}]) {
			n++
		}
	}
	return n
}

// tooFew returns "only 1 of 3 nodes", or "no node".
func tooFew(n, all int) string {
	if n == 0 {
		return "no node"
	}
	return fmt.Sprintf("only %d of %d nodes", n, all)
}
