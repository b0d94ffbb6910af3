package controlplane

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// learnsWithin is the longest time allowed from a machine's death until the failure prediction model is updated. The
// update is made when the machine's incident closes.
const learnsWithin = p.DeadFor + p.IncidentClosesWithin + 800*time.Millisecond

// wears reports whether w is an operation that makes its machines wear out.
func wears(w history.Window) bool { return w.Form == "wear" || w.Form == "replace" }

// A death records when a machine died of wear, and the replicas and volumes that it still had.
type death struct {
	machine string
	at      time.Duration
	had     p.Runs
}

func deaths(h *history.History) (all []death) {
	for i := range h.Events {
		if b, dies := h.Events[i].Event.(p.Died); dies {
			all = append(all, death{h.Events[i].Node, h.Events[i].At, p.Runs(b)})
		}
	}
	return all
}

// withWear returns a copy of h in which the fault windows cover the whole effect of each simulated memory failure. Such
// a failure continues after faults are healed: the machine is still drained, dies and restarts. So withWear extends the
// failure's window until the restart, and adds a kill window for the machine's downtime. Third-party nodes do not
// report these deaths, so their windows are extended until the latest possible restart.
func withWear(h *history.History) *history.History {
	c := *h
	c.Windows = slices.Clone(h.Windows)
	for i, w := range h.Windows {
		if wears(w) && len(h.Events) == 0 {
			c.Windows[i].End += p.WearsFor + p.DeadFor
		}
	}
	for _, d := range deaths(h) {
		back, machine := min(d.at+p.DeadFor, h.End), []string{d.machine}
		for i, w := range slices.Backward(h.Windows) {
			if w.Felt().Took && wears(w) && slices.Contains(w.Nodes, d.machine) && w.Start < d.at {
				c.Windows[i].End = max(c.Windows[i].End, back)
				break
			}
		}
		c.Windows = append(c.Windows, history.Window{
			Kind: "kill", Form: "one", Nodes: machine, Down: machine, Start: d.at, End: back, Took: true,
		})
	}
	return &c
}

// wearEnds returns the time at which the last simulated memory failure ends with the restart of its machine, or 0 if
// there is no such failure. The time may be later than the healing of all faults: see withWear.
func wearEnds(h *history.History) (end time.Duration) {
	for _, w := range withWear(h).Windows {
		if wears(w) && w.Felt().Took {
			end = max(end, w.End)
		}
	}
	return end
}

// besidesWear returns the faults that may affect a region in the interval from..to. It omits simulated memory failures
// (ops:wear).
func (f *facts) besidesWear(region string, from, to time.Duration) []history.Window {
	return slices.DeleteFunc(f.faultsIn(region, from, to), func(w history.Window) bool { return w.Form == "wear" })
}

// otherWear reports whether d's region had a memory failure other than d in the interval from..to. A failure lasts from
// the first rise in errors until the machine restarts. Such a failure counts as a second fault, because a region
// repairs one machine at a time and needs the capacity of its other machines.
func (f *facts) otherWear(d death, from, to time.Duration) bool {
	return slices.ContainsFunc(f.deaths, func(o death) bool {
		other := labs.RegionOf(o.machine) == labs.RegionOf(d.machine) && (o.machine != d.machine || o.at != d.at)
		return other && o.at-p.WearsFor < to && o.at+p.DeadFor > from
	})
}

// mayBeTripped reports whether the circuit breaker may have blocked the drain of a machine before the machine died of a
// memory failure.
func (f *facts) mayBeTripped(d death) bool {
	failed := 0
	for _, e := range f.log {
		b, ends := e.event.(p.Repaired)
		fails := ends && !b.OK && !b.Cancelled
		recent := d.at-p.WearsFor-2*p.BreakerFor < e.at && e.at < d.at
		if fails && recent && string(b.Repair.Machine) == d.machine {
			failed++
		}
	}
	return failed >= 3
}

// isolatedDeaths returns the deaths from memory failure that were independent of other faults. It omits a death if
// another fault may have disturbed the failure prediction or the drain of the machine.
func (f *facts) isolatedDeaths() []death {
	return slices.DeleteFunc(slices.Clone(f.deaths), func(d death) bool {
		start := d.at - p.WearsFor
		others := f.besidesWear(labs.RegionOf(d.machine), start-f.settle, d.at)
		// A controller cannot distinguish a jump of its clock from a pause, so it distrusts the reports that it has.
		disturbed := disturb(others) || len(judging.SkewsClocks.Windows(others)) > 0
		return disturbed || f.otherWear(d, start, d.at) || f.mayBeTripped(d)
	})
}

const noIsolatedDeath = "no machine died of failing memory (ops:wear) while its region had no other fault"

func foresees(f *facts) history.Result {
	judged := f.isolatedDeaths()
	for _, d := range judged {
		if had := contents(d.had); had != "" {
			return history.Refuted(nil, "machine %s died of failing memory at %s before it was drained; it still hosted %s",
				d.machine, seconds(d.at), had)
		}
	}
	if r := f.onlyWornDrained(); r.Verdict == history.Fail {
		return r
	}
	if len(judged) == 0 {
		return history.Skipped(noIsolatedDeath)
	}
	return history.Passed("%s died of failing memory and had been drained in time",
		plural.Count(len(judged), "machine"))
}

// onlyWornDrained checks that a machine is drained for a predicted failure only if an admin operation made it wear out.
func (f *facts) onlyWornDrained() history.Result {
	for _, e := range f.log {
		b, starts := e.event.(p.Repairs)
		if !starts || b.Repair.Symptom != "worn" {
			continue
		}
		cause := func(w history.Window) bool { return wears(w) && slices.Contains(w.Nodes, string(b.Repair.Machine)) }
		from := e.at - p.WearsFor - p.DeadFor - time.Second
		if slices.ContainsFunc(f.faults(from, e.at), judging.CopiesLate) {
			from -= nodes.LateUsual // a copy of the request makes the machine wear out again
		}
		if !slices.ContainsFunc(f.faults(from, e.at), cause) {
			return history.Refuted(nil, "machine %s was drained at %s because it was predicted to fail, but it was healthy",
				b.Repair.Machine, seconds(e.at))
		}
	}
	return history.Passed("no healthy machine was drained")
}

func learnsFromWear(f *facts) history.Result {
	judged := 0
	for _, d := range f.isolatedDeaths() {
		by := d.at + learnsWithin
		if by >= f.h.End || f.otherWear(d, d.at, by) || len(f.besidesWear(labs.RegionOf(d.machine), d.at-p.WearsFor, by)) > 0 {
			continue
		}
		judged++
		if !slices.ContainsFunc(f.log, func(e entry) bool {
			l, learns := e.event.(p.Learned)
			inTime := d.at < e.at && e.at < by
			return learns && inTime && l.Died && string(l.Machine) == d.machine
		}) {
			return history.Refuted(nil,
				"machine %s died of failing memory at %s, but the failure prediction model had not been updated by %s",
				d.machine, seconds(d.at), seconds(by))
		}
	}
	if judged == 0 {
		return history.Skipped(noIsolatedDeath)
	}
	return history.Passed("the failure prediction model was updated in time after %s",
		plural.Count(judged, "machine failure"))
}
