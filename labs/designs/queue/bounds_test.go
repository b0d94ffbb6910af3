package queue

import (
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

func TestBoundsFollowTheKnobs(t *testing.T) {
	const s = time.Second
	described := func(story *story, call time.Duration, shards ...q.State) {
		at(story.op("A", q.Describe{Home: "A"}, q.Described{Region: "A", Served: "A", Shards: shards}), call, history.Final)
	}
	for _, c := range []struct {
		id, knob, value string
		tell            func(story *story) // fails under the default of the knob, and not under value
	}{
		{"Q12", "mirror-interval", "800ms", func(story *story) {
			story.send(first, 1, 1, 2)
			at(story.op("B", q.Read{Shard: first}, q.Records{Shard: first, End: 1, Copy: true, LagMs: 2500}), 2500*time.Millisecond, history.Safety)
		}},
		{"Q19", "retention", "10s", func(story *story) {
			story.send(first, 1, 1, 1)
			story.both(first, 0, 1, 1)
			described(story, 20*s, q.State{Shard: first, End: 1, First: 2})
		}},
		{"Q21", "merge-after", "16s", func(story *story) {
			described(story, 16*s, q.State{Shard: left, First: 1}, q.State{Shard: right, First: 1})
		}},
		{"Q21", "split-rate", "10", func(story *story) {
			story.op("A", q.Send{Home: "A", Key: keyIn(first), Producer: "p", Number: 1, Values: texts(1, 50)}, nil)
			story.split(50)
		}},
		{"Q25", "dedup-window", "8", func(story *story) {
			for i := range uint64(9) {
				story.send(first, i+1, i+1, 1)
			}
			story.send(first, 1, 1, 1).Out = q.NotNow{Why: q.TooOld}
		}},
		{"Q43", "raft-snapshot-entries", "2500", func(story *story) {
			for i := range 10 {
				e := history.Event{At: time.Duration(i) * s, Node: "a1", Event: q.Digest{Group: "A1", Index: 2400, Kept: 2400}}
				story.h.Events = append(story.h.Events, e)
			}
		}},
	} {
		t.Run(c.id+" "+c.knob, func(t *testing.T) {
			story := &story{}
			c.tell(story)
			verdictIs(t, c.id, history.Fail, &story.h)
			if r := resultOf(t, c.id, &story.h, map[string]string{c.knob: c.value}); r.Verdict == history.Fail {
				t.Errorf("with %s=%s: %s", c.knob, c.value, r.Reason)
			}
		})
	}
}

func TestOnlyASendThatOutlastsTheProducerExpiryMayBeAppendedTwice(t *testing.T) {
	const s = time.Second
	a1 := []string{"a1"}
	for name, c := range map[string]struct {
		faults []history.Window
		fails  bool
	}{
		"held for 23 s":         {[]history.Window{{Kind: "pause", Nodes: a1, End: 12 * s}, {Kind: "clog", Start: 11 * s, End: 23 * s}}, false},
		"held for 12 s":         {[]history.Window{{Kind: "pause", Nodes: a1, End: 12 * s}, {Kind: "clog", Start: 14 * s, End: 26 * s}}, true},
		"another region pauses": {[]history.Window{{Kind: "pause", Nodes: []string{"c1"}, End: 28 * s}}, true},
		"other sends are held":  {[]history.Window{{Kind: "pause", Nodes: a1, Start: 5 * s, End: 28 * s}}, true},
	} {
		story := &story{}
		story.h.Windows = c.faults
		story.send(first, 1, 1, 1)
		at(story.poll(plainGroup, first, 1, 1, 1), 30*s, history.Recovery)
		if r := resultOf(t, "Q5", &story.h, map[string]string{"producer-expiry": "25s"}); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: %v", name, r.Verdict)
		}
	}
}

func TestClockFaultsAndStallsExcuseOnlyWhatTheyCanCause(t *testing.T) {
	const s = time.Second
	clock := func(node string, until, offset time.Duration, ppm int) history.History {
		return history.History{Windows: []history.Window{
			{Kind: "clock", Took: true, End: until, Nodes: []string{node}, ClockOffset: offset, ClockDriftPPM: ppm},
		}}
	}
	stall := func(from, to time.Duration) history.History {
		return history.History{Stalls: []history.Stall{{Start: from, End: to}}}
	}
	for _, c := range []struct {
		id               string
		cause, unrelated history.History
		tell             func(story *story)
	}{
		{"Q19", clock("a1", 24*s, 0, 100_000), clock("a1", 24*s, time.Hour, 1000), func(story *story) {
			story.send(first, 1, 1, 1)
			story.both(first, 0, 1, 1)
			at(story.op("B", q.Read{Shard: first}, q.Gone{Shard: first, First: 2}), 24*s, history.Safety)
		}},
		{"Q37", clock("b1", 9*s, 0, 100_000), clock("b1", 9*s, time.Hour, 0), func(story *story) {
			takeover(story, 1350*time.Millisecond, 8)
		}},
		{"Q12", clock("b1", 9*s, -s, 0), clock("b1", 9*s, -s/10, 0), func(story *story) {
			story.send(first, 1, 1, 1)
			at(story.op("B", q.Read{Shard: first}, q.Records{Shard: first, Copy: true, LagMs: 100}), s, history.Safety)
		}},
		{"Q41", stall(6*s, 10*s), stall(s/10, s/3), func(story *story) { story.rejoin(1) }},
	} {
		t.Run(c.id, func(t *testing.T) {
			excused, failed := &story{c.cause}, &story{c.unrelated}
			c.tell(excused)
			c.tell(failed)
			verdictIs(t, c.id, history.Fail, &failed.h)
			if resultOf(t, c.id, &excused.h, nil).Verdict == history.Fail {
				t.Error("the violation was not excused")
			}
		})
	}
}

func TestALongLogIsExemptOnlyWhileItIsSmallerThanTheState(t *testing.T) {
	for logBytes, want := range map[int]history.Verdict{999: history.Pass, 1000: history.Fail} {
		judged(t, "Q43", want, func(s *story) {
			for i := range 10 {
				d := q.Digest{Group: "A1", Index: 3456, Kept: 2956, LogBytes: logBytes, SnapshotBytes: 1000}
				s.h.Events = append(s.h.Events, history.Event{At: time.Duration(i) * time.Second, Node: "a1", Event: d})
			}
		})
	}
}
