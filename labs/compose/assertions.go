package compose

import (
	"debug/buildinfo"
	"maps"
	"runtime/debug"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/labs/compose/internal/harness"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file turns the assertions of the Antithesis SDKs into guarantees, and collects them in the simulator.
// harness_mailbox.go collects them on containers.

const sdkModule = "github.com/antithesishq/antithesis-sdk-go"

// expectsAssertions reports whether the user has said that the programs have assertions.
func (d description) expectsAssertions() bool {
	return d.Harness != nil || d.Settings.Assertions != nil && *d.Settings.Assertions
}

// addAssertions extends the lab's guarantees with the SDK assertions and with the guarantees of an Antithesis test
// harness.
func (d description) addAssertions(lab *labs.Lab) {
	if !d.expectsAssertions() && !d.LinksSDK {
		return
	}
	lab.Internal.Assertions = harness.Assertions{}
	lab.System.Bodies = slices.Concat(lab.System.Bodies, sdk.Events(), harness.Events())
	var more []labs.Guarantee
	if d.expectsAssertions() {
		more = append(more, sdk.Reported())
	}
	if d.runsTestCommands() { // otherwise all services are simulated Go programs, whose crashes fail a run anyway
		more = append(more, harness.Guarantees(d.Harness.Commands, d.rejoins())...)
	}
	own := lab.Guarantees
	lab.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		if own == nil {
			return more
		}
		return slices.Concat(own(t), more)
	}
}

// linksSDK reports whether a Go program links the Antithesis SDK, and the SDK is not compiled out.
func linksSDK(program string) bool {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return false
	}
	hasTag := func(tag string) bool {
		return slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
			return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), tag)
		})
	}
	i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == sdkModule })
	switch {
	case i < 0:
		return false
	case info.Deps[i].Replace == nil && strings.HasSuffix(info.Deps[i].Version, "-default-no-op"):
		return hasTag("enable_antithesis_sdk")
	}
	return !hasTag("no_antithesis_sdk")
}

// directAssertions makes the Antithesis SDK in the simulated programs send its output to lab, if any program has
// assertions.
func (s *System) directAssertions() {
	d, simulation := &s.about, s.simulation
	programs := []*gosim.Program{&simulation.client.Program}
	for i := range simulation.services {
		programs = append(programs, &simulation.services[i].Program)
	}
	if d.Settings.Assertions == nil {
		d.LinksSDK = slices.ContainsFunc(programs, func(p *gosim.Program) bool { return linksSDK(p.Path) }) ||
			slices.ContainsFunc(slices.Collect(maps.Values(simulation.upgrades)), linksSDK)
	}
	if !d.expectsAssertions() && !d.LinksSDK {
		return
	}
	for _, p := range programs {
		p.Env = slices.DeleteFunc(p.Env, func(variable string) bool {
			return strings.HasPrefix(variable, sdk.LocalOutput+"=") || strings.HasPrefix(variable, sdk.OutputDir+"=")
		})
		p.Env = append(p.Env, sdk.LocalOutput+"="+gosim.SinkFile, sdk.OutputDir+"="+strings.TrimSuffix(gosim.SinkFile, "/"+sdk.OutputFile))
	}
	script := gosim.Mount{
		Target: docker.MailboxDir + "/" + stopFaultsFile, Content: []byte(sdk.StopFaultsScript(gosim.SinkFile)),
		Executable: true, ReadOnly: true,
	}
	for i := range simulation.services {
		if service := &simulation.services[i]; service.Root != nil {
			service.Mounts = append(service.Mounts, script)
			service.Program.Env = append(service.Program.Env, sdk.StopFaults+"="+script.Target)
		}
	}
}

// receiver returns the function that records the assertions of a simulated cluster, or nil if it has none. An assertion
// that is reached is also a probe.
func (c *simulated) receiver() gosim.Receiver {
	if d := c.system.about; !d.expectsAssertions() && !d.LinksSDK {
		return nil
	}
	c.mailbox = newMailbox()
	return func(from nodes.ID, line []byte) (log []string) {
		for _, message := range sdk.Parse(line) {
			if event := c.mailbox.filter.Event(message); event != nil {
				c.output.Event(c.Now(), from, event)
			}
			if note := c.mailbox.apply(from, message); note != "" && c.system.about.runsTestCommands() {
				c.note(from, note)
			}
			a, _ := message.(sdk.Assertion)
			if a.Satisfied() {
				c.output.Reached(from, a.ID())
			}
			if text := a.LogLine(); text != "" {
				log = append(log, text)
			}
		}
		return log
	}
}
