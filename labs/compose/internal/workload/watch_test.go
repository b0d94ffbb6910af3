package workload

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// A memoryFeed is a correct change feed. Its revisions are not consecutive, and several keys may share one.
type memoryFeed struct {
	events [][3]int64 // a delete has the value 0
	floor  int64      // the events before this revision are compacted
	open   bool       // no watch has seen the last revision
}

func (f *memoryFeed) last() int64 {
	if len(f.events) == 0 {
		return 0
	}
	return f.events[len(f.events)-1][0]
}

func (f *memoryFeed) apply(in invocation) any {
	switch in.function {
	case "watch compact":
		f.floor = max(f.floor, in.Revision)
		return nil
	case "watch watch":
		if f.open = false; in.After < f.floor-1 {
			return compactedWord
		}
		first := len(f.events)
		for first > 0 && f.events[first-1][0] > in.After {
			first--
		}
		return slices.Clone(f.events[first:])
	}
	if in.function == "watch delete" && len(f.events)%2 == 0 {
		return nil
	}
	revision := f.last()
	changed := slices.ContainsFunc(f.events, func(e [3]int64) bool { return e[0] == revision && e[1] == in.Key })
	if !f.open || len(f.events)%3 != 0 || changed {
		revision += 1 + in.Key%3
	}
	f.events, f.open = append(f.events, [3]int64{revision, in.Key, in.Value}), true
	return revision
}

// A feedBug returns the reply of a feed with a bug, given the correct reply.
type feedBug func(f *memoryFeed, c testCall, reply any) any

// inEvents plants a bug in the watches of n2 that have several revisions.
func inEvents(edit func(f *memoryFeed, events [][3]int64) [][3]int64) feedBug {
	return func(f *memoryFeed, c testCall, reply any) any {
		if events, _ := reply.([][3]int64); c.node == "n2" && len(events) > 2 && events[0][0] < events[1][0] &&
			events[1][0] < events[2][0] {
			return edit(f, events)
		}
		return reply
	}
}

func feedTrial(seed uint64, mistake feedBug) trial {
	f := &memoryFeed{}
	tr := trial{workload: "watch", behavior: flaky(func(c testCall) any { return mistake(f, c, f.apply(c.invocation)) }, seed)}
	tr.options = labs.Options{Seed: seed, Rate: 40, Nemesis: []string{[]string{"kill", "pause", "lost-reply"}[seed%3]}}
	return tr
}

func TestEachFeedBugViolatesItsGuarantee(t *testing.T) {
	for _, tc := range []struct {
		id, reason string
		mistake    feedBug
	}{
		{"C1", "went back", inEvents(func(f *memoryFeed, _ [][3]int64) [][3]int64 { return f.events })},
		{"C1", "went back", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 { return [][3]int64{e[1], e[0]} })},
		{"C1", "more than once", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 { return [][3]int64{e[0], e[0]} })},
		{"C1", "revisions", inEvents(func(f *memoryFeed, e [][3]int64) [][3]int64 {
			f.events = append(f.events, [3]int64{f.last() + 1, e[0][1], e[0][2]})
			return e
		})},
		{"C2", "resumed at", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 { return e[1:] })},
		{"C2", "went from", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 { return slices.Delete(e, 1, 2) })},
		{"C3", "no client made", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 { return [][3]int64{{e[0][0], e[0][1], -1}} })},
		{"C4", "lacks that event", inEvents(func(_ *memoryFeed, e [][3]int64) [][3]int64 {
			return [][3]int64{{e[0][0], e[1][1], e[1][2]}}
		})},
		{"C5", "decreased", func(_ *memoryFeed, c testCall, reply any) any {
			if revision, ok := reply.(int64); ok && c.node == "n2" {
				return revision/2 + 1
			}
			return reply
		}},
		{"C6", "highest compaction", func(f *memoryFeed, c testCall, reply any) any {
			if !c.writes && f.floor > 0 && c.node == "n2" {
				return compactedWord
			}
			return reply
		}},
		{"W1", "ended at revision", func(_ *memoryFeed, c testCall, reply any) any {
			if _, ok := reply.([][3]int64); ok && c.now > healed {
				return nil
			}
			return reply
		}},
	} {
		for seed := range uint64(2) {
			tr := feedTrial(seed, tc.mistake)
			if tc.id == "W1" { // an error would restart the time for which a node was silent
				f := &memoryFeed{}
				tr.behavior = func(c testCall) any { return tc.mistake(f, c, f.apply(c.invocation)) }
			}
			tr.config.Options = map[string]json.RawMessage{"retries": json.RawMessage("false")}
			expect(t, tr.run(t), tc.id, history.Fail, tc.reason)
		}
	}
}

func TestACorrectFeedPassesWithLagRetriesAndItsOwnCompactions(t *testing.T) {
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 1))
		ownCompactions, coalesces := seed%2 == 0, seed%4 < 2
		tr := feedTrial(seed, func(f *memoryFeed, c testCall, reply any) any {
			if c.function == "watch write" && r.IntN(20) == 0 {
				f.open = false
				return f.apply(c.invocation)
			}
			if ownCompactions && r.IntN(50) == 0 {
				f.floor = max(f.floor, f.last()-30)
			}
			events, ok := reply.([][3]int64)
			if !ok {
				return reply
			}
			end := f.last() - r.Int64N(2)*r.Int64N(10)
			if c.node == "n3" { // it stops replicating
				end = 200
			}
			return slices.DeleteFunc(events, func(e [3]int64) bool {
				return e[0] > end || coalesces && slices.ContainsFunc(f.events, func(l [3]int64) bool { return l[1] == e[1] && l[0] > e[0] })
			})
		})
		if ownCompactions {
			tr.config.Defined = []string{"write", "watch"}
		}
		if coalesces {
			tr.config.Consistency = coalescing
		}
		run := tr.run(t)
		expectPass(t, run)
		expect(t, run, "W1", history.Pass, "n3 only reached")
	}
}

func TestUndeliveredChangeIsUnknownIfOnlyReplicasAnswer(t *testing.T) {
	f := &memoryFeed{}
	run := trial{workload: "watch", options: labs.Options{Rate: 40}, behavior: func(c testCall) any {
		switch late := c.now > healed+time.Second; {
		case c.writes && c.node != "n1":
			return readOnly
		case !c.writes && late && c.node == "n1":
			return exception
		case !c.writes && late:
			return nil
		}
		return f.apply(c.invocation)
	}}.run(t)
	expect(t, run, "W1", history.Undetermined, "n1 did not answer")
}

func TestAFollowerKeepsItsStreamUntilItsNodeCatchesUp(t *testing.T) {
	f, frozenAt := &memoryFeed{}, int64(0)
	tr := trial{workload: "watch", options: labs.Options{Rate: 40}, behavior: func(c testCall) any {
		reply := f.apply(c.invocation)
		switch events, watches := reply.([][3]int64); {
		case c.now < healed:
			frozenAt = f.last()
		case !watches || c.node != "n2":
		case c.now < healed+minRecovery+2*catchUpWithin:
			return slices.DeleteFunc(events, func(e [3]int64) bool { return e[0] > frozenAt })
		default: // n2 catches up, and repeats old events
			return f.events
		}
		return reply
	}}
	tr.options.Clients = 9
	expect(t, tr.run(t), "C1", history.Fail, "went back")
}

func TestFeedRepliesAreParsedOrRejected(t *testing.T) {
	for _, tc := range []struct {
		request     any
		value, want string // want is a part of the reply or of the error
	}{
		{write{1, 2}, `"7"`, `{"revision":7}`},
		{write{1, 2}, `null`, "a positive integer"},
		{write{1, 2}, `0`, "a positive integer"},
		{Delete{1}, `null`, `{"revision":0}`},
		{Delete{1}, `-1`, "or null if nothing changed"},
		{watch{}, `null`, `{"value":[]}`},
		{watch{}, `[[3,"1","2"],[4,1,null],[5,1,""]]`, `[[3,1,2],[4,1,null],[5,1,null]]`},
		{watch{}, `"Compacted"`, `{"value":"compacted"}`},
		{watch{}, `"closed"`, "a list of events"},
		{watch{}, `[[3,"feed/1",2]]`, "an event must be"},
		{watch{}, `[3,1,2]`, "an event must be"},
	} {
		reply, err := named(t, "change-feed").Reply(tc.request, json.RawMessage(tc.value))
		got := encode(reply)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%T returned %s: got %s, want %s", tc.request, tc.value, got, tc.want)
		}
	}
}
