package lakehouse

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

import l "faultlab/nodes/designs/lakehouse"

// Bounds on the catalog's housekeeping. keptMost is the longest time for which a superseded snapshot may be retained,
// and openLeast is the shortest time after which a commit may be aborted. Both allow for a leader's clock that is 10%
// fast or slow.
const (
	keptMost  = (l.ExpiresWithin*10/9/time.Second + 1) * time.Second
	openLeast = l.Open * 9 / 10
	cleanUp   = l.Open + l.SweptWithin // from a commit's start until its objects are deleted, if it is abandoned
)

// expiry checks T16: snapshots and unfinished commits expire on time, retained snapshots stay readable, and an engine
// rejects a snapshot that it knows to have expired.
func expiry(f *facts) history.Result {
	for _, check := range []func() history.Result{f.objectsExist, f.snapshotsExpire, f.expiredAreRejected, f.commitsExpire, f.readsAlike} {
		if r := check(); r.Verdict == history.Fail {
			return r
		}
	}
	expired, _ := f.until(f.h.End)
	return judging.Enough(history.Passed("%s expired on time", plural.Count(expired, "snapshot")), len(f.log), 1, "log entries were reported")
}

// objectsExist fails if an engine finds that no store has an object of a retained snapshot, or if it rejects a valid
// query on a retained snapshot.
func (f *facts) objectsExist() history.Result {
	for _, e := range f.h.Events {
		if b, is := e.Event.(l.Lacking); is {
			if oldest, _ := f.until(e.At); b.At >= oldest {
				return history.Refuted(nil, "at %s, node %s could not find object %s of snapshot %d in any object store, "+
					"although that snapshot had not expired",
					judging.Seconds(e.At), e.Node, b.Name, b.At)
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, rejected := op.Out.(replicated.Refused); !rejected || pinnedAt(op) == 0 || isInvalid(op.In) {
			continue
		}
		oldest, _ := f.until(op.Return)
		if _, log := f.until(op.Call); pinnedAt(op) >= oldest && slices.ContainsFunc(log, func(e entry) bool { return e.Number == pinnedAt(op) }) {
			return history.Refuted([]int{i}, "%s was rejected by engine %s, although the catalog retained snapshot %d", describe(op), op.Node, pinnedAt(op))
		}
	}
	return history.Passed("retained snapshots were readable")
}

// snapshotsExpire fails if a superseded snapshot expires too early or too late. The snapshot must be retained for at
// least l.Kept, unless an admin request expires it. It must expire within keptMost, as measured by the catalog's leader:
// see facts.counted.
func (f *facts) snapshotsExpire() history.Result {
	requested := slices.IndexFunc(f.h.Windows, func(w history.Window) bool { return w.Form == "expire" })
	born, newest, oldest := map[uint64]entry{}, uint64(0), uint64(0)
	for _, e := range append(slices.Clone(f.log), entry{at: f.h.End}) {
		next, is := born[oldest+1]
		if superseded := next.at; is && f.counted(superseded, e.at) > soften.Deadline(f.h, superseded, keptMost)-superseded {
			return history.Refuted(nil, "snapshot %d was superseded at %s, and was still retained at %s",
				oldest, judging.Seconds(superseded), judging.Seconds(e.at))
		}
		if e.Number > 0 {
			newest, born[e.Number] = e.Number, e
		}
		byRequest := requested >= 0 && f.h.Windows[requested].Start <= e.at && e.Oldest == newest
		if e.Oldest > oldest && !byRequest && e.at-born[e.Oldest].earliest < l.Kept {
			return history.Refuted(nil, "snapshot %d expired at %s, only %s after it was superseded",
				e.Oldest-1, judging.Seconds(e.at), judging.Seconds(e.at-born[e.Oldest].at))
		}
		oldest = e.Oldest
	}
	return history.Passed("snapshots expired on time")
}

// counted returns how much of the interval from..to counts towards the expiry of a snapshot. Time before the last
// leader took over does not count. Neither does a pause of a catalog node, or the time at the interval's end in which a fault
// stalled the commits. As a shortcut, an interval that is no longer than keptMost counts in full.
func (f *facts) counted(from, to time.Duration) time.Duration {
	if to-from <= keptMost {
		return to - from // too short to matter, so the events need not be searched
	}
	for _, e := range f.h.Events {
		if _, leads := e.Event.(raftlog.Leads); leads && e.At <= to {
			from = max(from, min(f.takeover(e.At), to))
		}
	}
	to = max(from, f.stalledSince(to))
	counted := to - from
	for _, w := range judging.Pauses.Windows(f.h.Windows) {
		if slices.ContainsFunc(w.Down, inCatalog) {
			counted -= max(0, min(w.End, to)-max(w.Start, from))
		}
	}
	return counted
}

// stalledSince returns the earliest time of a proposal that faults may have kept from committing until now. An entry that
// commits during a fault shows that the earlier proposals have committed too.
func (f *facts) stalledSince(now time.Duration) time.Duration {
	const delaysPerCommit = 4 // two nodes each wait for a running fsync and for their own
	var committed, latency time.Duration
	for _, e := range f.log {
		if e.at < now-time.Second { // later entries may be part of the backlog
			committed = e.at
		}
	}
	since := now
	for _, w := range slices.Backward(f.h.Windows) {
		if delaysCommits(w) && w.Start < since && since <= w.End+time.Second {
			since, latency = w.Start, latency+delaysPerCommit*(w.FsyncDelay+w.LinkDelay)
		}
	}
	return max(since, committed-latency)
}

// takeover returns the latest time at which a leader starts its timers. It does so when it commits its first entry. A fault
// delays that commit only if the fault starts within a second.
func (f *facts) takeover(elected time.Duration) time.Duration {
	start := elected
	for _, w := range f.h.Windows {
		if delaysCommits(w) && w.Start <= start+time.Second {
			start = max(start, w.End)
		}
	}
	if i := slices.IndexFunc(f.log, func(e entry) bool { return e.at > elected }); i >= 0 {
		start = min(start, f.log[i].at)
	}
	return start
}

// delaysCommits reports whether a fault hit a link between catalog nodes, or slowed the disk of such a node.
func delaysCommits(w history.Window) bool {
	between := func(link history.Link) bool { return inCatalog(link.From) && inCatalog(link.To) }
	slowDisk := w.FsyncDelay > 0 && slices.ContainsFunc(w.Nodes, inCatalog)
	return w.Took && (slowDisk || slices.ContainsFunc(slices.Concat(w.Cuts, w.Hurts), between))
}

func inCatalog(id string) bool { return catalog.Has(nodes.ID(id)) }

// expiredAreRejected fails if an engine answers a query on a snapshot although it knows that the snapshot has expired. An
// engine learns of an expiry when it answers a query for the newest snapshot. That query must have started after the
// expiry.
func (f *facts) expiredAreRejected() history.Result {
	type learned struct {
		at     time.Duration
		oldest uint64
	}
	engines := map[string][]learned{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if !isReadOnly(op.In) || snapshotOf(op) == 0 {
			continue
		}
		oldest, _ := f.until(op.Call)
		at := pinnedAt(op)
		if at == 0 {
			engines[op.Node] = append(engines[op.Node], learned{op.Return, oldest})
		} else if at < oldest && slices.ContainsFunc(engines[op.Node], func(k learned) bool { return k.at < op.Call && k.oldest > at }) {
			return history.Refuted([]int{i}, "%s was answered at snapshot %d, although engine %s knew that the snapshot had expired", describe(op), at, op.Node)
		}
	}
	return history.Passed("expired snapshots were rejected")
}

// commitsExpire fails if the catalog aborts a commit too early, or applies a commit that it has already aborted. A commit
// must stay open for at least the duration openLeast after its first attempt.
func (f *facts) commitsExpire() history.Result {
	closed := map[string]time.Duration{}
	for _, e := range f.log {
		if at, is := closed[e.Commit]; is && e.Number > 0 {
			return history.Refuted(nil, "the catalog abandoned commit %q at %s, but applied it at %s", e.Commit, judging.Seconds(at), judging.Seconds(e.at))
		}
		for _, id := range e.Closed {
			if attempts := f.commits[id]; attempts != nil && e.at < attempts[0].Call+openLeast {
				return history.Refuted([]int{attempts[0].Index}, "the catalog abandoned %s after only %s",
					describe(attempts[0]), judging.Seconds(e.at-attempts[0].Call))
			}
			closed[id] = e.at
		}
	}
	return history.Passed("unfinished commits expired on time")
}

// readsAlike fails if two runs of the same query on the same snapshot read different numbers of bytes, or skip
// different numbers of files. It also fails if the price of a query does not cover the bytes that the query read.
func (f *facts) readsAlike() history.Result {
	const bytesPerUnit = 1024
	first := map[l.SQL]answered{}
	for _, a := range f.answers {
		if out, _ := f.h.Ops[a.op].Out.(l.Rows); out.Price*bytesPerUnit < out.Read {
			return history.Refuted([]int{a.op}, "%s read %d bytes, but had a price of only %d",
				describe(&f.h.Ops[a.op]), out.Read, out.Price)
		}
		q := l.SQL{Text: a.text, At: a.at}
		if before, is := first[q]; !is {
			first[q] = a
		} else if before.bytes != a.bytes {
			return history.Refuted([]int{before.op, a.op}, "%s read %d bytes of snapshot %d, but the same query at %s read %d bytes",
				describe(&f.h.Ops[a.op]), a.bytes, a.at, judging.Seconds(f.h.Ops[before.op].Call), before.bytes)
		} else if before.skips != a.skips {
			return history.Refuted([]int{before.op, a.op}, "%s skipped %d files of snapshot %d, but the same query at %s skipped %d",
				describe(&f.h.Ops[a.op]), a.skips, a.at, judging.Seconds(f.h.Ops[before.op].Call), before.skips)
		}
	}
	return history.Passed("repeated queries read the same bytes")
}

// leaks checks T7: after the final garbage collection, each store holds exactly its share of the objects of the
// retained snapshots. A store may still hold the objects of a snapshot that expired too recently to have been
// collected.
func leaks(f *facts) history.Result {
	const followUp = 3 * time.Second // time after a commit in which a resulting compaction may commit
	clean := f.h.Healed + judging.Failover(f.t) + cleanUp
	for _, e := range f.log {
		if e.Number > 0 {
			clean = max(clean, e.at+followUp+cleanUp)
		}
	}
	var swept l.Swept
	for i := range f.h.Events {
		if b, ok := f.h.Events[i].Event.(l.Swept); ok {
			swept = b
		}
	}
	if f.h.End > clean && swept.Open+swept.Copied > 0 {
		return history.Refuted(nil, "the last garbage collection before %s still found %s and %s; expected none",
			judging.Seconds(f.h.End), plural.Count(swept.Open, "open commit"), plural.Count(swept.Copied, "missing replica"))
	}
	stores, objects := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(l.Listed)
		if !ok || op.Call < clean {
			continue
		}
		has := map[string]bool{}
		for _, x := range out.Objects {
			has[x.Name] = true
		}
		must, may := f.objects(op.Return), f.objects(op.Call-l.SweptWithin-followUp)
		for _, name := range sorted(must) {
			if slices.Contains(l.Homes(f.t, name, must[name]), out.Store) && !has[name] {
				return history.Refuted([]int{i}, "at %s, store %s lacked object %s of a retained snapshot", judging.Seconds(op.Call), out.Store, name)
			}
		}
		for _, x := range out.Objects {
			if cold, known := may[x.Name]; !known || !slices.Contains(l.Homes(f.t, x.Name, cold), out.Store) {
				return history.Refuted([]int{i}, "at %s, store %s still held object %s of commit %q, which no retained snapshot needs there",
					judging.Seconds(op.Call), out.Store, x.Name, x.Commit)
			}
		}
		stores++
		objects += len(has)
	}
	r := history.Passed("the object stores held exactly the %s that retained snapshots need; "+
		"garbage collection had deleted %d", plural.Count(objects, "object"), f.removed)
	return judging.Enough(judging.Enough(r, stores, 6,
		"stores were listed after the clean-up"), f.removed, 20, "objects were garbage-collected")
}

// objects returns a map with the names of all objects in the snapshots that were retained at the given time. A name maps
// to true if the object's table had reduced replication at that time.
func (f *facts) objects(at time.Duration) map[string]bool {
	oldest, log := f.until(at)
	cold := map[string]bool{}
	table, current := map[string]string{}, map[string]string{}
	for _, e := range log {
		if e.Cool+e.Warm != "" {
			cold[e.Cool+e.Warm] = e.Cool != ""
		}
		for _, x := range e.Changes {
			if e.Number <= oldest {
				for _, name := range append([]string{current[x.Table]}, x.Gone...) {
					delete(table, name)
				}
			}
			current[x.Table] = x.Next
			for _, name := range append([]string{x.Next}, x.Added...) {
				table[name] = x.Table
			}
		}
	}
	all := map[string]bool{}
	for name, t := range table {
		all[name] = cold[t]
	}
	return all
}
