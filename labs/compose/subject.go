package compose

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"faultlab/labs"
	"faultlab/nodes/cluster/docker"
)

// This file has the methods that make a System a labs.Subject, apart from Start.

// Traits returns the traits of the services on their runtime.
func (s *System) Traits() labs.Traits {
	return labs.Traits{Services: true, Deterministic: s.Simulated(), Kernel: s.Simulated()}
}

// Unstarted returns a cluster that only shows which faults the System supports.
func (s *System) Unstarted() labs.Cluster {
	if s.Simulated() {
		return UnstartedSimulation()
	}
	return Unstarted()
}

// Fingerprint identifies the System as [Load] found it. For a simulation it covers the programs and images, their arguments,
// environment and mounted files, how they start and stop, and the x-lab settings. For containers it covers the compose
// files, the model and the files that the client's command names, but not the content of images, which differs between
// two builds of one source. It covers the ranges of the knobs, and not the values that a run has drawn from them.
func (s *System) Fingerprint() string { return s.fingerprint }

func (s *System) computeFingerprint() string {
	settings := s.file.Settings
	if s.Simulated() {
		h := sha256.New()
		for _, service := range s.simulation.services {
			service.Hash(h)
			c := s.file.Project.Services[string(service.ID)]
			checked := c.HealthCheck != nil && !c.HealthCheck.Disable
			fmt.Fprintln(h, service.ExtraHosts, docker.DeclaredPorts(c), checked)
			fmt.Fprintln(h, c.DependsOn, c.Restart, c.StopSignal, c.StopGracePeriod)
			if plan := s.simulation.plans[service.ID]; plan.runsImage || plan.health != nil || plan.delay > 0 {
				hooks, _ := json.Marshal(c.PostStart) // they were decoded from YAML
				fmt.Fprintln(h, plan.digest, service.Program.User, plan.health, plan.delay, string(hooks))
			}
		}
		fmt.Fprintf(h, "%q %q %q %s", s.about.Programs, s.simulation.client.Program.Args, settings.Set, s.about.portable())
		if len(settings.Exits)+len(settings.Repairs) > 0 {
			fmt.Fprintf(h, "%q %#v", settings.Exits, settings.Repairs)
		}
		fmt.Fprint(h, s.about.Machine)
		for _, knob := range s.about.Knobs {
			fmt.Fprintf(h, "%q", fmt.Sprint(knob))
		}
		return labs.Fingerprint(fmt.Sprintf("%x", h.Sum(nil)))
	}
	words := slices.Concat(s.file.Sources, []string{s.about.Model}, s.built.all)
	for _, path := range settings.Client.Command {
		if !filepath.IsAbs(path) {
			path = filepath.Join(settings.Client.Dir, path)
		} else if settings.Client.Service != "" { // the file is in an image
			continue
		}
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			words = append(words, path)
		}
		entries, _ := os.ReadDir(path) // a word that is not a folder has none
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ".go" {
				words = append(words, filepath.Join(path, entry.Name()))
			}
		}
	}
	return labs.Fingerprint(words...)
}
