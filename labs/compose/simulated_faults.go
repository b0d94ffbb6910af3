package compose

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file has the fault-injection methods that a simulated system provides beyond those of gosim.Cluster.

// usualGrace is the default of stop_grace_period.
const usualGrace = 10 * time.Second

const noImageUpgrade = "the simulator cannot replace an image"

// Obstacle returns why a fault cannot be injected into these services, or "" if it can.
func (c *simulated) Obstacle(f nemesis.Fault) string {
	if c.system == nil { // not started
		return ""
	}
	if c.system.about.FaultsOnly && hitsOnlyClients(f) {
		return noClients
	}
	upgrades := slices.Collect(maps.Values(c.system.about.Settings.Upgrade))
	if f.Image != "" && !slices.Contains(upgrades, f.Image) {
		return noImageUpgrade + ": name a Go program in x-lab.upgrade, or use containers"
	}
	isOneClient := func(id nodes.ID) bool { return id != nodes.Clients && c.service(id) == nil }
	hitsOneClient := func(l nodes.Link) bool { return isOneClient(l.From) || isOneClient(l.To) }
	if c.system.simulation.client.SharesMachine && slices.ContainsFunc(f.Links, hitsOneClient) {
		return "the processes of a Python client share a machine, so a link cannot name one of them: use " + string(nodes.Clients)
	}
	if f.Kind == nemesis.Custom {
		return c.system.commandObstacle(f.Form)
	}
	for _, id := range f.Nodes {
		if name, _ := c.stopSettings(id); (f.Graceful || f.Kind == rollingRestart) && signalNumber(name) == 0 {
			return "the stop_signal of " + string(id) + ", " + name + ", is not supported"
		}
	}
	return ""
}

// Stop sends a service its stop_signal, and kills it after its stop_grace_period; see nemesis.Stops.
func (c *simulated) Stop(_ context.Context, id nodes.ID) error {
	c.keepDown(id)
	name, grace := c.stopSettings(id)
	if s := c.service(id); s != nil && c.Running(id) && !c.Stopping(id) {
		if c.signaled == nil {
			c.signaled = map[nodes.ID]int{}
		}
		c.signaled[id] = s.lives
		c.watchDrain(id, grace)
	}
	return c.Terminate(id, signalNumber(name), grace)
}

// Stopping reports whether a service has got its stop signal, and has not exited yet.
func (c *simulated) Stopping(id nodes.ID) bool {
	s := c.service(id)
	return s != nil && c.signaled[id] == s.lives && c.Running(id)
}

// Readiness starts to wait until a service is ready, by the rules of start-up.
func (c *simulated) Readiness(id nodes.ID) (ready func() bool, cancel func()) {
	w := c.newReadyWait(c.service(id))
	return func() bool { return c.isReady(w) }, func() { w.abandoned = true }
}

// stopSettings returns the stop_signal and the stop_grace_period of a service.
func (c *simulated) stopSettings(id nodes.ID) (signal string, grace time.Duration) {
	service := c.system.file.Project.Services[string(id)]
	signal, grace = cmp.Or(service.StopSignal, c.system.simulation.plans[id].stopSignal, "SIGTERM"), usualGrace
	if service.StopGracePeriod != nil {
		grace = time.Duration(*service.StopGracePeriod).Truncate(time.Second) // as Compose does
	}
	return signal, grace
}

// signalNumber returns the number that a signal has on Linux, or 0 if the name is unknown. A name may be a number.
func signalNumber(name string) int {
	const names = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP " +
		"TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS"
	if n, err := strconv.Atoi(name); err == nil && 0 < n && n <= 64 {
		return n
	}
	return 1 + slices.Index(strings.Fields(names), strings.TrimPrefix(strings.ToUpper(name), "SIG"))
}

// Watch calls f for the actions of the services; see nemesis.Watched.
func (c *simulated) Watch(f func(from, to nodes.ID, what any)) {
	c.WatchEvents(f)
	c.WatchTraffic(f)
}
