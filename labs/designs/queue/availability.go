package queue

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	q "faultlab/nodes/designs/queue"
)

// splitWithin is the longest time for which a split or merge may keep a key from being served.
const splitWithin = 2 * time.Second

// availability returns A1 to A7.
func (j *judge) availability() []labs.Guarantee {
	requests := func(name string, atLeast int, of func(*history.Op) bool, rules ...exempt.Rule) standard.Requests {
		return standard.Requests{
			Name: name, Of: standard.Matching(of), Served: worked, Writes: writeKinds, AtLeast: atLeast,
			Exempt: append(rules, j.withoutWork()),
		}
	}
	oneDown := standard.OneNodeDown(j.topology,
		requests("requests to keyspaces not changing region", 200, daily,
			j.rule(noPromotion, (*facts).changesHands), j.rule(inOrder, (*facts).delayedBetweenRegions)))
	outside := standard.RegionCut(j.topology, "A2", "available-outside-cut",
		"99% of the other regions' requests to their own keyspaces are served, with no gap over 2 s.",
		requests("local requests outside the isolated region", 50, local, j.servedElsewhere()), standard.Outside)
	inside := standard.RegionCut(j.topology, "A3", "available-inside-cut",
		"99% of its clients' requests to its own keyspace are served, with no gap over 2 s, until another region "+
			"takes over.",
		requests("local requests inside the isolated region", 20, local, j.servedElsewhere(),
			j.rule(knowsPromotions, func(f *facts, op *history.Op) bool { return !f.knows(op.Region, op.Region, op.Call) }),
		), standard.Inside)
	across := standard.RegionCut(j.topology, "A4", "refused-across-cut",
		"no send is acknowledged if the client and the serving "+
			"region are on opposite sides of the partition.",
		requests("sends across the partition", 5, isSend), j.crossesCut)
	across.Refuse = true
	across.Except = []standard.ScopedRule{{Assumption: noPromotion, Broken: j.serverUnsettled}}
	mirrors := standard.RegionCut(j.topology, "A5", "stale-reads-in-cut",
		"every region serves 99% of reads from its mirrors of other regions' shards, with no gap over 2 s.",
		requests("reads of mirrors", 5, func(op *history.Op) bool {
			in, ok := op.In.(q.Read)
			return ok && in.Shard.Home() != op.Region && !glimpse(in)
		}), nil)
	return []labs.Guarantee{
		oneDown.Guarantee(), unpromoted(outside), j.unlessTaken(unpromoted(inside)), unpromoted(across), mirrors.Guarantee(),
		{
			ID: "A6", Name: "available-while-splitting", Class: labs.ClassLiveness,
			Statement: statement("While shards are split or merged, 95%% of local sends are served, "+
				"and no key goes unserved for more than %s.", splitWithin),
			Assumptions: append(standard.Outage{}.Guarantee().Assumptions, servedAtHome, hasWork),
			Exercised:   splits, Checker: checker.Func(j.whileSplitting),
		},
		j.progress(),
	}
}

// unpromoted returns an outage as a guarantee, without the time in which the nemesis requests a promotion. Such a request
// stops the sends to a keyspace even if the cut keeps the promotion from completing.
func unpromoted(o standard.Outage) labs.Guarantee {
	o.Unless = append(o.Unless, standard.FaultRule{
		Assumption: noPromotionRequest,
		Broken:     func(_ *history.History, f checker.Faults) bool { return slices.ContainsFunc(f.All(), promotes) },
	})
	return o.Guarantee()
}

func promotes(w history.Window) bool { return w.Kind == "ops" && w.Form == "promote" }

func reshards(w history.Window) bool {
	return w.Kind == "ops" && (w.Form == "split" || w.Form == "merge")
}

// crossesCut reports whether a cut separates the client of a send from the region that serves its keyspace.
func (j *judge) crossesCut(h *history.History, op *history.Op, cut string, faults checker.Faults) bool {
	region, _ := j.serverInCut(h, op, cut, faults)
	return (region == cut) != (op.Region == cut)
}

func (j *judge) serverUnsettled(h *history.History, op *history.Op, cut string, faults checker.Faults) bool {
	_, settled := j.serverInCut(h, op, cut, faults)
	return !settled
}

// serverInCut returns the region that serves the keyspace of a send during a cut. settled is false around a promotion.
func (j *judge) serverInCut(h *history.History, op *history.Op, cut string, faults checker.Faults) (region string, settled bool) {
	f, home := j.facts(h), keyspaceOf(op.In)
	from, to := op.Call, op.Return
	if op.Region == cut { // that region learns of no promotion during the cut
		from = labs.Harmful(faults.Active)[0].Start
		to = from
	}
	region, since := f.served(home, from)
	return region, region != "" && from-since > promotionKnown && !f.changed(home, from, to)
}

func isSend(op *history.Op) bool {
	_, is := op.In.(q.Send)
	return is
}

// daily reports whether an operation is an ordinary request of a producer or consumer.
func daily(op *history.Op) bool {
	switch in := op.In.(type) {
	case q.Send:
		return !apart(in) && !isInvalid(in)
	case q.Join, q.Leave, q.Poll, q.Commit, q.Deliver, q.Read, q.Describe:
		return !isInvalid(in) && !glimpse(in) && !isEarly(in)
	}
	return false
}

// answered reports whether a request succeeded, or was rejected for a reason that the client caused.
func answered(op *history.Op) bool {
	_, refused := op.Out.(q.Refused)
	no, _ := op.Out.(q.NotNow)
	return op.Outcome == history.OK || refused || no.Why == q.TooOld || no.Why == q.Unconfirmed
}

// keyspaceOf returns the keyspace of a producer's or consumer's request, and "" for other requests.
func keyspaceOf(in any) string {
	switch in := in.(type) {
	case q.Send:
		return in.Home
	case q.Join:
		return in.Home
	case q.Leave:
		return in.Home
	case q.Poll:
		return in.Home
	case q.Commit:
		return in.Home
	case q.Deliver:
		return in.Home
	}
	return ""
}

// local reports whether an operation is an ordinary request for the keyspace of its client's region.
func local(op *history.Op) bool { return keyspaceOf(op.In) == op.Region && daily(op) }

// atHome reports whether an operation is for the keyspace of its client's region, at a time when that region serves it.
func (f *facts) atHome(op *history.Op) bool {
	home := keyspaceOf(op.In)
	region, _ := f.served(home, op.Call)
	return local(op) && region == home && !f.changed(home, op.Call-promotionKnown, op.Return)
}

// changesHands reports whether an operation's keyspace is frozen for a promotion, or has just been promoted.
func (f *facts) changesHands(op *history.Op) bool {
	return f.changed(subjectOf(op.In), op.Call-time.Second, op.Return+f.PromotionTimeout)
}

// delayedBetweenRegions reports whether a request to another region timed out while messages between the two regions were
// reordered. Reordering delays a message by up to ten times its latency.
func (f *facts) delayedBetweenRegions(op *history.Op) bool {
	home := keyspaceOf(op.In)
	if op.Out != nil || home == "" {
		return false
	}
	region, _ := f.served(home, op.Call)
	onPath := func(client, server string) bool {
		// Without events, the region that took over a keyspace may be unknown.
		return labs.RegionOf(client) == op.Region && (region == "" || labs.RegionOf(server) == region)
	}
	return judging.ReorderedOn(f.h, op.Call, op.Return, func(l history.Link) bool {
		return isFar(l) && (onPath(l.From, l.To) || onPath(l.To, l.From))
	})
}

// subjectOf is like keyspaceOf, but also covers the requests that any region serves from its mirrors.
func subjectOf(in any) string {
	switch in := in.(type) {
	case q.Read:
		return homeOf(in.Shard)
	case q.Describe:
		return in.Home
	}
	return keyspaceOf(in)
}

// unlessTaken makes A3 not judged if it lacks samples because the region that was cut off had lost its keyspace.
func (j *judge) unlessTaken(g labs.Guarantee) labs.Guarantee {
	inner := g.Checker
	g.Checker = checker.Func(func(h *history.History) history.Result {
		r := inner.Check(h)
		for _, w := range h.Windows {
			home, isCut := labs.CutOff(h.Members, w)
			if r.Verdict != history.Undetermined || !r.Chance || !isCut {
				continue
			}
			f := j.facts(h)
			if region, _ := f.served(home, w.End); region != home || f.changed(home, w.Start-promotionKnown, w.End) {
				return history.Skipped("region %s did not serve its keyspace for long enough while it was cut off", home)
			}
		}
		return r
	})
	return g
}

// splits explains why a schedule does not exercise A6, or returns "". Automatic splits seldom happen while no fault is active.
func splits(s nemesis.Schedule) string {
	if len(s) == 0 || slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Is("ops:split") || f.Is("ops:merge") }) {
		return ""
	}
	return "this run has faults, and none of them splits or merges a shard"
}

// whileSplitting judges A6 at the times at which clients saw splits and merges. The exact times in events can add a failure,
// but do not decide whether the run exercises the guarantee.
func (j *judge) whileSplitting(h *history.History) history.Result {
	f := j.facts(h)
	if exact := f.afterSeals(f.seals); exact.Verdict == history.Fail || len(h.Events) == 0 {
		return exact
	}
	seen := &facts{h: h, returns: f.returns, promotions: map[string][]promotion{}, seals: map[q.Shard]seal{}}
	seen.infer()
	return f.afterSeals(seen.seals)
}

// afterSeals judges the local sends in the time after each seal.
func (f *facts) afterSeals(seals map[q.Shard]seal) history.Result {
	h := f.lenient
	if len(seals) == 0 {
		return judging.Missing(h, "no shard was split or merged")
	}
	const split = "split or merge"
	with := *h
	with.Windows = slices.DeleteFunc(slices.Clone(h.Windows), reshards)
	for _, s := range slices.SortedFunc(maps.Keys(seals), compareShards) {
		at := seals[s].at
		with.Windows = append(with.Windows, history.Window{Kind: split, Start: at - splitWithin/10, End: at + splitWithin, Took: true})
	}
	return standard.Outage{
		Requests: standard.Requests{
			Name: "local sends during splits and merges", Served: worked, Writes: writeKinds, AtLeast: 30,
			Of: standard.Matching(func(op *history.Op) bool { return isSend(op) && local(op) }),
			Exempt: exempt.Rules{
				{Assumption: servedAtHome, Broken: func(_ *history.History, op *history.Op) bool { return !f.atHome(op) }},
				{Assumption: hasWork, Broken: func(_ *history.History, op *history.Op) bool { return !f.owed(op) }},
			},
		},
		Scope: func(_ *history.History, f checker.Faults) (string, bool) {
			isFault := func(w history.Window) bool { return w.Kind != split }
			return "", !f.None() && !slices.ContainsFunc(f.Active, isFault) && !slices.ContainsFunc(f.Recent, isFault)
		},
		Per:      func(op *history.Op) string { return "key " + op.In.(q.Send).Key },
		PerMille: 950, Gap: splitWithin, Least: 2 * time.Second,
	}.Check(&with)
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case q.Send, q.Commit:
		return daily(&history.Op{In: request})
	}
	return false
})
