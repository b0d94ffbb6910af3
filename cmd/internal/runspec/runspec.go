// Package runspec describes a run as a user states it. One table of fields defines the flags of lab run, the fields of
// a regression, the commands that repeat a run, the options that workers receive, and the comparison of parts.
package runspec

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose"
)

// A Spec describes a run, or consecutive seeds of it. [Spec.fields] explains the fields.
type Spec struct {
	Files []string // the compose files; nil for a built-in lab
	Args  []string // after --: the arguments of Bin, or a command to run against the compose files
	Next  bool     // --seed next

	Seed                                 uint64
	Vary                                 []uint64
	Seeds, Rate, Clients, Nodes          int
	Time, Calm, Timeout                  time.Duration
	Nemesis, Profiles, Set, Check        []string
	Actions                              []string
	Plan, On, Bin, Image, Workload       string
	Bug, Knobs                           string
	DiskModel, Consistency, Availability string
	Beyond, HostAccess, PorcupineAll     bool
	Long                                 bool

	given []string // the names of the fields that were parsed from text
}

// Default returns the Spec of lab run without flags.
func Default() Spec {
	return Spec{Nemesis: []string{"all"}, Seed: 1, Seeds: 1, Time: time.Minute, Knobs: labs.KnobsAuto}
}

// A Class is a set of properties of a field.
type Class uint

// The properties of a field.
const (
	Range   Class = 1 << iota // selects the seeds
	Typed                     // only a command line may set it, and not a regression
	Local                     // selects files or code, so it never crosses the network
	Compose                   // applies only to a compose file
	Free                      // may differ between the parts of a set
)

// A field is one row of the table.
type field struct {
	name   string
	value  any // points into the Spec
	option any // points into labs.Options, if the value is copied unchanged
	class  Class
	help   string
}

// fields returns the table, in the order in which commands are printed.
func (s *Spec) fields(o *labs.Options) []field {
	const byLab = " (default: set by the lab)"
	return []field{
		{"plan", &s.Plan, nil, Typed | Local, "inject the faults in this `file` (YAML or JSON) instead of random ones"},
		{"nemesis", &s.Nemesis, &o.Nemesis, 0, "the `faults` to inject, such as " +
			"kill:n1,partition:region,slow:delay=200ms (see lab list faults); or all, or none; " +
			"docs/reference/presets.md lists the presets that select a part of all"},
		{"actions", &s.Actions, &o.Actions, 0, "the `kinds` of admin actions that the lab's workload performs, " +
			"such as split,transfer; or all, or none (default: as in the --plan, or all)"},
		{"beyond", &s.Beyond, &o.Beyond, 0,
			"permit more damage than a consensus group tolerates; guarantees that depend on that limit are then not judged"},
		{"on", &s.On, &o.On, Local, "the `runtime` for the nodes: sim, process or docker (default: process for a " +
			"native --bin, unless its faults need sim; docker for an --image, a database, or a compose file that has images; " +
			"otherwise sim)"},
		{"bin", &s.Bin, nil, Local | Free, "run the program at this `path` as each node, with the arguments after --; " +
			"WebAssembly and output of lab build run in the simulator, and --on decides for other programs"},
		{"seed", &s.Seed, &o.Seed, Range, "the `seed` of all random choices: a number, a commit hash, " +
			"or next (continue after the seeds recorded in the store)"},
		{"vary", &s.Vary, &o.Vary, 0, "repeat one run of --seeds with the faults that lab chose for it; " +
			"copy the `numbers` from the command that lab prints for that run"},
		{"seeds", &s.Seeds, nil, Range, "run `N` consecutive seeds, starting at --seed"},
		{"time", &s.Time, &o.Time, 0, "length of the fault phase; " +
			"with a Maelstrom workload, the run ends at most 15s after that, not counting container start-up"},
		{"long", &s.Long, &o.Long, 0, "let some simulated runs of --nemesis all or message-types exceed --time, " +
			"for outages of up to 20 minutes (default: true without --time)"},
		{"calm", &s.Calm, &o.Calm, 0, "maximum length of the recovery phase, even if that makes the run longer" + byLab},
		{"rate", &s.Rate, &o.Rate, 0, "requests per second, over all clients" + byLab},
		{"clients", &s.Clients, &o.Clients, 0, "number of clients, over all regions" + byLab},
		{"nodes", &s.Nodes, &o.Nodes, 0, "number of nodes, over all regions" + byLab},
		{"bug", &s.Bug, &o.Bug, 0, "enable the known bug with this `name` (see lab list bugs)"},
		{"image", &s.Image, &o.Image, Local, "run each node from this local Docker `image`; implies --on docker"},
		{"workload", &s.Workload, nil, Compose | Local,
			"for a compose file: the `name` of a workload, or a .star file (default: x-lab.workload)"},
		{"timeout", &s.Timeout, nil, Compose | Local,
			"for a compose file: the `time` after which an operation's outcome is unknown (default: x-lab.timeout, or 2s)"},
		{"profile", &s.Profiles, nil, Compose | Local, "for a compose file: also start the services of these `profiles`"},
		{"allow-host-access", &s.HostAccess, nil, Compose | Local | Typed | Free,
			"for a compose file: permit privileged containers, host networking and the Docker socket"},
		{"set", &s.Set, nil, 0, "`NAME=VALUE` pairs: knobs of a design, such as raft-heartbeat=50ms (see lab list LAB --verbose); " +
			"settings of a database, such as sync_interval=always; or variables of a compose file and its client"},
		{"knobs", &s.Knobs, nil, 0, "the `mode` for knobs that --set does not name: " +
			"auto (random in a third of the seeds under all and swarm; for a compose file, in three quarters under " +
			"any preset), default, or random (in every seed)"},
		{"disk-model", &s.DiskModel, &o.DiskModel, 0, "the `model` of what survives a power loss, for simulated " +
			"programs, images, servers and compose files: ext4 (default), or strict (anything that POSIX allows; " +
			"default for a stage)"},
		{"consistency", &s.Consistency, &o.Consistency, 0,
			"the consistency `model` to check, such as read-committed or strict-serializable" + byLab},
		{"availability", &s.Availability, nil, 0,
			"the `share` of operations that must succeed: total, or a fraction such as 0.95"},
		{"check", &s.Check, &o.Check, Free, // labs.Sum.Add compares the selected checks, however they were named
			CheckHelp + " (default: guarantees, plus implementation checks for built-in nodes)"},
		{"porcupine-all", &s.PorcupineAll, &o.PorcupineAll, Free, PorcupineHelp},
	}
}

// The help of flags that commands without a Spec also have.
const (
	CheckHelp = "the `checks` that decide the verdict: guarantees, implementation, all, " +
		"or ids such as O1,O5; the others become notes"
	PorcupineHelp = "have Porcupine confirm every linearizable object, and not only those that fit its default budget"
)

// Options returns the options that can be derived without a lab. It validates nothing.
func (s Spec) Options() (o labs.Options) {
	for _, f := range s.fields(&o) {
		assign(f.option, f.value)
	}
	return o
}

// Of returns the Spec of one run with these options, without its plan and its mode for knobs.
func Of(lab labs.Lab, o labs.Options) Spec {
	files, with := compose.Source(lab)
	s := Spec{Files: files, Args: with.Command, Workload: with.Workload, Timeout: with.Timeout, Profiles: with.Profiles}
	for _, f := range s.fields(&o) {
		assign(f.value, f.option)
	}
	if lab.Traits(o).Stdio {
		s.Bin, s.Args = o.Program[0], o.Program[1:]
	}
	s.Set = o.Settings.Words()
	if server := lab.System.Of(o.Program).Server; server != nil {
		s.Set = server.Words(o.Settings.Map())
	}
	if o.Availability > 0 {
		s.Availability = fmt.Sprint(o.Availability)
	}
	return s
}

// assign executes *to = *from, unless one of them is nil.
func assign(to, from any) {
	if to != nil && from != nil {
		reflect.ValueOf(to).Elem().Set(reflect.ValueOf(from).Elem())
	}
}

// Shared returns the Spec by which the parts of a set are compared. It is the same on every machine, and whether or
// not a default was spelled out. A hash stands for the plan.
func Shared(lab labs.Lab, o labs.Options) Spec {
	s := Of(lab, o)
	s.Rate = cmp.Or(s.Rate, lab.Defaults.Rate)
	s.Clients = cmp.Or(s.Clients, lab.Defaults.Clients)
	s.DiskModel = cmp.Or(s.DiskModel, "ext4")
	s.Consistency = cmp.Or(s.Consistency, cmp.Or(lab.Internal.Models...))
	s.Nodes = 0 // labs.Set has the resolved number
	_, s.Workload = filepath.Split(s.Workload)
	if o.Plan != nil {
		text, _ := labs.JSON(o.Plan) // a schedule always encodes
		s.Plan = labs.Fingerprint(string(text))
	}
	return s
}
