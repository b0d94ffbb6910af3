package compose

import (
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/gateway"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file checks that the services in x-lab.drains answer their accepted requests before they stop.

const rollingRestart = "rolling-restart"

// stopSignaled is the event that such a service got its stop signal.
type stopSignaled struct {
	Accepted int  `json:"accepted"`         // the requests in progress
	Opaque   bool `json:"opaque,omitempty"` // see gateway.Gateway.Opaque
}

// requestDropped is the event that the service closed the connection of one of these requests without a complete reply.
type requestDropped struct {
	Request string        `json:"request"`
	After   time.Duration `json:"after_ns"` // the stop signal
}

// watchDrain records the events of a service that is about to get its stop signal.
func (c *simulated) watchDrain(id nodes.ID) {
	g, signaled := c.Gateway(id), c.Now()
	if !slices.Contains(c.system.about.Settings.Drains, string(id)) || !c.Running(id) || !g.Plain() && !g.Opaque() {
		return
	}
	c.output.Event(signaled, id, stopSignaled{len(g.Accepted()), g.Opaque()})
	for _, conn := range g.Accepted() {
		conn.Dropped = func(request string) {
			c.output.Event(c.Now(), id, requestDropped{client.Shorten(request, 60), c.Now() - signaled})
		}
	}
}

// addDrains adds the guarantee G1 if the file has x-lab.drains.
func (d description) addDrains(lab *labs.Lab) {
	if len(d.Settings.Drains) == 0 {
		return
	}
	drains := func(id nodes.ID) bool { return slices.Contains(d.Settings.Drains, string(id)) }
	mayStop := func(f nemesis.Fault) bool {
		aimed := f.Assume != "" || len(f.Nodes) == 0 || slices.ContainsFunc(f.Nodes, drains)
		return f.Kind == nemesis.Custom || aimed && (f.Graceful || f.Kind == rollingRestart)
	}
	g := labs.Guarantee{
		ID: "G1", Name: "drains", Under: sdk.AllFaults(), Needs: []string{rollingRestart}, WholeRun: true, Required: true,
		Statement: "A service in x-lab.drains answers every HTTP request that it accepted before its stop signal.",
		Checker:   checker.Func(d.checkDrains),
		Exercised: func(s nemesis.Schedule) string {
			if !d.Simulated {
				return "containers are never stopped gracefully: use --on sim"
			} else if !slices.ContainsFunc(s, mayStop) {
				return "no fault stops such a service gracefully: use --nemesis " + rollingRestart
			}
			return ""
		},
	}
	if !d.Simulated { // no run can judge it
		g.Tier = labs.TierAdvisory
	}
	lab.System.Bodies = append(lab.System.Bodies, stopSignaled{}, requestDropped{})
	own := lab.Guarantees
	lab.Guarantees = func(t nodes.Topology) (all []labs.Guarantee) {
		if own != nil {
			all = slices.Clip(own(t))
		}
		return append(all, g)
	}
}

func (d description) checkDrains(h *history.History) history.Result {
	stops, accepted, opaque := 0, 0, ""
	for _, e := range h.Events {
		switch event := e.Event.(type) {
		case stopSignaled:
			stops++
			accepted += event.Accepted
			if event.Opaque {
				opaque = e.Node
			}
		case requestDropped:
			if !slices.ContainsFunc(h.Windows, func(w history.Window) bool { return d.hindersDrain(w, e, event.After) }) {
				request := history.Phrase{Text: strconv.Quote(event.Request)} // its path is not a key
				delay := history.Phrase{Text: "immediately"}
				if event.After >= time.Millisecond {
					delay.Text = judging.Seconds(event.After).Text
				}
				return history.Refuted(nil, "%s dropped the accepted request %s at %s, %s after its stop signal",
					e.Node, request, judging.Seconds(e.At), delay)
			}
			accepted--
		}
	}
	switch {
	case opaque != "":
		return history.Doubted("%s%s; remove it from x-lab.drains", opaque, gateway.NotPlain)
	case stops == 0:
		return history.Skipped("no such service got a stop signal after it had received a request")
	}
	return history.Passed("%s came during %s", judging.Count(stops, "stop signal"), judging.Count(accepted, "request"))
}

// hindersDrain reports whether a fault explains a dropped request. A service that was held back may not have parsed the
// request. One that waited for at least a second may have given up because of any recent fault, except its own restarts.
func (d description) hindersDrain(w history.Window, drop history.Event, waited time.Duration) bool {
	ownRestart := w.Kind == rollingRestart || w.Kind == "kill" && slices.Equal(w.Nodes, []string{drop.Node})
	switch {
	case !w.Took || w.Start > drop.At || ownRestart:
		return false
	case waited >= time.Second:
		return drop.At-waited <= w.End+w.Backoff+d.Config.RecoverWithin
	}
	holdsBack := w.Kind != nemesis.Custom && judging.Pauses.Has(w.Kind)
	return holdsBack && slices.Contains(w.Nodes, drop.Node) && drop.At-waited <= w.End
}
