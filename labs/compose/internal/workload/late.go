package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/stops"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file has the horizon: how long after the load lab excuses a late write, and looks for a late duplicate.

// simulatedWait is how much longer than the option "settle" a simulation waits for something that is missing.
const simulatedWait = 3 * time.Minute

// RedeliveryWait is the least time for which a simulation looks for duplicates, even with a shorter horizon. Many queues
// deliver an unacknowledged message again after 30 s, which may repeat its effect.
const RedeliveryWait = 45 * time.Second

// horizon returns how long after the load a write may arrive without a failure.
func (s settings) horizon() time.Duration {
	if s.Simulated && s.bound() == 0 {
		return s.settle() + simulatedWait
	}
	return s.settle()
}

// duplicateWait returns how long after the load a run with faults looks for duplicates.
func (s settings) duplicateWait() time.Duration {
	if s.Simulated {
		return max(s.horizon(), RedeliveryWait)
	}
	return s.horizon()
}

// finalDuplicateWait is like duplicateWait, but returns 0 if the consistency model allows duplicates.
func (s settings) finalDuplicateWait() time.Duration {
	if s.Consistency != exactlyOnce && s.Consistency != fifo {
		return 0
	}
	return s.duplicateWait()
}

// DuplicateWait returns how long after the load a run with faults continues to evaluate the client's checks.
func (w Workload) DuplicateWait(c Config) time.Duration {
	return w.definition.settings(c).duplicateWait()
}

// withModel returns s with a consistency model and the extra wait that the model needs. "" keeps the model of s.
func (d definition) withModel(s settings, model string) settings {
	s.Consistency, s.extraWait = cmp.Or(model, s.Consistency), 0
	if s.Simulated && d.allowsLate(s) {
		s.extraWait = simulatedWait
	}
	return s
}

// Demand implements the demandObserver of package labs.
func (d *driver) Demand(demands labs.Demands) {
	d.settings = d.definition.withModel(d.settings, demands.Consistency)
}

// Healed implements the healObserver of package labs.
func (d *driver) Healed(time.Duration) { d.settings.readFor = d.settings.finalDuplicateWait() }

// Deadline returns how long lab waits for an eventually check, and a clause for the failure that says why. within is
// the check's own bound, or 0. A longer wait than the user's bound could not change the verdict.
func (w Workload) Deadline(c Config, within time.Duration) (wait time.Duration, why string) {
	s := w.definition.settings(c)
	wait = s.horizon()
	switch {
	case within > 0:
		return within, ", and its bound (within) is " + within.String()
	case s.bound() > 0:
		return wait, ", and its bound (x-lab.options.settle) is " + wait.String()
	case c.Simulated:
		return wait, ""
	}
	return wait, " (to wait longer, set the check's bound, within)"
}

// bound returns the option "settle" if the user has set it, and otherwise 0.
func (s settings) bound() time.Duration {
	if s.Options["settle"] == nil {
		return 0
	}
	return s.settle()
}

// allowsLate reports whether a write may become visible late. Under the other models, the first read that lacks the
// write is a violation.
func (d definition) allowsLate(s settings) bool {
	strict := slices.Contains([]string{"linearizable", "strict-serializable", strong}, s.Consistency)
	return d.drains || d.polls || d.ledger != nil && !strict
}

// slowed returns a final request with a rest that grows during the extra wait. The last reads have their usual rest,
// because the verdict depends on them.
func (s settings) slowed(r labs.Request, elapsed time.Duration) labs.Request {
	if r.Rest > 0 && elapsed > s.settle() {
		r.Rest = max(r.Rest, min(elapsed/8, s.wait()-s.lostAfter()-maxRest-elapsed))
	}
	return r
}

// timed completes a verdict on the final reads. lacking is the last read that lacked a write which arrived later, or nil.
func (s settings) timed(r history.Result, h *history.History, lacking *history.Op) history.Result {
	if r.Verdict == history.Fail || s.extraWait == 0 || lacking == nil || lacking.Call-finalStart(h) < s.settle() {
		return r
	}
	late := fmt.Sprintf("a write was late but not lost: it was still missing %s after the load",
		judging.Seconds(lacking.Call-finalStart(h)))
	if s.bound() > 0 {
		return history.Refuted([]int{lacking.Index}, "%s, and x-lab.options.settle is %s", late, s.bound()).As("late")
	}
	r.Reason += "; " + late + " (x-lab.options.settle sets a bound)"
	r.Evidence = judging.WithInformation(r.Evidence, "a write was late but not lost (x-lab.options.settle sets a bound)")
	return r
}

// waitAdvice returns the end of the reason for a loss. In real time lab waits only briefly, so it names the setting.
// It does not if a graceful stop ended in SIGKILL, because the failure then names that likelier cause.
func (s settings) waitAdvice(h *history.History) string {
	killed := func(e history.Event) bool { _, is := e.Event.(stops.Kill); return is }
	if s.Simulated || slices.ContainsFunc(h.Events, killed) {
		return ""
	}
	return fmt.Sprintf("; if a write can take more than %s to appear, raise x-lab.options.settle", judging.Limit(s.settle()))
}
