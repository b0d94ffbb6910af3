package compose

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/docker"
)

// This file has the warnings about the services and their settings.

func (d description) addWarnings(lab *labs.Lab) {
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, d.suspectJobs, d.missedDependencies, d.uncheckedClaims)
}

// uncheckedClaims warns of the fields of x-lab whose checks need a workload, if the run has none.
func (d description) uncheckedClaims(*labs.Run) []labs.Warning {
	var fields []string
	for name, declared := range map[string]bool{
		"consistency": d.Settings.Consistency != "", "every_node": d.Config.EveryNode,
		"failover_within": d.Settings.FailoverWithin > 0, "quorums": len(d.Settings.Quorums) > 0,
		"recover_within": d.Settings.RecoverWithin > 0,
	} {
		if declared {
			fields = append(fields, "x-lab."+name)
		}
	}
	if !d.FaultsOnly || len(fields) == 0 {
		return nil
	}
	slices.Sort(fields)
	clause := "the checks of " + strings.Join(fields, ", ") + " are not judged, because the run has no workload"
	return []labs.Warning{{Kind: labs.WarningInformation, Clause: clause, IfAllRuns: true}}
}

// suspectJobs warns of each service that lab took for a finished job, although a fault may have caused its exit.
func (d description) suspectJobs(run *labs.Run) (all []labs.Warning) {
	for _, e := range run.History.Events {
		job, _ := e.Event.(docker.Exited)
		if !job.Job {
			continue
		}
		w, found := d.faultBefore(run.History, e.Node, e.At-job.Ran, e.At)
		if !found {
			continue
		}
		when := "during " + w.Kind
		if e.At > w.End {
			when = fmt.Sprintf("%s after %s", judging.Seconds(e.At-w.End), w.Kind)
		}
		all = append(all, labs.Warning{
			Kind: labs.WarningInconclusive,
			Clause: e.Node + " exited by itself with status 0 during or after a fault, and stayed down " +
				"(list a one-shot job in x-lab.spare, or give a worker restart: always)",
			Detail: fmt.Sprintf("at %s, %s", judging.Seconds(e.At), when) + quoteLastLine(job.Log),
		})
	}
	return all
}

// faultBefore returns the fault that ended last among those that may have caused the exit of a service's process. A fault
// counts until recover_within after its end. It does not count if it only restarted that service.
func (d description) faultBefore(h *history.History, service string, started, exited time.Duration) (last history.Window, found bool) {
	for _, w := range h.Windows {
		recent := w.Start <= exited && exited <= w.End+w.Backoff+d.Config.RecoverWithin
		onlyRestarted := slices.Equal(w.Down, []string{service}) && started >= w.Start
		mayCause := w.Took && w.Kind != nemesis.Client && recent && !onlyRestarted
		if mayCause && (!found || w.End > last.End) {
			last, found = w, true
		}
	}
	return last, found
}

// missedDependencies warns of each declared dependency whose callers no fault has tested. Under a preset, only a fault
// that hit a request or a connection counts, because other faults also take effect on a service that nothing calls.
// Another fault that the user named or defined counts too, unless an http or half-open fault missed the service.
func (d description) missedDependencies(run *labs.Run) (all []labs.Warning) {
	preset, _, _ := nemesis.SplitPreset(run.Options.Nemesis) // a plan may leave the list empty
	if preset == "none" {
		return nil
	}
	kind := labs.WarningInformation // the user has chosen other faults
	if preset != "" && d.Simulated && len(d.Settings.Nemesis) == 0 && len(run.Options.Nemesis) == 1 {
		kind = labs.WarningGap
	}
	for _, name := range d.Settings.Dependencies {
		var tried, hit, targeted bool
		for _, w := range run.History.Windows {
			if !slices.Contains(w.Nodes, name) {
				continue
			}
			if k, _ := nemesis.Find(w.Kind); k.NeedsTraffic {
				tried = true
				hit = hit || w.Took && !slices.Contains(w.Missed, name)
			}
			targeted = targeted || w.Took && (preset == "" || w.Kind == nemesis.Custom)
		}
		if !hit && (tried || !targeted) {
			all = append(all, labs.Warning{
				Kind: kind, Clause: "no HTTP or half-open fault hit the dependency " + name, IfAllRuns: true,
			})
		}
	}
	return all
}
