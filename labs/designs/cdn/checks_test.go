package cdn

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

const page = "n2" // this object has the tags page and news

// done returns an operation that starts at a whole second and takes 0.5 s. Its outcome is unknown if out is nil.
func done(second int, in, out any) history.Op {
	call := time.Duration(second) * time.Second
	op := history.Op{Client: "c1", Node: "a1", Region: "A", In: in, Out: out, Call: call, Return: call + time.Second/2, Outcome: history.OK}
	if out == nil {
		op.Outcome = history.Unknown
	}
	return op
}

func get(second, version int, fresh bool) history.Op {
	body := cdn.Body(page, version, "", "", 0, 10)
	return done(second, cdn.Get{Name: page, Lang: "de", Range: []int{0, 9}},
		cdn.Object{Version: version, Etag: body, Body: body, Fresh: fresh, Position: 5})
}

func publish(second, size int, out any) history.Op {
	return done(second, cdn.Publish{Name: page, ID: "id", Size: size, Tags: []string{"news"}}, out)
}

func factsFrom(ops ...history.Op) *facts {
	for i := range ops {
		ops[i].Index = i
	}
	return factsOf(nodes.Topology{}, &history.History{Ops: ops, End: time.Minute})
}

func TestChecksJudgeMinimalHistories(t *testing.T) {
	type ops = []history.Op
	second := publish(1, 100, cdn.Published{Version: 2})
	purge := func(tag string, position uint64) history.Op {
		return done(2, cdn.Purge{ID: "id", Tag: tag}, cdn.Purged{Position: position})
	}
	retagged := get(3, 1, true)
	retagged.Out = cdn.Object{Version: 1, Etag: "other", Body: retagged.Out.(cdn.Object).Body}
	for _, c := range []struct {
		name  string
		check func(*facts) history.Result
		fails bool
		ops   ops
	}{
		{"a fresh get misses an acknowledged publish", linearizable, true, ops{second, get(2, 1, true)}},
		{"a stale get may miss it", linearizable, false, ops{second, get(2, 1, false)}},
		{"an unacknowledged publish may land late", linearizable, false, ops{publish(1, 100, nil), get(2, 1, true), get(9, 2, true)}},
		{"it may not be undone", linearizable, true, ops{publish(1, 100, nil), get(2, 2, true), get(3, 1, true)}},
		{"it makes only one version", linearizable, true, ops{publish(1, 100, nil), get(2, 2, true), get(3, 3, true)}},
		{"two make two versions", linearizable, false, ops{publish(1, 100, nil), get(2, 2, true), publish(3, 100, nil), get(4, 3, true)}},

		{"a copy is from before a purge of its tag", purgesAreFinal, true, ops{purge("news", 6), get(3, 1, false)}},
		{"a purge of another tag leaves it", purgesAreFinal, false, ops{purge("film", 6), get(3, 1, false)}},
		{"a copy is from after the purge", purgesAreFinal, false, ops{purge("news", 5), get(3, 1, false)}},
		{"a replaced version claims a late position", purgesAreFinal, true, ops{second, purge("news", 5), get(3, 1, false)}},

		{"a version was never published", rightBytes, true, ops{get(2, 2, false)}},
		{"a version is read before it is published", rightBytes, true, ops{get(2, 2, false), publish(3, 100, nil)}},
		{"a body fits one of two unacknowledged publishes", rightBytes, false, ops{publish(1, 5, nil), publish(2, 100, nil), get(3, 2, true)}},
		{"a body is longer than its version", rightBytes, true, ops{publish(1, 5, nil), get(3, 2, true)}},
		{"one body has two etags", rightBytes, true, ops{get(2, 1, true), retagged}},

		{"a stale copy is 13.5 s old", staleIsBounded, false, ops{second, get(15, 1, false)}},
		{"a stale copy is 14.5 s old", staleIsBounded, true, ops{second, get(16, 1, false)}},

		{"a valid get is refused", rejections, true, ops{done(1, cdn.Get{Name: page}, replicated.Refused{})}},
		{"an empty publish succeeds", rejections, true, ops{publish(1, 0, cdn.Published{Version: 2})}},
	} {
		if r := c.check(factsFrom(c.ops...)); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: got the unexpected verdict %v: %s", c.name, r.Verdict, r.Reason)
		} else if c.fails {
			t.Log(r.Reason)
		}
	}
}

func TestMoreConcurrentFetchesThanClustersAreThunderingHerd(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	h := &history.History{}
	for _, want := range []history.Verdict{history.Pass, history.Pass, history.Pass, history.Fail} {
		h.Events = append(h.Events, history.Event{At: time.Second, Event: cdn.Served{Want: cdn.Want{Name: page}}})
		if r := noHerd(factsOf(top, h)); r.Verdict != want {
			t.Errorf("%d concurrent fetches got the unexpected verdict %v: %s", len(h.Events), r.Verdict, r.Reason)
		}
	}
}

func TestBacklogAfterFaultIsThunderingHerd(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	served := slices.Repeat([]history.Event{{At: time.Second, Node: "a4", Event: cdn.Served{Want: cdn.Want{Name: page}}}}, 4)
	for name, h := range map[string]history.History{
		"no backlog":  {},
		"pause":       {Windows: []history.Window{{Kind: "pause", End: time.Second, Took: true}}},
		"lost quorum": {Windows: []history.Window{{Kind: "kill", End: time.Second, Down: []string{"b4", "c4"}, Took: true}}},
		"election":    {Events: []history.Event{{At: time.Second, Event: raftlog.Leads{Group: cdn.Core}}}},
	} {
		h.Healed, h.Events = time.Second, append(h.Events, served...)
		if r := noHerd(factsOf(top, &h)); r.Verdict != history.Fail {
			t.Errorf("%s: got the unexpected verdict %v: %s", name, r.Verdict, r.Reason)
		}
	}
}

func TestOnlyColdCachesExcuseLowHitRates(t *testing.T) {
	for _, c := range []struct {
		kind    string
		crashed []string
		until   time.Duration
		want    history.Verdict
	}{
		{"kill", []string{"a1", "a2"}, 29 * time.Second, history.Fail},
		{"power-loss", []string{"a1", "a2"}, 29 * time.Second, history.Pass},
		{"power-loss", []string{"a1", "a2"}, 19 * time.Second, history.Fail},
		{"power-loss", []string{"a1"}, 29 * time.Second, history.Fail},
	} {
		h := &history.History{
			Members: []history.Member{{ID: "a1"}, {ID: "a2"}, {ID: "a3"}}, Healed: 30 * time.Second,
			Windows: []history.Window{{Kind: c.kind, Nodes: c.crashed, End: c.until, Took: true}},
		}
		miss := done(40, cdn.Get{Name: page}, cdn.Object{From: "core"})
		miss.Phase = history.Recovery
		for range 500 {
			h.Ops = append(h.Ops, miss)
		}
		if r := hitRates(h); r.Verdict != c.want {
			t.Errorf("%+v: got the unexpected verdict %v: %s", c, r.Verdict, r.Reason)
		}
	}
}
