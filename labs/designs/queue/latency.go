package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges latency and message budgets after recovery (Q17, Q27). Retries hide many bugs from clients, and these
// budgets show them.

const (
	// promptWithin is allowed beyond three round trips, two of which may be redirections. It is less than a tick, so that no
	// request can wait for a timer.
	promptWithin = 40 * time.Millisecond
	perRequest   = 9   // messages between nodes for each request of a client
	perPromotion = 400 // further messages for each request to promote
)

// perSecond returns the budget of messages per second that do not depend on requests.
func (j *judge) perSecond() int {
	const perPull = 14 // the pull and its reply, a quorum read at the origin, and a log entry at the mirror
	perLook := 2 * j.perRegion
	rate := func(messages int, every time.Duration) int { return int(time.Duration(messages) * time.Second / every) }
	regions := len(j.regions)
	pulls, consumerGroups := regions*(regions-1)*j.perRegion, 2*regions
	return judging.Heartbeats(j.system, j.topology, j.groups) +
		rate(perPull*pulls, min(j.MirrorInterval, j.MirrorHold)) +
		rate(perLook*consumerGroups, j.AssignInterval)
}

// prompt judges Q17, for one kind of request at a time, so that a frequent one does not hide a rare one.
func (j *judge) prompt(class string, perMille, atLeast int, of func(in any) (home string, wait int, ok bool)) checker.Checker {
	return checker.Func(func(h *history.History) (result history.Result) {
		var tally exempt.Tally
		defer tally.AddTo(&result)
		f := j.facts(h)
		return checker.Calm{
			Class: class, Served: answered, PerMille: perMille, AtLeast: atLeast,
			Within: func(op *history.Op) time.Duration {
				home, wait, ok := of(op.In)
				region, _ := f.served(home, op.Call)
				if !ok || isInvalid(op.In) || tally.Request(op, noPromotion, f.nearPromotion(home, op)) {
					return 0
				}
				return promptWithin + time.Duration(wait)*time.Millisecond + 3*j.way(op.Region, region) + j.confirmation(op)
			},
		}.Check(h)
	})
}

// nearPromotion reports whether a promotion of a keyspace may have delayed a request.
func (f *facts) nearPromotion(home string, op *history.Op) bool {
	return f.changed(home, op.Call-promotionKnown, op.Return+f.MirrorInterval)
}

// confirmation returns the time in which the mirrors confirm the refusal of a send, and 0 for other operations. The
// gateway may need one round trip to find a mirror's leader.
func (j *judge) confirmation(op *history.Op) time.Duration {
	no, _ := op.Out.(q.NotNow)
	if _, refused := op.Out.(q.Refused); !refused && no.Why != q.Unconfirmed || !isSend(op) {
		return 0
	}
	return 2 * j.farthest(op.Region)
}

// traffic judges the number of messages between nodes after recovery.
func (j *judge) traffic(h *history.History) history.Result {
	return checker.Calm{
		Class: "requests", Within: func(*history.Op) time.Duration { return 0 },
		PerSecond: j.perSecond(), PerOperation: perRequest, Each: promoting,
	}.Check(h)
}

// promoting returns the extra messages that a promotion request may cause, and 0 for other requests.
func promoting(op *history.Op) int {
	if _, is := op.In.(q.Promote); is {
		return perPromotion
	}
	return 0
}

func sending(in any) (home string, wait int, ok bool) {
	s, ok := in.(q.Send)
	return s.Home, 0, ok && !apart(s)
}

func (j *judge) polling(in any) (home string, wait int, ok bool) {
	switch in := in.(type) {
	case q.Poll:
		if in.After == 0 { // the leader may have to ask again whether the group has finished the parents
			return in.Home, in.WaitMs + int(j.ShardRetry.Milliseconds()), true
		}
		return in.Home, in.WaitMs, true
	case q.Commit, q.Deliver:
		return keyspaceOf(in), 0, true
	}
	return "", 0, false
}

func joining(in any) (home string, wait int, ok bool) {
	switch in.(type) {
	case q.Join, q.Leave:
		return keyspaceOf(in), 0, true
	}
	return "", 0, false
}

// seldomRefused judges the share of polls and commits that are refused although their group has not changed.
func (j *judge) seldomRefused(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	unchanged, judged := j.unchanged(h, &tally), 0
	var refused []int
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase == history.Recovery && op.Call >= h.Healed+judging.Recovery && unchanged(op) {
			if judged++; op.Outcome != history.OK {
				refused = append(refused, i)
			}
		}
	}
	reason := fmt.Sprintf("after recovery, %d of %d polls and commits failed in consumer groups that were not "+
		"rebalancing", len(refused), judged)
	if checker.BelowShare(judged-len(refused), judged, 950) {
		return history.Refuted(refused[:min(5, len(refused))], "%s, starting with %s; the limit is 5%%", reason, cite(&h.Ops[refused[0]]))
	}
	return judging.Enough(history.Passed("%s", reason), judged, 25, "polls and commits were made in consumer groups "+
		"that were not rebalancing")
}

// unchanged returns a filter for the polls and commits of members whose group has not changed since they last joined. None of
// these should be refused. A new generation starts when a consumer joins, leaves or times out, and when a shard starts or is
// finished. Every other member is then refused once, unless it joins again first. After a promotion, all members must join
// again.
func (j *judge) unchanged(h *history.History, tally *exempt.Tally) func(op *history.Op) bool {
	f := j.facts(h)
	slackOf := j.AssignInterval + 4*j.Tick   // for a change of the group to reach a consumer that joins meanwhile
	silentFor := j.SessionTimeout - 2*j.Tick // after which a consumer may have been removed
	missedBy := j.SessionTimeout + 4*j.Tick  // after which it usually has been
	type group struct{ home, name string }
	changes := map[group][]time.Duration{}
	heard := map[group]map[string]time.Duration{}
	joined := make([]time.Duration, len(h.Ops)) // by poll or commit: when its member last got an assignment
	for _, i := range f.returns() {
		op := &h.Ops[i]
		switch in := op.In.(type) {
		case q.Join:
			g := group{in.Home, in.Group}
			if heard[g] == nil {
				heard[g] = map[string]time.Duration{}
			}
			if last, is := heard[g][in.Member]; !is || op.Return-last > silentFor {
				changes[g] = append(changes[g], last+missedBy, op.Return)
			}
			heard[g][in.Member] = op.Return
		case q.Leave:
			g := group{in.Home, in.Group}
			delete(heard[g], in.Member)
			changes[g] = append(changes[g], op.Return)
		case q.Poll:
			joined[i] = heard[group{in.Home, in.Group}][in.Member]
		case q.Commit:
			joined[i] = heard[group{in.Home, in.Group}][in.Member]
			if end, sealed := f.seals[in.Shard]; sealed && in.Seq >= end.seq {
				changes[group{in.Home, in.Group}] = append(changes[group{in.Home, in.Group}], op.Return)
			}
		}
	}
	for g, members := range heard {
		for _, last := range members {
			changes[g] = append(changes[g], last+missedBy)
		}
	}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(q.Serves); is {
			for _, name := range []string{plainGroup, sinkGroup} {
				g := group{homeOf(b.Shard), name}
				changes[g] = append(changes[g], h.Events[i].At)
			}
		}
	}
	return func(op *history.Op) bool {
		g := group{home: keyspaceOf(op.In)}
		switch in := op.In.(type) {
		case q.Poll:
			g.name = in.Group
		case q.Commit:
			g.name = in.Group
		default:
			return false
		}
		recent := func(at time.Duration) bool { return joined[op.Index]-slackOf < at && at < op.Return+slackOf }
		changed := f.changed(g.home, op.Call-promotionKnown, op.Return) || slices.ContainsFunc(changes[g], recent)
		if changed && f.nearPromotion(g.home, op) {
			return false // judge.prompt counts this request
		}
		return !isInvalid(op.In) && !tally.Request(op, steadyGroup, changed)
	}
}

// medianLag returns the bound on the median lag of a busy keyspace's mirrors: a pull, and half of the wait for the next.
func (b *bounds) medianLag() time.Duration { return b.MirrorRetry - b.MirrorHold + b.MirrorInterval/2 }

// young judges the lag that mirrors report after recovery. A new mirror or leader may not know its lag yet.
func (j *judge) young(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	const busyFrom = 8 // sends per second; the pulls of a quieter keyspace are held for longer
	f := j.facts(h)
	var lags []time.Duration
	sends := map[string][]time.Duration{} // by keyspace
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, is := op.In.(q.Send); is && !overQuota(op) {
			sends[in.Home] = append(sends[in.Home], op.Call)
		}
		s, lag, ok := j.recoveredLag(h, op)
		if !ok {
			continue
		}
		if last := sends[homeOf(s)]; len(last) >= busyFrom && last[len(last)-busyFrom]+time.Second > op.Call {
			lags = append(lags, lag)
		}
		if lag > j.reportedLag() && !tally.Request(op, intactMirror, f.repairing(op, s)) &&
			!tally.Request(op, knownLag, f.stirred(op, j.healthy)) {
			return j.tooLaggy(h, i, s, lag)
		}
	}
	median, above := medianAbove(lags, j.medianLag())
	if above {
		return refute(h, nil, "the median lag in %d reads of mirrors was %s; the limit is %s",
			len(lags), median, j.medianLag()).
			As(anomaly.ReplicaLag)
	}
	r := history.Passed("the median lag of mirrors was %s", judging.Seconds(median))
	return judging.Enough(r, len(lags), 20, "reads of mirrors were made after recovery")
}

// medianAbove returns the median of some samples, and whether they are evidence that the true median is above a limit.
func medianAbove(samples []time.Duration, limit time.Duration) (median time.Duration, above bool) {
	if len(samples) == 0 {
		return 0, false
	}
	slices.Sort(samples)
	within, _ := slices.BinarySearch(samples, limit+1)
	return samples[len(samples)/2], checker.BelowShare(within, len(samples), 500)
}

// stirred reports whether the run started, or a leader or shard changed, during op or within while before it. A mirror may then
// not know its lag yet.
func (f *facts) stirred(op *history.Op, while time.Duration) bool {
	return op.Call < while || slices.ContainsFunc(f.turns, func(e history.Event) bool {
		return op.Call-while <= e.At && e.At <= op.Return
	})
}

// usually is allowed beyond three round trips for the median request of each type.
const usually = 15 * time.Millisecond

// eachKind judges Q27 separately for each request type and gateway. Otherwise clients that try several gateways would hide a
// broken one, and frequent requests would hide rare ones.
func (j *judge) eachKind(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	type kind struct{ node, what string }
	asked := map[kind][]int{}
	slow := map[kind][]int{}
	var kinds []kind
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery || op.Call < h.Healed+judging.Recovery || isInvalid(op.In) {
			continue
		}
		home, wait := op.Region, 0
		switch in := op.In.(type) {
		case q.Send, q.Join, q.Leave, q.Commit, q.Deliver:
			home = keyspaceOf(in)
		case q.Poll:
			home, wait = in.Home, in.WaitMs
		case q.Read, q.Describe:
		case q.Report: // a round trip to the directory's leader, and one to its quorum
			wait = int(2 * j.roundTrip.Milliseconds())
		default:
			continue
		}
		region, since := f.served(home, op.Call)
		if tally.Request(op, noPromotion, since > 0 && op.Call-since < promotionKnown) {
			continue
		}
		k := kind{op.Node, typeName(op.In) + " requests"}
		if region != op.Region {
			k.what += " for region " + region
		}
		if asked[k] == nil {
			kinds = append(kinds, k)
		}
		asked[k] = append(asked[k], i)
		if !answered(op) || op.Return-op.Call > usually+time.Duration(wait)*time.Millisecond+3*j.way(op.Region, region) {
			slow[k] = append(slow[k], i)
		}
	}
	judged := 0
	for _, k := range kinds {
		n := len(asked[k])
		if !checker.BelowShare(0, n, 500) {
			continue // so few requests cannot show a slow median
		}
		if judged++; checker.BelowShare(n-len(slow[k]), n, 500) {
			return history.Refuted(slow[k][:min(5, len(slow[k]))], "gateway %s was late with %d of %d %s, more than %s after the last fault",
				k.node, len(slow[k]), n, k.what, judging.Limit(judging.Recovery))
		}
	}
	r := history.Passed("the median latency was within its limit for %s of gateway and request type",
		plural.Count(judged, "combination"))
	return judging.Enough(r, judged, 1, "gateways got enough requests of one type after recovery")
}
