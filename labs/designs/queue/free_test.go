package queue

import (
	"math/rand/v2"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// successions returns the pairs of calls, such as "leave join", that one consumer makes in the groups with a prefix.
func successions(t *testing.T, prefix string, foreign bool) map[string]bool {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 1))
	w := newWorkload(top, r).(*workload)
	if foreign {
		w.Foreign()
	}
	w.phase = history.Recovery
	c := &labs.Client{ID: "c4", Region: "A", Rand: r}
	k, last, pairs := w.consumer(c), map[string]string{}, map[string]bool{}
	for range 50_000 {
		w.now += usualPace
		op := &history.Op{In: k.next(w, c), Outcome: history.OK, Phase: history.Recovery}
		var group string
		switch in := op.In.(type) {
		case q.Join:
			group, op.Out = in.Group, q.Assigned{Generation: 1, Shards: []q.Cursor{{Shard: first}}}
		case q.Leave:
			group, op.Out = in.Group, q.Assigned{}
		case q.Poll:
			group, op.Out = in.Group, q.Records{Shard: first}
		case q.Commit:
			group, op.Out = in.Group, q.Committed{}
		default:
			continue
		}
		k.done(w, c, op)
		if strings.HasPrefix(group, prefix) && last[group] != "" {
			pairs[last[group]+" "+typeName(op.In)] = true
		}
		last[group] = typeName(op.In)
	}
	return pairs
}

func TestAnyCallOfAConsumerMayFollowAnyOther(t *testing.T) {
	for _, prefix := range []string{plainGroup, sinkGroup} {
		if pairs := successions(t, prefix, false); len(pairs) != 4*4 {
			t.Errorf("group %s has only the successions %v", prefix, pairs)
		}
	}
	if pairs := successions(t, "", true); pairs["leave poll"] || pairs["leave leave"] {
		t.Errorf("third-party nodes got free calls: %v", pairs)
	}
}
