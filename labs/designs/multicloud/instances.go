package multicloud

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/replicated"
)

// This file compares the instances at the providers with the log.

const (
	settled = p.GoneAfter + 5*time.Second // time after the last heal and change until providers and log must agree
	working = p.LostAfter * 2 / 3         // a cloud whose machines got work within this time is not lost
	lingers = p.GoneAfter - time.Second   // time after a creation in which a repeated call may still arrive
)

// creation returns the history index of the first Create request for k's resource, in a slice of one element. It returns
// nil if the log or the history lacks that request.
func (f *facts) creation(k p.Key) []int {
	at := slices.IndexFunc(f.log, func(e entry) bool { return e.What == p.LogCreated && e.Key.Resource == k.Resource })
	for i := range f.h.Ops {
		if in, ok := f.h.Ops[i].In.(p.Create); ok && at >= 0 && in.ID == f.log[at].ID {
			return []int{i}
		}
	}
	return nil
}

func createOnce(f *facts) history.Result {
	var last *life
	for _, l := range slices.SortedStableFunc(slices.Values(f.lives), func(a, b life) int { return cmp.Compare(a.Tag, b.Tag) }) {
		if last != nil && last.Tag == l.Tag && l.from < last.to {
			return history.Refuted(f.creation(l.key),
				"resource generation %s had two live instances in %s at %s, named %q and %q",
				l.Tag, l.cloud, seconds(l.from), last.Name, l.Name)
		}
		last = &l
	}
	var ids []string
	for _, e := range f.log {
		if e.What == p.LogCreated {
			ids = append(ids, "create "+e.ID)
		}
	}
	r := checker.Once[string]{
		Asked: func(op *history.Op) (string, bool) {
			in, ok := op.In.(p.Create)
			return "create " + in.ID, ok
		},
		Effects: func(*history.History) ([]string, bool) { return ids, true },
	}.Check(f.h)
	return judging.EnoughInFault(judging.Enough(r, len(ids), 30, "resources were created"), f.repeated, 5,
		"create calls to providers were retried")
}

func noOrphans(f *facts) history.Result {
	if f.h.End < soften.Deadline(f.h, f.h.Healed, settled) {
		return history.Scarce("the run ended less than %s after the last heal", judging.Limit(settled))
	}
	alive := map[uint64][]string{}
	for _, l := range f.lives {
		if n := l.key.Resource; l.to > f.h.End {
			alive[n] = append(alive[n], l.Name+" in "+l.cloud)
		}
	}
	compared, deleted := 0, 0
	for _, x := range f.things() {
		if f.h.End < soften.Deadline(f.h, x.asked, settled) {
			continue
		}
		compared++
		want := x.name
		if x.deleted {
			deleted, want = deleted+1, ""
		}
		if got := judging.List(alive[x.key.Resource]); got != want {
			return history.Refuted(nil,
				"at the end of the run (%s), the providers have %s for resource r%d, but the control plane records %s",
				seconds(f.h.End), cmp.Or(got, "no instance"), x.key.Resource, cmp.Or(want, "no ready instance"))
		}
	}
	r := history.Passed("the providers' instances match the control plane's records for %s (%d deleted)",
		plural.Count(compared, "resource"), deleted)
	return judging.Enough(judging.Enough(r, compared, 30, "resources were created"), deleted, 10, "resources were deleted")
}

func single(f *facts) history.Result {
	last, fenced := map[uint64]p.Key{}, map[p.Key]bool{}
	for _, e := range f.log {
		for _, k := range e.Singles {
			if before := last[k.Resource]; k.Generation < before.Generation {
				return history.Refuted(nil,
					"instance %v in %s was given work at %s, after its replacement %v had started working",
					k, e.Cloud, seconds(e.at), before)
			}
			last[k.Resource] = k
			if !fenced[k] && slices.ContainsFunc(f.lives, func(l life) bool {
				return l.key.Resource == k.Resource && l.key.Generation < k.Generation && l.alive(e.at)
			}) {
				fenced[k] = true
			}
		}
	}
	r := history.Passed("%s took over while the old instance was still alive, and the old instance got no more work",
		plural.Count(len(fenced), "replacement instance"))
	return judging.Enough(r, len(fenced), 3, "replacement instances got work while the old instance was alive")
}

// gaveWork reports whether the control plane gave work to a cloud's machines in the interval that ends at the given
// time. The length of that interval is the constant named working.
func (f *facts) gaveWork(cloud string, at time.Duration) bool {
	return f.has(at, func(e *entry) bool { return e.What == p.LogGiven && e.Cloud == cloud && e.at > at-working })
}

// workedBefore reports whether the cloud of a replaced instance was still getting work at the time of the replacement.
// The argument is the log entry of the replacement. The constant named working is the maximum age of that work. Entries
// of one batch have the same time, so workedBefore also compares their positions in the log.
func (f *facts) workedBefore(placed *entry) bool {
	return f.has(placed.at, func(e *entry) bool {
		return e.What == p.LogGiven && e.Cloud == placed.fromCloud && e.earliest > placed.at-working && e.Number < placed.Number
	})
}

// closed reports whether a cloud was being evacuated just before the log entry with the given number.
func (f *facts) closed(cloud string, number uint64) (closed bool) {
	for i := range f.log {
		if o := &f.log[i]; o.Number < number && o.Cloud == cloud && (o.What == p.LogEvacuated || o.What == p.LogOpened) {
			closed = o.What == p.LogEvacuated
		}
	}
	return closed
}

// healthy reports whether the log entry e replaces a healthy instance. An instance is healthy if it is ready and alive,
// its cloud is not being evacuated, and machines in its cloud still get work.
func (f *facts) healthy(e *entry) bool {
	ready := f.has(e.at, func(o *entry) bool { return o.What == p.LogReady && o.Key == e.from })
	alive := slices.ContainsFunc(f.lives, func(l life) bool { return l.key == e.from && l.alive(e.at) })
	return ready && alive && !f.closed(e.fromCloud, e.Number) && f.workedBefore(e)
}

func deletesWithCause(f *facts) history.Result {
	for i := range f.log {
		if e := &f.log[i]; e.automatic() && f.healthy(e) && !soften.Disturbed(f.h, e.at-p.LostAfter, e.at) {
			return history.Refuted(nil,
				"instance %v in %s was replaced for the recorded reason %q at %s, but the instance was alive and its cloud was working",
				e.from, e.fromCloud, e.Cause, seconds(e.at))
		}
	}
	deleted := 0
	for i := range f.lives {
		l := &f.lives[i]
		if l.why == "" || l.why == "stray" {
			continue
		}
		deleted++
		ready := f.has(l.to, func(e *entry) bool { return e.What == p.LogReady && e.Key == l.key && e.Name == l.Name })
		superseded := f.has(l.to, func(e *entry) bool {
			newer := e.What == p.LogReady && e.Key.Generation > l.key.Generation
			return e.Key.Resource == l.key.Resource && (newer || e.What == p.LogDeleted)
		})
		switch {
		case l.why == "term":
			return history.Refuted(nil,
				"provider %s deleted instance %s at %s, because the instance was created with an expiry time",
				l.cloud, l.Tag, seconds(l.to))
		case ready && !superseded:
			return history.Refuted(nil,
				"instance %s in %s was deleted at %s, while it was its resource's newest ready instance",
				l.Tag, l.cloud, seconds(l.to))
		}
	}
	r := history.Passed("%s were deleted, and none was still needed", plural.Count(deleted, "instance"))
	r = judging.Enough(r, deleted, 10, "instances were deleted")
	return judging.Enough(r, f.paged, 1, "instance listings from providers had several pages")
}

func silenceIsNotDeath(f *facts) history.Result {
	for i := range f.log {
		if e := &f.log[i]; e.What == p.LogPlaced && e.Cause == "lost" && f.workedBefore(e) && !soften.Disturbed(f.h, e.at-p.LostAfter, e.at) {
			return history.Refuted(nil,
				"instance %v failed over from %s at %s, although the machines there were still getting work",
				e.from, e.fromCloud, seconds(e.at))
		}
	}
	const long = p.SilentAfter + 2*time.Second
	outages := 0
	for _, w := range f.h.Windows {
		if w.Took && w.Form == "outage" && w.End-w.Start >= long {
			outages++
		}
	}
	r := history.Passed("no working cloud failed over during %s", plural.Count(outages, "API outage"))
	return judging.EnoughInFault(r, outages, 1, "API outages lasted "+judging.Limit(long))
}

func withinLimit(f *facts) history.Result {
	type change struct {
		at  time.Duration
		add int
	}
	var all []change
	for i := range f.lives {
		l := &f.lives[i]
		all = append(all, change{l.from, l.price()}, change{l.to, -l.price()})
	}
	slices.SortFunc(all, func(a, b change) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.add, b.add)) })
	total, most := 0, 0
	for _, c := range all {
		if total += c.add; total > p.Limit {
			return history.Refuted(nil, "the live instances cost %d at %s; the spending limit is %d",
				total, seconds(c.at), p.Limit)
		}
		most = max(most, total)
	}
	refused := 0
	for i := range f.h.Ops {
		if out, no := f.h.Ops[i].Out.(replicated.Refused); no && out.Why == p.WhyLimit {
			refused++
		}
	}
	r := history.Passed("the live instances cost at most %d, within the spending limit of %d; the limit caused %s",
		most, p.Limit, plural.Count(refused, "rejected request"))
	r.Evidence = map[string]any{"most": most, "refused": refused}
	return judging.Enough(r, refused, 1, "requests were rejected because of the spending limit")
}

func billIsComplete(f *facts) history.Result {
	changed, bills := f.h.Healed, 0
	for _, e := range f.log {
		if e.What == p.LogPlaced || e.What == p.LogDeleted {
			changed = max(changed, e.at)
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(p.Owes)
		if !ok {
			continue
		}
		bills++
		for j, billed := range [3]int{out.AWS, out.Azure, out.GCP} {
			cost := 0
			for k := range f.lives {
				if l := &f.lives[k]; l.cloud == p.Clouds[j] && l.from <= op.Call && l.to >= op.Return {
					cost += l.price()
				}
			}
			exact := op.Phase == history.Final && op.Call > soften.Deadline(f.h, changed, settled)
			if billed < cost || exact && billed > cost {
				return wrongReply(op, "showed a cost of %d for cloud %s, but the live instances there cost %d", billed, p.Clouds[j], cost)
			}
		}
	}
	return judging.Enough(history.Passed("%s included all live instances", plural.Count(bills, "bill")), bills, 10,
		"bills were read")
}

func logIsSound(f *facts) history.Result {
	ready := map[p.Key]bool{}
	for _, e := range f.log {
		why := ""
		switch e.What {
		case p.LogPlaced:
			if e.Where != "any" && e.Where != e.Cloud {
				why = fmt.Sprintf("was placed in %s at %s, but is pinned to %s", e.Cloud, seconds(e.at), e.Where)
			} else if e.Where == "any" && f.closed(e.Cloud, e.Number) {
				why = fmt.Sprintf("was placed in %s at %s, while that cloud was being evacuated",
					e.Cloud, seconds(e.at))
			}
		case p.LogReady:
			if ready[e.Key] {
				why = "became ready a second time at " + seconds(e.at).Text
			}
			ready[e.Key] = true
		case p.LogGone:
			why = f.freedEarly(e)
		}
		if why != "" {
			return history.Refuted(nil, "instance %v %s", e.Key, why)
		}
	}
	r := history.Passed(
		"%s were placed in a permitted cloud, became ready once, and counted against the spending limit while alive",
		plural.Count(len(ready), "instance"))
	return judging.Enough(r, len(ready), 30, "instances became ready")
}

// freedEarly checks that an instance did not stop counting against the spending limit too early. e is the instance's
// LogGone entry. If the instance was still alive or could still be created, freedEarly describes the violation, in a
// sentence that lacks its subject. Otherwise it returns "".
func (f *facts) freedEarly(e entry) string {
	for _, l := range f.lives {
		switch {
		case l.key != e.Key:
		case l.alive(e.at):
			return fmt.Sprintf("stopped counting against the spending limit at %s, while it was alive in %s",
				seconds(e.at), e.Cloud)
		case l.from+lingers > e.at && f.faultFree(l.from-grace, e.at):
			return fmt.Sprintf(
				"stopped counting against the spending limit at %s, although a delayed create call could still reach the provider",
				seconds(e.at))
		}
	}
	return ""
}

// halfMade returns a description of each problem that remains at the end of the run: a resource that is not ready, or a
// singleton or a cloud that gets no work. It returns nil if the time from the last heal to the end of the run is less
// than the constant named settled.
func (f *facts) halfMade() (all []string) {
	if f.h.End < f.h.Healed+settled {
		return nil
	}
	for _, cloud := range p.Clouds {
		if f.runs(cloud, f.h.End-settled, f.h.End) && !f.gaveWork(cloud, f.h.End) {
			all = append(all, "the machines of "+cloud+" get no work")
		}
	}
	for _, x := range f.things() {
		waitsForQuota := x.short > f.h.End-p.FullFor-2*time.Second && f.crowded(x.cloud, f.h.End, f.h.End)
		switch {
		case x.deleted || waitsForQuota || x.asked >= f.h.End-settled:
		case x.ready != x.key:
			all = append(all, fmt.Sprintf("instance %v is not ready in %s", x.key, x.cloud))
		case x.single && x.worked < f.h.End-p.LostAfter:
			all = append(all, fmt.Sprintf("instance %v gets no work", x.key))
		}
	}
	return all
}

// crowded reports whether a cloud's quota may have been full during the interval [from, to]. It counts every instance
// that was alive at any time in that interval.
func (f *facts) crowded(cloud string, from, to time.Duration) bool {
	n := 0
	for i := range f.lives {
		if l := &f.lives[i]; l.cloud == cloud && l.from <= to && l.to > from {
			n++
		}
	}
	return n >= p.Quotas[cloud]
}

// runs reports whether a cloud had a machine that was ready and alive throughout the interval [from, to]. A machine
// does not count if its resource was deleted, or got a newer generation, by the end of the interval.
func (f *facts) runs(cloud string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.lives, func(l life) bool {
		ready := func(e *entry) bool { return e.What == p.LogReady && e.Key == l.key }
		superseded := func(e *entry) bool {
			return e.Key.Resource == l.key.Resource && (e.What == p.LogDeleted || e.Key.Generation > l.key.Generation)
		}
		throughout := l.cloud == cloud && l.Kind == "machine" && l.from < from && l.to > to
		return throughout && f.has(from, ready) && !f.has(to, superseded)
	})
}
