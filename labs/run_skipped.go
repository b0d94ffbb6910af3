package labs

import (
	"slices"
	"strings"

	"faultlab/checker/history"
)

// powerLossEntry returns the entry of Run.Skipped for a power loss that a preset left out, or "". A named fault that cannot be
// injected is refused instead.
func (run *Run) powerLossEntry() string {
	if run.Options.named() {
		return ""
	}
	return run.omissions.PowerLoss
}

// skippedPowerLoss returns a reason if a preset could not cut the power of an image, a database or a process that has
// written files. The run then has not tested their durability. Containers cannot have that fault on a machine without FUSE.
func (run *Run) skippedPowerLoss(lab Lab) string {
	hasData := func(d history.DiskSize) bool { return d.Bytes > 0 }
	traits, entry := run.Traits(), run.powerLossEntry()
	server := traits.Foreign && !traits.Stdio || lab.System.Server != nil
	spec, _, _ := strings.Cut(entry, ": ")
	switch {
	case entry == "", !server && !(traits.Stdio && slices.ContainsFunc(run.History.Disks, hasData)):
		return ""
	case strings.Contains(spec, ":at="): // the schedule had no room for a fault that waits
		return "durability was not tested: " + entry
	case server:
		return "durability was not tested, because this machine cannot inject a power loss: " +
			"lab doctor has the fix, or name the other faults in --nemesis"
	}
	return "durability was not tested, because the nodes write files and a process cannot lose power: " +
		"add --on sim, or name the other faults in --nemesis"
}
