package raftstages

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// historyOf returns a history of three nodes with one report, operation, fault or measurement per second. nil is an
// idle second.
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
		case history.Stall:
			h.Stalls = append(h.Stalls, history.Stall{Start: h.End - time.Second, End: h.End})
		case history.DiskSize:
			v.At = h.End
			h.Disks = append(h.Disks, v)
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

func disk(node string, bytes int64) history.DiskSize {
	return history.DiskSize{Node: node, Bytes: bytes}
}

func found(leader string, term int) history.Op {
	return succeeded(FindLeader{}, FindLeaderOK{leader, term})
}

func applied(node string, first int, values ...int) Applied {
	return Applied{Node: node, First: first, Values: values}
}

// padded returns the report as the monitor records it if the node adds these paddings.
func (a Applied) padded(paddings ...string) any {
	a.Paddings = paddings
	env := &emitted{}
	monitor{}.Receive(env, nodes.Message{From: nodes.Request(nodes.ID(a.Node), 1), Body: a})
	return env.events[0]
}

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
	sizes := func(n3 int64) []any { return []any{disk("n1", 1), disk("n2", 1), disk("n3", n3)} }
	heard := func(node string, n int) Traffic { return Traffic{Elections: []Election{{node, 2, n}}} }
	commit := []any{leader.ending(2, 2), follower.ending(2, 2), leader.ending(2, 2).committed(2, 2)}
	withPadding := succeeded(ListAppend{Value: 7, Padding: "abc"}, ListAppendOK{1})
	waits := appended(7, 1)
	waits.Return = 2 * time.Second
	copied := then(commit, waits, leader.ending(3, 2).committed(2, 2), follower.ending(3, 2))
	followerCommits := []any{waits, leader.ending(2, 2), follower.ending(2, 2).committed(2, 2)}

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
		{"S1", "reply without reports", fail, []any{found("n1", 2), nil}},
		{"S1", "late vote", fail, []any{votes("n1", 2, "n1"), leader, votes("n2", 2, "n1")}},
		{"S1", "heard a voter", pass, then(elected, heard("n1", 1))},
		{"S1", "heard no voter", fail, then(elected, heard("n1", 0))},
		{"S1", "only another node campaigned", fail, then(elected, heard("n2", 2))},
		{"S1", "reply of the leader", pass, then(elected, found("n1", 2), nil)},
		{"S1", "reply of another leader", fail, then(elected, found("n2", 2), nil)},
		{"S1", "reply of an unreported term", fail, then(elected, found("n1", 3), nil)},
		{"S1", "reply whose report is under way", pass, then(elected, found("n1", 3))},
		{"S2", "new term", pass, []any{voter, votes("n2", 4, ""), votes("n2", 4, "n3")}},
		{"S2", "second vote", fail, []any{voter, votes("n2", 3, "n3")}},
		{"S2", "forgotten vote", fail, []any{voter, votes("n2", 3, "")}},
		{"S2", "forgotten term", fail, []any{voter, votes("n2", 0, "")}},
		{"S3", "replay", pass, []any{applied("n1", 1, 7, 8), applied("n1", 1, 7), applied("n2", 2, 8), appended(8, 2)}},
		{"S3", "two values", fail, []any{applied("n2", 1, 7, 8), appended(9, 2)}},
		{"S3", "two positions", fail, []any{applied("n1", 1, 7, 7)}},
		{"S3", "same padding", pass, []any{withPadding, applied("n2", 1, 7).padded("abc")}},
		{"S3", "padding not reported", pass, []any{withPadding, applied("n2", 1, 7)}},
		{"S3", "padding dropped", fail, []any{withPadding, applied("n2", 1, 7).padded("")}},
		{"S3", "more paddings than values", pass, []any{withPadding, applied("n2", 1, 7).padded("abc", "")}},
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
		{"S7", "late copy", fail, []any{leader.ending(2, 2), leader.committed(2, 2), follower.ending(2, 2)}},
		{"S7", "copy in a later term", fail, []any{leader.ending(2, 2), voter.ending(2, 2), leader.committed(2, 2)}},
		{"S7", "reported append", pass, then(copied, leader.ending(3, 2).committed(3, 2))},
		{"S7", "only a follower reports the commit", pass, then(copied, follower.ending(3, 2).committed(3, 2))},
		{"S7", "frozen commit index", fail, then(copied, leader.ending(4, 2).committed(2, 2))},
		{"S7", "late commit", fail, then(copied, nil, leader.ending(3, 2).committed(3, 2))},
		{"S7", "crash before the report of the commit", pass, then(copied, history.Window{Kind: "kill"})},
		{"S7", "stall before the report of the commit", history.Undetermined, then(copied, history.Stall{})},
		{"S7", "frozen long before a fault", fail, then(copied, nil, history.Window{Kind: "kill"})},
		{"S7", "frozen after a fault", fail, then([]any{history.Window{Kind: "kill"}}, then(copied, nil)...)},
		{"S7", "silence", fail, then(commit, waits, nil, nil, nil)},
		{"S7", "silent followers", fail, then(commit, waits, leader.ending(3, 2), follower.ending(2, 2), nil)},
		{"S7", "silent leader", fail, then(commit, waits, follower.ending(3, 2), voter.ending(3, 2), nil)},
		{"S7", "late reports", fail, then(commit, waits, nil, nil, leader.ending(3, 2), follower.ending(3, 2))},
		{"S7", "append without reports", fail, []any{waits, nil, nil, nil}},
		{"S7", "only followers ever commit", fail, then(followerCommits, nil)},
		{"S7", "crash before the leader's first commit", unknown, then(followerCommits, history.Window{Kind: "kill"})},
		{"S7", "follower", unknown, []any{follower, follower.committed(1, 1)}},
		{"L1", "one election", pass, then(quiet, follows("n2", 3, "n2"), follows("n1", 3, "n2"))},
		{"L1", "two elections", fail, then(quiet, follows("n2", 3, "n2"), follows("n1", 4, "n1"))},
		{"L1", "after a fault", skipped, then(quiet, history.Window{}, follows("n2", 3, "n2"), follows("n1", 4, "n1"))},
		{"B1", "small", pass, then(many, then(sizes(storedBytes), leader.committed(2, 2))...)},
		{"B1", "large", fail, slices.Concat(sizes(1), many, sizes(storedBytes+1))},
		{"B1", "no files", unknown, then(many, sizes(0)...)},
		{"B1", "few appends", skipped, sizes(1)},
		{"B1", "false report", fail, then(sizes(storedBytes+1), Stored{"n3", 1})},
		{"B1", "only reports", unknown, []any{Stored{"n1", 1}, Stored{"n2", 1}, Stored{"n3", 1}}},
		{"E1", "at the limit", pass, []any{read(0), Traffic{Messages: 2 * (2*messagesPerSecond + messagesPerCommand)}}},
		{"E1", "above it", fail, []any{read(0), Traffic{Messages: 2*(2*messagesPerSecond+messagesPerCommand) + 1}}},
		{"E1", "no work", skipped, []any{lost, Traffic{}}},
		{"E1", "not measured", skipped, []any{read(0)}},
		{"E2", "at the limit", pass, []any{read(0), Traffic{Payload: 2 * payloadPerCommand}}},
		{"E2", "above it", fail, []any{read(0), Traffic{Payload: 2*payloadPerCommand + 1}}},
	} {
		g := guarantees[slices.IndexFunc(guarantees, func(g labs.Guarantee) bool { return g.ID == c.id })]
		if got := g.Judge(historyOf(c.items...)); got.Verdict != c.want {
			t.Errorf("%s, %s: %v, want %v: %s", c.id, c.name, got.Verdict, c.want, got.Reason)
		}
	}
}

// Each history has one case that counts, and others that do not.
func TestFeaturesCountOnlyRealWork(t *testing.T) {
	kill := func(down ...string) history.Window { return history.Window{Kind: "kill", Down: down} }
	for name, got := range map[string]int{
		"replies": electedReplies(historyOf(votes("n1", 1, "n1"), votes("n2", 1, "n1"), found("n1", 1), found("n1", 2))),
		"appends": replicatedAppends(historyOf(State{}.committed(1, 1), appended(7, 1), appended(8, 2),
			applied("n1", 1, 7, 8), applied("n2", 1, 7))),
		"values": recoveredValues(historyOf(appended(7, 1), appended(8, 2), applied("n1", 3, 6), kill("n1"),
			applied("n1", 1, 7, 8), kill("n1", "n2", "n3"), applied("n1", 1, 7, 9, 6, 8), applied("n2", 1, 7))),
	} {
		if got != 1 {
			t.Errorf("%s: %d, want 1", name, got)
		}
	}
	if got := replicatedAppends(historyOf(appended(7, 1), applied("n2", 1, 7))); got != 0 {
		t.Errorf("appends without a commit: %d, want 0", got)
	}
}

func TestARestoreCountsOnlyIfTheNodeNeededIt(t *testing.T) {
	restored := Restored{"n2", 1, 2}
	for name, c := range map[string]struct {
		items []any
		want  int
	}{
		"needed":                 {[]any{restored, Traffic{Values: map[string][]int{"n2": {7}, "n3": {8}}}}, 1},
		"reported twice":         {[]any{restored, restored}, 1},
		"after a restart":        {[]any{Restored{"n2", 0, 2}}, 0},
		"no progress":            {[]any{Restored{"n2", 2, 2}}, 0},
		"beyond the list":        {[]any{Restored{"n2", 2, 20}}, 0},
		"the node applied it":    {[]any{restored, applied("n2", 2, 8)}, 0},
		"the node answered it":   {[]any{Restored{"n1", 1, 2}}, 0},
		"the network carried it": {[]any{restored, Traffic{Values: map[string][]int{"n2": {8}}}}, 0},
	} {
		h := historyOf(append([]any{appended(7, 1), appended(8, 2)}, c.items...)...)
		if got := installedSnapshots(h); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestAFixedLeaderDoesNotShowFailover(t *testing.T) {
	if op := found("n1", 1); servedWithout(&op, "n1") || !servedWithout(&op, "n2") {
		t.Error("a reply must count only if it names a leader that is present")
	}
}
