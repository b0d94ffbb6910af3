package compose

import (
	"regexp"

	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// CannotAwait returns why the cluster cannot observe an event, or "" if it can.
func (c *cluster) CannotAwait(e nemesis.Event) string {
	if e.Call != "" {
		return "only the simulator reports system calls: wait for a log line, an fsync or a rename"
	}
	if e.Log != "" || c.system == nil { // not started
		return ""
	}
	if why := c.noDisk(e.On, false); why != "" {
		return "lab sees fsyncs and renames only on volumes, and " + why
	}
	return ""
}

// Await calls the "found" callback each time the event e happens; see nemesis.Events.
func (c *cluster) Await(e nemesis.Event, found func(nodes.ID) bool) (cancel func(), err error) {
	trigger := docker.Trigger{On: e.On, Fsync: e.Fsync, Rename: e.Rename}
	if e.Log != "" {
		if trigger.Log, err = regexp.Compile(e.Log); err != nil {
			return nil, err
		}
	}
	return c.Compose.Await(trigger, found)
}
