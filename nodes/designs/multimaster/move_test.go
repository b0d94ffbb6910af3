package multimaster

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func tinyParts() map[string]int64 { return map[string]int64{"transfer-bytes": 512} }

func numbered(i int) string { return fmt.Sprintf("A1/k%06d", i) }

// writes returns steps that set n numbered keys to a value.
func writes(first, n int, value int64) (ops []Op) {
	for i := range n {
		ops = append(ops, Op{F: Write, Key: numbered(first + i), Value: value})
	}
	return ops
}

const manyKeys = 6000

// largeWorld returns a cluster whose range A1 needs several windows of parts. Each key holds 100.
func largeWorld(t *testing.T) *world {
	w := tunedWorld(t, System(), "", 1, tinyParts())
	w.expect("a1", w.txn(writes(0, manyKeys, 100)...), TxnOK{})
	return w
}

func (w *world) store(id nodes.ID) *node { return w.c.Node(id).(*replicated.Node).Beside().(*node) }

// until runs the cluster until a condition holds.
func (w *world) until(condition func() bool) {
	w.t.Helper()
	for end := w.c.Now() + 20*time.Second; !condition(); w.run(200 * time.Microsecond) {
		if w.c.Now() > end {
			w.t.Fatal("the condition did not hold in time")
		}
	}
}

// restart cuts the power of some nodes for a second.
func (w *world) restart(ids ...nodes.ID) {
	must(w.t, w.c.PowerLoss(w.t.Context(), ids))
	w.run(time.Second)
	for _, id := range ids {
		must(w.t, w.c.Boot(w.t.Context(), id))
	}
}

// shuffle starts transfers between distant keys, each in a new session, and returns the times of their commits.
func (w *world) shuffle() (commits *[]time.Duration) {
	commits = new([]time.Duration)
	var next func(i int)
	next = func(i int) {
		op := Op{F: Transfer, Key: numbered(i * 37 % manyKeys), To: numbered((i*37 + manyKeys/2) % manyKeys), Value: 1}
		w.c.Call(home, "a2", Txn{fmt.Sprint("s", i), 1, []Op{op}}, time.Second, func(reply any, _ bool) {
			if _, ok := reply.(TxnOK); ok {
				*commits = append(*commits, w.c.Now())
			}
		})
		w.c.After(20*time.Millisecond, func() { next(i + 1) })
	}
	next(0)
	return commits
}

// startMove starts to move A1 to B1, and returns when B1 has stored some parts.
func (w *world) startMove() {
	w.query("a1", MoveRange{"A1", "B1"})
	w.until(func() bool {
		a := w.store("b1").group("B1").arrival("A1")
		return a != nil && a.stored.Parts > 2*windowPartsMax
	})
}

// total returns the sum of the integers from a key on, in that key's range.
func (w *world) total(from, to string) (sum int64) {
	w.t.Helper()
	found := w.expect("b2", w.txn(Op{F: Find, Key: from, To: to, High: math.MaxInt64}), TxnOK{}).(TxnOK)
	for _, row := range found.Results[0].Rows {
		sum += row.Int
	}
	return sum
}

func TestRangeServesWhileItMovesInBoundedParts(t *testing.T) {
	w := largeWorld(t)
	w.c.Watch(func(_, to nodes.ID, message any) {
		if r, ok := message.(replicated.Relay); ok {
			if p, _ := w.store(to).groups.Request(r).(rangePart); len(p.Data) > 2*512 {
				t.Errorf("a part has %d bytes", len(p.Data))
			}
		}
	})
	commits := w.shuffle()
	w.startMove()
	before, old := len(*commits), w.store("a1").machine("A1")
	w.until(func() bool { return old.stage == sealed })
	if len(*commits) == before {
		t.Error("no transaction committed during the copy")
	}
	sum, sealedAt := old.sum(), w.c.Now()
	w.until(func() bool { return w.store("b1").machine("A1") != nil })
	if got, took := w.store("b1").machine("A1").sum(), w.c.Now()-sealedAt; got != sum || took > 100*time.Millisecond {
		t.Errorf("the range arrived %v after its seal with the checksum %x, want %x", took, got, sum)
	}
}

// watchMove requires that the copy of A1 at B1 never loses a part, and arrives with the checksum of the sealed range.
func (w *world) watchMove() (arrived *bool) {
	arrived = new(bool)
	parts, sum := 0, uint64(0)
	leader := func(name string) *group {
		if n, up := w.c.Node(w.leaders[name]).(*replicated.Node); up && n.Leads(name) {
			return n.State(name).(*group)
		}
		return &group{}
	}
	var poll func()
	poll = func() {
		if m := leader("A1").ranges["A1"]; m != nil && m.stage == sealed {
			sum = m.sum()
		}
		if a := leader("B1").arrival("A1"); a != nil {
			if a.stored.Parts < parts {
				w.t.Errorf("the copy fell from %d parts to %d", parts, a.stored.Parts)
			}
			parts = a.stored.Parts
		}
		m := leader("B1").ranges["A1"]
		*arrived = m != nil
		if m == nil {
			w.c.After(200*time.Microsecond, poll)
		} else if m.sum() != sum {
			w.t.Errorf("the range arrived with the checksum %x, want %x", m.sum(), sum)
		}
	}
	poll()
	return arrived
}

func TestMoveResumesAfterFaultOnEitherSide(t *testing.T) {
	for _, victims := range [][]nodes.ID{{"a1"}, {"b1"}, {"a1", "a2", "a3", "b1", "b2", "b3"}} {
		for _, afterSeal := range []bool{false, true} {
			t.Run(fmt.Sprint(victims, afterSeal), func(t *testing.T) {
				w := largeWorld(t)
				w.shuffle()
				arrived := w.watchMove()
				w.startMove()
				for _, id := range w.top.In("B") {
					w.query(id, Compact{"B1"})
				}
				w.run(60 * time.Millisecond)
				w.until(func() bool { return !afterSeal || w.store("a1").machine("A1").stage == sealed })
				w.restart(victims...)
				w.complete(MoveRange{"A1", "B1"})
				w.until(func() bool { return *arrived })
				if got := w.total("A1", "A2"); got != 100*manyKeys || len(w.strays) > 0 {
					t.Errorf("the keys hold %d; diverged replicas: %v", got, w.strays)
				}
			})
		}
	}
}

func TestSplitDuringCopyMovesOnlyRemainingKeys(t *testing.T) {
	w := largeWorld(t)
	w.startMove()
	w.complete(Split{numbered(2000)}, MoveRange{"A1", "B1"})
	if keys := w.store("b1").machine("A1").store.keys; keys != 2000 {
		t.Errorf("%d keys have moved", keys)
	}
}

func TestAbandonedCopyIsDropped(t *testing.T) {
	w := largeWorld(t)
	w.startMove()
	w.restart("a1")
	w.run(abandonAfter + time.Second)
	if size := w.store("b2").group("B1").Bytes(); size > 0 || w.total("A1", "A2") != 100*manyKeys {
		t.Errorf("the target holds %d bytes, or the owner has lost keys", size)
	}
}

func TestSealEndsCopyToAnotherGroup(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	m.moveTo("B1")
	apply(env, m, 2, &command{Kind: seal, Epoch: 1, To: "C1"})
	if m.move != nil {
		t.Errorf("the range is still being copied to %s", m.move.to)
	}
}

func TestRangeWithLargeRepliesMoves(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", w.txn(slices.Repeat(appends(math.MaxInt64, "A1/l"), stepsMax)...), TxnOK{})
	ops := append(appends(1, "A1/k"), slices.Repeat([]Op{{F: Read, Key: "A1/l"}}, 50)...)
	for session := range 4 { // each session stores a reply of 4 MB
		w.expect("a1", Txn{fmt.Sprint(session), 1, ops}, TxnOK{})
	}
	w.complete(MoveRange{"A1", "A2"})
	w.expect("a1", Txn{"3", 1, ops}, TxnOK{})
	if list := w.read("A1/k")[0].List; len(list) != 4 {
		t.Errorf("after a retry, the list is %v", list)
	}
}

func TestPartFromDeposedLeaderKeepsMark(t *testing.T) {
	env := newPaper()
	current, deposed, target := newReplica(env), newReplica(env), newReplica(env).group
	current.raise(2)
	p := rangePart{Range: "A1", Epoch: 1}
	for _, m := range []*machine{current, deposed} {
		m.write(writes(0, 100, 1), m.mark+1, true)
		p.From = p.To
		p.Data = marshal(m.cut(&p.To, 512))
		target.receive(env, &command{State: marshal(p)})
	}
	if a := target.arrival("A1"); a.stored.Parts != 2 || a.data.mark != 2 {
		t.Errorf("after %d parts, the mark is %d", a.stored.Parts, a.data.mark)
	}
}

// A later leader may have moved the range.
func TestLeaderWithoutQuorumDoesNotConfirmTheOwnerOfARange(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", MoveRange{"A1", "A1"}, Done{})
	must(t, w.c.Pause(t.Context(), "a2"))
	must(t, w.c.Pause(t.Context(), "a3"))
	w.expect("a1", MoveRange{"A1", "A1"}, NotYet{})
}

func TestMoveToOwnerIsNotDoneWhileAnEarlierMoveTakesTheRangeAway(t *testing.T) {
	w := newWorld(t, "")
	w.query("a1", MoveRange{"A1", "B1"})
	w.until(func() bool { return w.store("a1").machine("A1").lead.offered })
	w.expect("a1", MoveRange{"A1", "A1"}, NotYet{})
}
