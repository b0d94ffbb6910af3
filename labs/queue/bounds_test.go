package queue

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	q "faultlab/nodes/queue"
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

func TestDeduplicationIsNotJudgedIfFaultsOutlastTheProducerExpiry(t *testing.T) {
	const s = time.Second
	top, err := q.System().Tuned(usualJudge().topology, map[string]string{"producer-expiry": "25s"})
	if err != nil {
		t.Fatal(err)
	}
	apart := nemesis.Schedule{{Kind: "pause", For: 12 * s}, {Kind: "clog", At: 13 * s, For: 12 * s}}
	chained := nemesis.Schedule{{Kind: "pause", For: 12 * s}, {Kind: "clog", At: 11 * s, For: 12 * s}}
	if why := newJudge(top).outlastsExpiry(apart) + usualJudge().outlastsExpiry(chained); why != "" {
		t.Error(why)
	}
	if newJudge(top).outlastsExpiry(chained) == "" {
		t.Error("a send can be held for 23 s, and a shard may forget its producer after 20 s")
	}
}
