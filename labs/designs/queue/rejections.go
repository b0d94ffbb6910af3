package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// refusedAreAbsent judges, for Q6, that no refused send is in the log. A record of a tail may be resent after its refusal.
func (j *judge) refusedAreAbsent(h *history.History) history.Result {
	f, refused := j.facts(h), 0
	for i := range h.Ops {
		in, send := h.Ops[i].In.(q.Send)
		if _, is := h.Ops[i].Out.(q.Refused); !is || !send || isInvalid(in) {
			continue
		}
		refused++
		if n := f.names[id{in.Producer, in.Number}]; n.placed && !n.tail && !n.expired {
			r := citing(refute(h, []int{i}, "for record %s with key %s was refused, but that record is in the log at %s",
				name(in.Producer, in.Number), in.Key, n.at), f.firstShowing(id{in.Producer, in.Number}))
			return judging.Against(h, r, &h.Ops[n.op]).As(anomaly.RejectedButApplied)
		}
	}
	return history.Passed("the log has no record from %s", plural.Count(refused, "refused send"))
}

// caused judges Q16.
//
// A producer has passed a number once it has sent a higher one. A group has a newer generation if any member was ever assigned
// one, even later: the shard may learn of it before the member that caused it does.
func (j *judge) caused(h *history.History) history.Result {
	if r := j.refusedAreAbsent(h); r.Verdict == history.Fail {
		return r
	}
	asked := map[string]uint64{} // by producer: the highest number that it has sent
	newest := newestGenerations(h)
	refused := 0
	for op := range judging.AllOps(h) { // the sends are in the order of their calls
		i := op.Index
		no, is := op.Out.(q.Refused)
		if is {
			refused++
		}
		switch in := op.In.(type) {
		case q.Send:
			last := in.Number + uint64(len(in.Values)) - 1
			if isInvalid(in) {
				continue
			}
			asked[in.Producer] = max(asked[in.Producer], last)
			if is && asked[in.Producer] <= last && !j.askedLater(h, i, last) {
				return refute(h, []int{i}, "for record %s was refused (%s), but its producer had used no higher "+
					"sequence number",
					name(in.Producer, in.Number), no.Why).As(anomaly.FalseRejection)
			}
		case q.Poll:
			if isInvalid(in) {
				continue
			}
			if g := (consumerGroup{in.Home, in.Group}); is && newest[g] <= in.Generation && op.Phase != history.Final {
				return refute(h, []int{i}, "under generation %d was refused (%s), but group %s never had a newer generation",
					in.Generation, no.Why, in.Group).As(anomaly.FalseRejection)
			}
		default:
			// A third-party node need not implement admin requests.
			builtIn := len(h.Events) > 0 && op.ClientFault != nemesis.Manual
			if builtIn && judging.Refused(op) && !isInvalid(in) && !j.mayRefuse(h, op) {
				failure, _ := op.Out.(wire.Error)
				r := refuteOp(op, nil, "is valid, but was rejected: %s", cmp.Or(no.Why, failure.Text))
				if p, promotes := in.(q.Promote); promotes && !p.Force { // a starved region may not answer in time
					r = r.Late(op.Call-j.TakeoverTimeout-j.failover, op.Return, gatewayWait)
				}
				return r.As(anomaly.FalseRejection)
			}
		}
	}
	return history.Passed("%s of a send or poll had a valid cause: an outdated sequence number or consumer generation",
		plural.Count(refused, "refusal")).
		Summarized("%s with a cause", plural.Count(refused, "refusal"))
}

// mayRefuse reports whether the history allows the refusal of a valid request, other than a send or a poll.
func (j *judge) mayRefuse(h *history.History, op *history.Op) bool {
	if in, is := op.In.(q.Promote); is && !in.Force { // the gateway may not know which region serves the keyspace
		silent := func(region string) bool {
			return region != in.To && !j.inTouch(h, region, in.To, period{op.Call - j.TakeoverTimeout, op.Return})
		}
		if slices.ContainsFunc(j.regions, silent) {
			return true
		}
	}
	switch in := op.In.(type) {
	case q.SnapshotNow, q.Effects:
		return false
	case q.Promote, q.PromoteNow, q.Describe, q.Reconcile:
		return slices.ContainsFunc(h.Ops, func(o history.Op) bool {
			_, removes := o.In.(q.RemoveRegion)
			return removes && o.Call < op.Return
		})
	case q.Resend: // a record of the tail cannot be sent again if another record has its number
		return slices.ContainsFunc(h.Ops, func(o history.Op) bool {
			_, removes := o.In.(q.RemoveRegion)
			return (removes || isReuse(o.In) || o.ClientFault == nemesis.Manual) && o.Call < op.Return
		})
	case q.Reload:
		return !slices.ContainsFunc(j.groups, func(g replicated.Group) bool {
			return g.Name == in.Group && slices.Contains(g.Voters, nodes.ID(op.Node))
		})
	case q.Lead: // a node that lost its disk leaves the voters for a while
		return slices.ContainsFunc(h.Events, func(e history.Event) bool {
			s, is := e.Event.(raftlog.Seats)
			return is && s.Group == in.Group && !slices.Contains(s.Voters, in.Node)
		})
	case q.Split, q.Merge: // a generation has 999 epochs
		return slices.ContainsFunc(j.facts(h).turns, func(e history.Event) bool {
			b, is := e.Event.(q.Serves)
			return is && b.Shard.Epoch%1000 == 999
		})
	case q.Report:
		return len(j.facts(h).names) > longestReport
	}
	return true
}

// longestReport is the number of records beyond which a report must be requested in pages.
const longestReport = 100_000

type consumerGroup struct{ home, name string }

// newestGenerations returns the highest generation that each consumer group was assigned.
func newestGenerations(h *history.History) map[consumerGroup]uint64 {
	newest := map[consumerGroup]uint64{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.Assigned); ok {
			g := consumerGroup{}
			switch in := h.Ops[i].In.(type) {
			case q.Join:
				g = consumerGroup{in.Home, in.Group}
			case q.Leave:
				g = consumerGroup{in.Home, in.Group}
			}
			newest[g] = max(newest[g], out.Generation)
		}
	}
	return newest
}

// askedLater reports whether the producer of operation i sent a number above last while that operation was in flight.
func (j *judge) askedLater(h *history.History, i int, last uint64) bool {
	op := &h.Ops[i]
	producer := op.In.(q.Send).Producer
	for k := i + 1; k < len(h.Ops) && h.Ops[k].Call < op.Return; k++ {
		if in, ok := h.Ops[k].In.(q.Send); ok && in.Producer == producer && in.Number+uint64(len(in.Values))-1 > last {
			return true
		}
	}
	return false
}

// undone judges Q33. It skips faults that duplicate requests, because one copy may be applied and the other not.
func (j *judge) undone(h *history.History) history.Result {
	f := j.facts(h)
	said := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(q.Send)
		no, is := op.Out.(q.NotNow)
		if !is || no.Why == q.TooOld || !apart(in) || in.Values[0] != lonely || !(judging.FaultFree{Of: judging.Repeats}).During(h, op) {
			continue
		}
		said++
		if n := f.names[id{in.Producer, in.Number}]; n.placed || n.tail {
			return citing(refute(h, []int{i}, "for record %s was reported as not applied (%s), but the send was applied",
				name(in.Producer, in.Number), no.Why), f.firstShowing(id{in.Producer, in.Number}))
		}
	}
	if said == 0 { // a gateway need never give that reply
		return judging.Inapplicable("no send that was tried only once was reported as not applied")
	}
	return history.Passed("gateways reported %s as not applied, and no such send was applied later",
		plural.Count(said, "send")).
		Summarized("%s reported as not applied", plural.Count(said, "send"))
}

// says judges Q36, using invalid requests and reads that go to a single gateway.
func (j *judge) says(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	asked, alone := 0, j.aloneFrom(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		malformed := isInvalid(op.In) && !isReuse(op.In) // only the shard can recognize a reused number
		if malformed && op.Call > j.failover && !tally.Request(op, faultFree, !j.steady.Between(h, op.Call-j.failover, op.Return)) {
			within := promptWithin + 3*j.farthest(op.Region)
			if home := keyspaceOf(op.In); tally.Request(op, noPromotion, f.changed(home, op.Call-promotionKnown, op.Return)) {
				continue
			}
			switch op.In.(type) {
			case q.Poll, q.Commit: // the gateway tries each group of the serving region, and each may redirect it once
				region, _ := f.served(keyspaceOf(op.In), op.Call)
				within += 2 * time.Duration(j.perRegion) * j.way(op.Region, region)
			}
			// A gateway is late only if the client waited for it beyond the limit. A client that moves on to the next gateway
			// discards the reply of the previous one.
			waited := op.Return - op.Call
			if op.Call < alone {
				waited = min(waited, gatewayWait)
			}
			if waited > within {
				return refute(h, []int{i}, "has invalid arguments, but gateway %s did not reject it within %s, although no fault was active",
					op.Node, within).As(anomaly.HighLatency)
			}
			if op.Out != nil {
				asked++
			}
		}
		abandoned := op.Out == nil && op.Return-op.Call < requestDeadline // its client crashed
		if !glimpse(op.In) || abandoned || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return w.Start < op.Return && op.Call < w.End+j.failover && silences(&w, op.Node)
		}) {
			tally.Request(op, faultFree, glimpse(op.In))
			continue
		}
		if asked++; op.Out == nil {
			return refute(h, []int{i}, "got no reply from gateway %s for %s, although that node was running",
				op.Node, op.Return-op.Call).As(anomaly.NoReply)
		}
	}
	if asked == 0 {
		return judging.Missing(h, "no invalid request was sent without faults, and no read went to a single gateway")
	}
	return history.Passed("gateways replied in time to %s", plural.Count(asked, "invalid or single-gateway request"))
}

// silences reports whether a fault may keep a node's replies from reaching clients.
func silences(w *history.Window, node string) bool {
	switch {
	case judging.Administers.Has(w.Kind):
		return false
	case judging.Cuts.Has(w.Kind):
		return slices.ContainsFunc(w.Cuts, ofClients)
	case (judging.Crashes | judging.Pauses).Has(w.Kind):
		return len(w.Nodes) == 0 || slices.Contains(w.Nodes, node) || slices.Contains(w.Down, node)
	}
	return true
}

// ofClients reports whether a link leads to or from the clients.
func ofClients(l history.Link) bool { return l.From == "clients" || l.To == "clients" }
