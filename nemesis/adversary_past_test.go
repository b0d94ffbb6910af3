package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// pastOf returns a system of one group, and a schedule of the adversary for it. The schedule is nil unless it provokes
// a campaign, which only the tactics of adversary_past.go do.
func pastOf(t *testing.T, size int, seed uint64, specs string, over time.Duration) (Ground, Schedule) {
	t.Helper()
	g := nine().among(nine().Topology.IDs()[:size])
	s := scheduleOf("earlier terms", seed, g, strings.Fields(specs), over, newFake())
	if err := s.Validate(g, over); err != nil {
		t.Fatalf("%d nodes, seed %d: %v", size, seed, err)
	}
	if !slices.ContainsFunc(s, provokes) {
		return g, nil
	}
	return g, s
}

func provokes(f Fault) bool {
	return slices.ContainsFunc(f.Until, func(cue string) bool { return strings.HasPrefix(cue, cueCandidate+atTarget) })
}

// blockedAt returns the faults that block the link from one node to another at a planned time.
func blockedAt(s Schedule, at time.Duration, from, to nodes.ID) Schedule {
	return only(s, func(f Fault) bool {
		return f.At <= at && at < f.end() && slices.Contains(f.Links, nodes.Link{From: from, To: to})
	})
}

// reachedAt returns a node and the nodes that receive its messages at a planned time.
func reachedAt(g Ground, s Schedule, at time.Duration, from nodes.ID) []nodes.ID {
	return only(g.Topology.IDs(), func(to nodes.ID) bool { return len(blockedAt(s, at, from, to)) == 0 })
}

func TestAdversaryRevisitsThePastOnlyWithClogsElectionsAndTime(t *testing.T) {
	for _, test := range []struct {
		size  int
		specs string
		over  time.Duration
		runs  int // of 5
	}{
		{5, "partition clog", pastPhase, 5},
		{3, "partition clog", pastPhase, 5},
		{2, "partition clog", pastPhase, 0},
		{5, "partition kill", pastPhase, 0},
		{5, "partition clog", pastPhase - time.Second, 0},
	} {
		runs := 0
		for seed := range uint64(5) {
			if _, s := pastOf(t, test.size, seed, test.specs, test.over); s != nil {
				runs++
			}
		}
		if runs != test.runs {
			t.Errorf("%+v: got %d runs", test, runs)
		}
	}
}

func TestAdversaryReelectsALeaderThatLacksAMajorityWithoutOldReplies(t *testing.T) {
	checked := map[int]int{} // by size
	for seed := range uint64(16) {
		size := []int{5, 7}[seed/2%2]
		g, s := pastOf(t, size, seed, []string{"clog kill", "partition clog kill"}[seed%2], pastPhase)
		if s == nil {
			continue
		}
		checked[size]++
		deaf := s[slices.IndexFunc(s, provokes)]
		leader, campaigns := deaf.Nodes[0], deaf.end()
		leads := only(s, func(f Fault) bool { return f.At > campaigns })[0].At
		if s[0].Assume != Leader+"="+string(leader) {
			t.Errorf("seed %d: %s campaigns, but the plan assumes %s", seed, leader, s[0].Assume)
		}
		for _, id := range g.Topology.IDs() {
			if majority := 2*len(reachedAt(g, s, campaigns, id)) > size; majority != (id == leader) {
				t.Errorf("seed %d: %s campaigns, and %s reaches a majority: %t", seed, leader, id, majority)
			}
		}
		// A witness received the leader's last entries, and its replies are held until the second election is over.
		deposed := s[slices.IndexFunc(s, Fault.cuts)].At
		witnesses := only(reachedAt(g, s, deposed, leader), func(id nodes.ID) bool {
			return slices.ContainsFunc(blockedAt(s, campaigns, id, leader), func(f Fault) bool {
				return f.Kind == clog.Name && f.At < deaf.At && f.end() == leads
			})
		})
		reached := reachedAt(g, s, leads, leader)
		if 2*len(reached) > size || 2*len(g.union(reached, witnesses)) <= size {
			t.Errorf("seed %d: of %d nodes, the leader reaches %v, and has the witnesses %v", seed, size, reached, witnesses)
		}
		if slices.ContainsFunc(s, func(f Fault) bool { return f.Kind == kill.Name && f.At <= leads }) {
			t.Errorf("seed %d: a node restarts between the two terms", seed)
		}
	}
	if checked[5] < 2 || checked[7] < 2 {
		t.Errorf("too few schedules reelect a leader, by size: %v", checked)
	}
}

func TestAdversaryCarriesVotesAndRequestsIntoALaterTerm(t *testing.T) {
	checked := 0
	for seed := range uint64(16) {
		g, s := pastOf(t, 3, seed, "partition clog", pastPhase)
		if s == nil {
			continue
		}
		checked++
		votes := only(s, provokes)[0]
		candidate := votes.Nodes[0]
		if s[0].Assume == Leader+"="+string(candidate) {
			t.Errorf("seed %d: the old leader %s campaigns in a group of three", seed, candidate)
		}
		first, second := reachedAt(g, s, votes.At, candidate), reachedAt(g, s, votes.end(), candidate)
		if votes.Kind != clog.Name || len(first) != 3 || len(second) != 1 {
			t.Errorf("seed %d: under %s, the first campaign reaches %v, and the second %v", seed, votes, first, second)
		}
		// The leader sends the entries of the next held requests, but gets no reply.
		held := only(s, func(f Fault) bool { return f.At > votes.end() })[1]
		leader, released := held.Links[0].To, held.end()
		for _, id := range others(g, []nodes.ID{leader}) {
			if len(blockedAt(s, released, leader, id)) > 0 || len(blockedAt(s, released, id, leader)) == 0 {
				t.Errorf("seed %d: after %s, only the link from %s to the leader must be blocked", seed, held, id)
			}
		}
	}
	if checked == 0 {
		t.Error("no schedule delays votes")
	}
}

func TestAdversaryWaitsBrieflyForElectionsThatMayNotExist(t *testing.T) {
	longestWait := func(roles ...string) (longest time.Duration) {
		g := nine().among(nine().Topology.IDs()[:5])
		g.Roles = roles
		for seed := range uint64(24) {
			s := scheduleOf("earlier terms", seed, g, []string{"partition", "clog"}, pastPhase, newFake())
			for _, deaf := range only(s, provokes) {
				held := blockedAt(s, deaf.At, nodes.Clients, deaf.Nodes[0])[0]
				for _, m := range only(s.moments(), func(m *moment) bool { return held.At < m.at && m.at <= held.end() }) {
					for _, text := range m.cues {
						c, _ := parseCue(text)
						longest = max(longest, c.timeout)
					}
				}
			}
		}
		return longest
	}
	if got := longestWait(); got != 2*time.Second {
		t.Errorf("without a known leader, requests are held during a wait of up to %s, want 2s", got)
	}
	if got := longestWait(Leader); got <= 2*time.Second {
		t.Errorf("with a known leader, an election gets only %s", got)
	}
}
