package compose

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

const (
	namePrefix = "compose-" // of every lab of this package; no built-in lab has it
	maxName    = 64         // bytes of the project's name in a lab's name

	defaultRate   = 100
	simulatedRate = 50 // the CPU time of a simulation grows with its requests
	warmUp        = 2 * time.Second
)

// Lab returns the lab that generates load for the system and judges the history. Its clusters come from [System.Start].
func (s *System) Lab() labs.Lab { return s.about.lab(s.workload) }

// lab builds the lab of a description. w is the zero value if the description has no workload.
func (d description) lab(w workload.Workload) labs.Lab {
	d.Config.Simulated = d.Simulated
	d.Config.Converges = d.Settings.EveryNode == nil
	d.Config.Backends = len(d.Services) - len(d.Config.Nodes)
	lab := labs.Lab{
		Name: d.Name, About: "A system that a compose file describes.",
		System:   nodes.System{Name: d.Name, Bodies: slices.Clone(w.Bodies), Knobs: d.knobs()},
		Topology: d.topology, RandomKnobs: true,
		Scale: nemesis.Scale{Outage: d.Settings.MaxOutage, Offset: d.Settings.MaxClockOffset},
		Defaults: labs.Defaults{
			Clients: d.clients(), Rate: d.rate(),
			WarmUp: warmUp, Calm: d.Config.RecoverWithin, // a workload raises it
		},
	}
	lab.Internal.Description = d.saved()
	if !d.FaultsOnly {
		lab.System.Knobs = append(lab.System.Knobs, d.drawnKnobs(w)...)
		lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload {
			tuned := d.Config
			tuned.Knobs = d.withProfile(t).Knobs
			return w.New(tuned, r)
		}
		// A client process makes one call at a time, and lab cannot know whether a call is safe to repeat.
		lab.ClientForms = []string{nemesis.Sticky, nemesis.Conflict}
		if d.Simulated {
			lab.ClientForms = append(lab.ClientForms, nemesis.Patient)
		}
		config := d.Config
		if !config.EveryNode { // otherwise they are saved
			config.Destructive = d.destructive()
		}
		config.Rejoins = d.rejoins()
		config.ClockFaults = d.clockFaults()
		config.PermanentFaults = d.faultsWith(func(a nemesis.Action) bool { return a.Permanent })
		d.Config = config
		w.Complete(&lab, config)
		lab.System.Bodies = append(lab.System.Bodies, workload.Repaired{})
		w.AddProgress(&lab, d.progress(), d.ground().FailoverMembers())
		demanded := lab.Internal.Demanded
		lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
			return demanded(d.withProfile(t), demands)
		}
	}
	d.addFaults(&lab)
	d.addWarnings(&lab)
	d.addCommand(&lab)
	d.addHarness(&lab)
	d.addAssertions(&lab)
	d.addChecks(&lab, w)
	return lab
}

// progress returns the settings of the guarantee that a healthy majority serves requests.
func (d description) progress() workload.Progress {
	return workload.Progress{
		Quorums: d.Settings.Quorums, FailoverWithin: d.Settings.FailoverWithin,
		RecoverWithin: d.Config.RecoverWithin, Timeout: d.Config.Timeout,
		Exited: func(e history.Event) bool {
			exit, is := e.Event.(docker.Exited)
			return is && !exit.Job
		},
	}
}

// rate returns the default number of operations per second.
func (d description) rate() int {
	if d.Simulated {
		return cmp.Or(d.Settings.Rate, simulatedRate)
	}
	return cmp.Or(d.Settings.Rate, defaultRate)
}

// clients returns the default number of clients: three per node, but at least 6 and at most 15. For each node, a
// workload reserves one client for reads and one for writes.
func (d description) clients() int {
	if d.Harness != nil {
		return cmp.Or(d.Settings.Concurrency, defaultParallel)
	}
	return cmp.Or(d.Settings.Concurrency, min(max(3*len(d.Config.Nodes), 6), 15))
}

// topology returns one region with a zone for each service. n is 0 or the number of services.
func (d description) topology(n int) (t nodes.Topology, err error) {
	if n != 0 && n != len(d.Services) {
		return t, fmt.Errorf("the compose file has %d services, not %d", len(d.Services), n)
	}
	for _, name := range d.Services {
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID(name), Region: "here", Zone: name})
	}
	return t, nil
}

// labName returns the name of a project's lab, which is also the name of a folder.
func labName(project string) string {
	safe := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '_' {
			return r
		}
		return '-'
	}, strings.ToLower(project))
	return namePrefix + cmp.Or(strings.Trim(safe[:min(len(safe), maxName)], "-"), "project")
}

var serviceName = regexp.MustCompile(`^[a-zA-Z0-9_][a-zA-Z0-9._-]*$`)

// checkNames returns an error unless the names of the lab and of its services are safe as names of folders.
func (d description) checkNames() error {
	if d.Name != labName(strings.TrimPrefix(d.Name, namePrefix)) {
		return fmt.Errorf("%q is not the name of a compose lab", d.Name)
	}
	if len(d.Services) == 0 {
		return errors.New("the compose file has no long-running service")
	}
	for _, name := range d.Services {
		if !serviceName.MatchString(name) {
			return fmt.Errorf("service %q: a name must start with a letter, a digit or _", name)
		}
	}
	return nil
}
