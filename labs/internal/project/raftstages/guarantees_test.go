package raftstages

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// historyOf returns a history of three nodes with one report, operation or fault per second. nil is an idle second.
func historyOf(items ...any) *history.History {
	h := &history.History{Members: []history.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}
	for _, item := range items {
		h.End += time.Second
		switch v := item.(type) {
		case nil:
		case history.Op:
			v.Index, v.Call, v.Return = len(h.Ops), h.End, h.End+v.Return
			h.Ops = append(h.Ops, v)
		case history.Window:
			v.Start, v.End, v.Took = h.End, h.End, true
			h.Windows, h.Healed = append(h.Windows, v), h.End
		default:
			h.Events = append(h.Events, history.Event{At: h.End, Event: v})
		}
	}
	return h
}

func votes(node string, term int, vote string) State {
	return State{Node: node, Term: term, Vote: vote}
}

func follows(node string, term int, leader string) State {
	return State{Node: node, Term: term, Leader: leader}
}

func (s State) ending(index, term int) State {
	s.LastIndex, s.LastTerm = index, term
	return s
}

func (s State) committed(index, term int) State {
	s.CommitIndex, s.CommitTerm = index, term
	return s
}

func succeeded(in, out any) history.Op {
	return history.Op{Node: "n1", In: in, Out: out, Outcome: history.OK}
}

func appended(value, position int) history.Op {
	return succeeded(ListAppend{Value: value}, ListAppendOK{position})
}

func read(length int) history.Op { return succeeded(ListRead{}, ListReadOK{length}) }

func applied(node string, first int, values ...int) Applied { return Applied{node, first, values} }

func TestGuaranteesJudgeSmallHistories(t *testing.T) {
	const pass, fail, unknown, skipped = history.Pass, history.Fail, history.Undetermined, history.NotJudged
	then := func(first []any, rest ...any) []any { return slices.Concat(first, rest) }
	leader, follower := follows("n1", 2, "n1"), follows("n2", 2, "n1")
	candidate, voter := votes("n1", 3, "n1"), votes("n2", 3, "n1")
	elected := []any{votes("n1", 2, "n1"), votes("n2", 2, "n1"), leader}
	quiet := then(elected, make([]any, 6)...)
	slow, lost := appended(7, 1), history.Op{In: ListAppend{Value: 7}, Outcome: history.Unknown}
	slow.Return = time.Minute
	var many []any
	for i := 1; i <= storedBytes/paddingBytes+1; i++ {
		many = append(many, appended(i, i), applied("n2", i, i))
	}
	sizes := func(n3 int) []any { return []any{Stored{"n1", 1}, Stored{"n2", 1}, Stored{"n3", n3}} }

	guarantees := Project().Stages[3].Guarantees
	for _, c := range []struct {
		id, name string
		want     history.Verdict
		items    []any
	}{
		{"S1", "elected", pass, then(elected, follower)},
		{"S1", "two leaders", fail, then(elected, votes("n3", 2, "n3"), votes("n2", 2, "n3"), follows("n3", 2, "n3"))},
		{"S1", "old vote", fail, []any{votes("n2", 1, "n1"), votes("n1", 2, "n1"), votes("n1", 2, "n1"), leader}},
		{"S1", "no reports", unknown, nil},
		{"S2", "new term", pass, []any{voter, votes("n2", 4, ""), votes("n2", 4, "n3")}},
		{"S2", "second vote", fail, []any{voter, votes("n2", 3, "n3")}},
		{"S2", "forgotten vote", fail, []any{voter, votes("n2", 3, "")}},
		{"S2", "forgotten term", fail, []any{voter, votes("n2", 0, "")}},
		{"S3", "replay", pass, []any{applied("n1", 1, 7, 8), applied("n1", 1, 7), applied("n2", 2, 8), appended(8, 2)}},
		{"S3", "two values", fail, []any{applied("n2", 1, 7, 8), appended(9, 2)}},
		{"S3", "two positions", fail, []any{applied("n1", 1, 7, 7)}},
		{"S4", "concurrent", pass, []any{slow, read(0), read(1), appended(8, 2)}},
		{"S4", "late append", pass, []any{lost, read(0), read(1)}},
		{"S4", "stale read", fail, []any{appended(7, 1), read(0)}},
		{"S4", "reads go back", fail, []any{slow, read(1), read(0)}},
		{"S4", "lost append", fail, []any{appended(7, 1), appended(8, 1)}},
		{"S4", "future read", fail, []any{read(1), lost}},
		{"S5", "shorter but newer", pass, []any{candidate.ending(1, 2), voter.ending(5, 1)}},
		{"S5", "grows after the vote", pass, []any{candidate.ending(1, 2), voter.ending(1, 2), voter.ending(2, 3)}},
		{"S5", "longer but older", fail, []any{candidate.ending(5, 1), voter.ending(1, 2)}},
		{"S5", "shorter", fail, []any{candidate.ending(1, 2), voter.ending(2, 2)}},
		{"S5", "no logs", unknown, []any{candidate, voter}},
		{"S6", "conflict", pass, []any{follower.ending(5, 1), follower.ending(3, 1), follower.ending(2, 2)}},
		{"S6", "new term", pass, []any{follower.ending(5, 2), voter.ending(3, 3)}},
		{"S6", "truncated", fail, []any{follower.ending(5, 2), follower.ending(4, 2)}},
		{"S6", "old entries return", fail, []any{follower.ending(2, 2), follower.ending(5, 1)}},
		{"S7", "own term", pass, []any{leader.ending(2, 2), follower.ending(2, 2), leader.committed(2, 2)}},
		{"S7", "old term", fail, []any{leader.ending(2, 2), follower.ending(2, 2), leader.committed(1, 1)}},
		{"S7", "minority", fail, []any{leader.ending(2, 2), follower.ending(2, 1), leader.committed(2, 2)}},
		{"S7", "follower", unknown, []any{follower, follower.committed(1, 1)}},
		{"L1", "one election", pass, then(quiet, follows("n2", 3, "n2"), follows("n1", 3, "n2"))},
		{"L1", "two elections", fail, then(quiet, follows("n2", 3, "n2"), follows("n1", 4, "n1"))},
		{"L1", "after a fault", skipped, then(quiet, history.Window{}, follows("n2", 3, "n2"), follows("n1", 4, "n1"))},
		{"B1", "small", pass, then(many, then(sizes(storedBytes), leader.committed(2, 2))...)},
		{"B1", "large", fail, slices.Concat(sizes(1), many, sizes(storedBytes+1))},
		{"B1", "no files", unknown, then(many, sizes(0)...)},
		{"B1", "few appends", skipped, sizes(1)},
	} {
		g := guarantees[slices.IndexFunc(guarantees, func(g labs.Guarantee) bool { return g.ID == c.id })]
		if got := g.Checker.Check(historyOf(c.items...)); got.Verdict != c.want {
			t.Errorf("%s, %s: %v, want %v: %s", c.id, c.name, got.Verdict, c.want, got.Reason)
		}
	}
}

// Each history has one case that counts, and others that do not.
func TestFeaturesCountOnlyRealWork(t *testing.T) {
	found := func(term int) history.Op { return succeeded(FindLeader{}, FindLeaderOK{"n1", term}) }
	kill := func(down ...string) history.Window { return history.Window{Kind: "kill", Down: down} }
	for name, got := range map[string]int{
		"replies": electedReplies(historyOf(votes("n1", 1, "n1"), votes("n2", 1, "n1"), found(1), found(2))),
		"appends": replicatedAppends(historyOf(State{}.committed(1, 1), appended(7, 1), appended(8, 2),
			applied("n1", 1, 7, 8), applied("n2", 1, 7))),
		"snapshots": installedSnapshots(historyOf(Restored{"n1", 0, 9}, Restored{"n1", 9, 9}, Restored{"n1", 9, 20})),
		"values": recoveredValues(historyOf(applied("n1", 1, 7, 8), kill("n1"), applied("n1", 1, 7, 8),
			kill("n1", "n2", "n3"), applied("n1", 1, 7, 9), applied("n2", 1, 7))),
	} {
		if got != 1 {
			t.Errorf("%s: %d, want 1", name, got)
		}
	}
	if got := replicatedAppends(historyOf(appended(7, 1), applied("n2", 1, 7))); got != 0 {
		t.Errorf("appends without a commit: %d, want 0", got)
	}
}
