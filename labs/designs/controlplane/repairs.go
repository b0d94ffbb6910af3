package controlplane

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/controlplane"
)

const (
	// noticed is the time after which controllers know that a machine is silent, whatever reports were in flight.
	noticed = p.SilentAfter + p.ReportEvery + 800*time.Millisecond
	// undrainTakes is the time that the checks allow from the request to end a drain until all controllers know of it.
	undrainTakes = 2 * time.Second

	repairsLeast = 3 // repairs that a pass needs
)

func guardrails(f *facts) history.Result {
	failed, started := map[string][]time.Duration{}, 0
	for _, e := range f.log {
		switch b := e.event.(type) {
		case p.Repairs:
			started++
			id, why := string(b.Repair.Machine), ""
			switch silent := f.silent(b.Region, e.at); {
			case f.stalled(e.at, noticed):
				continue
			case b.Repair.Symptom != "asked" && breakerOpen(failed[id], e.at):
				why = "its circuit breaker was open after three failed repairs"
			case 2*silent >= len(f.layout.Machines[b.Region]):
				why = plural.Count(silent, "machine") + " of region " + b.Region + " were unresponsive"
			case f.isOn("freeze", b.Region, 0, e.at):
				why = "automation in region " + b.Region + " was frozen"
			default:
				continue
			}
			return history.Refuted(nil, "a repair of machine %s started at %s, while %s", id, seconds(e.at), why)
		case p.Repaired:
			if id := string(b.Repair.Machine); !b.OK && !b.Cancelled {
				failed[id] = append(failed[id], e.at)
			}
		}
	}
	r := history.Passed("%s started, and none violated a safety limit", plural.Count(started, "machine repair"))
	r.Evidence = map[string]any{"repairs": started}
	return judging.EnoughInFault(r, started, repairsLeast, "machine repairs started")
}

// breakerOpen reports whether a machine's circuit breaker is open at the given time. An open breaker forbids automatic
// repairs. The first argument lists the times at which repairs of the machine failed.
func breakerOpen(failed []time.Duration, at time.Duration) bool {
	n := len(failed)
	return n >= 3 && failed[n-1]-failed[n-3] <= p.BreakerFor && at-failed[n-1] < p.BreakerFor
}

// silent returns the number of machines in a region that the controllers must regard as unresponsive at the given time.
func (f *facts) silent(region string, at time.Duration) (n int) {
	for _, id := range f.layout.Machines[region] {
		if f.isOn("mute", region, noticed, at) || slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			long := w.Start+noticed <= at && at <= w.End
			return long && down(w, string(id)) && !f.mayHearOld(w.Start, at)
		}) {
			n++
		}
	}
	return n
}

func repairsAreReal(f *facts) history.Result {
	started, ended := map[p.Repair]time.Duration{}, 0
	for _, e := range f.log {
		switch b := e.event.(type) {
		case p.Repairs:
			started[b.Repair] = e.at
		case p.Repaired:
			ended++
			if why := f.wrongOutcome(b, started[b.Repair], e.at); why != "" && !soften.Disturbed(f.h, started[b.Repair], e.at) {
				return history.Refuted(nil, "the repair of machine %s (action: %s) %s", b.Repair.Machine, b.Repair.Remedy, why)
			}
		}
	}
	if r := f.drainsHold(); r.Verdict == history.Fail {
		return r
	}
	r := history.Passed("the controllers correctly reported the outcome of %s", plural.Count(ended, "machine repair"))
	return judging.EnoughInFault(r, ended, 1, "machine repairs ended")
}

// wrongOutcome checks the success or failure that was reported for a repair. It returns a verb phrase that explains why
// the reported outcome is wrong, or "" if the outcome is correct.
func (f *facts) wrongOutcome(b p.Repaired, start, end time.Duration) string {
	id, moves := string(b.Repair.Machine), b.Repair.Remedy == "move"
	switch {
	case b.Cancelled:
		if b.Repair.Symptom != "asked" || f.undrained(b.Repair) > end {
			return "was cancelled at " + seconds(end).Text + ", although no administrator had ended its drain"
		}
	case b.OK && moves:
		if has := contents(f.hasAt(id, end)); has != "" && f.hears(id, end) {
			return "was reported as successful at " + seconds(end).Text + ", but the machine still had " + has
		}
	case b.OK:
		if slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return down(w, id) && w.Start+noticed < end && end < w.End && !f.mayHearOld(w.Start, end)
		}) {
			return "was reported as successful at " + seconds(end).Text + ", but the machine was down"
		}
	case moves:
		others := slices.DeleteFunc(f.faultsIn(b.Region, end-judging.Recovery, end), func(w history.Window) bool {
			return f.downsOnly(w) == id
		})
		if !disturb(others) {
			return "failed at " + seconds(end).Text + ", although the region had no other fault"
		}
	case b.Repair.Symptom == "stuck" && len(f.faultsIn(b.Region, start, end)) == 0:
		return "failed at " + seconds(end).Text + ", although the region had no fault"
	}
	return ""
}

// contents lists a machine's replicas and volume copies for a verdict's reason. It returns "" for an empty machine.
func contents(has p.Runs) string { return judging.List(slices.Concat(has.Ready, has.Copies)) }

// hears reports whether the controllers were definitely receiving a machine's reports at the given time. This is true
// if the machine's region had no fault during the preceding f.settle. Admin operations do not count as faults here,
// except ops:mute, ops:wear and ops:replace.
func (f *facts) hears(machine string, at time.Duration) bool {
	return !slices.ContainsFunc(f.faultsIn(labs.RegionOf(machine), at-f.settle, at), func(w history.Window) bool {
		return !judging.Administers.Has(w.Kind) || w.Form == "mute" || wears(w)
	})
}

// mayHearOld reports whether the controllers may have recently received a stale report from a machine that is down. The
// parameter then is the time at which the machine went down. A report is recent if it arrived in the interval
// [at - noticed, at]. A stale report has two possible sources. A clogged link may deliver a report late. A restarted
// controller may accept a late duplicate, because it has forgotten the machine's serial numbers.
func (f *facts) mayHearOld(then, at time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		restarts := func(o history.Window) bool {
			controller := slices.ContainsFunc(slices.Concat(o.Nodes, o.Down), func(id string) bool { return !isMachine(id) })
			return judging.Crashes.Has(o.Kind) && controller && o.End > w.Start && o.Start < at
		}
		released := w.Kind == "clog" && then < w.End && w.End < at
		repeated := judging.CopiesLate(w) && slices.ContainsFunc(f.h.Windows, restarts)
		return w.Start < then && at < w.End+noticed && (released || repeated)
	})
}

// drains reports whether w is an admin operation that keeps a machine drained for the duration of the window.
func drains(w history.Window) bool { return w.Took && (w.Form == "drain" || w.Form == "replace") }

// drainsHold checks that no plan puts a replica on a drained machine until the drain ends.
func (f *facts) drainsHold() history.Result {
	for _, w := range f.h.Windows {
		if !drains(w) {
			continue
		}
		until := w.End
		for _, o := range f.h.Windows { // the end of any drain of the machine ends all of its drains
			if drains(o) && o.Nodes[0] == w.Nodes[0] && o.End > w.Start {
				until = min(until, o.End)
			}
		}
		for _, e := range f.log {
			b, starts := e.event.(p.Repairs)
			isDrain := starts && b.Repair.Symptom == "asked" && string(b.Repair.Machine) == w.Nodes[0]
			if !isDrain || e.at < w.Start || e.at > until {
				continue
			}
			end := min(until-undrainTakes, f.undrained(b.Repair))
			for _, name := range sorted(f.plans) {
				for _, x := range f.plans[name] {
					if x.at > e.at && x.at < end && slices.Contains(x.Replicas, b.Repair.Machine) && !f.stalled(x.at, undrainTakes) {
						return history.Refuted(nil, "machine %s was drained from %s on, but plan %d of service %s put a replica there at %s",
							b.Repair.Machine, seconds(e.at), x.Generation, x.Service, seconds(x.at))
					}
				}
			}
		}
	}
	return history.Passed("drained machines stayed empty")
}

// undrained returns the time at which the drain r ended according to the region's log. If the drain never ended, it
// returns the end of the run. The fault windows do not show this time. For example, a delayed request to end an earlier
// drain of the same machine can end r instead.
func (f *facts) undrained(r p.Repair) time.Duration {
	for _, e := range f.log {
		if b, ok := e.event.(p.Undrained); ok && b.Machine == r.Machine && b.After >= r.Number {
			return e.at
		}
	}
	return f.h.End
}

// oneRepairAtATime checks that no two repairs overlap in a region. This part of H3 depends only on the order of the
// controllers' log.
func oneRepairAtATime(f *facts) history.Result {
	under := map[string]string{} // by region
	for _, e := range f.log {
		switch b := e.event.(type) {
		case p.Repairs:
			if other := under[b.Region]; other != "" {
				return history.Refuted(nil, "a repair of machine %s started at %s, while %s, a machine in the same region, "+
					"was still under repair", b.Repair.Machine, seconds(e.at), other)
			}
			under[b.Region] = string(b.Repair.Machine)
		case p.Repaired:
			delete(under, b.Region)
		}
	}
	return history.Passed("no two repairs overlapped in a region")
}
