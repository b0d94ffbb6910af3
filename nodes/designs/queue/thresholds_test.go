package queue

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// This file tests both sides of the thresholds that a simulated run does not cross.

func TestSplitsStopAtTheLimitOfOpenShards(t *testing.T) {
	w := placedWorld(t, nodes.Topology{
		Members: []nodes.Member{{ID: "a1", Region: "A"}}, Knobs: map[string]int64{"merge-after": int64(time.Hour)},
	})
	const smallest = 1 << 16 / maxOpenShards
	for size := firstSize; size > smallest; size /= 2 {
		for from := 0; from < 1<<16; from += size {
			until[Done](w, "A", time.Second, Split{span{"A", uint16(from), uint16(from + size - 1)}.String()})
		}
	}
	expect[Refused](w, "A", Split{span{"A", 0, smallest - 1}.String()})
}

func TestMirrorRecognizesRetriesOnlyWithinItsFingerprints(t *testing.T) {
	_, m := originAndMirror()
	s := m.list[0]
	u := Update{Shard: s.Shard, First: 1}
	for n := range uint64(maxFingerprints + 1) {
		u.Records = append(u.Records, Record{Number: 1 + n, Key: "cat", Value: "v"})
	}
	m.copy(silent{}, &u)
	for _, c := range []struct {
		number uint64
		value  string
		want   standing
	}{{1, "v", forgotten}, {1, "other", forgotten}, {2, "v", taken}, {2, "other", reused}} {
		if got, _ := s.classify(new(anonymous("cat", c.number, c.value))); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestPollWaitsNoLongerThanTheLimit(t *testing.T) {
	w := newWorld(t, "", 1)
	for _, ms := range []int{maxWaitMs - 1000, maxWaitMs + 1000} {
		start, waited := w.c.Now(), time.Duration(0)
		w.c.Call(client("A"), "a2", Poll{Group: "g", Shard: First("A")[0], WaitMs: ms}, time.Minute, func(reply any, _ bool) {
			if _, ok := reply.(Records); ok {
				waited = w.c.Now() - start
			}
		})
		w.run(12 * time.Second)
		if want := time.Duration(min(ms, maxWaitMs)) * time.Millisecond; (waited - want).Abs() > 2*tick {
			t.Errorf("a poll for %d ms waited for %v of simulated time", ms, waited)
		}
	}
}

func TestReportWithoutPagesHasLimitedRecords(t *testing.T) {
	for records, want := range map[uint64]bool{reportRecords: true, reportRecords + 1: false} {
		w := placedWorld(t, nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}}})
		lost := tail{Shard: First("A")[0]}
		for n := range records {
			lost.Lines.add(line{Record: Record{Seq: 1 + n, Number: 1 + n, Key: "cat"}, startsSend: true})
		}
		w.c.Node("a1").(*replicated.Node).State("A1").(*machine).tails = []tail{lost}
		if want {
			expect[Reported](w, "A", Report{Home: "A"})
		} else {
			expect[Refused](w, "A", Report{Home: "A"})
		}
	}
}

// stoppedClock is an Env whose clock always shows one time.
type stoppedClock struct {
	nodes.Env
	now time.Duration
}

func (c stoppedClock) Now() time.Time { return time.Unix(0, int64(c.now)) }

func TestLateReplyKeepsItsOriginReachableForALimitedTime(t *testing.T) {
	for _, took := range []time.Duration{slowestLink - time.Second, time.Hour} {
		l, p := &leader{m: groupOf()}, &pull{sent: 1}
		l.noteReply(stoppedClock{now: took}, p, 0)
		if want := 2 * inTicks(min(took, slowestLink)); p.answered != want {
			t.Errorf("after a round trip of %v, the origin is reachable for %d ticks, want %d", took, p.answered, want)
		}
	}
}
