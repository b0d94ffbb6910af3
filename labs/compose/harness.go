package compose

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/harness"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/docker"
)

// This file recognizes a harness in the layout of Antithesis, in which the services bring their own load and their own checks.

// harnessWorkload is the value of x-lab.workload that selects an Antithesis test harness.
const harnessWorkload = "antithesis"

const (
	defaultAlone    = 10 * time.Minute // see harness.Options
	defaultDrain    = 2 * time.Minute
	defaultParallel = 4               // parallel drivers at one time
	harnessCalm     = 5 * time.Second // how long simulated services run on after the faults
)

// A harnessSetup describes an Antithesis test harness. Commands lists the test commands that are known before the
// services start.
type harnessSetup struct {
	Commands       []harness.Command `json:"commands,omitempty"`
	CommandTimeout time.Duration     `json:"command_timeout_ns,omitempty"` // 0: the defaults
}

func isHarness(workload string) bool {
	return strings.EqualFold(strings.TrimSpace(workload), harnessWorkload)
}

// findHarness returns the harness of the project, or nil if the run does not use a harness. If no workload is named, it
// looks for test commands in the images that need no pull. If it finds none, hint is advice to append to the error
// about the missing workload.
func (s *System) findHarness(ctx context.Context) (h *harnessSetup, hint string, err error) {
	o, settings := s.options, s.file.Settings
	workload := cmp.Or(o.Workload, settings.Workload)
	named := isHarness(workload)
	switch {
	case o.Manual || o.Interactive || len(o.Command) > 0:
		// A Go test, a person or a command after -- drives the system.
		return nil, "", nil
	case !named && (workload != "" || len(settings.Client.Command) > 0):
		// The user has chosen another workload, or has written a client.
		return nil, "", nil
	}
	// A simulated Go service has no image, and so no test commands. If all services are such programs, no file can show
	// that the project is a harness, so the user must say so.
	onlyGo := false
	if s.file.Simulated {
		if err := s.planMachines(ctx); err != nil {
			return nil, "", err
		}
		onlyGo = s.simulation.imageDigests() == nil
	}
	if onlyGo && !named {
		return nil, "; if the services have their own load and Antithesis assertions, give --workload " + harnessWorkload, nil
	}
	h = &harnessSetup{}
	if h.CommandTimeout, err = s.commandTimeout(); err != nil {
		return nil, "", err
	}
	if onlyGo {
		o.Note("Go services have no test commands, so they must generate their own load")
		return h, "", nil
	}
	builds := func(name string) bool {
		service := s.file.Project.Services[name]
		return service.Build != nil || lacksImage(service)
	}
	// Listing the files would build the images, which printing a plan must not do.
	if o.PlanOnly && !s.file.Simulated && slices.ContainsFunc(s.file.Project.ServiceNames(), builds) {
		o.Note("no image is built, so the plan may target services with test commands; list those in x-lab.spare")
		return h, "", nil
	}
	// Pull images only for a project that is known to be a harness. Otherwise a file that merely lacks its workload would
	// wait for a download before it gets its error.
	files, unseen, err := s.listHarnessFiles(ctx, named)
	commands, notes := harness.Find(files)
	// Test commands prove that the project is a harness. The images that were not pulled may have further commands.
	if len(commands) > 0 && len(unseen) > 0 {
		files, _, err = s.listHarnessFiles(ctx, true)
		named = true
		commands, notes = harness.Find(files)
	}
	switch unrunnable := s.refuseUnrunnable(notes); {
	case err == nil && unrunnable != nil:
		return nil, "", unrunnable
	case err != nil && (named || isStartError(err) || ctx.Err() != nil):
		// The error is fatal if the user wants a harness, if the project could not start anyway, or after an
		// interruption.
		return nil, "", invalidStart(err)
	case err != nil:
		// The search was only a guess, so the missing workload remains the main error.
		return nil, "; lab could not look for the test commands of an Antithesis harness: " + err.Error(), nil
	case len(commands) == 0 && !named && len(unseen) > 0:
		return nil, "; for an Antithesis harness whose images are not pulled yet, give --workload " + harnessWorkload, nil
	case len(commands) == 0 && !named:
		return nil, "; no image has test commands in " + harness.Root + ", so an Antithesis harness needs --workload " + harnessWorkload, nil
	}
	// A named harness may have no commands here, because its services may create them at start-up.
	s.spareClients(commands)
	h.Commands = s.placeCommands(commands)
	if len(commands) > 0 && len(h.Commands) == 0 {
		return nil, "", &labs.Invalid{Err: s.file.Errorf("services", "only one-shot services have test commands")}
	}
	if n := harness.SeedsForAll(h.Commands); n > 1 {
		o.Note(fmt.Sprintf("one run uses only some of the %d test commands; --seeds %d uses all", len(h.Commands), n))
	}
	return h, "", nil
}

// refuseUnrunnable returns an error for the notes of [harness.Find], or nil if there are none.
func (s *System) refuseUnrunnable(notes []string) error {
	const name = "test-commands"
	if len(notes) == 0 || s.file.Ignores(name) {
		return nil
	}
	return &labs.Invalid{Err: s.file.CannotApply("services", name, "%s;\ncorrect that, start the name with helper_",
		docker.PlainText([]byte(strings.Join(notes, "; "))))}
}

// listHarnessFiles is like [docker.ListFiles] for harness.Root, on either runtime.
func (s *System) listHarnessFiles(ctx context.Context, pull bool) (files docker.Listing, unseen []string, err error) {
	if s.file.Simulated {
		files, err = s.listSimulatedFiles(ctx)
		return files, nil, err
	}
	return docker.ListFiles(ctx, s.file.Project, harness.Root, pull, s.options.Progress)
}

// runningCommands returns the test commands among the files that the services have after the setup. It reports those that
// Load has not seen.
func (s *System) runningCommands(files docker.Listing, report func(service string, event any)) ([]harness.Command, error) {
	commands, notes := harness.Find(files)
	if commands = s.placeCommands(commands); len(commands) == 0 && !s.Simulated() {
		s.noteOnce("no running service has test commands in " + harness.Root + ", so the services must generate their own load")
	}
	for _, command := range commands {
		if !slices.ContainsFunc(s.about.Harness.Commands, func(known harness.Command) bool { return known.Name == command.Name }) {
			report(command.Services[0], harness.CommandFound{Command: command.Name})
		}
	}
	return commands, s.refuseUnrunnable(notes)
}

func (s *System) harnessOptions(seed uint64) harness.Options {
	timeout := s.about.Harness.CommandTimeout
	return harness.Options{
		Seed: seed, Parallel: s.options.Clients, Alone: cmp.Or(timeout, defaultAlone), Drain: cmp.Or(timeout, defaultDrain),
	}
}

// commandTimeout returns the timeout of test commands from x-lab.options. It ignores options that belong to another
// workload.
func (s *System) commandTimeout() (time.Duration, error) {
	const option = "command_timeout"
	settings := s.file.Settings
	if settings.Workload != "" && !isHarness(settings.Workload) {
		return 0, nil
	}
	for _, name := range slices.Sorted(maps.Keys(settings.Options)) {
		if name != option {
			return 0, &labs.Invalid{Err: s.file.Errorf("x-lab.options", "a harness has no option %q; its options: %s", name, option)}
		}
	}
	value, given := settings.Options[option]
	if !given {
		return 0, nil
	}
	var text string
	json.Unmarshal(value, &text) // any other type leaves an invalid duration
	if d, err := time.ParseDuration(text); err == nil && d >= time.Second {
		return d, nil
	}
	return 0, &labs.Invalid{Err: s.file.Errorf("x-lab.options."+option, "it must be a duration of at least 1s, such as 5m")}
}

// spareClients exempts from faults the services that run the harness's driver commands. It does nothing if x-lab.spare
// is an empty list or names one of those services.
func (s *System) spareClients(commands []harness.Command) {
	settings, services := &s.file.Settings, longRunning(s.file.Project)
	clients := common(harness.Clients(commands), services)
	listed := slices.Concat(append(slices.Collect(maps.Values(settings.Exempt)), settings.Spare)...)
	if len(clients) == 0 || s.file.SparesNone || len(common(clients, listed)) > 0 {
		return
	}
	shared := slices.ContainsFunc(commands, func(c harness.Command) bool {
		return c.Prefix() != harness.Anytime && len(common(c.Services, services)) > 1
	})
	names := strings.Join(clients, ", ")
	switch servers := len(services) - len(clients) - len(common(settings.Spare, services)); {
	case shared || servers == 0: // they may be the servers
		s.options.Note("faults may interrupt the test commands in " + names + "; to prevent this, list the client in x-lab.spare")
	case servers == 1: // the only link is that to the clients
		s.options.Note("only network faults hit " + names + ", where the test commands run; set x-lab.spare to change this")
		if settings.Exempt == nil {
			settings.Exempt = map[string][]string{}
		}
		for _, kind := range nemesis.KindsOf(nemesis.NodeFaults) {
			settings.Exempt[kind] = slices.Concat(settings.Exempt[kind], clients)
		}
	default:
		s.options.Note("no fault hits " + names + ", where the test commands run; set x-lab.spare to change this")
		settings.Spare = slices.Sorted(slices.Values(slices.Concat(settings.Spare, clients)))
	}
}

// placeCommands returns the commands with the services that are to run them. If several services have a command, those
// that no fault can crash are preferred. One-shot services run no commands.
func (s *System) placeCommands(commands []harness.Command) (placed []harness.Command) {
	settings := s.file.Settings
	safe := slices.Concat(settings.Spare, common(settings.Exempt["kill"], settings.Exempt["power-loss"]))
	for _, c := range commands {
		c.Services = common(c.Services, longRunning(s.file.Project))
		if preferred := common(c.Services, safe); len(preferred) > 0 {
			c.Services = preferred
		}
		if len(c.Services) > 0 {
			placed = append(placed, c)
		}
	}
	return placed
}

// common returns the elements of a that are in b.
func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return !slices.Contains(b, name) })
}

// addHarness configures the lab to generate its load by running the harness's test commands.
func (d description) addHarness(lab *labs.Lab) {
	if d.Harness == nil {
		return
	}
	lab.Defaults.Calm = harnessCalm
	if !d.runsTestCommands() {
		return
	}
	lab.Internal.Job, lab.Defaults.WarmUp = startHarness, time.Millisecond
	if d.Simulated {
		lab.Internal.Job = startSimulatedHarness
	}
}

// runsTestCommands reports whether the system is a harness whose services can have test commands.
func (d description) runsTestCommands() bool {
	return d.Harness != nil && (!d.Simulated || len(d.Images) > 0)
}
