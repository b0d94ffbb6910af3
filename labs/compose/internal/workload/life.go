package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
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
	node string
	at   time.Duration
}

// exitsSince returns the exits from that time on. It omits the crashes that fail the run by themselves, and the exits
// in runs of earlier versions, which keep their verdicts.
func exitsSince(h *history.History, from time.Duration) (all []exit) {
	for _, e := range h.Events {
		exited, is := e.Event.(docker.Exited)
		if is && e.At >= from && exited.Gist != "" && !exited.Reported {
			all = append(all, exit{exited, e.Node, e.At})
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

func (e exit) anomaly(kind string) string { return kind + " " + strings.ReplaceAll(e.Gist, ",", "") }

// withExits adds the exits of services to the verdict on the requests. Each cause has its own anomaly.
func (s settings) withExits(h *history.History, requests history.Result) history.Result {
	var reasons, anomalies, blamed []string
	blame := func(e exit, kind, what string) {
		if !slices.Contains(blamed, e.node) {
			blamed, anomalies = append(blamed, e.node), append(anomalies, e.anomaly(kind))
			reasons = append(reasons, fmt.Sprintf("%s %s: at %s it %s", e.node, what, judging.Seconds(e.at), e.Warning()))
		}
	}
	for _, e := range exitsSince(h, 0) {
		if e.Policy != "" && !e.Restarts && !s.excusesExit(h, e) {
			blame(e, outage.NotRestarted, fmt.Sprintf("stays down under restart: %q", e.Policy))
		}
	}
	certain, unavailable := len(blamed) > 0, requests.Verdict == history.Fail
	for _, m := range h.Members {
		exits := slices.DeleteFunc(exitsSince(h, 0), func(e exit) bool { return e.node != m.ID })
		if len(exits) == 0 || exits[len(exits)-1].at < h.Healed {
			continue
		}
		last := exits[len(exits)-1]
		limit := h.Healed + giveUpAfter(s.RecoverWithin)
		loops := len(exits) >= loopExits && last.at+last.StableAfter()+last.Ran > limit
		overdue := last.at > h.Healed+s.RecoverWithin && last.Early() && last.Status != 0
		switch {
		case !last.Restarts && unavailable:
			blame(last, outage.NotRestarted, "stays down")
		case loops && (unavailable || overdue && !s.excusesExit(h, last)):
			blame(last, outage.CrashLoop, fmt.Sprintf("keeps exiting (%d times)", len(exits)))
		}
	}
	anomaly, reason := strings.Join(anomalies, ","), strings.Join(reasons, "; ")
	switch {
	case len(blamed) == 0 && !unavailable:
		return requests
	case len(blamed) == 0:
		anomaly = outage.Unavailable
	case !unavailable && certain:
		return history.Refuted(nil, "%s", reason).As(anomaly)
	case !unavailable:
		return history.Refuted(nil, "%s", reason).As(anomaly).Late(h.Healed, h.End, s.RecoverWithin)
	default:
		requests.Reason = reason + "; " + requests.Reason
	}
	// lab starts a dead service again at the last heal, so its exit explains no later outage.
	if certain && len(exitsSince(h, h.Healed)) == 0 && requests.Delay.To > h.Healed+s.RecoverWithin {
		anomaly += "," + outage.Unavailable
	}
	for i := range requests.Further {
		requests.Further[i].Anomaly = anomaly
	}
	return requests.As(anomaly)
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
