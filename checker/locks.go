package checker

import (
	"slices"
	"sort"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
)

// Locks checks bounded blocking. A transaction holds its locks in a group from the first report, by any member, that they
// were taken until the first report that they were released. (A restarted member repeats the reports that it replays.) Locks
// may be held for at most Bound, counting only the time in which the group was able to release them. In addition, a region
// that is cut off takes no cross-region lock later than Margin after the cut.
//
// A group is able to release locks while all of the following hold:
//   - A majority of its members are up and connected to each other.
//   - Each of its possible leaders reaches each possible leader of every group that it needs, over healthy links.
//   - These conditions have not changed within Grace.
//
// This is stricter than "a majority is reachable", because the checker does not know which possible leader is the leader.
type Locks struct {
	View   func(e *history.Event) (lock Lock, ok bool)
	Groups map[string]Group // by name

	Bound  time.Duration
	Grace  time.Duration // 0: 3 s
	Margin time.Duration // allowance after a cut for messages in flight; 0: 1 s
	// Steady reports whether the links that a fault cuts stay cut for the fault's whole window. If Steady is nil,
	// [history.Window.Steady] decides for a fault that cuts links.
	Steady  func(w history.Window) bool
	AtLeast int // locks that a pass needs; 0: 20
}

// A Group is a replication group that holds locks or decides on their release.
type Group struct {
	Members []string
	Needs   []string // groups to consult before releasing a lock without its coordinator
}

// A Lock is a report that a transaction's locks in a group were taken, or released.
type Lock struct {
	Group, Txn string
	Keys       []string
	Cross      bool // the transaction spans regions
	Released   bool
}

// A holding records that one transaction held locks in one replication group.
type holding struct {
	Lock
	from, to time.Duration
	held     bool // never released
}

// Check judges all events.
func (c Locks) Check(h *history.History) history.Result { return soften.Check(h, c.check) }

func (c Locks) check(h *history.History) history.Result {
	c.Grace, c.Margin = or(c.Grace, 3*time.Second), or(c.Margin, time.Second)
	if c.Steady == nil {
		c.Steady = func(w history.Window) bool { return len(w.Cuts) == 0 || w.Steady() }
	}
	holdings := c.holdings(h)
	if len(holdings) == 0 {
		return history.Skipped("no node reported a lock")
	}
	where := map[string]string{}
	for _, m := range h.Members {
		where[m.ID] = m.Region
	}
	free := map[string][]stretch{}
	cut := c.unreached(h)
	var longest time.Duration
	var late history.Result
	crossInCut := 0
	for _, l := range holdings {
		times, known := free[l.Group]
		if !known {
			times = c.free(h, l.Group)
			free[l.Group] = times
		}
		var age time.Duration
		for _, s := range since(times, l.from) {
			if s.from >= l.to {
				break
			}
			age += min(s.to, l.to) - max(s.from, l.from)
		}
		longest = max(longest, age)
		if age > c.Bound {
			end := history.Phrasef("to the end of the run")
			if !l.held {
				end = history.Phrasef("to %s", seconds(l.to))
			}
			r := history.Refuted(nil, "%s held the locks of %s on %s from %s %s; for %s of that time no fault prevented their release, and the limit is %s",
				l.Group, l.Txn, strings.Join(l.Keys, ", "), seconds(l.from), end, seconds(age), seconds(c.Bound)).
				As(anomaly.StuckLock)
			r.Keys = append(r.Keys, l.Keys...)
			r.Evidence = map[string]any{"group": l.Group, "txn": l.Txn, "keys": l.Keys, "held_ms": (l.to - l.from).Milliseconds(), "unexcused_ms": age.Milliseconds()}
			late = late.Or(r.Late(l.from, l.to, age-c.Bound))
			continue
		}
		g := c.Groups[l.Group]
		if !l.Cross || len(g.Members) == 0 {
			continue
		}
		region := where[g.Members[0]]
		if times := since(cut[region], l.from); len(times) > 0 && times[0].from <= l.from {
			s := times[0]
			crossInCut++
			// Messages held on a clogged link are delivered when the clog ends, even if the link was cut in the meantime.
			comes := slices.ContainsFunc(h.Windows, func(w history.Window) bool {
				return w.Kind == "clog" && w.Start <= s.from+c.Margin && w.End > s.from && l.from <= w.End+c.Margin
			})
			if l.from > s.from+c.Margin && !comes && c.intact(h, g, s.from-c.Margin, l.from) {
				r := history.Refuted(nil, "%s took locks for %s, which spans regions, on %s at %s, although region %s had been cut off since %s",
					l.Group, l.Txn, strings.Join(l.Keys, ", "), seconds(l.from), region, seconds(s.from)).
					As(anomaly.LockWhileCutOff)
				r.Evidence = map[string]any{"group": l.Group, "txn": l.Txn, "keys": l.Keys, "after_cut_ms": (l.from - s.from).Milliseconds()}
				return late.Or(r)
			}
		}
	}
	r := history.Passed("of %s, the longest was held for %s, not counting time blocked by faults; the limit is %s",
		plural.Count(len(holdings), "lock"), seconds(longest), seconds(c.Bound))
	r.Evidence = map[string]any{"locks": len(holdings), "longest_unexcused_ms": longest.Milliseconds(), "taken_just_after_a_cut": crossInCut}
	return sampled(late.Or(r), len(holdings), or(c.AtLeast, 20), "locks were taken")
}

func (c Locks) holdings(h *history.History) []*holding {
	type id struct{ group, txn string }
	byID := map[id]*holding{}
	var list []*holding
	for i := range h.Events {
		e := &h.Events[i]
		l, ok := c.View(e)
		if !ok {
			continue
		}
		k := id{l.Group, l.Txn}
		held := byID[k]
		if held == nil {
			held = &holding{Lock: l, from: e.At, to: h.End, held: true}
			byID[k] = held
			if !l.Released { // a release that precedes any report of the acquisition means that the locks were held for no time
				list = append(list, held)
			}
		}
		if l.Released && held.held {
			held.to, held.held = e.At, false
		}
	}
	return list
}

// A stretch is a time interval.
type stretch struct{ from, to time.Duration }

// since returns the intervals that end after the given time. The intervals must be sorted.
func since(times []stretch, at time.Duration) []stretch {
	return times[sort.Search(len(times), func(i int) bool { return times[i].to > at }):]
}

// free returns the intervals in which a group was able to release locks.
func (c Locks) free(h *history.History, group string) []stretch {
	g, known := c.Groups[group]
	if !known {
		return nil
	}
	concerned := map[string]bool{}
	groups := [][]string{g.Members}
	for _, need := range g.Needs {
		groups = append(groups, c.Groups[need].Members)
	}
	for _, members := range groups {
		for _, m := range members {
			concerned[m] = true
		}
	}
	var windows []history.Window
	for _, w := range h.Windows {
		if touches(w, concerned) {
			windows = append(windows, w)
		}
	}
	var times []stretch
	for _, s := range spans(windows, 0, h.End, 0, c.Grace, func(history.Window) bool { return true }) {
		// Count only time in which no fault started or ended within the grace period.
		from := s.from
		for _, w := range s.faults.Active {
			from = max(from, w.Start+c.Grace)
		}
		if len(s.faults.Recent) > 0 || from >= s.to || slices.ContainsFunc(s.faults.Active, c.unsteady) {
			continue
		}
		if canRelease(reach(s.faults.Active), groups) {
			times = append(times, stretch{from, s.to})
		}
	}
	return times
}

// unsteady reports whether connectivity keeps changing during a window, so that the system has no time to settle.
func (c Locks) unsteady(w history.Window) bool { return !c.Steady(w) }

func touches(w history.Window, members map[string]bool) bool {
	for _, id := range w.Down {
		if members[id] {
			return true
		}
	}
	for _, links := range [][]history.Link{w.Cuts, w.Hurts} {
		for _, l := range links {
			if members[l.From] && members[l.To] {
				return true
			}
		}
	}
	return len(w.Down)+len(w.Cuts)+len(w.Hurts) == 0 && slices.ContainsFunc(w.Nodes, func(id string) bool { return members[id] })
}

// A network records which members are up and which pairs are connected in both directions. Over a slow or lossy link,
// messages may or may not arrive in time. Members on such a link may lead and may be reachable, but neither is certain.
type network struct {
	down map[string]bool
	cut  map[history.Link]bool
	hurt map[history.Link]bool
}

func reach(windows []history.Window) network {
	n := network{down: map[string]bool{}, cut: map[history.Link]bool{}, hurt: map[history.Link]bool{}}
	for _, w := range windows {
		for _, id := range w.Down {
			n.down[id] = true
		}
		for _, l := range w.Cuts {
			n.cut[l] = true
		}
		for _, l := range w.Hurts {
			n.hurt[l] = true
		}
	}
	return n
}

// may reports whether nodes a and b can possibly communicate. [network.talk] reports whether they definitely can.
func (n network) may(a, b string) bool {
	return a == b || !n.cut[history.Link{From: a, To: b}] && !n.cut[history.Link{From: b, To: a}]
}

func (n network) talk(a, b string) bool {
	return n.may(a, b) && !n.hurt[history.Link{From: a, To: b}] && !n.hurt[history.Link{From: b, To: a}]
}

// leaders returns the members that may lead their group: those that are up and may reach a majority, counting themselves.
func (n network) leaders(members []string) []string {
	var able []string
	for _, m := range members {
		peers := 0
		for _, p := range members {
			if !n.down[p] && n.may(m, p) {
				peers++
			}
		}
		if !n.down[m] && 2*peers > len(members) {
			able = append(able, m)
		}
	}
	return able
}

// canRelease reports whether the first group has a connected majority that reaches the other groups, whichever members lead
// them.
func canRelease(n network, groups [][]string) bool {
	mine := n.leaders(groups[0])
	for i, members := range groups {
		able := n.leaders(members)
		if 2*len(able) <= len(members) {
			return false
		}
		for _, a := range able {
			for _, b := range able {
				if !n.talk(a, b) {
					return false
				}
			}
			for _, m := range mine {
				if i > 0 && !n.talk(m, a) {
					return false
				}
			}
		}
	}
	return true
}

// unreached returns, for each region, the intervals in which all links into the region were cut.
func (c Locks) unreached(h *history.History) map[string][]stretch {
	times := map[string][]stretch{}
	regions := map[string]int{}
	for _, m := range h.Members {
		regions[m.Region]++
	}
	var windows []history.Window
	for _, w := range h.Windows {
		if c.Steady(w) && w.Took && len(w.Cuts) > 0 {
			windows = append(windows, w.Surely())
		}
	}
	where := map[string]string{}
	for _, m := range h.Members {
		where[m.ID] = m.Region
	}
	for _, s := range spans(windows, 0, h.End, 0, 0, func(history.Window) bool { return true }) {
		inbound := map[string]int{}
		seen := map[history.Link]bool{}
		for _, w := range s.faults.Active {
			for _, l := range w.Cuts {
				from, to := where[l.From], where[l.To]
				if !seen[l] && from != "" && to != "" && from != to {
					seen[l] = true
					inbound[to]++
				}
			}
		}
		for region, n := range inbound {
			if outside := len(h.Members) - regions[region]; n < outside*regions[region] {
				continue
			}
			list := times[region]
			if last := len(list) - 1; last >= 0 && list[last].to == s.from {
				list[last].to = s.to
			} else {
				list = append(list, stretch{s.from, s.to})
			}
			times[region] = list
		}
	}
	return times
}

// intact reports whether no fault affected a group's members or the links between them in the given period. The group's
// decisions were then applied and reported immediately.
func (c Locks) intact(h *history.History, g Group, from, to time.Duration) bool {
	members := map[string]bool{}
	for _, m := range g.Members {
		members[m] = true
	}
	for _, w := range h.Windows {
		if w.Start <= to && w.End+c.Grace >= from && touches(w, members) {
			return false
		}
	}
	return true
}
