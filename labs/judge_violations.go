package labs

import (
	"cmp"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// Violations returns the failures that count towards the run's verdict, the most basic first: guarantees before
// implementation checks, then safety before availability and recovery, then Basic guarantees in the lab's order, and
// then the others in the order of time. Doubted violations come last; see [Run.Doubted].
func (run *Run) Violations() []Judged {
	position := func(j Judged) int {
		if !j.Basic {
			return len(run.Judged)
		}
		return slices.IndexFunc(run.Judged, func(other Judged) bool { return other.ID == j.ID })
	}
	failed := run.violationsByTime()
	slices.SortStableFunc(failed, func(a, b Judged) int {
		return cmp.Or(byGravity(a, b), cmp.Compare(position(a), position(b)))
	})
	return failed
}

// byGravity orders violations by their certainty, and then by their rank.
func byGravity(a, b Judged) int {
	return cmp.Or(cmp.Compare(b.Verdict, a.Verdict), cmp.Compare(a.rank(), b.rank()))
}

// violationsByTime is like [Run.Violations], but does not prefer Basic guarantees.
func (run *Run) violationsByTime() []Judged {
	failed := slices.DeleteFunc(slices.Clone(run.Judged), func(j Judged) bool { return !j.violated() })
	slices.SortStableFunc(failed, func(a, b Judged) int {
		return cmp.Or(byGravity(a, b),
			cmp.Compare(run.evidentAt(a), run.evidentAt(b)), cmp.Compare(a.vagueness(), b.vagueness()))
	})
	return failed
}

// Broke reports whether the run violated the guarantee or check with that id. An advisory failure is not a violation.
func (run *Run) Broke(id string) bool {
	return slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.ID == id && j.violated() })
}

// Gravest reports whether the run has the failure with that id (see [Run.Has]), and no violation of a class that
// [Run.Violations] lists earlier. A crash ranks below the safety guarantees only.
func (run *Run) Gravest(id string) bool {
	all, rank := run.Violations(), Guarantee{Timed: true}.rank()
	if i := slices.IndexFunc(all, func(j Judged) bool { return j.ID == id }); i >= 0 {
		rank = all[i].rank()
	}
	return run.Has(id) && (len(all) == 0 || all[0].rank() >= rank)
}

// Earliest returns the id of the failure that came first, which is the likeliest cause of the others. That is "" for a
// crash that precedes the evidence of all safety violations. Otherwise it is the safety violation with the earliest
// evidence, or else the first of [Run.Violations]. A doubted crash does not count in a run that certainly failed.
// A violation that cites no operation has the last time that its reason names. That time can put it before a crash, but
// otherwise a violation that clients saw is the better explanation.
func (run *Run) Earliest() (id string) {
	id, _ = run.earliest()
	return id
}

// FailedAt returns when the failure of [Run.Earliest] became evident. That is the end of the run if the failure has no
// time, or if there is none.
func (run *Run) FailedAt() time.Duration {
	_, at := run.earliest()
	return min(at, run.History.End)
}

func (run *Run) earliest() (id string, at time.Duration) {
	crashAt := time.Duration(math.MaxInt64)
	if crash := run.FirstCrash(); crash != nil && (run.Verdict != history.Fail || interferenceOf(run).WithCrash(crash) == "") {
		crashAt = crash.At
	}
	at = math.MaxInt64
	for i, j := range run.violationsByTime() {
		evident := run.evidentAt(j)
		if evident == math.MaxInt64 && len(j.Times) > 0 && (i == 0 || crashAt < at) {
			evident = slices.Max(j.Times)
		}
		if i == 0 || j.Safety() && j.Verdict == history.Fail && evident < at {
			id, at = j.ID, evident
		}
	}
	if crashAt < at {
		return "", crashAt
	}
	return id, at
}

// FirstCrash returns the first failure of a node that is neither excused nor doubted, or else the first doubted one. It
// returns nil if all are excused.
func (run *Run) FirstCrash() (first *nodes.Broken) {
	for _, b := range run.Broken {
		switch {
		case b.Excused():
		case interferenceOf(run).WithCrash(b) == "":
			return b
		case first == nil:
			first = b
		}
	}
	return first
}

// firstViolation returns the id of the first entry of [Run.Violations], or "" if the run has no violation.
func (run *Run) firstViolation() string {
	if violations := run.Violations(); len(violations) > 0 {
		return violations[0].ID
	}
	return ""
}

// vagueness ranks an assertion (0) before a guarantee (1), because a failed assertion points to a line of code.
func (g Guarantee) vagueness() int {
	if g.Asserted {
		return 0
	}
	return 1
}

func (j Judged) violated() bool { return j.Failed() && j.Tier != TierAdvisory }

// rank returns the sort key of a violated guarantee: within a tier, safety sorts first.
func (g Guarantee) rank() int {
	if !g.Safety() {
		return 2*int(g.Tier) + 1
	}
	return 2 * int(g.Tier)
}

// evidentAt returns the time at which the last operation that shows a failure ended. A failure that names no operations,
// or only its background, comes after all others.
func (run *Run) evidentAt(j Judged) time.Duration {
	at := time.Duration(-1)
	for _, i := range j.Ops {
		if run.History != nil && i >= 0 && i < len(run.History.Ops) && !slices.Contains(j.Background, i) {
			at = max(at, run.History.Ops[i].Return)
		}
	}
	if at < 0 {
		return math.MaxInt64
	}
	return at
}

// Has reports whether the run is complete and violated the guarantee or check with the given id. If id is "", it
// reports whether a node crashed.
func (run *Run) Has(id string) bool {
	return !run.Stopped && (id == "" && run.FirstCrash() != nil || run.Broke(id))
}
