package queue

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// exchange replaces the requests and replies of the selected operations from 10 s on. A nil request is not replaced.
func (d *day) exchange(which func(*history.Op) bool, request func(home string) any, reply any) {
	for i := range d.Ops {
		if op := &d.Ops[i]; op.Call >= 10*time.Second && which(op) {
			if request != nil {
				op.In = request(op.Region)
			}
			op.Out, op.Outcome = reply, outcome(op.In, reply)
		}
	}
}

func TestPromptRepliesWithoutWorkAreNoService(t *testing.T) {
	healthy := newDay()
	pollAfter := func(after uint64) func(string) any {
		return func(home string) any { return q.Poll{Home: home, Shard: q.First(home)[0], After: after} }
	}
	join := func(home string) any { return q.Join{Home: home} }
	commit := func(home string) any { return q.Commit{Home: home, Shard: q.First(home)[0], Seq: 1} }
	consuming, reading := []string{"A1", "A2", "A3", "A7", "R1"}, []string{"A1", "A5", "A7", "R1"}
	sending := append([]string{"A6"}, consuming...)
	mostSends := func(op *history.Op) bool { return near(op) && op.Call%time.Second != 0 }
	for _, c := range []struct {
		name    string
		ids     []string
		want    history.Verdict
		which   func(*history.Op) bool
		request func(string) any
		reply   any
	}{
		{"new sends are refused", sending, history.Fail, mostSends, nil, q.Refused{}},
		{"new sends are too old", sending, history.Fail, mostSends, nil, q.NotNow{Why: q.TooOld}},
		{"polls are empty", consuming, history.Fail, reads, pollAfter(0), q.Records{}},
		{"polls at the end are empty", consuming, history.Pass, reads, pollAfter(beyondEnd), q.Records{}},
		{"polls are refused", consuming, history.Fail, reads, pollAfter(0), q.Refused{}},
		{"joins assign no shard", consuming, history.Fail, reads, join, q.Assigned{}},
		{"commits move no cursor", consuming, history.Fail, reads, commit, q.Committed{}},
		{"mirrors are empty", reading, history.Fail, reads, nil, q.Records{Copy: true}},
		{"new records are gone", reading[:3], history.Fail, reads, nil, q.Gone{First: 1000}},
	} {
		for _, id := range c.ids {
			t.Run(id+" "+c.name, func(t *testing.T) {
				d := new(*healthy)
				d.Ops = slices.Clone(d.Ops)
				switch id {
				case "A1":
					d.killed(10*time.Second, 20*time.Second, "a1")
				case "A6":
					d.sealed()
				default:
					d.cut()
				}
				d.exchange(c.which, c.request, c.reply)
				verdictIs(t, id, c.want, &d.History)
			})
		}
	}
}

func TestReadIsDueUntilAPromotionRemovesItsShard(t *testing.T) {
	child := q.Shard{Range: first.Range, Epoch: 2}
	for _, c := range []struct {
		declared q.Shard
		at       time.Duration
		want     history.Verdict
	}{{first, time.Second, history.Pass}, {child, time.Second, history.Fail}, {first, 25 * time.Second, history.Fail}} {
		d := newDay()
		d.cut()
		promoted := q.Promoted{Home: "A", Generation: 1, Region: "B", Declared: []q.Cursor{{Shard: c.declared}}}
		d.Events = append(d.Events, history.Event{At: c.at, Node: "b1", Event: promoted})
		some := func(op *history.Op) bool { return reads(op) && op.Call < 11*time.Second }
		d.exchange(some, func(string) any { return q.Read{Shard: child} }, q.NotNow{})
		verdictIs(t, "A5", c.want, &d.History)
	}
}

func TestProgressIsDueWhileTheServingRegionHasAQuorum(t *testing.T) {
	for other, want := range map[string]history.Verdict{"b1": history.Fail, "a2": history.Pass} {
		d := newDay()
		d.killed(10*time.Second, 20*time.Second, "a1", other)
		d.silence(10*time.Second, 20*time.Second, func(op *history.Op) bool { return rangeOf(op.In) == first.Range })
		verdictIs(t, "A7", want, &d.History)
	}
}

// The requests end at the gateway a3, after a full wait at a1 and at a2.
func TestARemoteSendIsDueOnlyIfAGatewayHadTimeForIt(t *testing.T) {
	for down, want := range map[string]history.Verdict{"a1": history.Fail, "a2": history.Pass} {
		d := newDay()
		d.killed(10*time.Second, 20*time.Second, down)
		d.silence(10*time.Second, 20*time.Second, in("A", far))
		verdictIs(t, "A7", want, &d.History)
	}
}
