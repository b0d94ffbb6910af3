package settlement

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// A replacer replaces the disks of a world whose shard EU1 has several segments.
type replacer struct {
	*world
	lines map[nodes.ID][]string // that each node has logged about EU1 since it lost its disk
	seats raftlog.Seats         // the last ones of EU1
}

func (r *replacer) Log(_ time.Duration, id nodes.ID, line string) {
	if text, ok := strings.CutPrefix(line, "EU1: "); ok {
		r.lines[id] = append(r.lines[id], text)
	}
}

func (r *replacer) Event(_ time.Duration, _ nodes.ID, event any) {
	if s, ok := event.(raftlog.Seats); ok && s.Group == "EU1" && s.Index > r.seats.Index {
		r.seats = s
	}
}

const voterAgain = "this node is a voter again"

func newReplacer(t *testing.T) *replacer {
	r := &replacer{world: &world{t: t, top: clouds(), reached: map[string]int{}}, lines: map[nodes.ID][]string{}}
	r.top.Knobs = map[string]int64{"retention-period": int64(time.Hour)}
	var err error
	r.c, err = sim.Start(nodes.Spec{System: System(), Topology: r.top, Seed: 1, Observer: r, Recode: true})
	must(t, err)
	t.Cleanup(func() { r.c.Close() })
	r.run(2 * time.Second)
	r.payBurst("k", 2*SegmentSize, func(i int) string { return fmt.Sprint("EU1/u", i%5, "/EUR") })
	return r
}

func (r *replacer) shard(id nodes.ID) *machine {
	return r.c.Node(id).(*replicated.Node).State("EU1").(*machine)
}

func (r *replacer) wipe(id nodes.ID) {
	r.lines[id] = nil
	must(r.t, r.c.Wipe(r.t.Context(), id))
	must(r.t, r.c.Boot(r.t.Context(), id))
}

// await runs the cluster until a node has logged a line.
func (r *replacer) await(id nodes.ID, line string) {
	r.t.Helper()
	for end := r.c.Now() + 20*time.Second; !slices.Contains(r.lines[id], line); r.run(time.Millisecond) {
		if r.c.Now() > end {
			r.t.Fatalf("%s has logged %q, but not %q", id, r.lines[id], line)
		}
	}
}

func (r *replacer) awaitPromotion() {
	r.t.Helper()
	for end := r.c.Now() + 20*time.Second; len(r.seats.Voters) < 6; r.run(time.Millisecond) {
		if r.c.Now() > end {
			r.t.Fatalf("the members are %+v", r.seats)
		}
	}
}

// leader returns the leader of EU1.
func (r *replacer) leader() nodes.ID { return r.c.Node("l6").(*replicated.Node).Leader("EU1") }

func (r *replacer) cut(from, to nodes.ID) (heal func(context.Context) error) {
	heal, err := r.c.Degrade(r.t.Context(), []nodes.Link{{From: from, To: to}}, nodes.Quality{Cut: true})
	must(r.t, err)
	return heal
}

// destroy makes some replicas lose a segment.
func (r *replacer) destroy(segment uint64, ids ...nodes.ID) {
	for _, id := range ids {
		l := r.shard(id)
		l.lose(newDesk(), l.segments[segment], "missing", segment*SegmentSize, SegmentSize)
	}
}

func TestReplacingEachDiskAtTheSignalLosesNoEntry(t *testing.T) {
	r := newReplacer(t)
	size := r.shard("l1").tree.size
	for _, id := range r.shard("l1").replicas {
		r.wipe(id)
		r.await(id, voterAgain)
		if l := r.shard(id); l.tree.size < size || l.missing() > 0 {
			t.Fatalf("%s votes with a tree of %d of %d entries, and lacks %d", id, l.tree.size, size, l.missing())
		}
	}
}

// A leader of an earlier release, or a second snapshot, also leaves a new voter without some entries.
func TestSignalWaitsForEntriesThatANewVoterLacks(t *testing.T) {
	r := newReplacer(t)
	r.wipe("l4")
	r.awaitPromotion()
	r.destroy(1, "l4")
	r.await("l4", voterAgain)
	if missing := r.shard("l4").missing(); missing > 0 {
		t.Errorf("l4 lacks %d entries", missing)
	}
}

func TestHolesAreLoggedAndHoldUpNeitherRepairsNorTheVote(t *testing.T) {
	r := newReplacer(t)
	for segment := range uint64(fetchesInFlight + 1) {
		r.destroy(segment, r.shard("l1").replicas...)
	}
	r.wipe("l6")
	r.await("l6", voterAgain)
	if missing := r.shard("l6").missing(); missing != (fetchesInFlight+1)*SegmentSize {
		t.Errorf("l6 lacks %d entries", missing)
	}
	for _, id := range []nodes.ID{"l1", "l6"} {
		r.await(id, "entries 256 to 511 are missing on every replica")
	}
}

func TestLearnerWaitsForTheOnlyReplicaThatHasASegment(t *testing.T) {
	r := newReplacer(t)
	must(t, r.c.Pause(t.Context(), "l5"))
	r.destroy(1, "l1", "l2", "l3", "l4", "l6")
	r.wipe("l6")
	r.await("l6", "no replica has sent segment 1; this node waits for [l5]")
	if slices.Contains(r.seats.Voters, "l6") || slices.Contains(r.lines["l6"], voterAgain) {
		t.Fatalf("the voters are %v, and l6 has logged %q", r.seats.Voters, r.lines["l6"])
	}
	must(t, r.c.Resume(t.Context(), "l5"))
	r.await("l6", voterAgain)
	if missing := r.shard("l6").missing(); missing > 0 {
		t.Errorf("l6 lacks %d entries", missing)
	}
}

func TestHoleIsRepairedOnceAPeerHasTheSegmentAgain(t *testing.T) {
	peerDisk, disk := newDesk(), newDesk()
	peer, l := filled(peerDisk, 10), filled(disk, 10)
	all := []nodes.ID{"l1", "l2"}
	l.lose(disk, l.segments[0], "missing", 0, 10)
	l.mend(disk, all)
	l.fetched(disk, Fetched{Shard: "EU1"}, "l2")
	if !l.Complete() {
		t.Fatal("the segment is not a hole")
	}
	disk.sent = nil
	l.mend(disk, all)
	peer.fetch(peerDisk, disk.sent[0].Body.(Fetch), "l1")
	l.fetched(disk, peerDisk.sent[0].Body.(Fetched), "l2")
	if l.missing() > 0 {
		t.Error("the hole remains")
	}
}

func TestLaggingReplicaDoesNotDenyHavingASegment(t *testing.T) {
	disk := newDesk()
	filled(disk, SegmentSize).fetch(disk, Fetch{Shard: "EU1", Segment: 1, Bytes: wholeSegment}, "l2")
	if len(disk.sent) > 0 {
		t.Errorf("it sent %+v", disk.sent)
	}
}

func TestScrubDoesNotReportAnEmptyDiskAsComplete(t *testing.T) {
	r := newReplacer(t)
	r.cut(r.leader(), "l4")
	r.wipe("l4")
	expect[NotYet](r.world, "l4", Scrub{})
}

// A reply to the leader waits for the fsync of the entries. A log line alone would not.
func TestSignalWaitsUntilTheLeaderKnowsThatTheEntriesAreStored(t *testing.T) {
	r := newReplacer(t)
	r.wipe("l4")
	r.awaitPromotion()
	r.destroy(1, "l4")
	r.run(100 * time.Millisecond)
	heal := r.cut("l4", r.leader())
	r.run(3 * time.Second)
	if missing := r.shard("l4").missing(); missing > 0 || slices.Contains(r.lines["l4"], voterAgain) {
		t.Fatalf("l4 lacks %d entries, and has logged %q", missing, r.lines["l4"])
	}
	must(t, heal(t.Context()))
	r.await("l4", voterAgain)
}
