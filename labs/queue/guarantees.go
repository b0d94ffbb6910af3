package queue

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

const (
	electedWithin = 3 * time.Second // T_elect: after a fault the groups it touched have leaders again
	splitWithin   = 2 * time.Second // T_split: no key is refused for longer while its shard is split or merged
	takenWithin   = 3 * time.Second // T_rto: from a promotion that is decided to sends that are taken
	restoreWithin = 10 * time.Second
	cutAtLeast    = 3 * time.Second       // so much of a run must have a region cut off and nothing else wrong
	slackLocal    = 20 * time.Millisecond // what a send at home may take longer when links between regions are harmed
)

// everything is the faults that no promise of safety excludes.
var everything = []string{"partition", "partition:region", "kill", "power-loss", "pause", "slow", "reorder", "loss", "lost-reply", "clock",
	"duplicate", "corrupt", "clog", "restart-all", "wipe", "disk", "ops", "ops:promote", "upgrade", "client-crash", "duplicate-submit"}

func guarantees(t nodes.Topology) []labs.Guarantee {
	layout := q.NewLayout(t)
	j := &judge{
		topology: t, regions: t.Regions(), members: len(t.Members),
		voters: func(group string) []nodes.ID { return layout.Group(group).Voters },
	}
	check := func(f func(h *history.History) history.Result) checker.Checker { return checker.Func(f) }
	return []labs.Guarantee{
		{
			ID: "Q1", Name: "durable-ack",
			Statement: "Every record that was acknowledged on the canonical lineage has been polled by the end, at its place.",
			Under:     everything,
			Checker:   j.without("", "all of %d acknowledged records were polled, at their places", checker.LostWrite, checker.Unseen),
		}, {
			ID: "Q2", Name: "position-agreement",
			Statement: "A place (range, epoch, sequence number) is that of one record, for all senders, readers and regions, for ever.",
			Under:     everything,
			Checker:   check(j.agreement),
		}, {
			ID: "Q3", Name: "dense-monotone-seq",
			Statement: "The places of a shard are 1, 2, 3 and so on: whoever reads on from one is shown the next, with none left out and none before it.",
			Under:     everything,
			Checker:   checker.All{check(j.dense), j.without("", "no poll of %d records left one out or went back", checker.PollBackIn, checker.PollSkipIn)},
		}, {
			ID: "Q4", Name: "real-time-fifo-per-key",
			Statement: "If a send was acknowledged before another to the same key was called, it stands before it on the canonical lineage.",
			Under:     everything,
			Checker:   check(j.fifo),
		}, {
			ID: "Q5", Name: "producer-order-and-dedup",
			Statement: "One producer's records stand in the order of their numbers, in each shard and along the lineage of each key, each at one place, however often it was asked for within the last 64 numbers of its producer, and those of one send together.",
			Under:     everything,
			Checker:   checker.All{check(j.producerOrder), j.without("", "each of %d records stands at one place", checker.DuplicateValue, checker.InconsistentOffsets)},
		}, {
			ID: "Q6", Name: "no-phantom",
			Statement: "Only what was sent is polled, after it was sent, and nothing that was refused.",
			Under:     everything,
			Checker: checker.NonVacuous{
				Checker: j.without("", "all of %d records had been sent before they were polled, and none of them was refused", checker.AbortedRead, checker.PhantomRead, checker.FutureRead),
				Needs: []checker.Need{checker.Ops("sends that were refused", func(op *history.Op) bool {
					_, send := op.In.(q.Send)
					return send && op.Outcome == history.Failed
				}, 1)},
			},
		}, {
			ID: "Q7", Name: "at-least-once",
			Statement: "When a group's commit of a place is acknowledged, all records up to there had been delivered to the group before; no cursor shows more than was committed; in the end all that was acknowledged has been delivered to each group; and when nothing is wrong, who joins reads on from where the group was 3 s before, and all regions know that place.",
			Under:     everything,
			Checker: checker.All{
				j.without(plainGroup, "group "+plainGroup+" got all of %d acknowledged records, and none after it had committed it", checker.CommitAhead, checker.LostWrite, checker.Unseen),
				j.without(sinkGroup, "group "+sinkGroup+" got all of %d", checker.CommitAhead, checker.LostWrite, checker.Unseen),
				check(j.cursors), check(j.resumed),
			},
		}, {
			ID: "Q8", Name: "cursor-fencing",
			Statement: "Between promotions a group's cursor in a shard never goes back, and once a member has read or committed under a generation no other one does under an older one, nor under the same.",
			Under:     everything,
			Checker:   checker.All{check(j.fencing), checker.Monotonic{View: j.forward, AtLeast: 50}},
		}, {
			ID: "Q9", Name: "split-safety",
			Statement: "A shard that is split or merged ends at one place: nothing is acknowledged or shown beyond, no child is served before, and no child is delivered to a group before the group has committed all of the parents.",
			Under:     everything,
			Checker:   checker.All{check(j.opened), check(j.sealed)},
		}, {
			ID: "Q10", Name: "no-remote-dependency",
			Statement: "While links between regions are cut or slow, 95 % of the sends inside a region take no more than 20 ms longer than in calm, and so do those of other clients when clients have crashed or hang.",
			Under:     everything, Exercised: harmsFarLinks,
			Checker: checker.All{
				j.latency("sends inside a region with links between regions harmed", onlyFarLinks),
				j.latency("sends inside a region while other clients are gone", onlyClients),
			},
		}, {
			ID: "Q11", Name: "mirror-is-a-prefix",
			Statement: "At every moment each region's copy of a shard is a prefix of it: the same sum at the same place, and nothing to repair.",
			Under:     everything,
			Checker:   checker.All{checker.Digests{View: prefixView}, check(j.repaired)},
		}, {
			ID: "Q12", Name: "bounded-lag",
			Statement: "After 5 s in which nothing was wrong a copy holds all that was acknowledged more than 2 s and a round trip ago; and always what its label says it does (clocks that were harmed apart), without which nothing of a copy is shown in calm.",
			Under:     everything,
			Checker:   check(j.lag),
		}, {
			ID: "Q13", Name: "fenced-promotion",
			Statement: "All nodes say the same of a promotion, once; one that has learnt of it acknowledges nothing more under an older generation; all that was acknowledged beyond the declared places is in a report.",
			Under:     everything,
			Checker:   check(j.fenced),
		}, {
			ID: "Q14", Name: "reconciliation-conserves",
			Statement: "In the end all that was acknowledged is in the log or in a report, and in both only where the report says so; asking for a report again changes nothing; all regions have all shards, with the same sums.",
			Under:     everything,
			Checker:   checker.All{check(j.conserved), check(j.everywhere), check(j.alike)},
		}, {
			ID: "Q15", Name: "effective-once",
			Statement: "At the idempotent sink each acknowledged record takes effect exactly once, though deliveries are repeated, and as many are said to as do.",
			Under:     everything,
			Checker:   checker.All{check(j.once), check(j.counted)},
		}, {
			ID: "Q16", Name: "refused-with-cause", Since: 1,
			Statement: "A send is refused only if its producer had gone past its numbers, and a poll only if its group has a newer generation.",
			Under:     everything,
			Checker:   check(j.caused),
		}, {
			ID: "Q17", Name: "prompt-in-calm", Since: 1, Timed: true,
			Statement: "Once nothing has been wrong for 10 s, 99 % of the sends, and of the polls, commits and deliveries, and 96 % of the joins are answered within 40 ms beyond three round trips to the region that serves the keyspace (the first polls of a shard within 200 ms more), and members send each other no more than 1,500 messages a second and 9 for each request, or 400 for one to promote; no more than 5 % of the polls and commits are refused, but for members in whose group somebody came or went, or a shard began or ended, since they last joined; and half of the copies are no older than 0.6 s.",
			Under:     everything, Inside: true,
			Checker: checker.All{
				j.prompt("sends", 990, 50, sending),
				j.prompt("polls, commits and deliveries", 990, 50, polling),
				j.prompt("joins", 960, 20, joining),
				judging.Supplementary(check(func(h *history.History) history.Result {
					return checker.Calm{Class: "polls and commits, by members in whose groups nothing had changed", PerMille: 950, AtLeast: 25, Within: j.polls(h)}.Check(h)
				})),
				judging.Supplementary(check(j.young)),
			},
		}, {
			ID: "Q18", Name: "answer-to-its-question", Since: 1,
			Statement: "Each answer is of the kind that was asked for, and about the keyspace, the shard and the places that were; more is said to follow only where more does; and what cannot be is not said to be done.",
			Under:     everything,
			Checker:   check(j.fits),
		}, {
			ID: "Q19", Name: "bounded-retention", Since: 1,
			Statement: "A record is kept for 25 s; 37 s after it was acknowledged, and 7 s more for each change of its group's leader, it is gone, if all groups had committed it for 10 s. Time in which something was wrong does not count.",
			Under:     everything, Inside: true,
			Checker: check(j.kept),
		}, {
			ID: "Q20", Name: "done-in-calm", Since: 1,
			Statement: "What an administrator asks for in calm is done within 5 s: a split, a merge, a promotion, a snapshot, copies compared, a tail sent again; and what is said to be merged, or sent again, is.",
			Under:     everything, Inside: true,
			Checker: checker.All{check(j.done), check(j.united), check(j.resent)},
		}, {
			ID: "Q21", Name: "split-with-cause", Since: 1,
			Statement: "Unasked, a shard is split only when much is sent to it and merged only when little is; and two parts of what was one shard at first are merged once both have had little to do for 13.5 s.",
			Under:     everything, Inside: true,
			Checker: check(j.balanced),
		}, {
			ID: "Q22", Name: "same-state", Since: 2,
			Statement: "All members of a group that have applied as many entries have the same state, whether they went through all of them or began with a snapshot; and each takes a snapshot within 1 s of being asked to in calm.",
			Under:     everything, Inside: true,
			Checker: checker.All{checker.Digests{View: states, AtLeast: 10}, check(j.snapshots)},
		}, {
			ID: "Q23", Name: "shared-evenly", Since: 2,
			Statement: "Under one generation each shard is for one member of a group to read, and no member has two more of them than another; who is alone has all; and a member that left in calm is none 1 s later, unless a leader of the region changed just then.",
			Under:     everything, Inside: true,
			Checker: check(j.shared),
		}, {
			ID: "Q24", Name: "polls-wait", Since: 2, Timed: true,
			Statement: "In calm a poll that is to wait does so until there is something, or its time is over; half of them are answered within 15 ms of the acknowledgement.",
			Under:     everything,
			Checker:   check(j.waited),
		}, {
			ID: "Q25", Name: "remembers-sends", Since: 2,
			Statement: "Who asks again for any of a producer's last 64 sends is told the place that it has.",
			Under:     everything,
			Checker:   check(j.recalled),
		}, {
			ID: "Q26", Name: "planned-promotion", Since: 2,
			Statement: "A promotion in calm loses nothing that was acknowledged; and one to a region that has all of the last lineage goes on from there.",
			Under:     everything, Inside: true,
			Checker: check(j.planned),
		}, {
			ID: "Q27", Name: "each-gateway-serves", Since: 2, Timed: true,
			Statement: "Once nothing has been wrong for 10 s, each gateway answers each kind of request, alone, and half of them within 15 ms beyond three round trips to the region that serves the keyspace; from 7 s on it says something to each, but to a poll during which a group changes its leader twice.",
			Under:     everything, Inside: true,
			Checker: checker.All{check(j.eachKind), check(j.heard)},
		}, {
			ID: "Q28", Name: "changes-hands-at-once", Since: 2, Timed: true,
			Statement: "In calm the child of a shard is served within 50 ms of its end, a keyspace is promoted within 2 s of being asked for, and each of its shards served within 30 ms of when its region knows; and nobody takes over a leadership unasked.",
			Under:     everything, Inside: true,
			Checker: check(j.changes),
		}, {
			ID: "Q29", Name: "drops-what-is-old", Since: 2,
			Statement: "In the end no shard holds a record that is 35 s old by the clock of its group, if all groups had committed it for 10 s; that clock is no more than 7 s behind for each leader that the group had; and copies hold no more than 3 s longer what their origin has dropped.",
			Under:     everything, Inside: true,
			Checker: check(j.dropped),
		}, {
			ID: "Q30", Name: "one-leader-a-term", Since: 3,
			Statement: "A group has one leader in a term, and no member leads it in a term that is not above all in which it did before.",
			Under:     everything, Inside: true,
			Checker: check(labs.OneLeader),
		}, {
			ID: "Q31", Name: "votes-are-kept", Since: 3,
			Statement: "A member that has lost its disk has no vote in its groups until it has caught up; one that only died, or lost power, keeps it.",
			Under:     everything, Inside: true,
			Checker: check(func(h *history.History) history.Result {
				var groups []string
				for _, g := range layout.Groups {
					groups = append(groups, g.Name)
				}
				return labs.KeepsVotes(h, groups, j.voters, func(*history.Op, nodes.ID) bool { return false })
			}),
		}, {
			ID: "Q32", Name: "members-keep-up", Since: 3, Timed: true,
			Statement: "When nothing has been wrong for 10 s, all members of a group have done an entry 250 ms after the first of them; and no member keeps more than 2,000 entries of its log for a second, or 500 and two thirds of all that there were.",
			Under:     everything, Inside: true,
			Checker: check(j.abreast),
		}, {
			ID: "Q33", Name: "undone-is-undone", Since: 3,
			Statement: "A send that one gateway was asked for, once, and said to be not done now, is not done later either.",
			Under:     everything,
			Checker:   check(j.undone),
		}, {
			ID: "Q34", Name: "leaders-are-followed", Since: 3, Timed: true,
			Statement: "Half of the groups that lose their leader have another one within 1.2 s; and in calm no copy is older than 2.2 s by its label, but in the 2 s after a shard or a group changed hands.",
			Under:     everything, Inside: true,
			Checker: check(j.followed),
		}, {
			ID: "Q35", Name: "sends-stay-whole", Since: 4,
			Statement: "What was sent together is copied together: no copy ends within a send, and no promotion declares an end within one.",
			Under:     everything,
			Checker:   check(j.torn),
		}, {
			ID: "Q36", Name: "says-that-it-cannot", Since: 4, Timed: true,
			Statement: "A gateway that is up answers a read within 1 s, be it that it cannot, though it does not reach other members; and when nothing is wrong it says of what cannot be that it cannot within 40 ms beyond three round trips, and eight more to the region that serves for a poll or a commit.",
			Under:     everything,
			Checker:   check(j.says),
		}, {
			ID: "Q37", Name: "takeover-waits", Since: 4, Timed: true,
			Statement: "Who is to take over waits for the region that serves: a promotion that comes within 1.4 s of being asked for leaves nothing behind that was acknowledged; and one comes within 3 s where that region is cut off.",
			Under:     everything, Inside: true,
			Checker: check(j.patient),
		}, {
			ID: "Q38", Name: "halves-apart", Since: 4,
			Statement: "Keys are spread over the shards. A shard is split in the middle, of itself or of the range that was asked for; and when nothing is wrong its halves are served by two groups, unless all others serve more shards of the keyspace than the one that had it.",
			Under:     everything, Inside: true,
			Checker: check(j.halved),
		}, {
			ID: "A1", Name: "available-one-node-down",
			Statement: "While no more than one node is down, frozen or cut off, 99 % of all requests of producers and consumers are answered from T_elect (3 s) on, with no gap over 2 s; but for those about a keyspace that changes hands just then.",
			Under:     everything, Exercised: labs.DownsOne,
			Checker: check(func(h *history.History) history.Result {
				f := j.facts(h)
				return checker.Availability{
					Class:  "requests with one node down at most",
					When:   func(f checker.Faults) bool { return labs.OneDown(j.members, f.All()) },
					During: judging.NodeDown,
					Of:     func(op *history.Op, _ checker.Faults) bool { return daily(op) && !f.changesHands(op) },
					Served: answered, Writes: writeKinds, Settle: electedWithin, AtLeast: 200,
				}.Check(h)
			}),
		}, {
			ID: "A2", Name: "available-outside-cut",
			Statement: "While one region is cut off, 99 % of what clients of the other regions ask of the keyspaces that their own regions serve succeeds, with no gap over 2 s.",
			Under:     everything, Exercised: labs.CutsRegion,
			Checker: j.available("requests at home, outside the cut region", 50, func(f *facts, op *history.Op, cut string) bool {
				return op.Region != cut && f.atHome(op)
			}),
		}, {
			ID: "A3", Name: "available-inside-cut",
			Statement: "While one region is cut off, 99 % of what its own clients ask of the keyspace that it serves succeeds, with no gap over 2 s.",
			Under:     everything, Exercised: labs.CutsRegion,
			Checker: j.unlessTaken(j.available("requests at home, inside the cut region", 20, func(f *facts, op *history.Op, cut string) bool {
				return op.Region == cut && f.atHome(op) && f.knows(cut, cut, op.Call) // the word that it serves may have come too late
			})),
		}, {
			ID: "A4", Name: "refused-across-cut",
			Statement: "While one region is cut off, no send across the cut is acknowledged.",
			Under:     everything, Exercised: labs.CutsRegion,
			Checker: check(func(h *history.History) history.Result {
				f := j.facts(h)
				return checker.Availability{
					Class: "sends across the cut", When: oneRegionCut,
					Of: func(op *history.Op, faults checker.Faults) bool {
						cut, _ := labs.OneRegionCut(faults)
						in, ok := op.In.(q.Send)
						if !ok {
							return false
						}
						at := op.Call
						if op.Region == cut { // nobody there learns of promotions
							at = faults.Active[0].Start
						}
						region, since := f.served(in.Home, at)
						next, _ := f.served(in.Home, max(at, op.Return))
						return at-since > electedWithin && (op.Region == cut || next == region) && (region == cut) != (op.Region == cut)
					},
					Refuse: true, AtLeast: 5, Least: cutAtLeast,
				}.Check(h)
			}),
		}, {
			ID: "A5", Name: "stale-reads-in-cut",
			Statement: "While one region is cut off, 99 % of the reads of copies succeed everywhere, with no gap over 2 s.",
			Under:     everything, Exercised: labs.CutsRegion,
			Checker: j.available("reads of copies", 5, func(_ *facts, op *history.Op, _ string) bool {
				in, ok := op.In.(q.Read)
				return ok && in.Shard.Home() != op.Region && !glimpse(in)
			}),
		}, {
			ID: "A6", Name: "available-while-splitting",
			Statement: "While shards are split or merged, unasked or by an administrator, 95 % of the sends at home succeed, and none of their keys is without a success for longer than T_split (2 s).",
			Under:     everything, Exercised: splits,
			Checker: check(j.whileSplitting),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal every keyspace takes sends from clients of every region, and each quarter of it from those of its own; from then on 99 % of all requests of producers and consumers are answered; in the end both groups have committed all that there is, and every node votes again where it did." + judging.WritesAgain,
			Under:     everything,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests", Of: daily,
				Pairs: sendPairs, Expect: allPairs(t), Each: keyOf,
				Served: answered, Within: restoreWithin,
				Unfinished: func(h *history.History) []string {
					return slices.Concat(labs.Vacant(h, j.voters), j.unowned(h), j.undrained(h))
				},
			},
		}, {
			ID: "R2", Name: "takes-over",
			Statement: "From a promotion on, if nothing but cuts between regions is wrong, sends by clients of the region that takes over, and of each other that reaches it, are acknowledged within T_rto (3 s).",
			Under:     everything,
			Checker:   check(j.takesOver),
		},
	}
}

// daily says that an operation is the daily work of producers and consumers, and no administrator's.
func daily(op *history.Op) bool {
	switch in := op.In.(type) {
	case q.Send:
		return !apart(in) && !senseless(in)
	case q.Join, q.Leave, q.Poll, q.Commit, q.Deliver, q.Read, q.Describe:
		return !senseless(in) && !glimpse(in)
	}
	return false
}

// answered says that a client got what it asked for, or a refusal that is its own doing.
func answered(op *history.Op) bool {
	_, refused := op.Out.(q.Refused)
	return op.Outcome == history.OK || refused || op.Out == any(q.NotNow{Why: q.TooOld})
}

// oneRegionCut says that one region is cut off and nothing else is wrong, nor was a while ago.
func oneRegionCut(f checker.Faults) bool {
	_, ok := labs.OneRegionCut(f)
	return ok
}

// keyspace returns the keyspace that an operation of a producer or consumer is about, "" if it is none.
func keyspace(op *history.Op) string { return keyspaceOf(op.In) }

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

// atHome says that an operation is about the keyspace of its client's region, and that this region serves it, and has
// for a while.
func (f *facts) atHome(op *history.Op) bool {
	home := keyspace(op)
	region, since := f.served(home, op.Call)
	next, _ := f.served(home, op.Return)
	return daily(op) && home == op.Region && region == home && next == home && (since == 0 || op.Call-since > electedWithin)
}

// changesHands says that the keyspace which an operation is about holds still for a promotion, or has just been promoted.
func (f *facts) changesHands(op *history.Op) bool {
	home := keyspace(op)
	switch in := op.In.(type) {
	case q.Read:
		home = homeOf(in.Shard)
	case q.Describe:
		home = in.Home
	}
	return f.changed(home, op.Call-time.Second, op.Return+waitsLeast)
}

// available judges AVAIL while one region is cut off.
func (j *judge) available(class string, atLeast int, of func(f *facts, op *history.Op, cut string) bool) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		f := j.facts(h)
		return checker.Availability{
			Class: class, When: oneRegionCut,
			Of: func(op *history.Op, faults checker.Faults) bool {
				cut, _ := labs.OneRegionCut(faults)
				return of(f, op, cut)
			},
			Served: answered, Writes: writeKinds, AtLeast: atLeast, Least: cutAtLeast,
		}.Check(h)
	})
}

// unlessTaken makes a run one that does not judge where too little was asked at home, since a region that was cut off had lost its
// keyspace.
func (j *judge) unlessTaken(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		for _, w := range h.Windows {
			if r.Verdict != history.Undetermined || !r.Chance || !labs.IsRegionCut(w) {
				continue
			}
			home := labs.RegionOf(w.Nodes[0])
			if region, since := j.facts(h).served(home, w.End); region != home || since > 0 && since > w.Start-electedWithin {
				return history.Skipped("region %s was cut off, and had lost its keyspace, or only just got it back", home)
			}
		}
		return r
	})
}

// latency judges that sends inside a region are as fast as in calm.
func (j *judge) latency(class string, when func(w history.Window) bool) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		f := j.facts(h)
		return checker.Latency{
			Class: class,
			When: func(f checker.Faults) bool {
				return len(f.Active) > 0 && !slices.ContainsFunc(f.All(), func(w history.Window) bool { return !when(w) })
			},
			Of: func(op *history.Op, _ checker.Faults) bool {
				_, ok := op.In.(q.Send)
				return ok && f.atHome(op)
			},
			PerMille: 950, Slack: slackLocal, Least: cutAtLeast, AtLeast: 30,
		}.Check(h)
	})
}

// onlyFarLinks says that a window harms links between regions, and nothing else.
func onlyFarLinks(w history.Window) bool {
	near := func(l history.Link) bool {
		return ofClients(l) || labs.RegionOf(l.From) == labs.RegionOf(l.To)
	}
	return (w.Kind == "partition" || w.Kind == "slow") && len(w.Down) == 0 && len(w.Cuts)+len(w.Hurts) > 0 &&
		!slices.ContainsFunc(w.Cuts, near) && !slices.ContainsFunc(w.Hurts, near)
}

// onlyClients says that a window takes some of the clients, and nothing else.
func onlyClients(w history.Window) bool { return w.Kind == "client-crash" && w.Form != "all" }

func harmsFarLinks(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool {
		return f.Is("partition:region") || f.Is("slow:region") || f.Kind == "client-crash" && f.Form != "all" || (f.Kind == "partition" || f.Kind == "slow") && len(f.Links) > 0 && !slices.ContainsFunc(f.Links, func(l nodes.Link) bool {
			return l.From == nodes.Clients || l.To == nodes.Clients || labs.RegionOf(string(l.From)) == labs.RegionOf(string(l.To))
		})
	}) {
		return ""
	}
	return "no fault of this run harms links between regions alone, or clients"
}

// splits says why a schedule leaves little time in which shards are split and nothing is wrong, "" if it may: it splits or
// merges some, or does nothing. Those that are split by load begin early, and are seldom alone.
func splits(s nemesis.Schedule) string {
	if len(s) == 0 || slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Is("ops:split") || f.Is("ops:merge") }) {
		return ""
	}
	return "nothing in this run splits or merges shards but load, and that while other things are wrong"
}

// whileSplitting judges AVAIL in the time after each seal by a split or merge, whoever asked for it.
func (j *judge) whileSplitting(h *history.History) history.Result {
	f := j.facts(h)
	if len(f.seals) == 0 {
		return judging.Missing(h, "no shard was split or merged")
	}
	const split = "split or merge"
	with := *h
	with.Windows = slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool {
		return w.Kind == "ops" && (w.Form == "split" || w.Form == "merge")
	})
	for _, s := range slices.SortedFunc(maps.Keys(f.seals), compareShards) {
		at := f.seals[s].at
		with.Windows = append(with.Windows, history.Window{Kind: split, Start: at - splitWithin/10, End: at + splitWithin, Took: true})
	}
	return checker.Availability{
		Class: "sends at home while shards are split or merged",
		When: func(f checker.Faults) bool {
			return len(f.All()) > 0 && !slices.ContainsFunc(f.All(), func(w history.Window) bool { return w.Kind != split })
		},
		Of: func(op *history.Op, _ checker.Faults) bool {
			_, ok := op.In.(q.Send)
			return ok && f.atHome(op)
		},
		Served: answered, Writes: writeKinds, Per: func(op *history.Op) string { return "key " + op.In.(q.Send).Key },
		PerMille: 950, Gap: splitWithin, Least: 2 * time.Second, AtLeast: 30,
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
