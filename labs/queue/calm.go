package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
)

// This file judges what clients see nothing of but time: retries and ticks heal much that is lost, done again for ever, or
// never done.

const (
	promptWithin = 40 * time.Millisecond  // beyond the way there and back, three times, since one who led, served or had the shard may have to say who does; less than a tick, so that nothing may wait for one
	openedWithin = 200 * time.Millisecond // later may the first poll of a shard be answered
	perSecond    = 1500                   // messages between members, in calm: heartbeats, and pulls of copies
	perRequest   = 9                      // and for each request of a client

	lagUsual = 600 * time.Millisecond // what half of the labels of copies are below; half of them are below 0.4 s
	busyFrom = 8                      // sends a second to the keyspace that is copied

	doneWithin = 5 * time.Second  // what an administrator asks for in calm
	keptLeast  = 25 * time.Second // 30 s by the clock of its group, which moves every 5 s
	agedBy     = 37 * time.Second // the same, and the next such move,
	agedLater  = 7 * time.Second  // and loses as much with each change of leader
	settledBy  = 10 * time.Second // and all regions have it, and all groups had committed it, for so long
)

// prompt judges Q17, for one kind of request at a time, so that a frequent one does not hide a rare one.
func (j *judge) prompt(class string, perMille, atLeast int, of func(in any) (home string, wait int, ok bool)) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		f := j.facts(h)
		return checker.Calm{
			Class: class, Served: answered, PerMille: perMille, AtLeast: atLeast, PerSecond: perSecond, PerOperation: perRequest, Each: promoting,
			Within: func(op *history.Op) time.Duration {
				home, wait, ok := of(op.In)
				region, since := f.served(home, op.Call)
				if !ok || since > 0 && op.Call-since < electedWithin || f.changed(home, op.Call, op.Return) {
					return 0
				}
				return promptWithin + time.Duration(wait)*time.Millisecond + 3*j.way(op.Region, region)
			},
		}.Check(h)
	})
}

// promoting is how many messages a request to promote a keyspace may take beside the usual ones.
func promoting(op *history.Op) int {
	if _, is := op.In.(q.Promote); is {
		return 400
	}
	return 0
}

// way is the round trip between two regions.
func (j *judge) way(a, b string) time.Duration {
	if a == b || a == "" || b == "" {
		return 0
	}
	return j.topology.RoundTrip(nodes.Member{Region: a}, nodes.Member{Region: b})
}

func sending(in any) (home string, wait int, ok bool) {
	s, ok := in.(q.Send)
	return s.Home, 0, ok && !apart(s) && !senseless(in)
}

func polling(in any) (home string, wait int, ok bool) {
	if senseless(in) {
		return "", 0, false
	}
	switch in := in.(type) {
	case q.Poll:
		if in.After == 0 { // whether the group has dealt with the parents may have to be asked again
			return in.Home, in.WaitMs + int(openedWithin.Milliseconds()), true
		}
		return in.Home, in.WaitMs, true
	case q.Commit:
		return in.Home, 0, true
	case q.Deliver:
		return in.Home, 0, true
	}
	return "", 0, false
}

func joining(in any) (home string, wait int, ok bool) {
	if senseless(in) {
		return "", 0, false
	}
	switch in := in.(type) {
	case q.Join:
		return in.Home, 0, true
	case q.Leave:
		return in.Home, 0, true
	}
	return "", 0, false
}

const (
	slackOf   = 500 * time.Millisecond  // a change of its group may be so long on its way to a member that joins meanwhile
	silentFor = 2900 * time.Millisecond // a member that has not joined anew for so long may be none any more
	missedBy  = 3200 * time.Millisecond // and is none then, as a rule
)

// polls selects the polls and commits of members in whose groups all is as it was when they last joined, so that none is
// refused. Whoever comes, leaves or falls silent makes a new generation, and so does a shard that begins or has been dealt
// with; each other member is refused once for it, unless it joins anew before it asks. After a promotion all have to.
func (j *judge) polls(h *history.History) func(op *history.Op) time.Duration {
	f := j.facts(h)
	type group struct{ home, name string }
	changes := map[group][]time.Duration{}
	heard := map[group]map[string]time.Duration{}
	joined := make([]time.Duration, len(h.Ops)) // by poll or commit: when its member was last told what to read
	for _, i := range inOrderOfReturn(h) {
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
	return func(op *history.Op) time.Duration {
		g := group{home: keyspace(op)}
		switch in := op.In.(type) {
		case q.Poll:
			g.name = in.Group
		case q.Commit:
			g.name = in.Group
		default:
			return 0
		}
		recent := func(at time.Duration) bool { return joined[op.Index]-slackOf < at && at < op.Return+slackOf }
		if senseless(op.In) || f.changed(g.home, op.Call-electedWithin, op.Return) || slices.ContainsFunc(changes[g], recent) {
			return 0
		}
		return time.Minute
	}
}

// young judges how old copies are in calm, by their labels. Who has just begun to copy, or to lead, may not know.
func (j *judge) young(h *history.History) history.Result {
	if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "clock" }) || len(h.Stalls) > 0 {
		return history.Skipped("clocks were harmed, or the machine was too busy")
	}
	f := j.facts(h)
	var ages []int64
	sends := map[string][]time.Duration{} // by keyspace; copies of one that gets few are told less often
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, is := op.In.(q.Send); is {
			sends[in.Home] = append(sends[in.Home], op.Call)
		}
		out, ok := records(op)
		if !ok || !out.Copy || out.Sealed || op.Phase != history.Recovery || op.Call < h.Healed+healthy {
			continue
		}
		if last := sends[homeOf(out.Shard)]; len(last) >= busyFrom && last[len(last)-busyFrom]+time.Second > op.Call {
			ages = append(ages, out.LagMs)
		}
		if out.LagMs > (lagBound+roundMax).Milliseconds() && !f.stirred(op, healthy) {
			return history.Refuted([]int{i}, "operation %d was told that the copy of %s in region %s may be %d ms old, though nothing had been wrong for %v", i, out.Shard, op.Region, out.LagMs, healthy)
		}
	}
	slices.Sort(ages)
	n := len(ages)
	switch {
	case n < 20:
		return history.Scarce("only %d copies were read in calm", n)
	case ages[n/2] > lagUsual.Milliseconds():
		return history.Refuted(nil, "half of %d copies that were read in calm were %d ms old or more, by their labels; %v is promised", n, ages[n/2], lagUsual)
	}
	return history.Passed("half of %d copies that were read in calm were no more than %d ms old", n, ages[n/2])
}

// stirred says that a region began to copy anew, a while before an operation: it may not know yet how old its copies are.
func (f *facts) stirred(op *history.Op, while time.Duration) bool {
	return op.Call < while || slices.ContainsFunc(f.h.Events, func(e history.Event) bool {
		if e.At < op.Call-while || e.At > op.Return {
			return false
		}
		switch e.Event.(type) {
		case raftlog.Leads, q.Sealed, q.Serves:
			return true
		}
		return false
	})
}

const (
	usually = 15 * time.Millisecond // beyond three round trips, for half of each kind of request
	afew    = 4                     // requests of a kind to one gateway, before anything is said of it
)

// eachKind judges Q27, for each kind of request and each gateway by itself: clients who know several hide what one of them
// cannot do, and what is asked often hides what is not.
func (j *judge) eachKind(h *history.History) history.Result {
	f := j.facts(h)
	type kind struct{ node, what string }
	asked := map[kind][]int{}
	slow := map[kind][]int{}
	var kinds []kind
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery || op.Call < h.Healed+settledBy || senseless(op.In) {
			continue
		}
		home, wait := op.Region, 0
		switch in := op.In.(type) {
		case q.Send, q.Join, q.Leave, q.Commit, q.Deliver:
			home = keyspaceOf(in)
		case q.Poll:
			home, wait = in.Home, in.WaitMs
		case q.Read, q.Describe:
		case q.Report:
		default:
			continue
		}
		region, since := f.served(home, op.Call)
		if since > 0 && op.Call-since < electedWithin {
			continue
		}
		k := kind{op.Node, nodeWords(op.In)}
		if region != op.Region {
			k.what += " to region " + region
		}
		if asked[k] == nil {
			kinds = append(kinds, k)
		}
		asked[k] = append(asked[k], i)
		if op.Outcome != history.OK && !refusable(op) || op.Return-op.Call > usually+time.Duration(wait)*time.Millisecond+3*j.way(op.Region, region) {
			slow[k] = append(slow[k], i)
		}
	}
	judged := 0
	for _, k := range kinds {
		n := len(asked[k])
		if n < afew {
			continue
		}
		if judged++; 2*len(slow[k]) > n {
			return history.Refuted(slow[k][:min(5, len(slow[k]))], "when nothing had been wrong for %v, %d of %d requests to %s were late or not answered: %s", settledBy, len(slow[k]), n, k.node, k.what)
		}
	}
	if judged == 0 {
		return history.Scarce("too little was asked in calm")
	}
	return history.Passed("%d gateways and kinds of request were served in calm", judged)
}

// refusable says that an operation was refused, and that there may be a cause for it: see caused.
func refusable(op *history.Op) bool {
	_, refused := op.Out.(q.Refused)
	refused = refused || op.Out == any(q.NotNow{Why: q.TooOld})
	switch op.In.(type) {
	case q.Send, q.Poll, q.Commit:
		return refused
	}
	return false
}

// done judges Q20: what was asked for in calm, again and again for long enough, came to be.
func (j *judge) done(h *history.History) history.Result {
	type wish struct {
		key   string
		first time.Duration
		ops   []int
		done  bool
	}
	wishes := map[string]*wish{}
	var order []*wish
	for i := range h.Ops {
		op := &h.Ops[i]
		switch op.In.(type) {
		case q.Split, q.Merge, q.Promote, q.PromoteNow, q.SnapshotNow, q.Reconcile, q.Resend, q.Lead:
		default:
			continue
		}
		if op.Phase != history.Recovery || senseless(op.In) {
			continue
		}
		key := fmt.Sprintf("%s %s %v", op.Region, nodeWords(op.In), op.In)
		w := wishes[key]
		if w == nil {
			w = &wish{key: key, first: op.Call}
			wishes[key] = w
			order = append(order, w)
		}
		switch op.In.(type) {
		case q.Resend, q.Reconcile, q.SnapshotNow: // there is something new to do each time
			if op.Outcome == history.OK {
				delete(wishes, key)
			}
		}
		w.ops = append(w.ops, i)
		w.done = w.done || op.Outcome == history.OK
	}
	done := 0
	for _, w := range order {
		last := &h.Ops[w.ops[len(w.ops)-1]]
		switch {
		case w.done:
			done++
		case last.Return-w.first > doneWithin && len(w.ops) >= 5:
			return history.Refuted(w.ops[len(w.ops)-5:], "in calm %s was asked for %d times in %v, and never done; the last answer was %v",
				w.key, len(w.ops), (last.Return - w.first).Round(time.Millisecond), last.Out)
		}
	}
	if done == 0 {
		return judging.Missing(h, "administrators asked for nothing in calm, or too late")
	}
	return history.Passed("all of %d things that administrators asked for in calm were done", done)
}

// wrong is how long some fault was active between two times, or healed a short while ago.
func wrong(h *history.History, from, to time.Duration) (sum time.Duration) {
	at := from
	for _, w := range h.Windows { // in the order of their starts
		begin, end := max(at, w.Start), min(to, w.End+electedWithin)
		if w.Took && begin < end {
			sum += end - begin
			at = end
		}
	}
	return sum
}

// kept judges Q19, by what the region that serves a keyspace says of it in the end: what all have dealt with is gone, and
// nothing went before its time. Where clocks were harmed nothing is said of either.
func (j *judge) kept(h *history.History) history.Result {
	if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "clock" }) {
		return history.Skipped("clocks were harmed, by which the age of records goes")
	}
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	asked := map[q.Shard][]ack{} // when what was acknowledged had first been asked for
	for i := range h.Ops {
		in, _ := h.Ops[i].In.(q.Send)
		if out, ok := h.Ops[i].Out.(q.SendOK); ok && len(in.Values) > 0 {
			asked[out.Shard] = append(asked[out.Shard], ack{h.Ops[f.names[id{in.Producer, in.Number}].op].Call, out.Seq})
		}
	}
	shards, dropped := 0, uint64(0)
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		if !ok || op.Phase != history.Final || out.Region != out.Served {
			continue
		}
		home := op.In.(q.Describe).Home
		_, since := f.served(home, op.Call)
		if since > 0 && op.Call-since < agedBy+settledBy {
			continue // copies have other ages
		}
		for _, s := range out.Shards {
			list := acks[s.Shard]
			dropped += s.First - min(s.First, 1)
			for _, a := range asked[s.Shard] {
				if a.seq < s.First && a.at > op.Call-keptLeast {
					return history.Refuted([]int{i}, "operation %d shows that %s begins at place %d, though what stood at place %d was first asked for only %v before; records are kept for %v",
						i, s.Shard, s.First, a.seq, (op.Call - a.at).Round(time.Millisecond), keptLeast)
				}
			}
			old := before(list, op.Call-agedBy)
			for _, group := range []string{plainGroup, sinkGroup} {
				old = min(old, before(read[progress{home + " " + group, s.Shard}], op.Call-settledBy))
			}
			for old >= s.First { // it is for the clock of its group to have come to that
				// Who serves has to hear that the other regions have it, since it serves.
				at := max(since, list[slices.IndexFunc(list, func(a ack) bool { return a.seq >= s.First })].at)
				if allowed := agedBy + time.Duration(f.leaders(s.Group, at))*agedLater + wrong(h, at, op.Call); op.Call-at > allowed {
					return history.Refuted([]int{i}, "operation %d shows that %s still has place %d, which was acknowledged %v before, and which both groups had committed; it is gone after %v",
						i, s.Shard, s.First, (op.Call - at).Round(time.Millisecond), allowed)
				}
				break
			}
			shards++
		}
	}
	r := history.Passed("%d times a shard had what is to be kept, and no more; %d records had been dropped", shards, dropped)
	r.Evidence = map[string]any{"dropped": dropped}
	return r
}

// leaders counts how often a group got another leader since.
func (f *facts) leaders(group string, since time.Duration) (n int) {
	for i := range f.h.Events {
		if e, ok := f.h.Events[i].Event.(raftlog.Leads); ok && e.Group == group && f.h.Events[i].At > since {
			n++
		}
	}
	return n
}

const (
	oldest      = 35 * time.Second // a record that all have dealt with, by the clock of its group
	droppedSoon = 3 * time.Second  // from what a shard drops to its copies
)

// dropped judges Q29. That clock stands still while the group has no leader, and no copies are sent where links are cut; so
// it says in any run what is to be dropped by now.
func (j *judge) dropped(h *history.History) history.Result {
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	clocks := slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "clock" })
	type first struct {
		at  time.Duration
		seq uint64
	}
	kept := map[q.Shard][]first{} // by shard: where it began, as the region that serves it said
	looked := 0
	for _, i := range inOrderOfReturn(h) {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		late := op.Phase == history.Final || op.Phase == history.Recovery && op.Call > h.Healed+settledBy
		if !ok || !late && out.Region != out.Served {
			continue
		}
		home := op.In.(q.Describe).Home
		if f.changed(home, op.Call-settledBy, op.Return) {
			continue
		}
		for _, s := range out.Shards {
			if out.Region != out.Served {
				for _, k := range kept[s.Shard] {
					if looked++; k.at+droppedSoon < op.Call && k.seq > s.First {
						return history.Refuted([]int{i}, "operation %d shows that region %s has %s from place %d on, though the shard itself began at %d %v before", i, out.Region, s.Shard, s.First, k.seq, (op.Call - k.at).Round(time.Millisecond))
					}
				}
				continue
			}
			kept[s.Shard] = append(kept[s.Shard], first{op.Return, s.First})
			if !late {
				continue
			}
			dealt := max(reached(read[progress{home + " " + plainGroup, s.Shard}], s.First), reached(read[progress{home + " " + sinkGroup, s.Shard}], s.First))
			age := time.Duration(s.AgeMs) * time.Millisecond
			if looked++; age >= oldest && dealt < op.Call-settledBy && !f.changed(home, dealt, dealt+settledBy) { // a promotion may lose a commit
				return history.Refuted([]int{i}, "operation %d shows that %s still has place %d, which is %v old by the clock of its group, and which both groups had committed", i, s.Shard, s.First, age)
			}
			list := acks[s.Shard]
			at := slices.IndexFunc(list, func(a ack) bool { return a.seq >= s.First })
			if at < 0 || s.First > s.End || list[at].at < h.Healed+healthy || clocks {
				continue
			}
			if real := op.Call - list[at].at; real > age+agedLater && real > age+time.Duration(1+f.leaders(s.Group, list[at].at))*agedLater {
				return history.Refuted([]int{i}, "operation %d shows that place %d of %s is %v old by the clock of its group, and it was acknowledged %v before, in calm", i, s.First, s.Shard, age, real.Round(time.Millisecond))
			}
		}
	}
	return judging.Enough(history.Passed("%d times a shard or a copy had dropped what is old", looked), looked, 10, "shards were described in the end")
}
