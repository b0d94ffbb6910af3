package labs

import "strings"

// skippedPowerLoss returns a reason if a preset could not cut the power of an image or a database, whose durability the
// run then has not tested. Containers lack that fault only on a machine without FUSE.
func (run *Run) skippedPowerLoss(lab Lab) string {
	runsImage := run.Traits().Foreign && !run.Traits().Stdio
	if !runsImage && lab.System.Server == nil {
		return ""
	}
	for _, entry := range run.Skipped {
		if strings.HasPrefix(entry, "power-loss") { // an entry starts with the name of its fault
			return "durability was not tested, because this machine cannot inject a power loss: " +
				"lab doctor has the fix, or name the other faults in --nemesis"
		}
	}
	return ""
}
