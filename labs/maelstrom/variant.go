package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file has the variant of each workload that lab test runs. The variant has Maelstrom's timing, and only the checks that
// Maelstrom makes decide its verdict. The workload's stricter guarantees are advisory.

const (
	testTimeout   = 5 * time.Second
	testEmptyMost = 50 // see emptyMost; Maelstrom polls five times a second for 10 s
)

// A finalReads says which reads, if any, clients make at the end of a "lab test" run.
type finalReads int

const (
	noFinalReads finalReads = iota // with the last operation, and without a recovery phase
	oneFinalRead                   // each client reads its own node once
	finalPolls                     // clients read every log to its end
)

// A testPlan is a workload definition ([plan]) adapted for the "lab test" command.
type testPlan struct {
	plan
	TestSettings
	timeout time.Duration
	final   finalReads
	set     view // nil unless the workload is a set

	// decisive are the guarantees that decide the verdict. Each replaces the plan's guarantee with the same id, if there is one.
	decisive []labs.Guarantee
}

// withVariant returns the lab for the JSON of a TestSettings.
func (p plan) withVariant(variant json.RawMessage) (labs.Lab, error) {
	t := &testPlan{plan: p, timeout: testTimeout}
	d := json.NewDecoder(bytes.NewReader(variant))
	d.DisallowUnknownFields()
	if err := d.Decode(&t.TestSettings); err != nil {
		return labs.Lab{}, fmt.Errorf("read the settings of lab test: %w", err)
	}
	if err := t.validate(); err != nil {
		return labs.Lab{}, err
	}
	p.asTest(t)
	lab := t.lab()
	lab.Internal.WithVariant = p.withVariant
	lab.ClientForms = nil // the clients are those of Maelstrom
	lab.System.Bodies, lab.System.Services = append(bodies(), messageCounts{}), maelstromServices()
	lab.Topology, lab.Internal.Models, lab.Internal.Traffic = t.topology, nil, nil
	lab.Internal.Latency, lab.Internal.NoJitter = nodes.Quality{Delay: t.latency(), Spread: spreads()[t.LatencyDist]}, true
	lab.Defaults = labs.Defaults{Clients: len(t.Nodes), Rate: 5, WarmUp: time.Nanosecond, Calm: convergeWithin, Staggered: true}
	lab.Workload = func(top nodes.Topology, r *rand.Rand) labs.Workload {
		d := t.work(top, r)
		d.impatient = true // as Maelstrom's clients are
		return &testWork{driver: d, test: t, rand: r}
	}
	lab.Guarantees = t.guarantees
	lab.Internal.Demanded = func(_ nodes.Topology, d labs.Demands) []labs.Guarantee { return succeedsShare(d.Availability) }
	lab.Internal.Tap = func(top nodes.Topology) (nodes.Tap, func() any) {
		m := newMeter(top, lab.Help.Messages)
		return m.tap, func() any { return m.counts }
	}
	lab.Internal.Statistics = func(h *history.History) labs.Statistics { return statistics(h, t.set) }
	return lab, nil
}

func (p *testPlan) latency() time.Duration { return time.Duration(p.Latency) * time.Millisecond }

func (p *testPlan) keys() keyPool { return keyPool{p.KeyCount, p.MaxWritesPerKey, skewed} }

// decide adds a guarantee that counts towards the run's verdict, as opposed to an advisory guarantee.
func (p *testPlan) decide(id, name, statement string, c checker.Checker) {
	p.decisive = append(p.decisive, labs.Guarantee{ID: id, Name: name, Statement: statement, Checker: c, Under: under})
}

// guarantees returns the guarantees that decide the verdict, followed by those that are only advisory.
func (p *testPlan) guarantees(t nodes.Topology) []labs.Guarantee {
	all := slices.Concat(p.namingOmissions(p.decisive), []labs.Guarantee{eachTypeSucceeds(), noExtraFields()})
	for _, g := range append(p.namingOmissions(p.ownGuarantees(t)), p.answers()) {
		if !slices.ContainsFunc(all, func(other labs.Guarantee) bool { return other.ID == g.ID }) {
			g.Tier = labs.TierAdvisory
			all = append(all, g)
		}
	}
	return all
}

func (p *testPlan) asEcho() {
	g := p.ownGuarantees(nodes.Topology{})[0]
	c := g.Checker.(checker.Oracle)
	c.AtLeast = 1
	p.decide(g.ID, g.Name, g.Statement, c)
	p.decide("E2", "always-echoes", "Every echo request gets an echo_ok.", servesShare(1, succeeded))
}

func (p *testPlan) asUniqueIDs() {
	g := p.ownGuarantees(nodes.Topology{})[0]
	c := g.Checker.(checker.Unique[JSON])
	c.AtLeast = 1
	p.decide(g.ID, g.Name, g.Statement, c)
}

func (p *testPlan) asSet(letter, noun string, v view) {
	p.final, p.set = oneFinalRead, v
	p.decide(letter+"3", "not-lost", fmt.Sprintf("Every %s that was acknowledged or read is in every final read.", noun),
		afterRecovery(notLost(noun, v)))
}

func (p *testPlan) asCounter(letter string) {
	p.final = oneFinalRead
	final := func(op *history.Op) bool { return op.Phase == history.Final }
	p.decide(letter+"3", "final-sum", "Each final read is the sum of all acknowledged adds plus a subset of the adds with unknown outcomes.",
		afterRecovery(checker.SettledCounter{Settled: final, View: func(op *history.Op) (checker.CounterOp, bool) {
			c, ok := counterView(op)
			return c, ok && (!c.Read || final(op))
		}}))
}

func (p *testPlan) asLinKV() {
	p.timeout = max(time.Second, 10*p.latency())
	p.work = func(t nodes.Topology, _ *rand.Rand) *driver { return newKVWork(t, 1) }
	p.decide("L2", "linearizable-ok",
		"Reads, writes and compare-and-sets of each key are linearizable. "+
			"Operations that got a definite error are ignored.",
		checker.Linearizable[string]{Model: linear.KeyValue(string(null)), AtLeast: 1, Pure: true, View: func(op *history.Op) []linear.Op {
			if unmet(op) {
				return nil
			}
			return kvView(op)
		}})
}

func (p *testPlan) asKafka() {
	p.final = finalPolls
	p.fits = func(in, out any) string { return fitsKafka(in, out, false) }
	p.work = func(t nodes.Topology, _ *rand.Rand) *driver { return newLogWork(t, p.keys(), testEmptyMost) }
	p.decide("K3", "log-complete",
		"A poll returns every acknowledged message by the end of the run. Each message has exactly one offset, "+
			"which no other message in its log has. The offsets of a client's polls and sends increase, "+
			"and polls skip no message.",
		checker.Func(completeLog))
}

func (p *testPlan) asTransactions(letter string, write JSON) {
	p.work = func(t nodes.Topology, _ *rand.Rand) *driver { return newTxnWork(t, write, p.keys(), p.MaxTxnLength) }
	registers := write == doWrite
	p.decide(letter+"1", "consistency", fmt.Sprintf("Committed transactions satisfy the consistency model %s.",
		strings.Join(p.ConsistencyModels, " and ")),
		checker.Isolation{
			Of:      &checker.Transactions{View: func(op *history.Op) ([]txn.Op, bool) { return txnView(op, write) }},
			Options: txn.Options{Models: p.ConsistencyModels, Registers: registers, WFRKeys: registers}, AtLeast: 1,
		})
}

// A testWork is a workload as the "lab test" command runs it.
type testWork struct {
	*driver
	test *testPlan
	rand *rand.Rand
}

// Next returns the next request of a client.
func (w *testWork) Next(c *labs.Client, phase history.Phase) (r labs.Request, ok bool) {
	switch p := w.of(c); {
	case phase != history.Final:
		if w.rand.Float64() >= w.test.Skip {
			r, ok = w.driver.Next(c, history.Safety)
		}
	case w.test.final == finalPolls, w.test.final == oneFinalRead && p.finals+p.miss == 0:
		r, ok = w.driver.Next(c, phase)
	}
	r.Deadline = w.test.timeout
	return r, ok
}

// Settled reports whether the recovery phase can be skipped, which is the case if the test has no final reads.
func (w *testWork) Settled() bool { return w.test.final == noFinalReads }
