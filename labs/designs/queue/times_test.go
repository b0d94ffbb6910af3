package queue

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

const (
	healed = 30 * time.Second
	over   = 50 * time.Second
)

// A day is a healthy history with 30 s of load, 20 s of recovery and a final phase. Twenty times per second, clients of
// each region send to each keyspace, to four keys in turn, and read their mirror of the next region.
type day struct{ history.History }

func newDay() *day {
	top, _ := topology(0)
	d := &day{}
	for _, m := range top.Members {
		d.Members = append(d.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	d.Healed, d.End = healed, over+time.Second
	regions := top.Regions()
	sent := uint64(0)
	for at := time.Duration(0); at < over; at += 50 * time.Millisecond {
		phase := history.Safety
		if at >= healed {
			phase = history.Recovery
		}
		for i, region := range regions {
			next := regions[(i+1)%len(regions)]
			op := func(in, out any) {
				d.Ops = append(d.Ops, history.Op{
					Index: len(d.Ops), Client: "c" + region, Node: string(top.In(region)[2]), Region: region, In: in, Out: out,
					Call: at, Return: at + 3*time.Millisecond, Outcome: outcome(in, out), Phase: phase,
				})
			}
			for _, home := range regions {
				sent++
				s := q.First(home)[sent/9%4]
				op(q.Send{Home: home, Key: keyIn(s), Producer: fmt.Sprint("p", sent), Number: 1, Values: []string{"v"}}, q.SendOK{Shard: s, Seq: sent})
			}
			s := q.First(next)[0]
			op(q.Read{Shard: s}, q.Records{Shard: s, Records: listed(1, 1, 1), End: 1, Copy: true})
		}
	}
	for _, home := range regions {
		out := q.Described{Region: home, Served: home}
		for _, s := range q.First(home) {
			out.Shards = append(out.Shards, q.State{Shard: s, End: 7, Cursors: []q.Reading{{Group: plainGroup, Seq: 7}, {Group: sinkGroup, Seq: 7}}})
		}
		d.Ops = append(d.Ops, history.Op{
			Index: len(d.Ops), Client: "c" + home, Region: home, In: q.Describe{Home: home}, Out: out,
			Call: over, Return: over + time.Millisecond, Outcome: history.OK, Phase: history.Final,
		})
	}
	return d
}

// keyIn returns a key that lies in a shard.
func keyIn(s q.Shard) string {
	from, to, _ := s.Span()
	for i := 0; ; i++ {
		if key := fmt.Sprint("k", i); from <= q.HashOf(key) && q.HashOf(key) <= to {
			return key
		}
	}
}

// silence removes the replies of operations that were called in the given interval.
func (d *day) silence(from, to time.Duration, which func(op *history.Op) bool) {
	for i := range d.Ops {
		if op := &d.Ops[i]; from <= op.Call && op.Call < to && which(op) {
			op.Out, op.Outcome, op.Return = nil, history.Unknown, op.Call+time.Second
		}
	}
}

// slow increases the latency of local sends that were called in the given interval.
func (d *day) slow(from, to, by time.Duration) {
	for i := range d.Ops {
		if op := &d.Ops[i]; from <= op.Call && op.Call < to && near(op) {
			op.Return += by
		}
	}
}

func near(op *history.Op) bool { in, ok := op.In.(q.Send); return ok && in.Home == op.Region }
func far(op *history.Op) bool  { in, ok := op.In.(q.Send); return ok && in.Home != op.Region }
func fromBToC(op *history.Op) bool {
	return far(op) && op.Region == "B" && op.In.(q.Send).Home == "C"
}
func reads(op *history.Op) bool {
	_, ok := op.In.(q.Read)
	return ok
}

// in selects the operations of one region.
func in(region string, which func(op *history.Op) bool) func(op *history.Op) bool {
	return func(op *history.Op) bool { return op.Region == region && which(op) }
}

// cut cuts region A off from 10 s on until 20 s; nothing that crosses the cut succeeds.
func (d *day) cut() {
	w := history.Window{Kind: "partition", Form: "region", Start: 10 * time.Second, End: 20 * time.Second, Nodes: []string{"a1", "a2", "a3"}, Took: true}
	for _, a := range d.Members {
		for _, b := range d.Members {
			if (a.Region == "A") != (b.Region == "A") {
				w.Cuts = append(w.Cuts, history.Link{From: a.ID, To: b.ID})
			}
		}
	}
	d.Windows = append(d.Windows, w)
	d.silence(w.Start-time.Second, w.End, func(op *history.Op) bool {
		in, ok := op.In.(q.Send)
		return ok && (in.Home == "A") != (op.Region == "A")
	})
}

func (d *day) killed(from, to time.Duration, ids ...string) {
	d.Windows = append(d.Windows, history.Window{Kind: "kill", Form: "one", Start: from, End: to, Nodes: ids, Down: ids, Took: true})
}

// unserved leaves all sends to a keyspace unanswered from 11 s to 12.8 s, long after a node was killed.
func (d *day) unserved(home string) {
	d.killed(5*time.Second, 20*time.Second, "c1")
	d.silence(11*time.Second, 12800*time.Millisecond, func(op *history.Op) bool { in, ok := op.In.(q.Send); return ok && in.Home == home })
}

// promoted adds a promotion of region B for keyspace A at 12 s.
func (d *day) promoted() {
	p := q.Promoted{Home: "A", Generation: 1, Region: "B"}
	for _, s := range q.First("A") {
		p.Declared = append(p.Declared, q.Cursor{Shard: s, Seq: 1 << 40})
	}
	d.Events = append(d.Events, history.Event{At: 12 * time.Second, Node: "b1", Event: p})
}

// promotedWithoutEvent makes the replies to sends show a failover of keyspace A from 12 s on. They do not name the region.
func (d *day) promotedWithoutEvent() {
	for i := range d.Ops {
		op := &d.Ops[i]
		if out, ok := op.Out.(q.SendOK); ok && op.Call >= 12*time.Second && op.In.(q.Send).Home == "A" {
			out.Shard.Epoch += 1000
			op.Out = out
		}
	}
}

// givenBack makes the given nodes report that keyspace A returns to region A at 10 s. That region serves no request
// while it is cut off.
func (d *day) givenBack(nodes ...string) {
	for _, node := range nodes {
		d.Events = append(d.Events, history.Event{At: 10 * time.Second, Node: node, Event: q.Promoted{Home: "A", Generation: 2, Region: "A"}})
	}
	d.silence(10*time.Second, 20*time.Second, in("A", near))
}

// sealed splits a shard of keyspace A at 10 s.
func (d *day) sealed() {
	d.Events = append(d.Events, history.Event{At: 10 * time.Second, Node: "a1", Event: q.Sealed{Shard: first, Seq: 1, Children: []q.Shard{left, right}}})
	op := &d.Ops[slices.IndexFunc(d.Ops, func(op history.Op) bool { return op.Call >= 10*time.Second && reads(&op) })]
	op.In = q.Describe{Home: "A"}
	op.Out = q.Described{Region: "A", Served: "A", Shards: []q.State{{Shard: first, End: 1, Sealed: true}, {Shard: left}, {Shard: right}}}
}

func TestTimingGuaranteesHavePassingAndFailingHistories(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		id   string
		name string
		want history.Verdict
		tell func(d *day)
	}{
		{"Q10", "a region is cut off, and sends at home are as fast as ever", history.Pass, func(d *day) { d.cut() }},
		{"Q10", "sends at home take 30 ms longer while it is", history.Fail, func(d *day) { d.cut(); d.slow(10*s, 20*s, 30*time.Millisecond) }},
		{"Q10", "nothing was wrong", history.NotJudged, func(d *day) {}},
		{"A1", "a node is down, and all are answered", history.Pass, func(d *day) { d.killed(10*s, 20*s, "a1") }},
		{"A1", "not until others have been elected", history.Pass, func(d *day) { d.killed(10*s, 20*s, "a1"); d.silence(10*s, 13*s, in("A", near)) }},
		{"A1", "and not after that either", history.Fail, func(d *day) { d.killed(10*s, 20*s, "a1"); d.silence(10*s, 16*s, in("A", near)) }},
		{"A1", "a keyspace is not served for a while, with a node down for long", history.Fail, func(d *day) { d.unserved("A") }},
		{"A1", "it changes hands just then", history.Pass, func(d *day) { d.unserved("A"); d.promoted() }},
		{"A1", "another one does", history.Fail, func(d *day) { d.unserved("B"); d.promoted() }},
		{"A1", "reordering delays sends to other regions", history.Pass, func(d *day) { d.reordered("b1", "c1"); d.silence(14*s, 19*s, fromBToC) }},
		{"A1", "reordering delays replies from other regions", history.Pass, func(d *day) { d.reordered("c1", "b1"); d.silence(14*s, 19*s, fromBToC) }},
		{"A1", "reordering affects another pair of regions", history.Fail, func(d *day) { d.reordered("b1", "a2"); d.silence(14*s, 19*s, fromBToC) }},
		{"A1", "reordering delays sends after a failover", history.Pass, func(d *day) {
			d.promoted()
			d.reordered("a2", "b1")
			d.silence(16*s, 19*s, in("A", near))
		}},
		{"A1", "reordering delays sends after a failover to an unknown region", history.Pass, func(d *day) {
			d.promotedWithoutEvent()
			d.reordered("a2", "b1")
			d.silence(16*s, 19*s, in("A", near))
		}},
		{"A1", "reordering has ended", history.Fail, func(d *day) {
			d.reordered("b1", "c1")
			d.Windows[1].End = 12 * s
			d.silence(16*s, 19*s, fromBToC)
		}},
		{"A1", "reordering stays within the region", history.Fail, func(d *day) { d.reordered("a2", "a3"); d.silence(16*s, 19*s, in("A", near)) }},
		{"A1", "reordering affects only clients", history.Fail, func(d *day) { d.reordered("clients", "b1"); d.silence(14*s, 19*s, fromBToC) }},
		{"A1", "sends to other regions time out without reordering", history.Fail, func(d *day) { d.killed(10*s, 20*s, "a1"); d.silence(14*s, 19*s, fromBToC) }},
		{"A1", "local sends time out during reordering", history.Fail, func(d *day) { d.reordered("a2", "b1"); d.silence(16*s, 19*s, in("A", near)) }},
		{"A1", "two nodes were down", history.NotJudged, func(d *day) { d.killed(10*s, 20*s, "a1", "a2"); d.silence(10*s, 22*s, in("A", near)) }},
		{"A2", "others are served at home while region A is cut off", history.Pass, func(d *day) { d.cut() }},
		{"A2", "those of B are not", history.Fail, func(d *day) { d.cut(); d.silence(14*s, 15*s, in("B", near)) }},
		{"A2", "those of A are not, which is for A3", history.Pass, func(d *day) { d.cut(); d.silence(14*s, 15*s, in("A", near)) }},
		{"A3", "those inside are served at home", history.Pass, func(d *day) { d.cut() }},
		{"A3", "they are not", history.Fail, func(d *day) { d.cut(); d.silence(14*s, 15*s, in("A", near)) }},
		{"A3", "their keyspace was given back as the cut began, and they have not heard", history.NotJudged, func(d *day) { d.cut(); d.givenBack("b1") }},
		{"A3", "they have, and are not served", history.Fail, func(d *day) { d.cut(); d.givenBack("b1", "a1") }},
		{"A4", "no send across the cut is acknowledged", history.Pass, func(d *day) { d.cut() }},
		{"A4", "one is", history.Fail, func(d *day) {
			d.cut()
			at := slices.IndexFunc(d.Ops, func(op history.Op) bool { return op.Call > 15*s && in("A", far)(&op) })
			d.Ops[at].Out, d.Ops[at].Outcome, d.Ops[at].Return = q.SendOK{Shard: first, Seq: 1 << 20}, history.OK, d.Ops[at].Call+3*time.Millisecond
		}},
		{"A5", "copies are read everywhere", history.Pass, func(d *day) { d.cut() }},
		{"A5", "in region A they are not", history.Fail, func(d *day) { d.cut(); d.silence(14*s, 15*s, in("A", reads)) }},
		{"A6", "a shard is split, and its keys are served", history.Pass, func(d *day) { d.sealed() }},
		{"A6", "its keys are not", history.Fail, func(d *day) {
			d.sealed()
			d.silence(9*s, 15*s, func(op *history.Op) bool { in, ok := op.In.(q.Send); return ok && in.Key == keyIn(first) })
		}},
		{"A6", "nothing was split", history.Undetermined, func(d *day) {}},
		{"R1", "all are served again", history.Pass, func(d *day) { d.killed(10*s, 20*s, "a1"); d.silence(25*s, 35*s, near) }},
		{"R1", "one quarter is not within ten seconds", history.Fail, func(d *day) {
			d.silence(25*s, 41*s, func(op *history.Op) bool { in, ok := op.In.(q.Send); return ok && near(op) && in.Key == keyIn(first) })
		}},
		{"R1", "clients of one region do not reach another keyspace", history.Fail, func(d *day) { d.silence(25*s, 45*s, in("C", far)) }},
		{"R1", "they fail now and then for good", history.Fail, func(d *day) { d.silence(45*s, 48*s, near) }},
		{"R1", "a group has not committed the last record", history.Fail, func(d *day) {
			d.Ops[len(d.Ops)-1].Out.(q.Described).Shards[3].Cursors[1].Seq = 6
		}},
		{"R3", "every key has a shard", history.Pass, func(d *day) {}},
		{"R3", "a quarter has no open shard", history.Fail, func(d *day) { d.Ops[len(d.Ops)-1].Out.(q.Described).Shards[3].Sealed = true }},
		{"R3", "a node has no vote", history.Fail, func(d *day) { d.unseat(11*s, "A1") }},
		{"R2", "sends are taken by who takes over", history.Pass, func(d *day) { d.cut(); d.promoted(); d.restore("B", "A"); d.restore("C", "A") }},
		{"R2", "those of a region that reaches it are not", history.Fail, func(d *day) { d.cut(); d.promoted(); d.restore("B", "A") }},
		{"R2", "none is", history.Fail, func(d *day) { d.cut(); d.promoted() }},
		{"R2", "none is, during a stall", history.Undetermined, func(d *day) {
			d.cut()
			d.promoted()
			d.Stalls = []history.Stall{{Start: 12 * time.Second, End: 13 * time.Second}}
		}},
		{"R2", "none is, long before a stall", history.Fail, func(d *day) {
			d.cut()
			d.promoted()
			d.Stalls = []history.Stall{{Start: 40 * time.Second, End: 41 * time.Second}}
		}},
		{"R2", "nobody took over", history.NotJudged, func(d *day) { d.cut() }},
	} {
		t.Run(c.id+" "+c.name, func(t *testing.T) {
			d := newDay()
			c.tell(d)
			verdictIs(t, c.id, c.want, &d.History)
		})
	}
}

// restore has sends of a region to a keyspace acknowledged again, from 13 s on.
func (d *day) restore(region, home string) {
	for i := range d.Ops {
		op := &d.Ops[i]
		if in, ok := op.In.(q.Send); ok && op.Region == region && in.Home == home && op.Call > 13*time.Second {
			op.Out, op.Outcome, op.Return = q.SendOK{Shard: second, Seq: uint64(i)}, history.OK, op.Call+3*time.Millisecond
		}
	}
}

// reordered takes one node down, and reorders the messages of one link meanwhile.
func (d *day) reordered(from, to string) {
	d.killed(10*time.Second, 20*time.Second, "a1")
	d.Windows = append(d.Windows, history.Window{
		Kind: "reorder", Start: 10 * time.Second, End: 20 * time.Second, Hurts: []history.Link{{From: from, To: to}}, Took: true,
	})
}
