package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/controlplane"
)

const (
	fresh    = p.SummaryEvery * 3 / 2 // the highest age allowed for a summary while no fault is active
	inFlight = 300 * time.Millisecond // the time that a plan or a summary may take to arrive

	looksLeast = 5 // the fewest Fleet replies to average, because a single one may report a moment without calls
)

func summariesShowAge(h *history.History) history.Result {
	looks := 0
	for _, w := range h.Windows {
		region, cut := labs.CutOff(h.Members, w)
		if !cut || !w.Took {
			continue
		}
		w = w.Surely()
		from := lastArrival(h, w.Start)
		for i := range h.Ops {
			op := &h.Ops[i]
			out, _ := op.Out.(p.Seen)
			at := slices.IndexFunc(out.Regions, func(s p.Summary) bool { return s.Region == region })
			if at < 0 || op.Region == region || op.Call < from || op.Return > w.End {
				continue
			}
			looks++
			// The controller's clock may be slow, and it may count in ticks.
			least := soften.Running(h, from, op.Call)*8/10 - inFlight - 100*time.Millisecond
			if age := time.Duration(out.Regions[at].AgeMs) * time.Millisecond; age < least {
				return history.Refuted([]int{i}, "at %s, client %s got a summary of region %s marked as only %s old, but the region "+
					"had been cut off since %s", seconds(op.Call), op.Client, region, seconds(age), seconds(w.Start))
			}
		}
	}
	r := history.Passed("%s of a partitioned region correctly reported how stale they were",
		plural.Count(looks, "status summary"))
	return judging.EnoughInFault(r, looks, 2, "status summaries of a partitioned region were read")
}

// lastArrival returns the time until which faults may delay a message that was sent before the time at.
func lastArrival(h *history.History, at time.Duration) time.Duration {
	until := at
	for _, w := range (judging.Delays | judging.Pauses).Windows(h.Windows) {
		if w.Start <= at+inFlight && w.End > at {
			until = max(until, w.End)
		}
	}
	return until
}

func truthful(f *facts) history.Result {
	calls, summaries := 0, 0
	reported, low, high := 0, 0, 0 // sums of the loads of all summaries
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case p.Served:
			calls++
			if service := op.In.(p.Call).Service; !f.wasReady(string(out.By), service, op.Call, op.Return) && !soften.Delayed(f.h, op) {
				return history.Refuted([]int{i}, "machine %s served the call of client %s at %s without a ready replica of service %s",
					out.By, op.Client, seconds(op.Call), service)
			}
		case p.Because:
			if !f.explains(op, out) {
				return judging.WrongReply(op, "got the cause %q and the remedy %q, which no current plan had", out.Cause, out.Remedy)
			}
		case p.Seen:
			from := op.Call - judging.Recovery
			if from < 0 || !(judging.FaultFree{Of: judging.Repeats}).Between(f.h, from, op.Return) || len(f.faults(from, op.Return)) > 0 {
				continue
			}
			if len(out.Regions) != len(f.layout.Regions) {
				return judging.WrongReply(op, "was answered with the summaries of %s", plural.Count(len(out.Regions), "region"))
			}
			for _, s := range out.Regions {
				if len(f.faultsIn(s.Region, from, op.Return)) > 0 {
					continue // a switch was turned on late, after the request to turn it off
				}
				least, most := f.load(s.Region, op.Call-time.Duration(s.AgeMs)*time.Millisecond)
				if what := f.wrongSummary(op, s, most); what != "" {
					return judging.WrongReply(op, "got a summary of region %s with %s, although no fault was active", s.Region, what)
				}
				summaries, reported, low, high = summaries+1, reported+s.Load, low+least, high+most
			}
		}
	}
	if summaries >= looksLeast*len(f.layout.Regions) && (reported < low || reported > high) {
		return history.Refuted(nil, "%d summaries reported a mean load of %d%%, but clients caused a load of %d%% to %d%%",
			summaries, reported/summaries, low/summaries, high/summaries)
	}
	r := history.Passed("%s were served by ready replicas, and %s matched the actual state of the region",
		plural.Count(calls, "call"), plural.Count(summaries, "status summary"))
	return judging.Enough(r, calls, 50, "calls were served")
}

// explains reports whether the reply to a Why belongs to a plan that was the newest one during the request.
func (f *facts) explains(op *history.Op, out p.Because) bool {
	service := op.In.(p.Why).Service
	region, _, _ := strings.Cut(service, "/")
	return slices.ContainsFunc(f.plans[region+" "+service], func(x planned) bool {
		made := x.at <= op.Return || soften.Disturbed(f.h, op.Return, x.at)
		return made && x.until >= op.Call && x.Cause == out.Cause && x.Remedy == out.Remedy
	})
}

// wrongSummary checks a region's status summary that was read while no fault was active. It returns a noun phrase that
// describes the first wrong field, or "" if all fields are correct.
func (f *facts) wrongSummary(op *history.Op, s p.Summary, mostLoad int) string {
	age := time.Duration(s.AgeMs) * time.Millisecond
	room := f.room(s.Region, op.Call-age)
	switch {
	case age > fresh:
		return "an age of " + seconds(age).Text
	case s.Up != len(room):
		return fmt.Sprintf("%d of %d machines up", s.Up, len(room))
	case s.Load >= 100 && mostLoad < 100:
		return fmt.Sprintf("a load of %d%% instead of at most %d%%", s.Load, mostLoad)
	case s.Watts <= 0:
		return "no power consumption"
	case f.replanned(s.Region, op.Call-age-inFlight, op.Return-age+inFlight):
	case s.Free != sum(room):
		return fmt.Sprintf("%d units of free capacity instead of %d", s.Free, sum(room))
	case s.Fits != slices.Max(room):
		return fmt.Sprintf("room for a replica of size %d instead of %d", s.Fits, slices.Max(room))
	}
	return ""
}

// replanned reports whether a region made a plan between from and to.
func (f *facts) replanned(region string, from, to time.Duration) bool {
	for _, all := range f.plans {
		if slices.ContainsFunc(all, func(x planned) bool { return x.region == region && from <= x.at && x.at <= to }) {
			return true
		}
	}
	return false
}

// load returns bounds on a region's load at the given time, in percent of the capacity of its ready replicas. They are
// 0.5 and 1.5 times the mean load that the region's own clients requested in the preceding 2 s.
func (f *facts) load(region string, at time.Duration) (least, most int) {
	const span = 2 * time.Second
	units, able := 0, 0
	for service := range sizes {
		_, requested := f.requested(region+service, at-span+countedWithin, at)
		units += requested
	}
	for _, id := range f.layout.Machines[region] {
		able += len(f.hasAt(string(id), at).Ready) * p.Able
	}
	usual := 100 * units / max(1, able*int(span/time.Second))
	return usual / 2, usual * 3 / 2
}
