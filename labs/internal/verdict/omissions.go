package verdict

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/gateway"
	"faultlab/nemesis"
)

// Omissions are the requested faults that a run did not get to. Each text is an entry of the run's list of skipped faults.
type Omissions struct {
	AllFaults bool     // no fault was scheduled
	Cues      string   // why a schedule with cues did not get to its end
	Steps     []string // one for each fault of a plan whose step did not come
	PowerLoss string   // why a preset left out power loss
}

// These texts are entries of a run's list of skipped faults, or start one. Run folders store them, so they must not change.
const (
	NoFaults        = "none of the requested faults was scheduled: raise --time, or name other faults"
	UnreachedFaults = "the fault phase ended before the cues led to the plan's last fault: raise --time"
	StoppedAtCue    = "the plan stopped: "
	MissedStep      = "no trigger for fault "
)

// withMissedSteps adds the missed steps to the result of [ineffective]. They replace it if they explain all of it.
func (o Omissions) withMissedSteps(unmet []Obligation) []Obligation {
	var missed []Obligation
	for _, why := range o.Steps {
		missed = append(missed, Obligation{AllFaults, why})
	}
	if len(unmet) > len(missed) {
		return append(missed, unmet...)
	}
	return missed[:len(unmet)]
}

// SkippedPowerLoss returns the entry of a power loss among the faults that a preset has skipped, or "". Each entry starts
// with its spec.
func SkippedPowerLoss(skipped []string) string {
	if i := slices.IndexFunc(skipped, func(entry string) bool { return strings.HasPrefix(entry, "power-loss") }); i >= 0 {
		return skipped[i]
	}
	return ""
}

// Restore reads the facts that a run folder has only as text. It completes the windows, and returns the omissions.
func Restore(skipped []string, windows []history.Window) (o Omissions) {
	o.PowerLoss = SkippedPowerLoss(skipped)
	for _, entry := range skipped {
		switch {
		case entry == NoFaults:
			o.AllFaults = true
		case entry == UnreachedFaults, strings.HasPrefix(entry, StoppedAtCue):
			o.Cues = cmp.Or(o.Cues, entry)
		case strings.HasPrefix(entry, MissedStep):
			o.Steps = append(o.Steps, entry)
		}
	}
	for i := range windows {
		w := &windows[i]
		w.Requested = strings.HasPrefix(w.Why, nemesis.Requested)
		if targets, unread := strings.CutSuffix(w.Why, gateway.NotPlain); unread {
			w.Unread = strings.Fields(targets)
		}
		if _, targets, missed := strings.Cut(w.Why, gateway.NoneHitAt); missed {
			w.Missed = strings.Fields(targets)
		}
	}
	return o
}
