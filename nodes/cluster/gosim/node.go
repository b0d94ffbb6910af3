package gosim

import (
	"context"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/talk"
)

// nodeFolder is the working directory of a node, which keeps its data.
const nodeFolder = "/data"

// A NodeCluster is a cluster whose programs are the nodes of a lab. They exchange lines of JSON on standard input and
// output, which travel through the message network of package sim.
//
// Each process has a node in package sim that starts and ends with it.
type NodeCluster struct {
	*Cluster
	nodes map[nodes.ID]*node // of the last process of each member

	slowdowns []*slowdown

	watcher func(from, to nodes.ID, what any) // may be nil
	cancels []func()                          // of the triggers that serve the watcher
}

// StartNodes starts spec.Program, which [Build] made, as each member of the topology. The caller calls Close.
func StartNodes(spec nodes.Spec) (*NodeCluster, error) {
	return StartNodesWithin(context.Background(), spec)
}

// StartNodesWithin is like [StartNodes] followed by [Cluster.Within], but ctx also ends the start of the programs.
func StartNodesWithin(ctx context.Context, spec nodes.Spec) (*NodeCluster, error) {
	program := Program{Path: spec.Program[0], Args: append([]string{"node"}, spec.Program[1:]...), Env: []string{"HOME=" + nodeFolder}}
	return startNodes(ctx, spec, program, nil)
}

// StartNodes is like the function [StartNodes], but starts p in place of spec.Program.
func (p *HostProgram) StartNodes(spec nodes.Spec) (*NodeCluster, error) {
	return startNodes(context.Background(), spec, p.Program, p.Root)
}

func startNodes(ctx context.Context, spec nodes.Spec, program Program, root *Root) (*NodeCluster, error) {
	c := &NodeCluster{nodes: map[nodes.ID]*node{}}
	system, err := talk.System(spec.System, spec.Tap, func(t *talk.Talker) nodes.Node { return &node{cluster: c, talker: t} })
	if err != nil {
		return nil, fmt.Errorf("gosim: %w", err)
	}
	program.Dir = nodeFolder
	var services []Service
	for _, id := range spec.Topology.IDs() {
		services = append(services, Service{ID: id, Program: program, Root: root, Mounts: []Mount{{Target: nodeFolder}}})
	}
	if c.Cluster, err = newCluster(spec, system, services, Options{Exited: c.exitedByItself}); err != nil {
		return nil, err
	}
	c.Within(ctx)
	for _, m := range c.machines {
		id := m.member.ID
		m.LimitWork = true
		// Before version 3.11, Python times the waits of its locks, events and queues by the wall clock. A node's verdict
		// under clock faults must not depend on that version.
		m.SteadyWaits = true
		m.OnExit(func(p *kernel.Process) {
			if p == m.process { // and not one of its children
				_ = c.Cluster.Cluster.Kill(context.Background(), id) // id is a member
			}
		})
		if err := c.Boot(context.Background(), id); err != nil {
			_ = c.Close() // the first error says more
			return nil, err
		}
	}
	return c, nil
}

// Boot schedules the program of a node to start at the current virtual time. It does nothing if the program is already
// running.
func (c *NodeCluster) Boot(ctx context.Context, id nodes.ID) error {
	m, err := c.service("boot", id)
	if err != nil || m.process != nil {
		return err
	}
	if err := c.Cluster.Cluster.Boot(ctx, id); err != nil { // the node starts before the first event of the process
		return err
	}
	return c.boot(m, func(data []byte) { c.nodes[id].output(data) }, func(data []byte) { c.nodes[id].log.write(data) })
}

// Watch is like [sim.Cluster.Watch]. It reports a write to a file as nodes.Appended, and the start of an fsync as
// nodes.Syncing. It includes [Cluster.WatchEvents].
func (c *NodeCluster) Watch(f func(from, to nodes.ID, what any)) {
	c.Cluster.Cluster.Watch(f)
	c.WatchEvents(f)
	for _, cancel := range c.cancels {
		cancel()
	}
	if c.watcher, c.cancels = f, nil; f != nil {
		c.watchCall(Trigger{Call: "write", Path: "*"}, nodes.Appended)
		c.watchCall(Trigger{Call: Fsync}, nodes.Syncing)
	}
}

func (c *NodeCluster) watchCall(t Trigger, step nodes.Write) {
	t.On = c.spec.Topology.IDs()
	cancel, err := c.Await(t, func(id nodes.ID) bool {
		c.After(0, func() { // the watcher may kill the process
			if c.watcher != nil {
				c.watcher(id, id, step)
			}
		})
		return false
	})
	if err != nil {
		panic(err) // the calls and the members exist
	}
	c.cancels = append(c.cancels, cancel)
}

// exitedByItself reports a node that exited as failed, unless a disk fault explains the exit. Crashes are reported by
// [Cluster] instead.
func (c *NodeCluster) exitedByItself(id nodes.ID, exit Exit) {
	if !exit.Crashed && !c.services[id].diskFaulted {
		what := c.nodes[id].talker.Ended(fmt.Sprintf("exited unexpectedly with status %d", exit.Status), "")
		c.errors = append(c.errors, &nodes.Broken{Node: id, At: c.Now(), What: what, Cause: c.nodes[id].talker.Cause()})
	}
}
