package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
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
)

// startSimulation is Start for a simulated System.
func (s *System) startSimulation(ctx context.Context, spec nodes.Spec, slow *slowStarts) (labs.Cluster, error) {
	c, err := s.newSimulated(ctx, spec, s.simulation.services)
	if err != nil {
		return nil, err
	}
	if spec.StartCrashes != nil {
		for _, id := range spec.StartCrashes(c) {
			c.crashStart(ctx, c.service(id), spec.Seed)
		}
	}
	c.step.set("starting the services")
	defer slow.watch(&c.step, s.options.Slow)()
	err = c.mailbox.withViolation(c.startServices(ctx, rand.New(nodes.Generator(spec.Seed, "start-up"))))
	if err == nil && c.mailbox != nil {
		c.checkVendorLibrary()
	}
	if err == nil && s.about.runsTestCommands() {
		c.step.set("waiting for the set-up of the test harness")
		err = c.prepareHarness(ctx, spec.Seed)
	}
	if err == nil && s.simulation.hasClient() {
		c.step.set("starting the client")
		c.startPool(c.hello())
		waiting := simulatedCalls{c, c.clientMachine(nodes.Member{
			ID: readySession, Region: spec.Topology.Members[0].Region, Zone: spec.Topology.Members[0].Zone,
		})}
		err = c.withPorts(s.awaitReady(ctx, waiting), true)
	}
	if err != nil {
		err = errors.Join(c.withPossibleCause(err), c.Close())
		c.output.abort()
		return nil, c.blameStartCrash(ctx, spec, slow, err)
	}
	c.Begin()
	c.output.begin()
	if c.pool != nil {
		c.pool.Begin(warmUp)
	}
	return c, nil
}

// withPossibleCause adds a difference from a real machine to an error of start-up, if one may be the cause: the simulated
// date, or the calls and files that the simulator lacks.
func (c *simulated) withPossibleCause(err error) error {
	if err == nil {
		return nil
	}
	hint := c.describeMissing(err)
	if cause := cmp.Or(c.dateCause(err), c.UnsupportedUse()); cause != "" {
		hint = strings.TrimSpace("A possible cause: " + cause + "\n" + hint)
	}
	if hint == "" {
		return err
	}
	if problem, is := errors.AsType[*ClientError](err); is {
		problem.Advice = strings.TrimSpace(problem.Advice + "\n" + hint)
		return err
	}
	return fmt.Errorf("%w\n%s", err, hint)
}

// newSimulated creates a simulated machine for each service. Services that are not in the topology are one-shot
// services, which run to completion during start-up.
func (s *System) newSimulated(ctx context.Context, spec nodes.Spec, services []gosim.Service) (_ *simulated, err error) {
	c := &simulated{system: s, output: &output{observer: spec.Observer, tails: map[nodes.ID][]string{}}}
	c.topology = spec.Topology
	c.output.printed = c.printed
	c.operator = operator{settings: s.about, runtime: c}
	spec.Observer, spec.Topology.Members = c.output, slices.Clone(spec.Topology.Members)
	for _, service := range services {
		name := string(service.ID)
		_, keepsRunning := spec.Topology.Member(service.ID)
		if !keepsRunning {
			spec.Topology.Members = append(spec.Topology.Members, nodes.Member{ID: service.ID, Region: "here", Zone: name})
		}
		c.services = append(c.services, &simulatedService{
			id: service.ID, config: s.file.Project.Services[name], plan: s.simulation.plans[service.ID],
			args: service.Program.Args, life: s.life(service.ID),
			job: !keepsRunning, mayFinish: slices.Contains(s.file.Settings.Spare, name),
			possibleJob: slices.Contains(s.possibleJobs(), service.ID),
		})
	}
	options := gosim.Options{
		Exited: c.exited, Preemption: s.file.Settings.Preemption, StartUp: true, Receive: c.receiver(),
		DurableStart: s.file.Settings.DurableStart, Date: s.about.Date, Profile: gosim.Profile(s.about.Machine),
		Expected: func(crash *nodes.Broken, status int) bool { return c.service(crash.Node).life.Crashed(crash, status) },
	}
	if c.Cluster, err = gosim.Start(spec, services, options); err != nil {
		return nil, err
	}
	c.startUp = ctx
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

// startWithin returns the time limit of start-up.
func (c *simulated) startWithin() time.Duration {
	return cmp.Or(c.system.file.Settings.StartWithin, servicesWithin)
}

// startServices starts each service when its dependencies are met, and returns when all are ready.
func (c *simulated) startServices(ctx context.Context, random *rand.Rand) error {
	waits, ready := map[nodes.ID]*readyWait{}, map[nodes.ID]bool{} // a wait begins when the dependencies are met
	var late *readyWait                                            // the first one that has not ended, or an unhealthy one
	deadline := c.startWithin()
	err := c.runUntil(ctx, func() bool {
		all := true
		late = nil
		var pending []*readyWait
		for _, s := range c.services {
			if waits[s.id] == nil && c.dependenciesMet(s, ready) {
				waits[s.id] = c.newStartWait(s)
				c.Cluster.After(time.Duration(random.Int64N(int64(maxStagger))), func() { c.fail(c.firstLaunch(s)) })
			}
			w := waits[s.id]
			ready[s.id] = ready[s.id] || w != nil && c.isReady(w)
			if w != nil && !ready[s.id] {
				pending = append(pending, w)
			}
			if all = all && ready[s.id]; w != nil && !ready[s.id] && (late == nil || w.unhealthy) {
				late = w
			}
		}
		if late != nil {
			c.step.set(c.describeWaits(pending))
		}
		failed := late != nil && (late.unhealthy || c.Now() > deadline)
		if failed && c.dropCheck(late) {
			failed, deadline = false, c.Now()+c.startWithin()
		}
		return all || failed
	})
	if err != nil || late == nil {
		return err
	}
	return &labs.Invalid{Err: c.notReady(late)}
}

// newStartWait returns the wait for the first start of a service.
func (c *simulated) newStartWait(s *simulatedService) *readyWait {
	w := c.newReadyWait(s)
	if file := c.system.file; s.plan.health != nil {
		w.health = s.plan.health.AtStart(file.Project, string(s.id), file.Settings.StartWithin)
	}
	return w
}

func (c *simulated) dependenciesMet(s *simulatedService, ready map[nodes.ID]bool) bool {
	for name, dependency := range s.config.DependsOn {
		other := c.service(nodes.ID(name))
		if other == nil { // optional, and not enabled
			continue
		}
		if !other.started || dependency.Condition != types.ServiceConditionStarted && !ready[other.id] {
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
	unused := gosim.Service{ID: "unused", Program: s.simulation.client.Program} // a cluster needs a service, which never starts
	c, err := s.newSimulated(ctx, nodes.Spec{}, []gosim.Service{unused})
	if err != nil {
		return err
	}
	c.startPool(s.hello())
	c.pool.Start(readySession, nodes.Member{ID: readySession})
	err = c.runUntil(ctx, func() bool { return c.pool.Defined() != nil })
	s.about.Config.Defined, s.simulation.client = c.pool.Defined(), c.pool.Forking()
	s.about.Config.Consent = c.pool.Consent()
	s.about.Config.Declared = c.pool.Declared()
	if err == nil {
		return errors.Join(s.checkUncalled(c.pool.Uncalled()), c.Close())
	}
	return errors.Join(c.withPossibleCause(err), c.Close())
}

// simulatedCalls implements [startCalls] for a simulated cluster. It does not call Options.Progress, because many runs
// start concurrently.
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
func (c simulatedCalls) progress(step string) { c.step.set(step) }
