package labs

import (
	"slices"
	"strings"

	"faultlab/checker/history"
)

// skipsPowerLoss reports whether a preset could not cut the power of the run's nodes. A named fault that cannot be
// injected is refused instead, so its entry of Run.Skipped has another cause.
func (run *Run) skipsPowerLoss() bool {
	powerLoss := func(entry string) bool { return strings.HasPrefix(entry, "power-loss") } // the name of its fault
	return !run.Options.named() && slices.ContainsFunc(run.Skipped, powerLoss)
}

// skippedPowerLoss returns a reason if a preset could not cut the power of an image, a database or a process that has
// written files. The run then has not tested their durability. Containers lack that fault only on a machine without FUSE.
func (run *Run) skippedPowerLoss(lab Lab) string {
	hasData := func(d history.DiskSize) bool { return d.Bytes > 0 }
	switch traits := run.Traits(); {
	case !run.skipsPowerLoss():
	case traits.Foreign && !traits.Stdio, lab.System.Server != nil:
		return "durability was not tested, because this machine cannot inject a power loss: " +
			"lab doctor has the fix, or name the other faults in --nemesis"
	case traits.Stdio && slices.ContainsFunc(run.History.Disks, hasData):
		return "durability was not tested, because the nodes write files and a process cannot lose power: " +
			"add --on sim, or name the other faults in --nemesis"
	}
	return ""
}
