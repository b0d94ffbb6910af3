//go:build linux

package sizetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/raftlog"
)

// A leader is the winner of a group's last election. node is "" once the winner has been killed.
type leader struct {
	node nodes.ID
	term uint64
}

// observe records a node's report of a probe, a log line or an event.
func (c *Cluster) observe(id nodes.ID, body []byte) {
	report, err := host.Protocol().Decode(body)
	if e, ok := report.(host.Event); ok {
		report, err = c.codec.Decode(e.Event)
		if err == nil && c.OnEvent != nil {
			c.OnEvent(id, report)
		}
	}
	if err != nil {
		c.tb.Errorf("decode a report of %s: %v", id, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[id]
	switch r := report.(type) {
	case host.Log:
		n.log = append(n.log, time.Unix(0, r.At).Format("15:04:05.000 ")+r.Line)
	case host.Reached:
		n.reached[r.Probe]++
		if trap := n.traps[r.Probe]; trap != nil {
			delete(n.traps, r.Probe)
			trap()
		}
	case raftlog.Leads:
		last, elected := c.leaders[r.Group]
		if elected {
			c.changes++
			if testing.Verbose() {
				c.tb.Logf("%s: %s leads %s in term %d", time.Now().Format(time.TimeOnly), r.Node, r.Group, r.Term)
			}
		}
		if r.Term > last.term {
			c.leaders[r.Group] = leader{r.Node, r.Term}
		}
	}
}

func (c *Cluster) depose(id nodes.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for group, l := range c.leaders {
		if l.node == id {
			c.leaders[group] = leader{term: l.term}
		}
	}
}

// Leader returns the winner of a group's last election. It waits if there was none, or if the winner has been killed.
func (c *Cluster) Leader(group string) (id nodes.ID) {
	c.tb.Helper()
	Retry(c.tb, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		id = c.leaders[group].node
		if id == "" {
			return fmt.Errorf("group %s has no leader; the leaders are %v", group, c.leaders)
		}
		return nil
	})
	return id
}

// LeaderChanges returns the number of elections won so far, without the first of each group.
func (c *Cluster) LeaderChanges() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changes
}

// Reached returns how often a node has reached a probe, over all its starts.
func (c *Cluster) Reached(id nodes.ID, probe string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[id].reached[probe]
}

// Await waits until Reached returns at least times.
func (c *Cluster) Await(id nodes.ID, probe string, times int) {
	c.tb.Helper()
	Retry(c.tb, func() error {
		if got := c.Reached(id, probe); got < times {
			return fmt.Errorf("%s reached %q %d times, want %d", id, probe, got, times)
		}
		return nil
	})
}

// Log returns a node's log lines, over all its starts.
func (c *Cluster) Log(id nodes.ID) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.nodes[id].log)
}

// logFailure shows the end of each node's log if the benchmark has failed.
func (c *Cluster) logFailure() {
	for _, id := range c.topology.IDs() {
		if lines := c.Log(id); c.tb.Failed() && len(lines) > 0 {
			c.tb.Logf("the log of %s ends with:\n%s", id, strings.Join(lines[max(0, len(lines)-10):], "\n"))
		}
	}
}
