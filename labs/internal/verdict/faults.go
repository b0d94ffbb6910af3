package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

// This file has the obligation that each fault which the user has named takes effect.

// The names of the obligations of faults.
const (
	FaultPrefix = "fault " // precedes the kind and the form
	AllFaults   = "the requested faults"
)

// Planned is the only entry of Faults.Nemesis in a run whose faults come from a plan.
const Planned = "plan"

// Faults has the faults of a run, and their effects.
type Faults struct {
	Schedule nemesis.Schedule
	History  *history.History
	// NeverWorked reports whether a fault called a function of the client that has never succeeded.
	NeverWorked func(history.Window) bool

	// [Faults.Effects] and [Faults.Missed] need none of the remaining fields.

	Nemesis    []string // the entries of --nemesis
	Ground     nemesis.Ground
	Preset     bool // a preset has chosen the faults, from the list of the lab
	Listed     bool // the user has written that list
	OwnFaults  bool // the user can define faults
	DrawsSteps bool // the seed may have chosen triggers, many of which never occur
	Omitted    Omissions
}

// Effects reports, for each kind and form of fault in the schedule, whether such a fault took effect. It omits an admin
// operation if each attempt was [blockedByTypes], because the run does not show whether it can succeed.
func (f Faults) Effects() map[string]bool {
	took := map[string]bool{}
	for _, fault := range f.Schedule {
		took[FaultName(fault.Kind, fault.Form)] = false
	}
	windows, unblocked := f.History.Windows, map[string]bool{}
	for _, w := range windows {
		name := FaultName(w.Kind, w.Form)
		if w.Took && !f.NeverWorked(w) || shadowed(w, windows) {
			took[name] = true
		}
		unblocked[name] = unblocked[name] || !blockedByTypes(w, windows)
	}
	for name, some := range unblocked {
		if !some && !took[name] {
			delete(took, name)
		}
	}
	return took
}

// Missed returns the sorted kinds and forms of the scheduled faults that never took effect.
func (f Faults) Missed() []string {
	took := f.Effects()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(took)), func(name string) bool { return took[name] })
}

// MissedNamed returns those of [Faults.Missed] that the user named or defined. If a preset picked such a fault, it may
// still miss its trigger, its role or the traffic.
func (f Faults) MissedNamed() []string {
	missed := f.Missed()
	if len(missed) == 0 || !f.Preset {
		return missed
	}
	required := map[string]bool{}
	for _, w := range f.History.Windows {
		named := f.Listed || w.Kind == nemesis.Custom || f.OwnFaults && administrative(f.Ground, w)
		kind, _ := nemesis.Find(w.Kind)
		noTraffic := kind.NeedsTraffic || w.Idle
		noTarget := len(w.Nodes) == 0 && (w.Role != "" || f.Schedule.StepTriggered())
		if named && !noTraffic && !noTarget && w.Kind != nemesis.Client {
			required[FaultName(w.Kind, w.Form)] = true
		}
	}
	return slices.DeleteFunc(missed, func(name string) bool { return !required[name] })
}

// IsPlan reports whether the faults come from a plan, so that another seed would have the same ones.
func (f Faults) IsPlan() bool { return slices.Equal(f.Nemesis, []string{Planned}) }

// Judge returns the obligations that the faults have not met. gap instead describes the faults without effect if the run
// can pass without them.
func (f Faults) Judge() (unmet []Obligation, gap string) {
	plan, windows := f.IsPlan(), f.History.Windows
	if f.OwnFaults {
		windows = excused(f.Ground, windows, plan)
		for i := range windows {
			windows[i].Took = windows[i].Took && !f.NeverWorked(windows[i])
		}
	}
	required := f.withoutSamples()
	if !plan && !slices.ContainsFunc(f.Nemesis, NamesClientFault) { // they only accompany other faults
		required = slices.DeleteFunc(slices.Clone(required), func(f nemesis.Fault) bool { return f.Kind == nemesis.Client })
		windows = slices.DeleteFunc(slices.Clone(windows), func(w history.Window) bool { return w.Kind == nemesis.Client })
	}
	unmet = f.Omitted.withMissedSteps(ineffective(required, windows, plan, f.DrawsSteps))
	if len(unmet) > 0 && f.mayMiss() {
		var reasons []string
		for _, o := range unmet {
			reasons = append(reasons, o.Reason)
		}
		unmet, gap = nil, strings.Join(reasons, "; ")
	}
	if f.Omitted.AllFaults {
		unmet = append(unmet, Obligation{AllFaults, NoFaults})
	} else if plan && f.Omitted.Cues != "" {
		unmet = append(unmet, Obligation{AllFaults, f.Omitted.Cues})
	}
	return unmet, gap
}

// mayMiss reports whether the run can pass although some of its faults had no effect.
func (f Faults) mayMiss() bool {
	windows := f.History.Windows
	took := slices.DeleteFunc(slices.Clone(windows), func(w history.Window) bool { return !HitsSystem(w) })
	unread := slices.ContainsFunc(windows, func(w history.Window) bool { return len(w.Unread) > 0 })
	if !f.Preset || len(took) == 0 && (f.Listed || unread) || len(f.MissedNamed()) > 0 {
		return false
	}
	onlyIdle := len(took) > 0 && !slices.ContainsFunc(windows, func(w history.Window) bool { return !w.Took && !w.Idle })
	return onlyIdle || mostlyServed(f.History) || f.OwnFaults && mostlyServedBetween(f.History, took)
}

// mostlyServedBetween reports whether some operations followed a fault and met none, and at least half of those
// succeeded. Dense faults interrupt most requests of a correct service if its requests are slow.
func mostlyServedBetween(h *history.History, faults []history.Window) bool {
	sent, ok := count(h, func(op *history.Op) bool {
		follows := func(w history.Window) bool { return w.End < op.Call }
		meets := func(w history.Window) bool { return w.Start <= op.Return && op.Call <= w.End }
		return slices.ContainsFunc(faults, follows) && !slices.ContainsFunc(faults, meets)
	})
	return sent > 0 && 2*ok >= sent
}

// withoutSamples returns the schedule without the faults whose message types a preset chose. They need not take effect,
// even if the user listed their kind, because correct nodes may send each other no messages of these types.
func (f Faults) withoutSamples() nemesis.Schedule {
	presetSamples := slices.Contains(f.Nemesis, "all") || slices.Contains(f.Nemesis, "message-types")
	if !presetSamples || NamesTypes(f.Nemesis) {
		return f.Schedule
	}
	return slices.DeleteFunc(slices.Clone(f.Schedule), func(f nemesis.Fault) bool { return len(f.Types) > 0 })
}

// ineffective describes the scheduled faults that never took effect, so that the run did not test what it was meant to. For a
// plan, that is each fault without effect, except a sample of message types or a fault on idle links if another
// fault hit the system. For generated faults, it is each kind and form that never had an effect. A generated fault that
// found no node in its role, or only idle links, does not count if another fault of its kind took effect. If drills is true,
// step-triggered faults were generated at random, and it suffices that any fault took effect.
func ineffective(s nemesis.Schedule, windows []history.Window, plan, drills bool) (unmet []Obligation) {
	add := func(name, format string, args ...any) {
		unmet = append(unmet, Obligation{FaultPrefix + name, name + fmt.Sprintf(format, args...)})
	}
	abandoned := func(w history.Window) bool { // such an operation need not complete
		matches := func(f nemesis.Fault) bool {
			return f.Operator == nemesis.Abandons && f.Kind == w.Kind && f.Form == w.Form
		}
		return w.Undone > 0 && slices.ContainsFunc(s, matches)
	}
	there := func(w history.Window) bool {
		return w.Took || shadowed(w, windows) || blockedByTypes(w, windows) || abandoned(w)
	}
	if plan {
		someTook := slices.ContainsFunc(windows, HitsSystem)
		for _, w := range windows {
			if !there(w) && !(someTook && (samplesTypes(w) || w.Idle)) {
				add(FaultName(w.Kind, w.Form), " at %.1f s was planned and never took effect (%s)", w.Start.Seconds(), w.Why)
			}
		}
	}
	if !plan && drills && s.StepTriggered() {
		// A step may never occur, and an admin operation that runs into a fault may never complete.
		if !slices.ContainsFunc(windows, there) {
			return []Obligation{{AllFaults, "none of the step-triggered faults took effect"}}
		}
		return nil
	}
	var seen []string
	for _, f := range s {
		spec := FaultName(f.Kind, f.Form)
		event := "" // the name of the event that f waits for, if any
		if !drills && f.Step != nil {
			if spec += " at " + f.Step.Name; !f.Step.Explores() {
				event = f.Step.Name
			}
		}
		if slices.Contains(seen, spec) {
			continue
		}
		seen = append(seen, spec)
		took, kindTook, nobody, because := false, false, true, ""
		for _, w := range windows {
			switch {
			case w.Kind != f.Kind:
			case there(w):
				kindTook, took = true, took || w.Form == f.Form && (event == "" || nemesis.TakenName(w.Step) == event)
			case w.Form == f.Form:
				nobody = nobody && (w.Role != "" && len(w.Nodes) == 0 || w.Idle)
				because = w.Why
			}
		}
		if accounted := because != "" && (plan || kindTook && nobody); !took && !accounted {
			add(spec, " was scheduled and never took effect (%s)", cmp.Or(because, "it was never injected"))
		}
	}
	return unmet
}
