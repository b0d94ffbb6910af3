package queue

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
)

// This file judges who splits and merges, and why (Q21), and that no key is without a shard in the end.

// hashed is how many values were sent to the keys of a shard from one time to another: least counts those that were
// certainly taken then, most also those that may have been, or had a place already.
func (j *judge) hashed(h *history.History, s q.Shard, from, to time.Duration) (least, most int) {
	first, last, _ := s.Span()
	f := j.facts(h)
	list := f.arrivals[homeOf(s)]
	begin := sort.Search(len(list), func(i int) bool { return list[i].call >= from-f.longest })
	for _, a := range list[begin:] {
		if a.call > to {
			break
		}
		if a.returned >= from && first <= a.hash && a.hash <= last {
			most += a.values
			if a.taken {
				least += a.values
			}
		}
	}
	return least, most
}

// An arrival is a send to a keyspace.
type arrival struct {
	call, returned time.Duration
	hash           uint16
	values         int
	taken          bool // and not asked for before
}

// arrive notes all sends by keyspace, in the order of their calls, and how long the longest took.
func (f *facts) arrive() {
	f.arrivals = map[string][]arrival{}
	asked := make(map[id]bool, len(f.h.Ops)/2)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if in, ok := op.In.(q.Send); ok {
			name := id{in.Producer, in.Number}
			f.arrivals[in.Home] = append(f.arrivals[in.Home], arrival{op.Call, op.Return, q.HashOf(in.Key), len(in.Values), op.Outcome == history.OK && !asked[name]})
			asked[name] = true
			f.longest = max(f.longest, op.Return-op.Call)
		}
	}
}

const (
	hotLeast  = 80                      // values in 8 s: half of what makes a shard hot for 4 s
	coldMost  = 40                      // values from 8 to 2.5 s before a merge: a shard that was cold had 28 at the most
	lately    = 2500 * time.Millisecond // from the last look at a cold shard to its merge, in calm
	counted   = 8 * time.Second
	unitedBy  = 13500 * time.Millisecond // 10 s of little to do, 2 s to the next look, and a merge
	coldBelow = 8                        // values in 2 s
)

// balanced judges Q21: shards are split and merged for a reason, and what is cold does not stay apart.
func (j *judge) balanced(h *history.History) history.Result {
	f := j.facts(h)
	asked := func(s q.Shard, at time.Duration) bool { // by an administrator, for some shard
		return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return w.Kind == "clock" || w.Kind == "ops" && (w.Form == "split" || w.Form == "merge") && w.Start <= at && at <= w.End+doneWithin
		}) || slices.ContainsFunc(h.Ops, func(op history.Op) bool {
			switch in := op.In.(type) {
			case q.Split:
				return homeOf(q.Shard{Range: in.Range}) == homeOf(s) && op.Call <= at && at <= op.Return+doneWithin
			case q.Merge:
				return homeOf(q.Shard{Range: in.Left}) == homeOf(s) && op.Call <= at && at <= op.Return+doneWithin
			case q.Resend: // of which nobody knows how much it is
				return op.Call <= at && at <= op.Return+counted
			}
			return false
		})
	}
	alone := 0
	shards := make([]q.Shard, 0, len(f.seals))
	for s := range f.seals {
		shards = append(shards, s)
	}
	slices.SortFunc(shards, compareShards)
	for _, s := range shards {
		end := f.seals[s]
		if _, _, ok := s.Span(); !ok || asked(s, end.at) {
			continue
		}
		alone++
		_, n := j.hashed(h, s, end.at-counted, end.at)
		if len(end.children) == 1 {
			if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Start < end.at && w.End > end.at-unitedBy }) {
				continue // it may have been decided long before
			}
			n, _ = j.hashed(h, s, end.at-counted, end.at-lately)
		}
		switch {
		case len(end.children) > 1 && n < hotLeast:
			return history.Refuted(nil, "%s was split at %v, and nobody had asked for it; in the %v before only %d values were sent to its keys", s, end.at, counted, n)
		case len(end.children) == 1 && n > coldMost:
			return history.Refuted(nil, "%s was merged at %v, and nobody had asked for it; from %v to %v before %d values were sent to its keys", s, end.at, counted, lately, n)
		}
	}
	apart, looked := j.apart(h)
	if apart != "" {
		return history.Refuted(nil, "%s", apart)
	}
	if alone+looked == 0 {
		return history.Skipped("no shard was split or merged unasked, or had reason to be")
	}
	return history.Passed("%d shards were split or merged unasked, with reason; %d pairs of neighbours were not cold for %v", alone, looked, unitedBy)
}

// apart finds two neighbours that have had little to do for long, and were one at first.
func (j *judge) apart(h *history.History) (why string, looked int) {
	f := j.facts(h)
	last := map[string]*history.Op{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.Described); ok && h.Ops[i].Phase == history.Final && out.Region == out.Served {
			last[h.Ops[i].In.(q.Describe).Home] = &h.Ops[i]
		}
	}
	began := map[q.Shard]time.Duration{}
	led := map[string]time.Duration{} // by region: when somebody last began to lead a group there, and to count
	for i := range h.Events {
		switch e := h.Events[i].Event.(type) {
		case q.Serves:
			began[e.Shard] = h.Events[i].At
		case raftlog.Leads:
			led[e.Group[:1]] = h.Events[i].At
		}
	}
	for _, home := range j.regions {
		op := last[home]
		if op == nil {
			continue
		}
		region, since := f.served(home, op.Call)
		from := op.Call - unitedBy
		if since > from || led[region] > from || h.Healed > from {
			continue
		}
		var open []q.Shard
		for _, s := range op.Out.(q.Described).Shards {
			if _, _, ok := s.Shard.Span(); ok && !s.Sealed {
				open = append(open, s.Shard)
			}
		}
		slices.SortFunc(open, compareShards)
		for i := range max(0, len(open)-1) {
			a, b := open[i], open[i+1]
			begin, middle, _ := a.Span()
			next, end, _ := b.Span()
			if int(middle)+1 != int(next) || int(begin)*q.GroupsPerRegion>>16 != int(end)*q.GroupsPerRegion>>16 || max(began[a], began[b]) > from {
				continue
			}
			if i+2 < len(open) && (began[open[i+2]] > from || j.cold(h, open[i+2], from, op.Call)) {
				continue // the second may wait to be merged with the one after it first
			}
			looked++
			if j.cold(h, a, from, op.Call) && j.cold(h, b, from, op.Call) {
				return fmt.Sprintf("%s and %s are neighbours that were one shard at first, and not merged %v after they began to have little to do", a, b, unitedBy), looked
			}
		}
	}
	return "", looked
}

// cold says that the keys of a shard never got as much in 2 s as keeps it from being merged.
func (j *judge) cold(h *history.History, s q.Shard, from, to time.Duration) bool {
	for at := from; at < to; at += time.Second / 2 {
		if _, most := j.hashed(h, s, at, at+5*time.Second/2); most >= coldBelow {
			return false
		}
	}
	return true
}

const toldBy = 150 * time.Millisecond // all members of a region's groups know then which shards there are

// halved judges Q38.
func (j *judge) halved(h *history.History) history.Result {
	f := j.facts(h)
	if why := j.crowded(h); why != "" {
		return history.Refuted(nil, "%s", why)
	}
	type turn struct {
		at    time.Duration
		shard q.Shard
		group string // that serves it from then on; "": it ends
	}
	var turns []turn
	serves := map[q.Shard]string{}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(q.Serves); is && serves[b.Shard] == "" {
			serves[b.Shard] = b.Group
			turns = append(turns, turn{h.Events[i].At, b.Shard, b.Group})
		}
	}
	for s, end := range f.seals {
		turns = append(turns, turn{end.at, s, ""})
	}
	slices.SortFunc(turns, func(a, b turn) int { // a shard ends, and then its child begins
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(min(len(a.group), 1), min(len(b.group), 1)), compareShards(a.shard, b.shard))
	})
	split, asked := 0, j.middles(h)
	for i, t := range turns {
		end := f.seals[t.shard]
		home := homeOf(t.shard)
		if _, at, ok := end.middle(); ok && t.group == "" && at != middleOf(t.shard) && !asked[border{home, at}] {
			return history.Refuted(nil, "%s was split behind hash %04x, which is the middle neither of it nor of a range that anybody asked to be split", t.shard, at)
		}
		if t.group != "" || len(end.children) != 2 || generationOf(t.shard) != f.generation(home, t.at) || f.changed(home, t.at-time.Second, t.at+toldBy) || wrong(h, t.at-electedWithin, t.at+toldBy) > 0 ||
			slices.ContainsFunc(turns[:i], func(o turn) bool { return o.at > t.at-toldBy && homeOf(o.shard) == home }) {
			continue
		}
		shards := map[string]int{} // by group, just before
		for n := range q.GroupsPerRegion {
			shards[serves[t.shard][:1]+fmt.Sprint(n+1)] = 0
		}
		for _, o := range turns[:i] {
			if homeOf(o.shard) == home && generationOf(o.shard) == generationOf(t.shard) {
				if o.group != "" {
					shards[o.group]++
				} else {
					shards[serves[o.shard]]--
				}
			}
		}
		left, right := serves[end.children[0]], serves[end.children[1]]
		if left == "" || right == "" {
			continue
		}
		split++
		for group, n := range shards {
			if left == right && group != left && n <= shards[left] && j.share(left, group) {
				return history.Refuted(nil, "%s was split at %v, and group %s serves both halves; it had %d shards of keyspace %s, and another group had no more", t.shard, t.at.Round(time.Millisecond), left, shards[left], home)
			}
		}
	}
	if split == 0 {
		return judging.Missing(h, "no shard was split when nothing was wrong")
	}
	return history.Passed("the halves of %d shards that were split went where there was least to do", split)
}

// crowded says that all keys of a keyspace went to one shard at first, though they are many; "" if they did not.
func (j *judge) crowded(h *history.History) (why string) {
	taken, where := map[string]map[string]bool{}, map[string]q.Shard{}
	spread := map[string]bool{}
	for i := 0; i < len(h.Ops) && len(spread) < len(j.regions); i++ {
		in, _ := h.Ops[i].In.(q.Send)
		out, ok := h.Ops[i].Out.(q.SendOK)
		if !ok || out.Shard.Epoch != 1 {
			continue
		}
		if taken[in.Home] == nil {
			taken[in.Home], where[in.Home] = map[string]bool{}, out.Shard
		}
		if taken[in.Home][in.Key] = true; out.Shard != where[in.Home] {
			spread[in.Home] = true
		}
		if n := len(taken[in.Home]); n >= keys*2/3 && !spread[in.Home] {
			return fmt.Sprintf("all of the first %d keys of keyspace %s went to %s, one of %d shards", n, in.Home, out.Shard, q.GroupsPerRegion)
		}
	}
	return ""
}

// share says that two groups have the same members. A member knows only of its own groups how much they have to do.
func (j *judge) share(a, b string) bool {
	return slices.Equal(slices.Sorted(slices.Values(j.voters(a))), slices.Sorted(slices.Values(j.voters(b))))
}

// middle returns the first and the last hash of the left half of a shard that was split in two.
func (s seal) middle() (from, to uint16, ok bool) {
	if len(s.children) != 2 {
		return 0, 0, false
	}
	return s.children[0].Span()
}

// middleOf is the last hash of the left half of a shard.
func middleOf(s q.Shard) uint16 {
	from, to, _ := s.Span()
	return from + (to-from)/2
}

// A border is behind a hash of a keyspace.
type border struct {
	home string
	hash uint16
}

// middles are those of all ranges that somebody may have asked to be split.
func (j *judge) middles(h *history.History) map[border]bool {
	all := map[border]bool{}
	add := func(s q.Shard) { all[border{homeOf(s), middleOf(s)}] = true }
	for _, home := range j.regions {
		for _, s := range q.First(home) { // by the nemesis
			add(s)
		}
		add(q.Shard{Range: home + "/0000-7fff"})
		add(q.Shard{Range: home + "/8000-ffff"})
	}
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(q.Split); is {
			add(q.Shard{Range: in.Range})
		}
	}
	return all
}

// generation is how often a keyspace had been promoted by then.
func (f *facts) generation(home string, at time.Duration) (n uint64) {
	for _, p := range f.promotions[home] {
		if p.at <= at {
			n = p.Generation
		}
	}
	return n
}

// unowned names what is left of keyspaces whose keys no shard takes in the end, or more than one.
func (j *judge) unowned(h *history.History) (left []string) {
	if len(h.Events) == 0 {
		return nil // others may call their shards what they like
	}
	f := j.facts(h)
	last := map[string]*history.Op{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.Described); ok && h.Ops[i].Phase == history.Final && out.Region == out.Served {
			last[h.Ops[i].In.(q.Describe).Home] = &h.Ops[i]
		}
	}
	for _, home := range j.regions {
		op := last[home]
		if op == nil {
			continue
		}
		moving := false // a half that is being handed over is nobody's for a moment
		for s, end := range f.seals {
			moving = moving || homeOf(s) == home && end.at > op.Call-splitWithin
		}
		taken, known := 0, true
		for _, s := range op.Out.(q.Described).Shards {
			first, last, ok := s.Shard.Span()
			if known = known && ok; !s.Sealed {
				taken += int(last) - int(first) + 1
			}
		}
		if known && !moving && taken != 1<<16 {
			left = append(left, fmt.Sprintf("the open shards of keyspace %s take %d of %d hashes", home, taken, 1<<16))
		}
	}
	return left
}
