package graph

import (
	"reflect"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A quiet is an environment that discards events and probes, and supports nothing else.
type quiet struct{ nodes.Env }

func (quiet) Emit(any)       {}
func (quiet) Reached(string) {}

var env quiet

// first returns a vertex that is initially in a shard, and the vertex's community.
func first(shard string) (vertex, community int) {
	for c, all := range residents() {
		if foundingPlace(c) == shard {
			return all[0], c
		}
	}
	panic("no community lives in " + shard)
}

func TestEdgeCopiesTolerateDuplicationAndReordering(t *testing.T) {
	to, c := first("A1")
	from, _ := first("B1")
	copies := []Copy{
		{From: from, To: to, Weight: 2, Stamp: 5, Linked: true},
		{From: from, To: to, Stamp: 7},
		{From: from, To: to, Weight: 4, Stamp: 9, Linked: true},
	}
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 2, 0, 1}, {2, 0, 2, 1, 0}} {
		s := newShard("", "A1")
		for _, i := range order {
			s.Do(env, Copies{c, copies[i : i+1]})
		}
		back := s.Parts[c].vertex(to).Back
		if e := back[len(back)-1]; e.Vertex != from || e.Weight != 4 || e.Died > 0 {
			t.Errorf("incoming edge after the copies in the order %v: got %+v, want a live edge of weight 4", order, e)
		}
	}
}

func TestEdgeRemovalIsStampedAfterVertexDrop(t *testing.T) {
	to, c := first("A1")
	from, _ := first("B1")
	s := newShard("", "A1")
	dropped := s.Do(env, Drop{ID: "c1/1", Vertex: to, Seen: 500}).(Written).Stamp
	s.Do(env, Copies{c, []Copy{{From: from, To: to, Weight: 1, Stamp: 10, Linked: true}}})
	if cut := s.Outbox[len(s.Outbox)-1]; cut.Stamp < dropped {
		t.Errorf("timestamp of the cut: got %d, want at least %d, that of the drop", cut.Stamp, dropped)
	}
}

func TestLateEdgeToDroppedVertexIsRemoved(t *testing.T) {
	to, c := first("A1")
	from, _ := first("B1")
	s := newShard("", "A1")
	s.Do(env, Drop{ID: "c1/1", Vertex: to})
	before := len(s.Outbox)
	s.Do(env, Copies{c, []Copy{{From: from, To: to, Weight: 1, Stamp: 50, Linked: true}}})
	if len(s.Outbox) != before+1 || !s.Outbox[before].Cut || s.Outbox[before].From != from {
		t.Errorf("new copies in the outbox: got %+v, want one cut for the edge's source", s.Outbox[before:])
	}
	if a := s.Do(env, Link{ID: "c1/2", From: to, To: from, Weight: 1}); !reflect.DeepEqual(a, replicated.Refused{Why: NoVertex}) {
		t.Errorf("reply to a link from a dropped vertex: got %v, want a refusal", a)
	}
}

func TestWriteAppliesOnceAcrossCommunityMoves(t *testing.T) {
	v, c := first("A1")
	to, _ := first("B1")
	a, b := newShard("", "A1"), newShard("", "B1")
	write := Link{ID: "c1/4", From: v, To: to, Weight: 1, Seen: 10}
	done := a.Do(env, write)
	h := a.Do(env, Seal{1, c, "B1"}).(Handed)
	if again := a.Do(env, Seal{1, c, "B1"}); !reflect.DeepEqual(again, h) {
		t.Errorf("reply to a repeated Seal: got %v, want the same as the first reply", again)
	}
	if gone := a.Do(env, write); !reflect.DeepEqual(gone, Gone{c, "B1"}) {
		t.Errorf("the old shard's reply to the retried write: got %v, want Gone to B1", gone)
	}
	b.Do(env, Adopt{1, c, h.Stamp, h.Part})
	if again := b.Do(env, write); !reflect.DeepEqual(again, done) {
		t.Errorf("the new shard's reply to the retried write: got %v, want %v", again, done)
	}
	if w := b.Do(env, Unlink{ID: "c2/1", From: v, To: to}).(Written); w.Stamp <= done.(Written).Stamp {
		t.Errorf("timestamp of the new shard's next write: got %d, want more than %d", w.Stamp, done.(Written).Stamp)
	}
	a.Do(env, Open{1})
	if late := a.Do(env, Seal{1, c, "B1"}); !reflect.DeepEqual(late, Gone{c, "B1"}) {
		t.Errorf("reply to Seal after the next job has started: got %v, want Gone to B1", late)
	}
}

// A snapshot is decoded into a new state, which has the shard's initial communities. A community that has moved away must
// not reappear.
func TestSnapshotOmitsMovedCommunity(t *testing.T) {
	_, c := first("A1")
	s := newShard("", "A1")
	s.Do(env, Seal{1, c, "B1"})
	data, err := cbor.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	other := newShard("", "A1")
	if err := cbor.Unmarshal(data, other); err != nil {
		t.Fatal(err)
	}
	if other.Parts[c] != nil || other.Sum() != s.Sum() {
		t.Errorf("the decoded snapshot contains the moved community %d, or has a different checksum", c)
	}
}

// A job loads the edges as of its snapshot, even after an edge is unlinked, a vertex is dropped and a community has moved
// away.
func TestJobReadsSnapshotDespiteLaterWrites(t *testing.T) {
	v, c := first("A1")
	s := newShard("", "A1")
	task := Task{What: "rank", Places: newJobs("").Places}
	s.Do(env, Open{1})
	task.At = s.Do(env, Open{1}).(Opened).Stamp
	s.Do(env, Close{task.At})
	was := newEngine(s, Place{1, 1, 0}, &task)
	s.Do(env, Unlink{ID: "c1/1", From: v, To: Founding()[v][0].Vertex})
	s.Do(env, Drop{ID: "c1/2", Vertex: v})
	s.Do(env, Seal{1, c, "B1"})
	if now := newEngine(s, Place{1, 2, 0}, &task); now.sum != was.sum || now.edges != was.edges {
		t.Errorf("the job loaded %d edges before the later writes and %d after them, want the same edges", was.edges, now.edges)
	}
}

func TestOldSnapshotAndLogStayValid(t *testing.T) {
	v, c := first("A1")
	s := newShard("", "A1")
	s.Stamp, s.Parts[c].Done["c"] = 5, Last{Number: 1, Stamp: 5}
	if got := s.Do(env, Drop{ID: "c/1", Vertex: v}); got != (Written{5}) {
		t.Errorf("reply to the retry of a write without a digest: got %+v, want timestamp 5", got)
	}
	if got := s.Do(env, Drop{ID: "c/2", Vertex: v, Seen: 1<<64 - 1}); s.Stamp != 5 {
		t.Errorf("a write whose timestamp overflows changed the shard's timestamp; its reply was %+v", got)
	}
}
