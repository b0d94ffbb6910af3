package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/warning"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/outage"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file has the part of the recovery guarantee that judges the exits and the repairs of services.

// loopExits is the number of exits from which a service can be in a crash loop.
const loopExits = 3

// Repaired is the event at the end of an operator's repair.
type Repaired struct {
	Name      string        `json:"name"`
	Services  []nodes.ID    `json:"services"`      // that were stopped and started again
	LastWrite time.Duration `json:"last_write_ns"` // the last acknowledgement before the repair
	Error     string        `json:"error,omitempty"`
}

// Summary describes the repair for a multi-seed run.
func (r Repaired) Summary() string {
	if r.Error != "" {
		return "the repair " + r.Name + " failed"
	}
	return "the system needed the repair " + r.Name
}

// Warning describes the repair.
func (r Repaired) Warning() string {
	if r.Error != "" {
		return r.Summary() + ": " + r.Error
	}
	return r.Summary() + " on " + judging.List(r.Services)
}

// WarningKind returns warning.Information. The user has declared the repair, and R1 judges the outage after it.
func (Repaired) WarningKind() warning.Kind { return warning.Information }

// repairs returns the outages that ended with a successful repair.
func repairs(h *history.History) (all []history.Window) {
	for _, e := range h.Events {
		r, is := e.Event.(Repaired)
		if is && r.Error == "" {
			all = append(all, history.Window{Start: r.LastWrite, End: e.At, Took: true})
		}
	}
	return all
}

// An exit is an event of a service.
type exit struct {
	docker.Exited
	node   string
	at     time.Duration
	number int // among the exits of the service, from 1
}

// exitsSince returns the exits from that time on. It omits the crashes that fail the run by themselves, and the events
// that lack the details of an exit, such as those of finished jobs.
func exitsSince(h *history.History, from time.Duration) (all []exit) {
	counts := map[string]int{}
	for _, e := range h.Events {
		exited, is := e.Event.(docker.Exited)
		if is && e.At >= from && exited.Gist != "" && !exited.Reported {
			counts[e.Node]++
			all = append(all, exit{exited, e.Node, e.At, counts[e.Node]})
		}
	}
	return all
}

// Restarting reports whether a service has failed so recently that its next process may still fail as well.
func Restarting(h *history.History, now time.Duration) bool {
	return slices.ContainsFunc(exitsSince(h, 1), func(e exit) bool { // time zero is start-up
		if e.at < h.Healed { // the heal ends the delay
			e.Delay = min(e.Delay, h.Healed-e.at)
		}
		return e.Restarts && e.Status != 0 && e.Early() && now < e.at+e.StableAfter()
	})
}

// withExits adds the exits of services to the verdict on the requests. Each cause has its own anomaly.
func (s settings) withExits(h *history.History, requests history.Result) history.Result {
	var reasons, anomalies, blamed []string
	evidence := requests.Evidence
	blame := func(e exit) {
		if !slices.Contains(blamed, e.node) {
			blamed = append(blamed, e.node)
			anomalies = append(anomalies, e.anomaly())
			reasons = append(reasons, e.reason())
			evidence = e.withRepairAdvice(h, evidence)
		}
	}
	exits := exitsSince(h, 0)
	for _, e := range exits {
		if e.Policy != "" && !e.Restarts && !s.excusesExit(h, e) {
			blame(e)
		}
	}
	certain := len(blamed) > 0 // no stall excuses a policy
	for _, e := range lastExits(exits, h.End) {
		loops := e.loops(h.Healed+s.RecoverWithin, h.Healed+giveUpAfter(s.RecoverWithin))
		if loops && e.Early() && e.Status != 0 && !s.excusesExit(h, e) {
			blame(e)
		}
	}
	result := requests
	if len(blamed) > 0 {
		result = history.Refuted(nil, "%s", strings.Join(reasons, "; ")).As(strings.Join(anomalies, ","))
		result.Evidence = evidence
		if !certain {
			result = result.Late(h.Healed, h.End, s.RecoverWithin)
		}
	}
	if result.Verdict == history.Undetermined {
		for _, e := range lastExits(exits, h.End) {
			if !e.Restarts {
				result.Reason = e.reason() + "; " + result.Reason
			}
		}
	}
	if requests.Verdict != history.Fail {
		return s.withUnattendedExits(h, exits, result)
	}
	explained := false
	for _, e := range lastExits(exits, requests.Delay.To) {
		if e.loops(requests.Delay.From, requests.Delay.To) || e.downUntil(h, requests.Delay.From) {
			blame(e)
			explained = true
		}
	}
	if !explained {
		anomalies = append(anomalies, outage.Unavailable)
	}
	requests.Reason = strings.Join(append(reasons, requests.Reason), "; ")
	requests.Anomaly = strings.Join(anomalies, ",")
	requests.Evidence = evidence
	for i := range requests.Further {
		requests.Further[i].Anomaly = requests.Anomaly
	}
	if certain {
		return requests.Or(result)
	}
	return requests
}

// withUnattendedExits changes a pass to unknown if a service without a restart policy exited. Docker would leave that
// service down, so the system may have recovered only because lab started it again.
func (s settings) withUnattendedExits(h *history.History, exits []exit, r history.Result) history.Result {
	for _, e := range exits {
		excused := e.Expected || hadBadDisk(h, e.node, e.at) || s.excusesExit(h, e)
		if r.Verdict == history.Pass && e.Policy == "" && !e.Restarts && !excused {
			return history.Doubted("%s; if it may exit, give it a restart policy or list the cause in x-lab.exits", e.reason())
		}
	}
	return r
}

// hadBadDisk reports whether a fault has made the disk of a node fail up to a time. Stopping is a correct response to that.
func hadBadDisk(h *history.History, node string, until time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return w.Kind == "disk" && w.Took && w.FsyncDelay == 0 && w.Start <= until && slices.Contains(w.Nodes, node)
	})
}

// lastExits returns the last exit of each service up to a time.
func lastExits(exits []exit, until time.Duration) (last []exit) {
	for _, e := range exits {
		if e.at <= until {
			last = append(slices.DeleteFunc(last, func(earlier exit) bool { return earlier.node == e.node }), e)
		}
	}
	return last
}

// loops reports whether the exit is in a period, and belongs to a crash loop that may last until the period ends.
func (e exit) loops(from, to time.Duration) bool {
	return e.Restarts && e.number >= loopExits && e.at >= from && e.at+e.StableAfter()+e.Ran > to
}

// downUntil reports whether nothing started the service again up to a time. The last heal does that, and so does the
// end of a fault that took the service down.
func (e exit) downUntil(h *history.History, at time.Duration) bool {
	healed := h.Healed
	for _, w := range h.Windows {
		if e.at < w.Start && w.End <= at && slices.Contains(w.Down, e.node) {
			return false
		}
		if w.Backoff > 0 && w.End+w.Backoff >= h.Healed { // h.Healed is then the end of the back-off
			healed = min(healed, w.End)
		}
	}
	return !e.Restarts && (e.at >= healed || at < h.Healed)
}

func (e exit) anomaly() string {
	kind := outage.NotRestarted
	if e.Restarts {
		kind = outage.CrashLoop
	}
	return kind + " " + strings.ReplaceAll(e.Gist, ",", "")
}

func (e exit) reason() string {
	what := "stays down without a restart policy"
	if e.Restarts {
		what = fmt.Sprintf("keeps exiting (%d times)", e.number)
	} else if e.Policy != "" {
		what = fmt.Sprintf("stays down under restart: %q", e.Policy)
	}
	return fmt.Sprintf("%s %s: at %s it %s", e.node, what, judging.Seconds(e.at), e.Warning())
}

// withRepairAdvice suggests a repair for a crash loop, unless one has been tried on the service. The advice is a
// warning, because the output has only the reason of the first violation, which may be an effect of the loop.
func (e exit) withRepairAdvice(h *history.History, evidence map[string]any) map[string]any {
	tried := slices.ContainsFunc(h.Events, func(event history.Event) bool {
		r, is := event.Event.(Repaired)
		return is && slices.Contains(r.Services, nodes.ID(e.node))
	})
	if tried || !e.Restarts {
		return evidence
	}
	return judging.WithInformation(evidence, fmt.Sprintf("%s keeps exiting; if an operator would fix that, "+
		"add to x-lab: repairs: {NAME: {on: %[1]s, exec: COMMAND}}", e.node))
}

// excusesExit reports whether a correct service may stay down after an exit: a repair followed, a fault had destroyed
// its data or removed a service permanently, or a user-defined fault may have told it to exit.
func (s settings) excusesExit(h *history.History, e exit) bool {
	repaired := func(event history.Event) bool {
		r, is := event.Event.(Repaired)
		return is && r.Error == "" && event.At >= e.at && slices.Contains(r.Services, nodes.ID(e.node))
	}
	return slices.ContainsFunc(h.Events, repaired) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		commanded := w.Kind == nemesis.Custom && e.at <= w.End
		hit := slices.Contains(w.Nodes, e.node) && (commanded || s.destroysData(w))
		return w.Start <= e.at && (hit || len(w.Permanent) > 0)
	})
}
