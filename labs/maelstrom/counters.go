package maelstrom

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file has the code that g-counter and pn-counter share: an eventually consistent counter.

// counter returns the lab for a counter workload. The function draw generates the delta of each "add" request.
func counter(name, about, letter, change string, example int64, draw func(r *rand.Rand) int64) labs.Lab {
	return plan{
		name: name, about: about,
		protocol: counterProtocol(change, example),
		fits: func(in, out any) string {
			if _, add := in.(Add); add {
				return is[AddOK](out)
			}
			if ok, is := out.(ReadOK); is {
				if _, whole := ok.Value.whole(); !whole {
					return "its value is not an integer"
				}
			}
			return is[ReadOK](out)
		},
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			w := &counterWork{driver: newDriver(t), sums: big.NewInt(1), last: map[nodes.ID]int64{}}
			w.draw = func(c *labs.Client, changing bool) any {
				if !changing || c.Rand.IntN(2) == 0 {
					return Read{}
				}
				return Add{Delta: number(draw(c.Rand))}
			}
			w.driver.last = w.everyNode(Read{})
			w.learn, w.converged = w.observe, w.spread
			return w.driver
		},
		ownGuarantees: func(t nodes.Topology) []labs.Guarantee {
			all := []labs.Guarantee{
				{
					ID: letter + "1", Name: "counts",
					Statement: "Each final read of the counter is the sum of all acknowledged adds plus a subset " +
						"of the adds with unknown outcomes. No read returns a value outside the range that " +
						"the adds requested so far allow.",
					Checker: eventually(func(h *history.History, cutoff time.Duration) history.Result {
						return checker.SettledCounter{AtLeast: 2, View: counterView,
							Settled: func(op *history.Op) bool { return op.Phase == history.Final }}.Check(unsure(h, cutoff))
					}),
					Under: under,
				}, {
					ID: letter + "2", Name: "agrees",
					Statement: "At the end of the run, all nodes return the same value of the counter.",
					Checker: eventually(func(h *history.History, cutoff time.Duration) history.Result {
						if changed(h, cutoff) {
							return history.Doubted("some nodes may not have received a change yet")
						}
						return checker.Convergence{View: func(op *history.Op) []checker.Copy {
							if c, ok := counterView(op); ok && c.Read && op.Phase == history.Final {
								return []checker.Copy{{Of: "the counter", Who: op.Node, State: fmt.Sprint(c.Value)}}
							}
							return nil
						}}.Check(h)
					}),
					Under: under,
				},
			}
			return all[:min(len(all), len(t.Members))] // a single node needs no agreement
		},
		features:     counterFeatures,
		courseChecks: []labs.Guarantee{servesFinalReads()},
		asTest:       func(p *testPlan) { p.asCounter(letter) },
	}.lab()
}

// unsure returns a history in which each "add" operation that returned after the cutoff time, and did not fail, has an
// unknown outcome.
func unsure(h *history.History, cutoff time.Duration) *history.History {
	if !changed(h, cutoff) {
		return h
	}
	with := *h
	with.Ops = slices.Clone(h.Ops)
	for i := range with.Ops {
		if op := &with.Ops[i]; late(op, cutoff) {
			op.Outcome = history.Unknown
		}
	}
	return &with
}

// changed reports whether an add that did not fail returned after cutoff.
func changed(h *history.History, cutoff time.Duration) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool { return late(&op, cutoff) })
}

func late(op *history.Op, cutoff time.Duration) bool {
	_, add := op.In.(Add)
	return add && op.Outcome != history.Failed && op.Return > cutoff
}

// A counterWork is the workload of a counter.
type counterWork struct {
	*driver
	least int64    // the lowest possible value, given the adds with unknown outcomes
	sums  *big.Int // bit i is set if the value least+i is possible
	last  map[nodes.ID]int64
}

func (w *counterWork) observe(_ *labs.Client, op *history.Op, phase history.Phase) {
	c, ok := counterView(op)
	switch {
	case !ok || op.Outcome == history.Failed:
	case c.Read:
		if op.Outcome == history.OK && (phase == history.Recovery || phase == history.Final) {
			w.last[nodes.ID(op.Node)] = c.Value
		}
	case op.Outcome == history.OK:
		w.least += c.Add
	default:
		w.least += min(c.Add, 0)
		w.sums.Or(w.sums, new(big.Int).Lsh(w.sums, uint(max(c.Add, -c.Add))))
	}
}

// spread reports whether the counter has converged: every node was read since the last fault was healed, and all
// returned the same valid value.
func (w *counterWork) spread() bool {
	var first int64
	some := false
	for _, v := range w.last {
		possible := v >= w.least && v < w.least+int64(w.sums.BitLen()) && w.sums.Bit(int(v-w.least)) == 1
		if !possible || some && v != first {
			return false
		}
		first, some = v, true
	}
	return len(w.last) == len(w.t.Members)
}

func counterView(op *history.Op) (c checker.CounterOp, ok bool) {
	switch in := op.In.(type) {
	case Add:
		c.Add, _ = in.Delta.whole()
		return c, true
	case Read:
		if reply, ok := op.Out.(ReadOK); ok {
			c.Value, _ = reply.Value.whole()
		}
		c.Read = true
		return c, true
	}
	return c, false
}
