package groups_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/internal/groups"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

// track returns a function that observes events, and then expects a line in the table of a design.
func track(t *testing.T, lab labs.Lab) func(want string, f groups.Faults, events ...any) {
	topology, err := lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	tracker := groups.NewTracker(lab.Ground(topology), lab.Workload(topology, rand.New(rand.NewPCG(1, 1))))
	var all []history.Event
	return func(want string, f groups.Faults, events ...any) {
		t.Helper()
		for _, e := range events {
			all = append(all, history.Event{Event: e})
		}
		tracker.Observe(all)
		lines := groups.Table(tracker.Rows(f))
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.Join(strings.Fields(line), " ") == want }) {
			t.Errorf("no line is %q:\n%s", want, strings.Join(lines, "\n"))
		}
	}
}

func leads(group string, node nodes.ID, term uint64) raftlog.Leads {
	return raftlog.Leads{Group: group, Node: node, Term: term}
}

func TestLeaderMustRunAndReachAQuorum(t *testing.T) {
	expect := track(t, multimaster.Lab())
	var none groups.Faults
	a1, a2 := map[nodes.ID]bool{"a1": true}, map[nodes.ID]bool{"a2": true}
	expect("A1 a1 range A1", none, leads("A1", "a1", 2), leads("A1", "a2", 1))
	expect("A2 NO LEADER (none elected yet) range A2", none)
	expect("A1 NO LEADER (a1 is paused) range A1", groups.Faults{Paused: a1})
	expect("A1 NO LEADER (a1 has a disk fault) range A1", groups.Faults{DiskFails: a1})
	expect("A1 a1 range A1", groups.Faults{Down: a2})
	expect("A1 NO LEADER (a1 has no quorum) range A1", groups.Faults{Down: a2, Cut: map[nodes.Link]bool{{From: "a3", To: "a1"}: true}})
	expect("A1 NO LEADER (a1 is down) range A1", groups.Faults{Down: a1})
	expect("A1 NO LEADER (a1 has restarted) range A1", none)
	expect("A1 a1 range A1", none, leads("A1", "a1", 3))
	expect("A1 NO LEADER (a1 was removed) range A1", none, raftlog.Seats{Group: "A1", Index: 9, Voters: []nodes.ID{"a2", "a3"}})
}

func TestGroupsServeTheirCurrentData(t *testing.T) {
	var none groups.Faults
	expect := track(t, multimaster.Lab())
	expect("A1 a1 range A1, range A2", none, leads("A1", "a1", 1), mm.Owns{Range: "A2", Epoch: 1, Group: "A1"})
	expect("A2 a2", none, leads("A2", "a2", 1))

	expect = track(t, queue.Lab())
	first, half := q.First("A")[0], q.Shard{Range: "A/0000-1fff", Epoch: 2}
	expect("A1 a1 shard A/0000-3fff@1", none, leads("A1", "a1", 1), q.Serves{Group: "A1", Shard: first})
	expect("A1 a1", none, q.Sealed{Shard: first})
	expect("A1 a1 shard A/0000-1fff@2", none, q.Serves{Group: "A1", Shard: half})
	expect("A1 a1", none, q.Serves{Group: "B1", Shard: q.Shard{Range: first.Range, Epoch: 1001}})
	expect("B1 b1 shard A/0000-3fff@1001", none, leads("B1", "b1", 1))

	track(t, settlement.Lab())("EU2 NO LEADER (none elected yet) accounts EU2/*", none, leads("EU1", "eu1", 1))
}

func TestTableFoldsLongLists(t *testing.T) {
	lines := groups.Table([]groups.Row{{Group: "A1", Why: "a1 is down", Serves: slices.Repeat([]string{"range A1"}, 20)}})
	text := strings.Join(lines, "\n")
	if strings.Count(text, "range A1") != 20 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 80 }) {
		t.Error(text)
	}
}
