package labs

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/diskstop"
	"faultlab/labs/internal/logs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file fills history.Window.Stopped. A full or failing disk stops a node only at its next fsync.

// failsFsyncs reports whether a form of disk fault makes fsyncs fail.
func failsFsyncs(form nodes.DamageForm) bool { return form == nodes.Full || form == nodes.FailedFsync }

// diskStops holds the times at which a disk fault stopped each node, in ascending order.
type diskStops map[string][]time.Duration

// note records a log line if it reports a stop.
func (s diskStops) note(at time.Duration, node nodes.ID, line string) {
	if diskstop.Reported(line) {
		s[string(node)] = append(s[string(node)], at)
	}
}

// between returns the first stop of each of the nodes in a period. The result is never nil.
func (s diskStops) between(from, to time.Duration, ids []string) map[string]time.Duration {
	stopped := map[string]time.Duration{}
	for _, id := range ids {
		if i, _ := slices.BinarySearch(s[id], from); i < len(s[id]) && s[id][i] <= to {
			stopped[id] = s[id][i]
		}
	}
	return stopped
}

// stoppedBy returns Window.Stopped for a fault that has ended. No runtime reports the stops of a user's servers.
func (e *engine) stoppedBy(w nemesis.Window) map[string]time.Duration {
	if d := w.Fault.Damage; d == nil || !failsFsyncs(d.Form) || e.run.Traits().policy().ServerLogs {
		return nil
	}
	return e.diskStops.between(w.Start, w.End, names(w.Strike.Down))
}

// restoreDiskStops fills Window.Stopped in a saved run that did not record it. Only the simulator has always logged every
// stop. unread lists the nodes whose logs are missing.
func (run *Run) restoreDiskStops(unread []string) {
	if run.Options.realTime() || run.Traits().policy().ServerLogs {
		return
	}
	for i, w := range run.History.Windows {
		if w.Stopped == nil && w.Kind == "disk" && failsFsyncs(nodes.DamageForm(w.Form)) {
			run.History.Windows[i].Stopped = run.loggedDiskStops(w, unread)
		}
	}
}

// loggedDiskStops returns Window.Stopped according to the logs of the window's nodes, or nil if a log is incomplete.
func (run *Run) loggedDiskStops(w history.Window, unread []string) map[string]time.Duration {
	stops := diskStops{}
	for _, id := range w.Down {
		if slices.Contains(unread, id) {
			return nil
		}
		for n, line := range run.Logs[nodes.ID(id)] {
			at, text, timed := logs.Parse(line)
			if n == 0 && !timed { // the note that earlier lines were not kept
				return nil
			}
			stops.note(at, nodes.ID(id), text)
		}
	}
	return stops.between(w.Start.Truncate(time.Microsecond), w.End, w.Down) // the precision of a saved log
}
