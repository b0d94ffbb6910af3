package compose

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/internal/sites"
	"faultlab/internal/tracetext"
	"faultlab/labs/compose/internal/client"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file injects the fault nemesis.StartCrash.

// maxStartCrashes limits the power losses of one service during start-up.
const maxStartCrashes = 16

// hasSetUp reports whether the first start of a service counts as a one-time set-up, which an operator would repeat after
// a crash. That holds for the entrypoint of an image, and for the bootstrap of a consensus group.
func (d description) hasSetUp(name string) bool {
	bootstraps := d.definesLeader() || slices.Contains(slices.Concat(d.Settings.Quorums...), name)
	return bootstraps || d.Images[name] != "" || d.Settings.DurableStart
}

// crashStart cuts the power of a service after its first change to a file and after random later ones, and boots it again
// at once. It stops when the service uses the network, so that it interrupts no set-up by a client or another service.
func (c *simulated) crashStart(ctx context.Context, s *simulatedService, seed uint64) {
	random := rand.New(nodes.Generator(seed, "first start of "+string(s.id)))
	percent := []int{75, 50, 15}[random.IntN(3)] // a lower rate reaches later calls
	online := len(s.config.PostStart) > 0        // hooks are set-up too
	var found func(nodes.ID, sites.Event) bool
	found = func(id nodes.ID, e sites.Event) bool {
		if id != s.id || online || c.output.begun {
			return false
		}
		online = !e.Site.OnDisk() || len(c.Listening(id)) > 0
		if online || !sites.Aftermath.Applies(e) || s.startCrashes > 0 && random.IntN(100) >= percent {
			return false
		}
		c.Cluster.After(0, func() {
			s.startCrashes++
			c.fail(c.PowerLoss(ctx, []nodes.ID{id}))
			if s.startCrashes < maxStartCrashes {
				c.AwaitSites(found)
			}
			c.fail(c.Boot(ctx, id))
		})
		return true
	}
	c.AwaitSites(found)
}

// CrashedAtStart reports whether a service lost power during its first start.
func (c *simulated) CrashedAtStart(id nodes.ID) bool { return c.service(id).startCrashes > 0 }

// blameStartCrash turns an error of start-up into a *nodes.Broken, if a service lost power and the same start-up succeeds
// without that.
func (c *simulated) blameStartCrash(ctx context.Context, spec nodes.Spec, slow *slowStarts, err error) error {
	i := slices.IndexFunc(c.services, func(s *simulatedService) bool { return s.startCrashes > 0 })
	if i < 0 {
		return err
	}
	spec.StartCrashes, spec.Observer, spec.Tracer, spec.Trace = nil, nil, nil, nil
	control, unrelated := c.system.startSimulation(ctx, spec, slow)
	if unrelated != nil {
		return unrelated
	}
	if err := control.Close(); err != nil {
		return err
	}
	summary, stack := c.summarizeStart(err)
	cause := nemesis.StartCrash
	for _, s := range c.services {
		cause = strings.TrimSpace(cause + " " + s.startCause)
	}
	return &nodes.Broken{
		Node: c.services[i].id, Cause: cause, Stack: stack,
		What: fmt.Sprintf("the system does not start after a power loss during this service's first start "+
			"(if it need not, set x-lab.durable_start): %s", summary),
	}
}

// summarizeStart describes an error of start-up in one line. If a service crashed, it also returns the stack. Otherwise
// the summary quotes the last line of the service's output or of the client's error.
func (c *simulated) summarizeStart(err error) (summary, stack string) {
	summary, _, _ = strings.Cut(err.Error(), "\n")
	var lines []string
	if failure, is := errors.AsType[*docker.StartError](err); is {
		if s := c.service(nodes.ID(failure.Service)); s != nil && s.startStack != "" {
			return summary, s.startStack
		}
		lines = failure.Log
	} else if failure, is := errors.AsType[*ClientError](err); is {
		lines = strings.Split(failure.Detail, "\n")
	}
	return summary + quoteLastLine(lines), ""
}

// quoteLastLine returns a clause with the last line that a program wrote, or "" if lines has only lab's notes.
func quoteLastLine(lines []string) string {
	const maxQuotedBytes = 200
	for _, line := range slices.Backward(lines) {
		if line != "" && !tracetext.IsNote(line) {
			return "; its last line: " + client.Shorten(line, maxQuotedBytes)
		}
	}
	return ""
}
