package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file starts a simulated System. All its times are virtual.

const (
	startStep      = 10 * time.Millisecond  // between two looks at the services
	maxStagger     = 100 * time.Millisecond // services do not start in the same instant
	servicesWithin = 3 * time.Minute        // the default of x-lab.start_within
	stableAfter    = time.Second            // a service must have run this long
	firstPortWait  = 30 * time.Second       // for a service to listen on any port
	otherPortsWait = 2 * time.Second        // and then on all ports that it declares
)

// A serviceStart is the progress of a service during start-up.
type serviceStart struct {
	due    bool          // its dependencies are met
	giveUp time.Duration // when lab stops waiting for its ports
	ready  bool
}

// startSimulation is Start for a simulated System.
func (s *System) startSimulation(ctx context.Context, spec nodes.Spec) (labs.Cluster, error) {
	c, err := s.newSimulated(ctx, spec, s.simulation.services)
	if err != nil {
		return nil, err
	}
	if err = c.startServices(ctx, rand.New(nodes.Generator(spec.Seed, "start-up"))); err == nil && s.simulation.hasClient() {
		c.startPool(c.hello())
		waiting := simulatedCalls{c, c.clientMachine(nodes.Member{
			ID: readySession, Region: spec.Topology.Members[0].Region, Zone: spec.Topology.Members[0].Zone,
		})}
		err = c.withPorts(s.awaitReady(ctx, waiting), true)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.Begin()
	c.output.begun = true
	if c.pool != nil {
		c.pool.Begin(warmUp)
	}
	return c, nil
}

// newSimulated creates a simulated machine for each service. Services that are not in the topology are one-shot
// services, which run to completion during start-up.
func (s *System) newSimulated(ctx context.Context, spec nodes.Spec, services []gosim.Service) (_ *simulated, err error) {
	c := &simulated{system: s, output: &output{observer: spec.Observer, tails: map[nodes.ID][]string{}}}
	spec.Observer, spec.Topology.Members = c.output, slices.Clone(spec.Topology.Members)
	for _, service := range services {
		name := string(service.ID)
		_, keepsRunning := spec.Topology.Member(service.ID)
		if !keepsRunning {
			spec.Topology.Members = append(spec.Topology.Members, nodes.Member{ID: service.ID, Region: "here", Zone: name})
		}
		c.services = append(c.services, &simulatedService{
			id: service.ID, config: s.file.Project.Services[name], args: service.Program.Args,
			job: !keepsRunning, mayFinish: slices.Contains(s.file.Settings.Spare, name),
			possibleJob: slices.Contains(s.possibleJobs(), service.ID),
		})
	}
	options := gosim.Options{
		Exited: c.exited, Preemption: s.file.Settings.Preemption, StartUp: true, Receive: c.receiver(), DurableStart: s.file.Settings.DurableStart,
	}
	if c.Cluster, err = gosim.Start(spec, services, options); err != nil {
		return nil, err
	}
	c.Cluster.Within(ctx)
	return c, nil
}

// runUntil advances virtual time in steps during start-up, until the "done" callback returns true between two steps.
func (c *simulated) runUntil(ctx context.Context, done func() bool) error {
	for !done() {
		err := c.Cluster.Run(c.Now() + startStep)
		for errors.As(err, new(*nodes.Broken)) { // exited has decided whether the crash ends the start
			err = c.Cluster.Run(c.Now())
		}
		if err = cmp.Or(ctx.Err(), err, c.failure()); err != nil {
			return err
		}
	}
	return nil
}

// startServices starts each service when its dependencies are met, and returns when all are ready.
func (c *simulated) startServices(ctx context.Context, random *rand.Rand) error {
	within := cmp.Or(c.system.file.Settings.StartWithin, servicesWithin)
	var late *simulatedService // the first one that has started and is not ready
	err := c.runUntil(ctx, func() bool {
		all := true
		late = nil
		for _, s := range c.services {
			if !s.start.due && c.dependenciesMet(s) {
				s.start.due, s.start.giveUp = true, c.Now()+firstPortWait
				c.After(time.Duration(random.Int64N(int64(maxStagger))), func() { c.fail(c.firstLaunch(s)) })
			}
			s.start.ready = s.start.ready || c.isReady(s)
			if all = all && s.start.ready; s.start.due && !s.start.ready {
				late = cmp.Or(late, s)
			}
		}
		return all || late != nil && c.Now() > within
	})
	if err != nil || late == nil {
		return err
	}
	why := "does not listen on its ports"
	if late.job {
		why = "has not finished"
	} else if !c.isStable(late) {
		why = "does not keep running"
	}
	return &labs.Invalid{Err: &docker.StartError{
		Service: string(late.id), Why: fmt.Sprintf("was not ready within %s (x-lab.start_within): it %s", within, why),
		Log: c.output.tails[late.id],
	}}
}

func (c *simulated) dependenciesMet(s *simulatedService) bool {
	for name, dependency := range s.config.DependsOn {
		other := c.service(nodes.ID(name))
		if other.lives == 0 || dependency.Condition != types.ServiceConditionStarted && !other.start.ready {
			return false
		}
	}
	return true
}

// firstLaunch gives a service the volumes that one-shot services have filled, and starts it.
func (c *simulated) firstLaunch(s *simulatedService) error {
	for _, earlier := range c.finishOrder() {
		for _, h := range c.system.simulation.handed {
			if h.from.service != earlier.id || h.to.service != s.id {
				continue
			}
			if err := c.CopyTree(earlier.id, h.from.volume.Target, s.id, h.to.volume.Target); err != nil {
				return err
			}
		}
	}
	return c.launch(s)
}

// finishOrder returns the services that have finished, in the order in which they last started.
func (c *simulated) finishOrder() []*simulatedService {
	finished := slices.DeleteFunc(slices.Clone(c.services), func(s *simulatedService) bool { return !s.finished })
	slices.SortStableFunc(finished, func(a, b *simulatedService) int { return cmp.Compare(a.launched, b.launched) })
	return finished
}

func (c *simulated) isStable(s *simulatedService) bool {
	return c.Running(s.id) && c.elapsed()-s.launched >= stableAfter
}

// isReady reports whether a service has finished, or keeps running and listens on the ports that it declares. A health
// check cannot run, so a service that has one must listen on some port. The wait for ports is limited.
func (c *simulated) isReady(s *simulatedService) bool {
	if s.finished || s.job || s.lives == 0 {
		return s.finished
	}
	open, declared := c.Listening(s.id), docker.DeclaredPorts(s.config)
	missing := slices.DeleteFunc(slices.Clone(declared), func(port uint16) bool { return slices.Contains(open, port) })
	if len(missing) < len(declared) {
		s.start.giveUp = min(s.start.giveUp, c.Now()+otherPortsWait)
	}
	listens := len(missing) == 0 && (len(open) > 0 || !c.hasHealthCheck(s))
	return c.isStable(s) && (listens || c.Now() > s.start.giveUp)
}

// hasHealthCheck reports whether a service has a health check in the file, or must have one in its image.
func (c *simulated) hasHealthCheck(s *simulatedService) bool {
	check := s.config.HealthCheck
	return check != nil && !check.Disable || slices.ContainsFunc(c.services, func(other *simulatedService) bool {
		return other.config.DependsOn[string(s.id)].Condition == types.ServiceConditionHealthy
	})
}

// hello returns the handshake request for a client process. In it, each published port maps to the address of the
// service itself.
func (c *simulated) hello() client.Hello {
	hello, hosts := c.system.hello(), c.Addresses()
	hello.Addresses, hello.Ports = map[string]string{}, map[string]map[string]string{}
	for name, address := range hosts {
		hello.Addresses[name] = address.String()
	}
	for _, name := range c.system.about.Services {
		hello.Ports[name] = map[string]string{}
		for _, port := range docker.DeclaredPorts(c.service(nodes.ID(name)).config) {
			hello.Ports[name][fmt.Sprint(port)] = netip.AddrPortFrom(hosts[name], port).String()
		}
	}
	return hello
}

func (c *simulated) startPool(hello client.Hello) {
	s := c.system
	log := func(line string) { c.output.note(c.Now(), "client", docker.PlainText([]byte(line))) }
	c.pool = client.NewSimulatedPool(c.Cluster, s.simulation.client, hello, s.file.Settings.StartWithin, log)
}

// trySimulatedClient starts the client once, without the services, and records the functions that it defines.
func (s *System) trySimulatedClient(ctx context.Context) error {
	s.options.Progress("checking the client")
	unused := gosim.Service{ID: "unused", Program: s.simulation.client} // a cluster needs a service
	c, err := s.newSimulated(ctx, nodes.Spec{}, []gosim.Service{unused})
	if err != nil {
		return err
	}
	c.startPool(s.hello())
	c.pool.Start(readySession, nodes.Member{ID: readySession})
	err = c.runUntil(ctx, func() bool { return c.pool.Defined() != nil })
	s.about.Config.Defined = c.pool.Defined()
	return errors.Join(err, c.Close())
}

// simulatedCalls implements [startCalls] for a simulated cluster. It reports no progress, because many runs start
// concurrently.
type simulatedCalls struct {
	*simulated
	machine nodes.Member
}

func (c simulatedCalls) call(ctx context.Context, request client.Request) (reply client.Reply, err error) {
	c.pool.Call(readySession, c.machine, request, func(r client.Reply) { reply = r })
	err = c.runUntil(ctx, func() bool { return reply.Outcome != "" })
	return reply, err
}

func (c simulatedCalls) sleep(ctx context.Context, d time.Duration) error {
	end := c.Now() + d
	return c.runUntil(ctx, func() bool { return c.Now() >= end })
}

func (c simulatedCalls) lastFailure(function string) client.Reply {
	return c.pool.LastFailure(function)
}
func (simulatedCalls) progress(string) {}
func (simulatedCalls) note(string)     {}
