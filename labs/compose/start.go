package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// reachWithin is how long a container may take to accept or refuse a connection from this machine.
const reachWithin = 10 * time.Second

// Start starts the services and the client, and waits until the system is ready. That moment is time zero of the
// cluster. After an error, nothing is left running. The error is a *ClientError or a *labs.Invalid if the cause is in
// the user's files, and a *docker.Cannot if the cause is this machine. A simulated System may run several clusters
// concurrently. spec.Settings has the values of the knobs.
func (s *System) Start(ctx context.Context, spec nodes.Spec) (_ labs.Cluster, err error) {
	defer func() {
		if err != nil {
			s.noteIgnored()
		}
	}()
	tuned, err := s.tuned(ctx, spec.Settings)
	if err != nil {
		return nil, err
	}
	spec.Topology = s.about.withProfile(spec.Topology)
	if s.Simulated() {
		return tuned.startSimulation(ctx, spec, &s.slow)
	}
	s.step.set("starting the services")
	defer s.slow.watch(&s.step, s.options.Slow)()
	return tuned.startContainers(ctx, spec)
}

// startContainers is Start for a System on containers.
func (s *System) startContainers(ctx context.Context, spec nodes.Spec) (labs.Cluster, error) {
	c, err := s.startServices(ctx, spec)
	if err != nil {
		return nil, err
	}
	if c.mailbox != nil {
		c.checkMailbox(ctx)
	}
	if s.about.Harness != nil {
		err = c.prepareHarness(ctx, spec.Seed)
	}
	if err == nil && (!s.about.FaultsOnly || s.about.definesLeader()) {
		err = c.startClient(ctx)
	}
	if err == nil {
		err = c.Begin()
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close removes the temporary files of the client and of a simulation. They are also removed when the process ends.
func (s *System) Close() error {
	if s.program != nil {
		s.program.Close()
		s.program = nil
	}
	s.moved.close()
	s.moved = nil
	if s.simulation != nil && s.simulation.builder != nil {
		s.simulation.builder.Close()
		s.simulation.builder = nil
	}
	return nil
}

// startServices starts the containers. The caller calls Begin.
func (s *System) startServices(ctx context.Context, spec nodes.Spec) (*cluster, error) {
	if s.adopted != nil {
		containers, err := docker.Adopt(ctx, spec, s.adopted)
		if err != nil {
			return nil, err
		}
		c := s.wrap(containers)
		c.observer, c.topology = spec.Observer, spec.Topology
		return c, nil
	}
	return s.startProject(ctx, spec, s.file.Project)
}

func (s *System) startProject(ctx context.Context, spec nodes.Spec, project *types.Project) (*cluster, error) {
	settings := s.file.Settings
	options := docker.ComposeOptions{
		FilePorts:   s.publishesFilePorts(),
		StartWithin: settings.StartWithin, Progress: s.options.Progress,
		PossibleJobs: s.possibleJobs(), ReportCrashes: true, Life: s.life,
	}
	for _, text := range s.upgradeImages() {
		options.Images = append(options.Images, cmp.Or(s.built.upgrades[text], text))
	}
	for _, name := range settings.Spare {
		options.Spare = append(options.Spare, nodes.ID(name))
	}
	// Connections from a command, or from a client in this machine's network, are not redirected.
	if options.FilePorts || project.Services[settings.Client.Service].NetworkMode == "host" {
		if err := checkHostPorts(hostPorts(s.file.Project)); err != nil {
			return nil, err
		}
	}
	var mailbox *mailbox
	if options.Harness = s.about.Harness != nil; s.about.expectsAssertions() || s.about.LinksSDK {
		mailbox = newMailbox()
		project, options.Mailbox = mailbox.install(project)
	}
	containers, err := docker.StartCompose(ctx, spec, project, options)
	if err != nil {
		return nil, mailbox.withViolation(invalidStart(err))
	}
	c := s.wrap(containers)
	c.observer, c.topology, c.mailbox = spec.Observer, spec.Topology, mailbox
	return c, nil
}

func isStartError(err error) bool { return errors.As(err, new(*docker.StartError)) }

// invalidStart marks an error whose cause is in the user's files or images.
func invalidStart(err error) error {
	if isStartError(err) {
		return &labs.Invalid{Err: err}
	}
	return err
}

// inspectClient records the functions that the client defines. Without a workload the client is optional, and only its
// leader function is used.
func (s *System) inspectClient(ctx context.Context) error {
	if s.Simulated() {
		if err := s.prepareSimulation(ctx); err != nil {
			return err
		}
		if s.directAssertions(); !s.simulation.hasClient() {
			return nil
		}
		return s.trySimulatedClient(ctx)
	}
	if len(s.file.Settings.Client.Command) == 0 {
		if s.about.FaultsOnly {
			return nil
		}
		return &labs.Invalid{Err: s.file.Errorf("x-lab.client", "no client is named; lab init writes one to start from")}
	}
	err := s.tryClient(ctx)
	if why, optional := s.isOptional(err); s.about.FaultsOnly && optional {
		return s.withoutLeader(why, "fix the client")
	}
	return err
}

// withoutLeader returns the error of a run without a workload whose client cannot run. A person or a program that injects
// the faults itself only gets a note, because a fault that targets the leader then fails with an error.
func (s *System) withoutLeader(why, remedy string) error {
	if s.isDriven() {
		s.options.Note("faults cannot target the leader, because " + why)
		return nil
	}
	err := s.file.CannotApply("x-lab.client", "client", "faults cannot target the leader, because %s;\n%s", why, remedy)
	if err != nil {
		return &labs.Invalid{Err: err}
	}
	return nil
}

// isDriven reports whether the caller drives the system, so that lab gives no verdict of its own.
func (s *System) isDriven() bool { return s.options.Manual || s.options.Interactive }

// tryClient builds the client and starts it once. For a client in a container it starts only that service.
func (s *System) tryClient(ctx context.Context) (err error) {
	settings := s.file.Settings.Client
	s.options.Progress("checking the client")
	c := s.wrap(nil)
	if settings.Service == "" {
		if s.moved, err = s.moveClient(ctx); s.moved == nil && err == nil {
			s.program, err = client.Prepare(ctx, settings.Command, settings.Dir)
		}
		if invalid, ok := errors.AsType[*ClientError](err); ok {
			invalid.Problem = s.file.Errorf("x-lab.client", "%s", invalid.Problem).Error()
		}
	} else {
		c, err = s.startAlone(ctx, settings.Service)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.startPool(ctx, s.hello(), 1); err != nil {
		return err
	}
	s.about.Config.Defined, s.about.Config.Consent = c.pool.Defined(), c.pool.Consent()
	s.about.Config.Declared = c.pool.Declared()
	return s.checkUncalled(c.pool.Uncalled())
}

// startAlone starts one service without those that it depends on.
func (s *System) startAlone(ctx context.Context, name string) (*cluster, error) {
	project, service := *s.file.Project, s.file.Project.Services[name]
	service.DependsOn, service.HealthCheck = nil, &types.HealthCheckConfig{Disable: true}
	project.Services = types.Services{name: service}
	spec := nodes.Spec{Topology: nodes.Topology{Members: []nodes.Member{{ID: nodes.ID(name)}}}}
	return s.startProject(ctx, spec, &project)
}

// hello returns the first request to a client, without the addresses of the services.
func (s *System) hello() client.Hello {
	hello := client.Hello{
		Functions: map[string][]string{client.Leader: {}},
		Set:       s.file.Settings.Set, Timeout: s.about.Config.Timeout.Seconds(),
	}
	if !s.about.FaultsOnly {
		hello.Functions[client.Setup] = []string{}
	}
	s.about.calledFunctions(func(_, function string) { hello.Functions[function] = []string{} })
	defined := s.about.Config.Defined // nil until the client has been inspected
	for _, f := range s.workload.Functions {
		if !f.Added || defined == nil || slices.Contains(defined, f.Name) {
			hello.Functions[f.Name] = f.ParamNames()
		}
	}
	for _, node := range s.about.Config.Nodes {
		hello.Nodes = append(hello.Nodes, string(node))
	}
	return hello
}

// startClient starts the client processes and waits until the system serves them.
func (c *cluster) startClient(ctx context.Context) error {
	s := c.system
	s.options.Progress("starting the client")
	if s.program != nil {
		err := c.reachable(ctx)
		if s.about.FaultsOnly && errors.As(err, new(*docker.Cannot)) { // a command may use the published ports
			return s.withoutLeader("the containers are unreachable from this machine", "remove x-lab.client")
		}
		if err != nil {
			return err
		}
	}
	hello := s.hello()
	hello.Addresses, hello.Ports = c.addresses(), map[string]map[string]string{}
	for _, service := range s.about.Services {
		hello.Ports[service] = map[string]string{}
		for port, address := range c.Published(nodes.ID(service)) {
			hello.Ports[service][strings.TrimSuffix(port, "/tcp")] = c.clientPort(service, port, address)
		}
	}
	processes := 0
	if !s.about.FaultsOnly {
		processes += s.options.Clients
	}
	if s.about.definesLeader() {
		processes += len(s.about.ground().Topology.Members)
	}
	calls := 0
	s.about.calledFunctions(func(_, _ string) { calls++ })
	if calls > 0 { // a call that waits for a new process misses its moment
		processes += len(s.about.Config.Nodes)
	}
	if err := c.startPool(ctx, hello, processes); err != nil {
		return err
	}
	if err := s.awaitReady(ctx, c.startCalls()); err != nil {
		return err
	}
	return c.pool.Begin(ctx, warmUp)
}

// startPool starts n client processes.
func (c *cluster) startPool(ctx context.Context, hello client.Hello, n int) (err error) {
	s := c.system
	var runner client.Runner
	if settings := s.file.Settings.Client; settings.Service != "" {
		variables := s.file.Project.Services[settings.Service].Environment.ToMapping()
		getenv := func(name string) string { return variables[name] }
		runner = client.InContainer(c.execIn(nodes.ID(settings.Service)), settings.Command, hello.Addresses, getenv)
	} else if s.moved != nil {
		if runner, err = c.startClientContainer(ctx, hello.Addresses); err != nil {
			return err
		}
	} else {
		if c.host, err = client.NewHost(hello.Addresses); err != nil {
			return err
		}
		if err := c.redirectHostPorts(); err != nil {
			return err
		}
		if why := c.host.Unresolved; why != nil {
			s.options.Note(fmt.Sprintf("the client cannot resolve service names on this machine (%v), "+
				"so its node argument is an IP address; see docs/reference/clients.md", why))
		}
		runner = s.program.Runner(c.host)
	}
	c.pool = client.NewPool(runner, hello, s.file.Settings.StartWithin)
	return c.pool.Start(ctx, n)
}

// execIn returns a function that runs commands in the container of a service.
func (c *cluster) execIn(service nodes.ID) client.Exec {
	return func(ctx context.Context, args, env []string, stdin io.Reader, stdout, stderr io.Writer) error {
		command := docker.Command{Args: args, Env: env, Stdin: stdin, Stdout: stdout, Stderr: stderr}
		status, err := c.Exec(ctx, service, command)
		switch {
		case errors.Is(err, docker.ErrNotRunning):
			return fmt.Errorf("service %s must keep running: give it the command sleep infinity", service)
		case err == nil && status != 0:
			return fmt.Errorf("exit status %d", status)
		}
		return err
	}
}

// addresses returns the IP address of each service name, host name and alias.
func (c *cluster) addresses() map[string]string {
	all := map[string]string{}
	for name, address := range c.Hosts() {
		all[name] = address.String()
	}
	return all
}

// reachable returns a *docker.Cannot unless this machine has a route to the containers.
func (c *cluster) reachable(ctx context.Context) error {
	if len(c.system.about.Config.Nodes) == 0 {
		return nil
	}
	service := string(c.system.about.Config.Nodes[0])
	address := c.Hosts()[service]
	if !address.IsValid() {
		return nil
	}
	const discard = 9 // a port that no server is likely to use; a refusal proves the route
	dialer := &net.Dialer{Timeout: reachWithin}
	return dialContainer(ctx, service, netip.AddrPortFrom(address, discard), dialer.DialContext)
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// dialContainer returns a *docker.Cannot unless a connection to a container is accepted or refused.
func dialContainer(ctx context.Context, service string, to netip.AddrPort, connect dialFunc) error {
	conn, err := connect(ctx, "tcp", to.String())
	switch {
	case err == nil:
		return conn.Close()
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return &docker.Cannot{
		Why: fmt.Sprintf("the containers are unreachable from this machine (%s: %v), as is usual with Docker Desktop, "+
			"rootless Docker and remote engines", service, err),
		Fix: "set " + docker.ContainerEnv + "=always, or run the client in a service:\n" + client.ServiceForm,
	}
}
