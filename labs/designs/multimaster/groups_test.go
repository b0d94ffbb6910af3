package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

func leads(at time.Duration, node string, term uint64) history.Event {
	return history.Event{At: healed + at, Node: node, Event: raftlog.Leads{Group: "A1", Node: nodes.ID(node), Term: term}}
}

func TestATermHasOneLeader(t *testing.T) {
	for _, c := range []struct {
		name   string
		events []history.Event
		want   history.Verdict
	}{
		{"one after another", []history.Event{leads(-50*second, "a1", 2), leads(-20*second, "a2", 3), leads(-10*second, "a1", 5)}, history.Pass},
		{"two in one term", []history.Event{leads(-50*second, "a1", 2), leads(-20*second, "a2", 2)}, history.Fail},
		{"terms that begin anew", []history.Event{leads(-50*second, "a1", 4), leads(-20*second, "a1", 2)}, history.Fail},
		{"none", nil, history.Undetermined},
	} {
		if r := judged(t, "O20", &history.History{Events: c.events}); r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestFailedElectionsAreBounded(t *testing.T) {
	for _, c := range []struct {
		step uint64 // from one leader's term to the next one's
		want history.Verdict
	}{{1, history.Pass}, {2, history.Fail}} {
		h := &history.History{}
		for i := range uint64(6) {
			h.Events = append(h.Events, leads(time.Duration(i)*second, "a1", 2+i*c.step))
		}
		if r := judged(t, "O26", h); r.Verdict != c.want {
			t.Errorf("steps of %d: %v: %s", c.step, r.Verdict, r.Reason)
		}
	}
}

func TestReplicasMustApplyEntriesInTime(t *testing.T) {
	asked := []history.Op{did(11*second, 1, mm.Lead{Group: "A1", Node: "a2"}, mm.NotYet{})}
	const mostKept = 2000 // entries of a log of 1600
	for _, c := range []struct {
		late time.Duration // a3, with all entries
		kept int
		took string // the node that takes the leadership
		ops  []history.Op
		want history.Verdict
	}{
		{2 * time.Millisecond, mostKept, "", nil, history.Pass}, {80 * time.Millisecond, 1, "", nil, history.Fail}, {0, mostKept + 1, "", nil, history.Fail},
		{0, 1, "a2", nil, history.Fail}, {0, 1, "a2", asked, history.Pass},
	} {
		h := &history.History{Ops: c.ops}
		if c.took != "" {
			h.Events = append(h.Events, leads(11*second+1, c.took, 3))
		}
		for i := range uint64(6) {
			at := healed + 11*second + time.Duration(i)*second/2
			for _, id := range []string{"a1", "a2", "a3"} {
				if id == "a3" {
					at += c.late
				}
				h.Events = append(h.Events, history.Event{At: at, Node: id, Event: mm.Digest{Group: "A1", Index: 1600 + 16*i, Kept: c.kept}})
			}
		}
		if r := judged(t, "O21", h); r.Verdict != c.want {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Reason)
		}
	}
}

func TestAReplicaMayCatchUpFromASnapshotButNotStayBehind(t *testing.T) {
	for missing, want := range map[uint64]history.Verdict{48: history.Pass, 96: history.Fail} {
		h := &history.History{}
		for index := uint64(16); index <= 96; index += 16 {
			for _, id := range []string{"a1", "a2", "a3"} {
				if at := healed + 11*second + time.Duration(index)*time.Millisecond; id != "a3" || index != missing {
					h.Events = append(h.Events, history.Event{At: at, Node: id, Event: mm.Digest{Group: "A1", Index: index}})
				}
			}
		}
		if r := judged(t, "O21", h); r.Verdict != want {
			t.Errorf("a3 lacks entry %d: %v: %s", missing, r.Verdict, r.Reason)
		}
	}
}
