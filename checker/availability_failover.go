package checker

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// failoverLeast is the number of unserved operations that an outage needs in its second half. Fewer may be among the
// failures that Availability.PerMille allows.
const failoverLeast = 3

// failedOver judges the length of the outages that reach into an interval; see [Availability.Failover].
func (a Availability) failedOver(h *history.History, faults Faults, in *interval) history.Result {
	var names []string
	byService := map[string][]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Return < in.from-a.Settle || op.Call >= in.to || op.ClientFault != "" || !a.Of(op, faults) {
			continue
		}
		for _, name := range a.Failover(op) {
			if byService[name] == nil {
				names = append(names, name)
			}
			byService[name] = append(byService[name], op)
		}
	}
	for _, name := range names {
		ops := byService[name]
		for _, probe := range in.asked {
			if probe.Call-in.from >= min(a.Gap, a.Settle) { // Gap bounds a later outage
				break
			}
			if !slices.Contains(ops, probe) {
				continue
			}
			if missed, until := a.outageAt(ops, probe); len(missed) > 0 {
				from := probe.Call - a.Settle
				return history.Refuted(examples(missed),
					"while %s, the outage of %s lasted longer than %s: none was served from %s to %s%s",
					faults, name, seconds(a.Settle), seconds(from), seconds(until), errorsOf(missed, never)).
					As("unavailable").Late(from, until, until-probe.Call)
			}
		}
	}
	return history.Passed("each outage ended in time")
}

// outageAt returns the unserved operations that prove an outage from Settle before the call of probe until after that
// call, and the end of the outage. It returns nil without such proof.
//
// The first success alone would overstate an outage, because all clients may be waiting for their timeouts when service
// resumes. The outage therefore counts only if it outlasts the time that probe would normally need.
func (a Availability) outageAt(ops []*history.Op, probe *history.Op) (missed []*history.Op, until time.Duration) {
	from, until := probe.Call-a.Settle, ops[len(ops)-1].Return
	for _, op := range ops {
		if a.Served(op) && op.Return >= from {
			until = min(until, op.Return)
		}
	}
	var slowest time.Duration // of the successes after the outage; without one, the deadline stands for it
	for _, op := range ops {
		switch {
		case a.served(op) && op.Call >= until:
			slowest = max(slowest, op.Return-op.Call)
		case !a.Served(op) && op.Call >= from+a.Settle/2 && op.Call < until:
			missed = append(missed, op)
		}
	}
	if until <= probe.Call+or(slowest, a.Deadline) || len(missed) < failoverLeast {
		return nil, 0
	}
	return missed, until
}
