package compose

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/gateway"
	"faultlab/internal/plural"
	"faultlab/internal/stops"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file checks that the services in x-lab.drains answer their accepted requests before they stop.

const (
	rollingRestart = "rolling-restart"
	drainsID       = "G1"
)

// stopSignaled is the event that such a service got its stop signal.
type stopSignaled struct {
	Accepted int  `json:"accepted"`         // the requests in progress
	Opaque   bool `json:"opaque,omitempty"` // see gateway.Gateway.Opaque
}

// requestDropped is the event that the service closed the connection of an accepted request without a complete reply,
// after its stop signal. Runs of earlier releases have only the first two fields.
type requestDropped struct {
	Request string        `json:"request"`
	After   time.Duration `json:"after_ns"` // the stop signal

	Open     time.Duration `json:"open_ns,omitempty"`  // see gateway.Drop
	Replying bool          `json:"replying,omitempty"` // see gateway.Drop
	Killed   bool          `json:"killed,omitempty"`   // see gateway.Drop
	Expired  bool          `json:"expired,omitempty"`  // the stop_grace_period was over

	Peers     []string `json:"peers,omitempty"`     // see [peer]
	Unrelated []string `json:"unrelated,omitempty"` // see [unrelated]
}

// watchDrain records the events of a service that is about to get its stop signal, until its process has ended.
func (c *simulated) watchDrain(id nodes.ID, grace time.Duration) {
	if !slices.Contains(c.system.about.Settings.Drains, string(id)) {
		return
	}
	g, signaled := c.Gateway(id), c.Now()
	if g.Plain() || g.Opaque() {
		c.output.Event(signaled, id, stopSignaled{len(g.Accepted()), g.Opaque()})
	}
	g.Watch(func(d gateway.Drop) {
		event := requestDropped{
			Request: client.Shorten(d.Request, 60), After: c.Now() - signaled, Open: d.Open, Replying: d.Replying,
			Killed: d.Killed, Expired: c.Now() >= signaled+grace,
		}
		event.Peers, event.Unrelated = c.relatives(id)
		c.output.Event(c.Now(), id, event)
	})
}

// checkDrainsVisible returns an error if the file declares x-lab.drains, and the runtime cannot judge that claim.
func (s *System) checkDrainsVisible() error {
	if s.file.Simulated || s.isDriven() || len(s.file.Settings.Drains) == 0 {
		return nil
	}
	return s.file.CannotApply("x-lab.drains", "drains", "lab cannot see the requests to containers;\nuse --on sim")
}

// addDrains adds the warning of stops that ended in SIGKILL, and the guarantee G1 if the file has x-lab.drains.
func (d description) addDrains(lab *labs.Lab) {
	lab.System.Bodies = append(lab.System.Bodies, stops.StopCutShort{}, stops.GraceExpired{})
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, killedStopWarnings)
	if len(d.Settings.Drains) == 0 {
		return
	}
	drains := func(id nodes.ID) bool { return slices.Contains(d.Settings.Drains, string(id)) }
	mayStop := func(f nemesis.Fault) bool {
		aimed := f.Assume != "" || len(f.Nodes) == 0 || slices.ContainsFunc(f.Nodes, drains)
		return f.Kind == nemesis.Custom || aimed && (f.Graceful || f.Kind == rollingRestart)
	}
	g := labs.Guarantee{
		ID: drainsID, Name: "drains", Under: sdk.AllFaults(), Needs: []string{rollingRestart}, WholeRun: true, Required: true,
		Statement: "A service in x-lab.drains answers every HTTP request that it accepts, also while it stops gracefully.",
		Checker:   checker.Func(d.checkDrains),
		Exercised: func(s nemesis.Schedule) string {
			if !d.Simulated {
				return "lab cannot see the requests to containers: use --on sim"
			} else if !slices.ContainsFunc(s, mayStop) {
				return "no fault stops such a service gracefully: use --nemesis " + rollingRestart
			}
			return ""
		},
	}
	if !d.Simulated { // no run can judge it, so x-lab.ignore has waived it
		g.Tier = labs.TierAdvisory
	}
	lab.System.Bodies = append(lab.System.Bodies, stopSignaled{}, requestDropped{})
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, d.excusedWarnings)
	own := lab.Guarantees
	lab.Guarantees = func(t nodes.Topology) (all []labs.Guarantee) {
		if own != nil {
			all = slices.Clip(own(t))
		}
		return append(all, g)
	}
}

func (d description) checkDrains(h *history.History) history.Result {
	signals, accepted, excused, opaque := 0, 0, 0, ""
	for _, e := range h.Events {
		switch event := e.Event.(type) {
		case stopSignaled:
			signals++
			accepted += event.Accepted
			if event.Opaque {
				opaque = e.Node
			}
		case requestDropped:
			dropped := d.newDrop(e, event)
			_, found := dropped.excuse(h.Windows, d.Config.RecoverWithin)
			if !found {
				return dropped.violation()
			}
			excused++
		}
	}
	r := history.Passed("%s came during %s", plural.Count(signals, "stop signal"), plural.Count(accepted, "request"))
	switch {
	case opaque != "":
		return history.Doubted("%s%s; remove it from x-lab.drains", opaque, gateway.NotPlain)
	case signals == 0:
		return history.Skipped("no such service got a stop signal after it had received a request")
	case excused > 0:
		r.Reason += fmt.Sprintf("; faults excused %s", plural.Count(excused, "dropped request"))
	}
	return r
}

// violation returns the result of G1 for a drop without an excuse.
func (d drop) violation() history.Result {
	request := history.Phrase{Text: strconv.Quote(d.Request)} // its path is not a key
	delay := history.Phrase{Text: "immediately"}
	if d.After >= time.Millisecond {
		delay.Text = judging.Seconds(d.After).Text
	}
	r := history.Refuted(nil, "%s dropped the accepted request %s at %s, %s after its stop signal",
		d.service, request, judging.Seconds(d.at), delay)
	if d.Expired {
		r.Reason += ", when its stop_grace_period ended"
	}
	if 0 < d.Open && d.Open < d.After {
		r.Reason += "; it had accepted the request after that signal"
	}
	return r
}

// excusedWarnings returns a warning for each service and kind of fault for which G1 has excused dropped requests.
func (d description) excusedWarnings(run *labs.Run) (warnings []labs.Warning) {
	if !slices.ContainsFunc(run.Judged, func(j labs.Judged) bool { return j.ID == drainsID }) {
		return nil
	}
	for _, e := range run.History.Events {
		event, isDrop := e.Event.(requestDropped)
		if !isDrop {
			continue
		}
		fault, excused := d.newDrop(e, event).excuse(run.History.Windows, d.Config.RecoverWithin)
		if !excused {
			continue
		}
		name, effect := fault.Kind, "may have delayed them"
		if name == nemesis.Custom {
			name = fault.Form
		}
		if event.Killed {
			effect = "killed it"
		}
		clause := fmt.Sprintf("G1 excused requests that %s dropped, because the fault %s %s", e.Node, name, effect)
		i := slices.IndexFunc(warnings, func(w labs.Warning) bool { return w.Clause == clause })
		if i < 0 {
			i = len(warnings)
			detail := fmt.Sprintf("first at %s, after %s at %s", judging.Seconds(e.At), name, judging.Seconds(fault.Start))
			if len(fault.Nodes) > 0 {
				detail += " on " + strings.Join(fault.Nodes, ", ")
			}
			warnings = append(warnings, labs.Warning{Kind: labs.WarningInformation, Clause: clause, Detail: detail})
		}
		warnings[i].Cases++
	}
	for i, w := range warnings {
		warnings[i].Detail = fmt.Sprintf("%s, %s", plural.Count(w.Cases, "request"), w.Detail)
	}
	return warnings
}
