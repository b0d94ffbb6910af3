package project

import (
	"fmt"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/labs/internal/judging"
)

const (
	// refusedAfter is the number of unserved requests in a row that show a lasting refusal. Fewer may be among the
	// failures that servedPerMille allows. A workload must repeat an unserved final request at least this often.
	refusedAfter = 5

	clientTimeout = time.Second
)

// recovers returns R1, which requires service after the last fault.
func (s Stage) recovers() labs.Guarantee {
	r := checker.Recovery{
		Class:  "requests",
		Of:     func(op *history.Op) bool { return op.Phase != history.Final },
		Pairs:  func(op *history.Op) []string { return []string{"node " + op.Node} },
		Writes: s.Writes, Within: failover, PerMille: servedPerMille, AtLeast: 20,
	}
	return labs.Guarantee{
		ID: "R1", Name: "recovers", Class: labs.ClassLiveness,
		Statement: fmt.Sprintf("Within %s after the last fault heals, every node serves requests again. "+
			"From then on, %s of requests are served. Every node serves each type of request, and each client's final requests.",
			judging.Limit(failover), judging.Percent(servedPerMille)),
		Checker: derived.Checker{From: r, Func: func(h *history.History) history.Result {
			r := r
			r.Served = s.servedIn(h)
			result := r.Check(h)
			// The first check needs the rejections, because a served one ends an outage between faults.
			if result.Verdict == history.Fail && s.ConditionalWrites {
				r.Writes = s.attemptedWrites(r.Served)
				result = r.Check(h)
			}
			if refusal, found := lastingRefusal(h, r.Served); found {
				return result.Or(refusal)
			}
			return result
		}},
	}
}

// attemptedWrites is like s.Writes, but omits the rejections that count as served.
func (s Stage) attemptedWrites(served func(*history.Op) bool) func(*history.Op) []string {
	return func(op *history.Op) []string {
		if op.Outcome == history.Failed && served(op) {
			return nil
		}
		return s.Writes(op)
	}
}

// lastingRefusal looks for requests that are too few to lower the served share, and that stay unserved after the recovery
// time. A node could otherwise hide lost data from the other guarantees, which would only lack the replies to judge.
func lastingRefusal(h *history.History, served func(*history.Op) bool) (_ history.Result, found bool) {
	deadline := soften.Deadline(h, h.Healed, failover)
	var names []string
	unserved := map[string][]*history.Op{} // by name: the requests after the deadline, since the last one that was served
	recovered := map[string]bool{}         // by name: a request was served after the last heal
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Call < h.Healed || op.ClientFault != "" {
			continue
		}
		cutShort := op.Out == nil && op.Call+clientTimeout > h.End
		note := func(name string, onceIsEnough bool) {
			switch {
			case served(op):
				unserved[name], recovered[name] = nil, onceIsEnough
			case op.Call >= deadline && !recovered[name] && !cutShort && !soften.Delayed(h, op):
				unserved[name], names = append(unserved[name], op), append(names, name)
			}
		}
		if op.Phase == history.Final {
			client, _, _ := strings.Cut(op.Client, ".")
			note("the final requests of client "+client, false)
		}
		requests := fmt.Sprintf("%q requests", judging.RequestType(op))
		note(requests, true)
		note(requests+" at node "+op.Node, true)
	}
	for _, name := range names {
		if ops := unserved[name]; len(ops) >= refusedAfter {
			first, last := ops[0], ops[len(ops)-1]
			return history.Refuted([]int{first.Index, last.Index},
				"%s: none of the last %d was served, more than %s after the last heal (%s); the last was %s at %s%s",
				name, len(ops), judging.Limit(failover), judging.Seconds(h.Healed), Text(last.In), last.Node,
				errorcount.Clause(ops)).As("unavailable"), true
		}
	}
	return history.Result{}, false
}
