package multimaster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// attempt names one attempt of a transaction.
func attempt(id mm.ID, n uint64) string {
	return id.Session + "/" + strconv.FormatUint(id.Number, 10) + " attempt " + strconv.FormatUint(n, 10)
}

// releaseFsyncs bounds the fsyncs that a lock waits for in turn. The prepare, the decision and the release each take one on
// the leader and one on a follower, and each of those may first wait for a running fsync.
const releaseFsyncs = 12

// locks judges O9. A range can release a lock without hearing from the coordinator if it can reach the group that keeps the
// record. That is a status group, or a group that owns a range of the same region.
func (j *judge) locks(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	homes := j.homes(h)
	if homes.odd != "" {
		return history.Refuted(nil, "%s", homes.odd).As(anomaly.WrongEvent)
	}
	groups := map[string]checker.Group{}
	var statuses []string
	for _, s := range j.layout.Status {
		statuses = append(statuses, s.Name)
	}
	for _, g := range j.layout.Groups() {
		groups[groupName(g.Name)] = checker.Group{Members: names(g.Voters)}
	}
	settled := map[string]bool{} // ranges that never left their region
	for _, r := range homes.ranges() {
		hosts := homes.hosts(r)
		if len(hosts) == 0 {
			continue // only its seal was reported
		}
		g := checker.Group{Members: names(j.layout.Group(hosts[0]).Voters)}
		region := j.layout.Find(r).Region
		settled[r] = region != ""
		for _, host := range hosts {
			settled[r] = settled[r] && j.layout.Group(host).Region == region
			g.Needs = append(g.Needs, groupName(host))
		}
		for _, s := range statuses {
			g.Needs = append(g.Needs, groupName(s))
		}
		for _, other := range homes.ranges() {
			if j.layout.Find(other).Region == region && other != r {
				for _, host := range homes.hosts(other) {
					g.Needs = append(g.Needs, groupName(host))
				}
			}
		}
		groups[r] = g
	}
	withElections := *h
	withElections.Windows = slices.Concat(h.Windows, j.slowElections(h))
	steady := func(w history.Window) bool {
		changesLeaders := w.Kind == electionKind || w.Kind == "upgrade"
		return !changesLeaders && (len(w.Cuts) == 0 || w.Steady())
	}
	check := checker.Locks{Groups: groups, Bound: j.lock, Grace: j.failover, Steady: steady, View: func(e *history.Event) (checker.Lock, bool) {
		switch b := e.Event.(type) {
		case mm.Locked:
			return checker.Lock{
				Group: b.Range, Txn: attempt(b.ID, b.Attempt), Keys: b.Keys,
				Cross: slices.Contains(statuses, b.Coordinator) && settled[b.Range],
			}, true
		case mm.Unlocked:
			return checker.Lock{Group: b.Range, Txn: attempt(b.ID, b.Attempt), Released: true}, true
		}
		return checker.Lock{}, false
	}}
	// While a disk's fsyncs do not fit into the time for a release, they extend the limit. At other times the usual
	// limit holds.
	var diskTime time.Duration
	for _, w := range h.Windows {
		diskTime = max(diskTime, releaseFsyncs*w.FsyncDelay)
	}
	if diskTime > j.release {
		extended := check
		extended.Bound += diskTime
		result = extended.Check(&withElections)
		check.Steady = func(w history.Window) bool { return steady(w) && releaseFsyncs*w.FsyncDelay <= j.release }
	}
	if result.Verdict != history.Fail {
		result = check.Check(&withElections)
	}
	for _, l := range j.lockTimes(h) { // in a pass, only faults explain a lock that exceeded the bound
		tally.Case(canRelease, result.Verdict == history.Pass && l.to-l.from > j.lock)
	}
	return result
}

// groupName returns a name that distinguishes a group from the range of the same name.
func groupName(name string) string { return "group " + name }

func names(ids []nodes.ID) []string {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = string(id)
	}
	return list
}

// A lockTime is the time for which a transaction locked keys of a range. It lasts from the first report of the locks by any
// member to the first report of their release.
type lockTime struct {
	mm.Locked
	from, to time.Duration
}

// lockTimes returns the times of all locks.
func (j *judge) lockTimes(h *history.History) []lockTime {
	x := j.indexed(h)
	if x.locks != nil {
		return x.locks
	}
	const released = -1
	at := map[mm.Unlocked]int{} // the position in x.locks
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case mm.Locked:
			l := mm.Unlocked{Range: b.Range, ID: b.ID, Attempt: b.Attempt}
			if _, known := at[l]; !known {
				at[l] = len(x.locks)
				x.locks = append(x.locks, lockTime{b, e.At, h.End})
			}
		case mm.Unlocked:
			if n, known := at[b]; known && n != released {
				x.locks[n].to = e.At
			}
			at[b] = released
		}
	}
	return x.locks
}

// isStatus reports whether the named coordinator is a status group.
func isStatus(l *places, name string) bool {
	return slices.ContainsFunc(l.Status, func(r *mm.Range) bool { return r.Name == name })
}

// These constants limit the p75 of the time for which locks are held without faults. A transaction takes 5 ms in a region and
// 170 ms across regions, and some wait for others.
const (
	heldHome = 100 * time.Millisecond
	heldFar  = 300 * time.Millisecond
)

// brief judges O22.
func (j *judge) brief(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	o, scattered := j.homes(h), map[string]bool{} // regions with a range that is now in another region
	for _, t := range o.list {
		if g, home := o.at(t.rng, h.Healed+judging.Recovery), j.layout.Find(t.rng).Region; g != nil && g.Region != home {
			scattered[home] = true
		}
	}
	judged := 0
	for _, c := range []struct {
		name   string
		across bool
		within time.Duration
	}{{"single-region", false, heldHome}, {"cross-region", true, heldFar}} {
		held := map[mm.ID]time.Duration{} // the keys of one transaction are not independent samples
		for _, l := range j.lockTimes(h) {
			if l.from <= h.Healed+judging.Recovery || l.from+time.Second >= h.End || len(l.Keys) == 0 {
				continue
			}
			region := j.layout.Find(l.Range).Region
			away := region == "" || !c.across && scattered[region]
			if isStatus(j.layout, l.Coordinator) == c.across && !tally.Case(rangesAtHome, away) {
				held[l.ID] = max(held[l.ID], l.to-l.from)
			}
		}
		all, long := len(held), 0
		for _, d := range held {
			if d > c.within {
				long++
			}
		}
		if judged += all; checker.BelowShare(all-long, all, 750) {
			return history.Refuted(nil, "%d of %d %s transactions after recovery held a lock for over %s; the limit is 25%%",
				long, all, c.name, judging.Limit(c.within))
		}
	}
	r := history.Passed("the p75 lock duration was within its limit in %s after recovery",
		plural.Count(judged, "locking transaction"))
	return judging.Enough(r, judged, 20, "transactions took locks after recovery")
}

// recordsMost limits the lowest number of transaction records that a group reports after recovery. It allows for transactions
// in progress.
const recordsMost = 8

// unforgotten describes the groups that keep the records of finished transactions.
func (j *judge) unforgotten(h *history.History) (left []string) {
	least := map[string]int{}
	for _, e := range h.Events {
		if d, is := e.Event.(mm.Digest); is && e.At > h.Healed+j.failover {
			if n, known := least[d.Group]; !known || d.Records < n {
				least[d.Group] = d.Records
			}
		}
	}
	for _, g := range slices.Sorted(maps.Keys(least)) {
		if least[g] > recordsMost {
			left = append(left, fmt.Sprintf("group %s never cleaned up its transaction records: it always kept at "+
				"least %d", g, least[g]))
		}
	}
	return left
}

// leftLocked describes the keys that were locked well before the end of a run and never released.
func (j *judge) leftLocked(h *history.History) (left []string) {
	var keys []string
	for _, l := range j.lockTimes(h) {
		if l.to == h.End && l.from < h.End-3*time.Second {
			keys = append(keys, l.Keys...)
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		left = append(left, key+" was still locked")
	}
	return left
}
