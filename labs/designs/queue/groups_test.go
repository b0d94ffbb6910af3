package queue

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

func (d *day) leads(at time.Duration, node string, term uint64) {
	d.Events = append(d.Events, history.Event{At: at, Node: node, Event: raftlog.Leads{Group: "A1", Node: nodes.ID(node), Term: term}})
}

// unseat takes the vote of a3 in some groups.
func (d *day) unseat(at time.Duration, groups ...string) {
	for _, g := range groups {
		d.Events = append(d.Events, history.Event{At: at, Node: "a1", Event: raftlog.Seats{Group: g, Index: 7, Voters: []nodes.ID{"a1", "a2"}, Learners: []nodes.ID{"a3"}}})
	}
}

// digests adds state digests of A1's replicas in the recovery phase. Those of a3 are late.
func (d *day) digests(late time.Duration, kept int) {
	for i := range uint64(6) {
		for _, id := range []string{"a1", "a2", "a3"} {
			at := healed + 12*time.Second + time.Duration(i)*time.Second
			if id == "a3" {
				at += late
			}
			d.Events = append(d.Events, history.Event{At: at, Node: id, Event: q.Digest{Group: "A1", Index: 1664 + 64*i, Kept: kept}})
		}
	}
}

// replaced kills the leader of A1 twelve times, and elects a new one after the given delay.
func (d *day) replaced(after time.Duration) {
	d.leads(0, "a1", 1)
	for i := range 12 {
		at, old, next := time.Duration(2+2*i)*time.Second, fmt.Sprint("a", 1+i%2), fmt.Sprint("a", 2-i%2)
		d.killed(at, at+1500*time.Millisecond, old)
		d.leads(at+after, next, uint64(2+i))
	}
}

// ages sets the lag that mirrors report from a given time on.
func (d *day) ages(from time.Duration, ms int64) {
	for i := range d.Ops {
		if out, ok := d.Ops[i].Out.(q.Records); ok && d.Ops[i].Call >= from {
			out.LagMs = ms
			d.Ops[i].Out = out
		}
	}
}

// alone adds a send to a single gateway with the given reply, and optionally a poll that returns the record.
func (d *day) alone(value string, out any, shown bool) {
	in := q.Send{Home: "A", Key: "k", Producer: "c1 " + lonely, Number: 1, Values: []string{value}}
	say := func(in, out any) {
		d.Ops = append(d.Ops, history.Op{Index: len(d.Ops), Region: "A", In: in, Out: out, Call: over, Return: over + 1, Outcome: outcome(in, out), Phase: history.Safety})
	}
	say(in, out)
	if shown {
		say(q.Read{Shard: second}, q.Records{Shard: second, Records: []q.Record{{Seq: 1, Producer: in.Producer, Number: 1, Key: "k", Value: value}}, End: 1})
	}
}

func TestRaftAndGatewayChecksJudgeSmallHistories(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		id   string
		name string
		want history.Verdict
		tell func(d *day)
	}{
		{"Q30", "one leads after the other", history.Pass, func(d *day) { d.leads(s, "a1", 2); d.leads(2*s, "a2", 3) }},
		{"Q30", "two lead in one term", history.Fail, func(d *day) { d.leads(s, "a1", 2); d.leads(2*s, "a2", 2) }},
		{"Q31", "a member that lost its disk has no vote", history.Pass, func(d *day) { d.wiped(); d.unseat(11*s, "A1", "A2", "A3", "A4") }},
		{"Q31", "it keeps one", history.Fail, func(d *day) { d.wiped(); d.unseat(11*s, "A1", "A2", "A4") }},
		{"Q31", "one that only died has none", history.Fail, func(d *day) { d.killed(10*s, 11*s, "a3"); d.unseat(11*s, "A1") }},
		{"Q32", "a member hears with the next heartbeat what is committed", history.Pass, func(d *day) { d.digests(110*time.Millisecond, 2000) }},
		{"Q32", "it hears later", history.Fail, func(d *day) { d.digests(400*time.Millisecond, 1) }},
		{"Q43", "a log is cut", history.Pass, func(d *day) { d.digests(0, 2000) }},
		{"Q43", "a log is not cut", history.Fail, func(d *day) { d.digests(0, 2001) }},
		{"Q33", "what is not done now is not done", history.Pass, func(d *day) { d.alone(lonely, q.NotNow{Why: "so"}, false) }},
		{"Q33", "it is", history.Fail, func(d *day) { d.alone(lonely, q.NotNow{Why: "so"}, true) }},
		{"Q33", "others were asked too", history.NotJudged, func(d *day) { d.alone("v", q.NotNow{Why: "so"}, true) }},
		{"Q33", "nothing was said", history.NotJudged, func(d *day) { d.alone(lonely, nil, true) }},
		{"Q34", "another one leads soon", history.Pass, func(d *day) { d.replaced(1100 * time.Millisecond) }},
		{"Q34", "another one leads late", history.Fail, func(d *day) { d.replaced(1300 * time.Millisecond) }},
		{"Q34", "a second fault delays the elections", history.Pass, func(d *day) {
			d.replaced(1300 * time.Millisecond)
			d.Windows = append(d.Windows, history.Window{Kind: "clog", End: 26 * s, Took: true})
		}},
		{"Q34", "the leaders resume before an election is due", history.Pass, func(d *day) {
			d.replaced(1300 * time.Millisecond)
			for i, w := range d.Windows {
				d.Windows[i].Kind, d.Windows[i].End = "pause", w.Start+s/10
			}
		}},
		{"Q34", "copies are old in calm", history.Fail, func(d *day) { d.ages(healed+7*s, 2500) }},
		{"Q34", "they are when a group has just got a leader", history.Pass, func(d *day) { d.leads(over-s/2, "a1", 2); d.ages(over-s/2, 2500) }},
	} {
		t.Run(c.id+" "+c.name, func(t *testing.T) {
			d := newDay()
			c.tell(d)
			verdictIs(t, c.id, c.want, &d.History)
		})
	}
}

// wiped is the loss of a disk.
func (d *day) wiped() {
	d.Windows = append(d.Windows, history.Window{Kind: "wipe", Start: 10 * time.Second, End: 12 * time.Second, Nodes: []string{"a3"}, Took: true})
}
