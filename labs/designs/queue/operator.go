package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

const (
	operating  = 2                       // rank of the client that is a region's operator
	takeoverBy = 15                      // requests after which an operator gives up on a promotion
	raceAfter  = 4 * time.Second         // into the recovery phase: two regions race for one keyspace, or one forces a promotion
	eveOf      = 500 * time.Millisecond  // this long before a forced promotion, the keyspace is split and flooded
	lentFor    = 2500 * time.Millisecond // how long a region keeps a keyspace after a forced promotion
	looksMost  = 8                       // requests after which an operator stops looking for a mirror to corrupt
	logEvery   = 200                     // in the safety phase, one in this many of an operator's requests is for a snapshot
	repairedBy = 8 * time.Second         // after a record was corrupted, its mirror has been compared and repaired
)

// An operator acts as a region's on-call engineer. It watches the lag of mirrors, promotes its region for a keyspace that is
// cut off, and gives the keyspace back. In the recovery phase it requests splits, merges and other admin operations, each until
// it succeeds.
type operator struct {
	region  string
	lost    bool                     // its region's nodes never return
	wary    bool                     // the last mirror that it read was lagging
	lag     map[string]time.Duration // by keyspace: the time up to which the last mirror read was complete
	turn    int
	takes   string // the keyspace that its region is to take over
	asks    int
	forces  bool   // that promotion was refused
	took    string // the keyspace that its region has taken over
	since   time.Duration
	began   bool
	raced   bool  // it has started its race or forced promotion, or the run has no promotions
	todo    []any // its remaining requests in the recovery phase, or for a lost region
	unasked bool  // it has sent none of them yet
	logs    bool  // its next request is for a snapshot
	looks   int   // attempts to find a mirror to corrupt
	halved  int   // splits that it has requested around a promotion
}

func (w *workload) operator(c *labs.Client) *operator {
	o := w.operators[c.ID]
	if o == nil {
		o = &operator{region: c.Region, lag: map[string]time.Duration{}}
		w.operators[c.ID] = o
		if c.Omits(q.PromoteNow{Home: c.Region, To: c.Region}) {
			o.raced = true
			w.watched = false
			w.seized = ""
		}
	}
	return o
}

// after returns the next region, which is the only one that takes over from the given region.
func (w *workload) after(region string) string {
	at := slices.Index(w.regions, region)
	if at < 0 {
		return ""
	}
	return w.regions[(at+1)%len(w.regions)]
}

// busy reports whether the operator, which is also a producer, has an operator's request to send now.
func (o *operator) busy(w *workload, c *labs.Client) bool {
	if w.phase == history.Recovery && !o.began {
		o.began, o.unasked = true, true
		o.todo = o.chores(w, c)
	}
	if w.phase == history.Recovery && !o.raced && w.now > w.healed+raceAfter {
		switch {
		case w.raced != "" && w.raced != c.Region:
			o.raced, o.takes, o.asks = true, w.raced, 0
		case w.after(w.seized) == c.Region:
			o.raced, o.takes, o.asks = true, w.seized, 0
		}
	}
	switch {
	case o.lost:
		return false
	case w.eve(c.Region), w.phase == history.Safety && len(o.todo) > 0 && !c.Omits(o.todo[0]):
		return true
	case w.phase == history.Recovery && (o.takes != "" || w.toGiveBack(c.Region) || o.returning(w)):
		return true
	case w.phase == history.Recovery && len(o.todo) > 0:
		return o.unasked || c.Rand.IntN(2) == 0
	case w.phase == history.WarmUp:
		return false
	case w.phase == history.Safety && c.Rand.IntN(logEvery) == 0:
		o.logs = true
		return true
	}
	return o.takes != "" || w.watched && o.wary || (w.watched || w.moved[c.Region]) && c.Rand.IntN(5) == 0
}

// returning reports whether the operator's region is giving back a keyspace that it took by a forced promotion.
func (o *operator) returning(w *workload) bool {
	return o.took == w.seized && w.lent > 0 && w.toGiveBack(w.seized) && w.now < w.healed+judging.Recovery-time.Second
}

// eve reports whether a keyspace is about to be taken by a forced promotion. Its newest records will not be mirrored by then.
func (w *workload) eve(home string) bool {
	return w.phase == history.Recovery && !w.foreign && home == w.seized && w.lent == 0 && !w.moved[home] && w.now > w.healed+raceAfter-eveOf
}

// toGiveBack reports whether another region has taken over a region's keyspace and should now give it back.
func (w *workload) toGiveBack(region string) bool { return w.moved[region] && !w.lending(region) }

// lending reports whether a keyspace was just taken by a forced promotion, so that its unmirrored records are a tail.
func (w *workload) lending(home string) bool {
	return w.lent > 0 && home == w.seized && w.moved[home] && w.now < w.lent
}

// chores returns the operator's requests for the recovery phase. Of the quarters that it splits, the quiet one should be merged
// again automatically, and the one with the busiest key should not.
func (o *operator) chores(w *workload, c *labs.Client) []any {
	all := q.First(c.Region)
	busy, quiet, other := w.quarters(c.Region)
	left, right := halves(all[other].Range)
	group := fmt.Sprint(c.Region, 1+c.Rand.IntN(w.perRegion))
	list := []any{
		q.Split{Range: all[quiet].Range}, q.Split{Range: all[busy].Range}, q.Split{Range: all[other].Range}, q.Merge{Left: left, Right: right},
		q.SnapshotNow{Group: group},
	}
	if w.raced == c.Region {
		for _, node := range w.voters(group) { // all but one of these change the leader
			list = append(list, q.Lead{Group: group, Node: node})
		}
	}
	if near := w.nearest(c.Region); near != w.raced && near != w.seized {
		list = append(list, q.Flip{Shard: q.Shard{Range: near}}, q.Reconcile{Home: near})
	}
	list = append(list, q.Reconcile{Home: w.other(c)})
	if w.resends {
		list = append(list, q.Resend{Home: c.Region})
	}
	return slices.DeleteFunc(list, c.Omits)
}

// afterwards returns the requests for when a keyspace is back after a forced promotion. They resend the tail, and reload each
// group to check that snapshots preserve it.
func (o *operator) afterwards(w *workload, c *labs.Client) (list []any) {
	if w.resends {
		list = append(list, q.Resend{Home: c.Region})
	}
	for n := range w.perRegion {
		list = append(list, q.Reload{Group: fmt.Sprint(c.Region, n+1)})
	}
	return slices.DeleteFunc(list, c.Omits)
}

func (o *operator) next(w *workload, c *labs.Client) any {
	switch {
	case o.logs:
		o.logs = false
		return q.SnapshotNow{Group: fmt.Sprint(c.Region, 1+c.Rand.IntN(w.perRegion))}
	case w.eve(c.Region):
		return o.half(c.Region)
	case w.toGiveBack(c.Region):
		return q.Promote{Home: c.Region, To: c.Region}
	case o.returning(w): // the next leader must honour the freeze too
		if o.turn++; o.turn%2 == 0 { // and one group may report a shard before another reports its parent's seal
			return o.half(o.took)
		}
		group := fmt.Sprint(c.Region, 1+o.turn%w.perRegion)
		members := w.voters(group)
		return q.Lead{Group: group, Node: members[o.turn%len(members)]}
	case o.took != "" && c.Rand.IntN(3) == 0:
		return q.Describe{Home: o.took}
	case len(o.todo) > 0 && (w.phase != history.Recovery || o.takes == ""):
		o.unasked = false
		if flip, is := o.todo[0].(q.Flip); is && flip.Seq == 0 {
			return o.flip(w, c, flip.Shard.Range)
		}
		body := o.todo[0]
		if _, is := body.(q.Reload); is { // the gateway need not be a member
			o.todo = o.todo[1:]
		}
		return body
	case o.takes != "":
		if o.asks++; o.takes == w.raced && w.moved[w.raced] { // the other region has won
			home := o.takes
			o.takes = ""
			return q.Describe{Home: home}
		}
		if o.takes == w.seized && w.phase == history.Recovery {
			return q.PromoteNow{Home: o.takes, To: c.Region}
		}
		return q.Promote{Home: o.takes, To: c.Region, Force: o.forces && w.phase == history.Safety}
	}
	regions := w.regions
	for range regions {
		o.turn++
		if home := regions[o.turn%len(regions)]; home != c.Region {
			if body := w.reader(c).read(w, view{c.Region, home}); body != nil {
				return body
			}
			return q.Describe{Home: home}
		}
	}
	return nil
}

// half returns a request to split one half of an initial shard of a keyspace, a different half each time.
func (o *operator) half(home string) any {
	o.halved++
	left, right := halves(q.First(home)[o.halved/2%q.GroupsPerRegion].Range)
	return q.Split{Range: []string{left, right}[o.halved%2]}
}

// noteAppended remembers a send that was issued at a time and has been appended.
func (w *workload) noteAppended(out q.SendOK, at time.Duration) {
	const kept = 12
	list := w.appended[out.Shard]
	w.appended[out.Shard] = append(list[max(0, len(list)-kept):], ack{at, out.Seq})
}

// repairable returns offsets of a sealed shard at which a mirror can be corrupted. A repair fetches the record, so the
// serving region must retain it until then.
func (w *workload) repairable(s q.State) (offsets []uint64) {
	for _, a := range w.appended[s.Shard] {
		if s.Sealed && s.First <= a.seq && a.seq <= s.End && w.now-a.at+repairedBy < w.keptLeast() {
			offsets = append(offsets, a.seq)
		}
	}
	slices.Sort(offsets)
	return slices.Compact(offsets)
}

// flip corrupts one of the last records in a mirror. It picks the shortest suitable shard, because each halving of the search
// takes a round trip. While it knows of none, it describes the keyspace again.
func (o *operator) flip(w *workload, c *labs.Client, home string) any {
	var least q.State
	for _, s := range w.shards[view{c.Region, home}] {
		if len(w.repairable(s)) > 0 && (least.End == 0 || s.End-s.First < least.End-least.First) {
			least = s
		}
	}
	if o.looks++; least.End == 0 && o.looks < looksMost {
		return q.Describe{Home: home}
	}
	o.todo = o.todo[1:]
	if least.End == 0 {
		return q.Describe{Home: home}
	}
	offsets := w.repairable(least)
	return q.Flip{Shard: least.Shard, Seq: offsets[c.Rand.IntN(len(offsets))]}
}

// nearest returns the keyspace of the region that is nearest to the given one.
func (w *workload) nearest(region string) (home string) {
	least := time.Duration(1<<63 - 1)
	for _, r := range w.regions {
		if way := w.way(region, r); r != region && way < least {
			home, least = r, way
		}
	}
	return home
}

func (o *operator) done(w *workload, c *labs.Client, op *history.Op) {
	if len(o.todo) > 0 && op.In == o.todo[0] && op.Outcome == history.OK {
		o.todo = o.todo[1:]
	}
	switch in := op.In.(type) {
	case q.RemoveRegion:
		if _, refused := op.Out.(q.Refused); refused { // the lost region serves another keyspace
			o.todo = w.removal(in.Region)
		}
	case q.PromoteNow:
		if op.Outcome == history.OK && in.Home == o.takes {
			w.moved[in.Home], o.took, o.since, o.takes = true, in.Home, op.Return, ""
			w.lent = op.Return + lentFor
		}
	case q.Promote:
		done := op.Outcome == history.OK
		_, refused := op.Out.(q.Refused)
		switch {
		case in.Home == c.Region && in.To == c.Region:
			if done && w.phase == history.Recovery {
				delete(w.moved, in.Home)
				if in.Home == w.seized && w.lent > 0 {
					o.todo = append(o.todo, o.afterwards(w, c)...)
				}
			}
		case done && in.Home == o.takes:
			w.moved[in.Home], o.took, o.since, o.takes = true, in.Home, op.Return, ""
		case refused && in.Home == o.takes && !in.Force:
			o.forces, o.asks = true, 0
		case o.asks > takeoverBy && w.phase == history.Safety:
			o.takes = ""
		}
	case q.Describe:
		if out, ok := op.Out.(q.Described); ok && in.Home == o.took && out.Served != c.Region && op.Call > o.since+time.Second {
			delete(w.moved, o.took)
			o.took = ""
		}
	case q.Read:
		out, ok := op.Out.(q.Records)
		if !ok || !out.Copy || out.Sealed || !w.watched || w.phase != history.Safety {
			return
		}
		o.watch(w, c, homeOf(in.Shard), op.Return, time.Duration(min(out.LagMs, 1e9))*time.Millisecond)
	}
}

// watch records the lag that a mirror reported at a time. The operator takes over a keyspace whose mirror is stale, unless the
// mirror of the third region is stale too: then its own region is the one that is cut off. An eager operator ignores that,
// so its promotion is pending when the cut heals, and starts from a mirror that is far behind.
func (o *operator) watch(w *workload, c *labs.Client, home string, at, lag time.Duration) {
	cycle := max(w.MirrorHold+w.MirrorInterval, 1200*time.Millisecond) // a shorter lag may be that of an election
	stale, fresh := cycle+300*time.Millisecond, cycle+100*time.Millisecond
	o.wary = lag > cycle*2/3 && !o.wary
	o.lag[home] = at - lag
	third, known := o.lag[w.after(c.Region)]
	cutOff := lag > stale && (w.eager || known && at-third < fresh)
	if cutOff && w.after(home) == c.Region && o.takes == "" && !w.moved[home] {
		o.takes, o.asks, o.forces = home, 0, false
	}
}
