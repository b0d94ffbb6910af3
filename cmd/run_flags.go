package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/guest"
)

// runFlags are the flags of lab run.
type runFlags struct {
	stage   int // of the lab's course project; 0 for the lab itself
	nemesis []string
	plan    string
	print   bool // print the plan, and run nothing
	beyond  bool
	on      string
	seed    uint64
	next    bool // start with the seed after those of the lab's earlier sets; see coveredFile
	seeds   int
	during  time.Duration // --for: run as many seeds as fit
	part    string        // --part: the part of the seeds to run
	workers string        // URL of the workers' NATS server
	vary    []string
	time    time.Duration
	calm    time.Duration
	rate    int
	clients int
	nodes   int
	bug     string
	image   string
	set     []string // the lab's knobs, or the settings of its server
	knobs   string   // see labs.Options.Knobs
	store   string
	keep    string
	output  output.Writer

	bin  string
	args []string // after --: those of bin, or a command to run against a compose file

	consistency, availability string // as they were typed

	diskModel string // "" if the flag was not given

	failFast bool
	search   searchFlags

	porcupineAll bool

	check []string // nil if the flag was not given

	parsedPart *labs.Share // nil without --part

	compose composeFlags

	test *testFlags // nil unless these flags were derived from those of lab test
}

// Limits on flag values. The limits that apply to a single run are checked by [labs.Options.Validate].
const (
	maxSeeds = 1_000_000_000
	maxVary  = 1000
)

// keepModes lists the values of --keep.
var keepModes = []string{"failed", "first", "all"}

// flags adds the flags that define a run. A regression file can set them too.
func (f *runFlags) flags(a *app, c *cobra.Command) {
	flags := c.Flags()
	flags.StringSliceVar(&f.nemesis, "nemesis", []string{"all"}, "the `faults` to inject, such as "+
		"kill,partition:region,slow:delay=200ms; or one of: all, swarm (a random subset with random intensities), "+
		"steps (faults timed at steps of the system's own operations), none")
	flags.BoolVar(&f.beyond, "beyond", false,
		"permit more damage than a consensus group tolerates; guarantees that depend on that limit are then not judged")
	flags.StringVar(&f.on, "on", runtimes[0].name, "the `runtime` for the nodes: "+strings.Join(runtimeNames(), ", "))
	flags.StringVar(&f.bin, "bin", "", "run the program at this `path` as each node, with the arguments after --; "+
		"WebAssembly and output of lab build run in the simulator, and other programs run as processes")
	f.seed = 1
	flags.Var(seedFlag{f}, "seed", "the `seed` of all random choices: a number, a commit hash, "+
		"or next (continue after the seeds recorded in the store)")
	flags.IntVar(&f.seeds, "seeds", 1, "run `N` consecutive seeds, starting at --seed")
	flags.StringSliceVar(&f.vary, "vary", nil, "start from the fault schedule of the first of these `seeds`, "+
		"then mutate it once per further seed and once with --seed (reproduces a mutated run of --seeds)")
	flags.DurationVar(&f.time, "time", time.Minute, "length of the fault phase; "+
		"with a Maelstrom workload, the run ends at most 15s after that, not counting container start-up")
	flags.DurationVar(&f.calm, "calm", 0,
		"maximum length of the recovery phase, even if that makes the run longer (default: set by the lab)")
	flags.IntVar(&f.rate, "rate", 0, "requests per second, over all clients (default: set by the lab)")
	flags.IntVar(&f.clients, "clients", 0, "number of clients, over all regions (default: set by the lab)")
	flags.IntVar(&f.nodes, "nodes", 0, "number of nodes, over all regions (default: set by the lab)")
	flags.StringVar(&f.bug, "bug", "", "enable the known bug with this `name` (see lab list bugs)")
	flags.StringVar(&f.image, "image", "", "run each node from this local Docker `image`; implies --on docker")
	f.knobFlags(a, c)
	f.compose.flags(c)
	flags.StringVar(&f.consistency, "consistency", "",
		"the consistency `model` to check, such as read-committed or strict-serializable (default: set by the lab)")
	flags.StringVar(&f.availability, "availability", "",
		"the `share` of operations that must succeed: total, or a fraction such as 0.95")
	flags.StringVar(&f.diskModel, "disk-model", "", "the `model` of what survives a power loss, for simulated "+
		"programs, images, servers and compose files: ext4 (default), or strict (anything that POSIX allows)")
	checkFlag(c, &f.check, "guarantees, plus implementation checks for built-in nodes")
	porcupineFlag(c, &f.porcupineAll)
	c.RegisterFlagCompletionFunc("disk-model", cobra.FixedCompletions(diskModels, cobra.ShellCompDirectiveNoFileComp))
	c.RegisterFlagCompletionFunc("nemesis", completeFaults)
	c.RegisterFlagCompletionFunc("on", cobra.FixedCompletions(runtimeNames(), cobra.ShellCompDirectiveNoFileComp))
	c.RegisterFlagCompletionFunc("bug", func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		var bugs []string
		for _, l := range a.labs {
			if len(args) == 0 || args[0] == l.Name {
				bugs = append(bugs, bugNames(l)...)
			}
		}
		return bugs, cobra.ShellCompDirectiveNoFileComp
	})
}

// porcupineFlag adds --porcupine-all to a command.
func porcupineFlag(c *cobra.Command, all *bool) {
	c.Flags().BoolVar(all, "porcupine-all", false,
		"have Porcupine confirm every linearizable object, and not only those that fit its default budget")
}

func bugNames(l labs.Lab) []string {
	var names []string
	for _, b := range l.System.Bugs {
		names = append(names, b.Name)
	}
	return names
}

// faultPresets lists the values of --nemesis that stand for a list of faults.
var faultPresets = []string{"all", "swarm", "steps", "none"}

// completeFaults is the shell completion for the last fault of a list.
func completeFaults(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	head := typed[:strings.LastIndex(typed, ",")+1]
	var out []string
	if head == "" {
		out = append(out, faultPresets...)
	}
	for _, k := range nemesis.Kinds {
		out = append(out, head+k.Name)
		for _, form := range k.Forms {
			out = append(out, head+k.Name+":"+form)
		}
		for _, o := range k.Options {
			out = append(out, head+k.Name+":"+o.Name+"=")
		}
	}
	return out, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

// chooseRuntime chooses the runtime if --on is not given: containers for an image, the simulator for WebAssembly and
// for output of lab build, and processes for any other program.
func (f *runFlags) chooseRuntime(c *cobra.Command) {
	switch {
	case c.Flags().Changed("on"):
	case c.Flags().Changed("image"):
		f.on = "docker"
	case f.bin != "":
		f.on = "process"
		if path := lookPath(f.bin); guest.IsProgram(path) || gosim.IsProgram(path) {
			f.on = "sim"
		}
	}
}

// options validates the flags, and returns the options of the run.
func (f runFlags) options(c *cobra.Command, lab labs.Lab) (labs.Options, error) {
	o := labs.Options{
		Seed: f.seed, Time: f.time, Calm: f.calm, Rate: f.rate, Clients: f.clients, Nodes: f.nodes, Bug: f.bug,
		Image: f.image, Beyond: f.beyond, On: f.on, Nemesis: f.nemesis, PorcupineAll: f.porcupineAll,
	}
	for _, n := range []struct {
		flag  string
		value int
	}{{"rate", f.rate}, {"clients", f.clients}, {"nodes", f.nodes}, {"seeds", f.seeds}} {
		if c.Flags().Changed(n.flag) && n.value < 1 {
			return o, usage.Errorf("--%s %d: it must be at least 1", n.flag, n.value)
		}
	}
	if f.time < time.Second {
		return o, usage.Errorf("--time %s: it must be at least 1s", f.time)
	}
	if c.Flags().Changed("calm") && f.calm < time.Second {
		return o, usage.Errorf("--calm %s: it must be at least 1s", f.calm)
	}
	if f.time > 24*time.Hour {
		return o, usage.Errorf("--time %s: the limit is 24h per run; use --seeds for more runs", f.time)
	}
	if err := o.Validate(); err != nil {
		return o, usage.Errorf("--%w", err)
	}
	if f.seeds > maxSeeds {
		return o, usage.Errorf("--seeds %d: the limit is %d", f.seeds, maxSeeds)
	}
	if len(f.vary) > maxVary {
		return o, usage.Errorf("--vary has %d seeds: the limit is %d", len(f.vary), maxVary)
	}
	if most := lab.Defaults.Most; most > 0 && f.rate > most {
		return o, usage.Errorf("--rate %d: %s supports at most %d requests per second", f.rate, lab.Name, most)
	}
	topology, err := lab.Topology(f.nodes)
	if err != nil {
		return o, usage.Errorf("--nodes %d: %w", f.nodes, err)
	}
	if _, known := lab.System.Bug(f.bug); !known && f.bug != "" {
		return o, usage.Errorf("lab %s: %s", lab.Name, usage.Unknown("bug", f.bug, bugNames(lab)))
	}
	if f.keep != "" && !slices.Contains(keepModes, f.keep) {
		return o, usage.Errorf("%s", usage.Unknown("--keep", f.keep, keepModes))
	}
	if c.Flags().Changed("for") && f.during < time.Second {
		return o, usage.Errorf("--for %s: it must be at least 1s", f.during)
	}
	if f.during > 0 && (c.Flags().Changed("seeds") || f.part != "") {
		return o, usage.Errorf("--for %s cannot be used with --seeds or --part: "+
			"the time determines the number of seeds", f.during)
	}
	if o.Knobs, err = f.knobMode(lab); err != nil {
		return o, err
	}
	if o.Demands, err = f.demands(lab); err != nil {
		return o, err
	}
	if f.check != nil {
		if o.Check, err = selection(f.check, lab, topology, o); err != nil {
			return o, err
		}
	}
	if err := f.resolve(c, lab, &o); err != nil {
		return o, err
	}
	o.DiskModel = f.diskModel
	if c.Flags().Changed("disk-model") {
		if err := f.checkDiskModel(lab, lab.Traits(o)); err != nil {
			return o, err
		}
	}
	for _, text := range f.vary {
		seed, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
		if err != nil {
			return o, usage.Errorf("--vary %s: expected seeds, such as 5,12", text)
		}
		o.Vary = append(o.Vary, seed)
	}
	if len(o.Vary) > 0 && (f.plan != "" || slices.Equal(f.nemesis, []string{"none"})) {
		return o, usage.Errorf("--vary %s mutates random faults, so it cannot be used with --plan or --nemesis none",
			strings.Join(f.vary, ","))
	}
	if f.plan != "" {
		if c.Flags().Changed("nemesis") {
			return o, usage.Errorf("--plan cannot be used with --nemesis: a plan lists all faults of the run")
		}
		o.Nemesis = []string{"plan"}
		o.Plan, err = readPlan(f.plan)
		return o, err
	}
	for i, spec := range f.nemesis { // allow spaces, as in "kill, pause"
		f.nemesis[i] = strings.TrimSpace(spec)
	}
	if system := f.compose.system; system != nil {
		if o.Nemesis, err = system.Faults(f.nemesis); err != nil {
			return o, usage.Errorf("%w", err)
		}
		return o, nil
	}
	return o, checkFaults(lab, f.nemesis)
}

// resolve sets the subject of o.
func (f runFlags) resolve(c *cobra.Command, lab labs.Lab, o *labs.Options) (err error) {
	if f.compose.system != nil {
		f.compose.system.use(o)
		return nil
	}
	if err := f.compose.refuse(c, lab); err != nil {
		return err
	}
	if c.Flags().Changed("image") {
		if err := docker.CheckReference(f.image); err != nil {
			return usage.Errorf("--image: %w", err)
		}
		if f.bug != "" {
			return usage.Errorf("--bug %s cannot be used with --image %s: only built-in nodes have known bugs",
				f.bug, f.image)
		}
	}
	if o.Program, err = f.command(lab); err != nil {
		return err
	}
	s, err := resolveNodes(lab, *o)
	if err != nil {
		return err
	}
	if f.bin != "" {
		if err := s.checkProgram(o.Program[0]); err != nil {
			return usage.Errorf("--bin %w", err)
		}
	}
	*o = o.With(s)
	return nil
}

// diskModels are the values of --disk-model.
var diskModels = []string{"ext4", "strict"}

// checkDiskModel refuses an unknown model, and any model for nodes that do not run on a modelled file system.
func (f runFlags) checkDiskModel(lab labs.Lab, t labs.Traits) error {
	switch {
	case !slices.Contains(diskModels, f.diskModel):
		return usage.Errorf("--disk-model: %s", usage.Unknown("model", f.diskModel, diskModels))
	case t.Stdio && !t.Deterministic:
		return usage.Errorf("--disk-model %s has no effect on a program that runs as a process, "+
			"which uses the real file system: "+
			"compile it to WebAssembly or with lab build, or give it as an --image", f.diskModel)
	case !t.UserCode() && lab.System.Server == nil:
		return usage.Errorf("--disk-model %s has no effect on the built-in nodes of lab %s, "+
			"which use logs and no file system: "+
			"it applies to a simulated program (--bin), an --image or a database", f.diskModel, lab.Name)
	}
	return nil
}

// command returns the program of --bin with its arguments, or nil for the lab's own nodes. Paths are made absolute,
// because each node has its own working directory.
func (f runFlags) command(lab labs.Lab) ([]string, error) {
	switch {
	case f.bin == "" && len(f.args) > 0:
		return nil, usage.Errorf("arguments after -- go to the node program, so they need --bin")
	case f.bin == "" && lab.System.New == nil && lab.System.Server == nil && f.image == "":
		return nil, usage.Errorf("lab %s has no built-in node: name your own with --bin ./mynode or --image", lab.Name)
	case f.bin == "":
		return nil, nil
	case f.bug != "":
		return nil, usage.Errorf("--bin %s cannot be used with --bug %s: only built-in nodes have known bugs", f.bin, f.bug)
	}
	program := append([]string{lookPath(f.bin)}, f.args...)
	for i, word := range program {
		if i > 0 && f.on == onSim { // a simulated program sees no files of this machine
			break
		}
		if info, err := os.Stat(word); i > 0 && (err != nil || !info.Mode().IsRegular()) {
			continue
		}
		abs, err := filepath.Abs(word)
		if err != nil {
			return nil, usage.Errorf("--bin %s: %w", f.bin, err)
		}
		program[i] = abs
	}
	return program, nil
}

// lookPath returns the path of a program. A bare name that is not a file in the working directory is looked up in PATH.
func lookPath(name string) string {
	if strings.ContainsRune(name, filepath.Separator) {
		return name
	}
	if _, err := os.Stat(name); err != nil {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return name
}

// system returns the lab's system, without its server if the nodes are an external program.
func (f runFlags) system(lab labs.Lab) nodes.System {
	if f.bin != "" {
		return lab.System.Of([]string{f.bin})
	}
	return lab.System
}

// demands validates --set, --consistency and --availability, and returns their values as [labs.Demands].
func (f runFlags) demands(lab labs.Lab) (d labs.Demands, err error) {
	switch server := f.system(lab).Server; {
	case f.compose.system != nil:
		set, err := variables(f.set)
		if err != nil {
			return d, err
		}
		d.Settings = labs.NewSettings(set)
	case len(f.set) > 0 && len(lab.System.Knobs) > 0:
		if d.Settings, err = f.knobValues(lab); err != nil {
			return d, err
		}
	case server == nil && len(f.set) > 0:
		return d, usage.Errorf("--set %s: lab %s has no settings", strings.Join(f.set, ","), lab.Name)
	case server != nil:
		set, err := server.Set(f.set)
		if err != nil {
			return d, usage.Errorf("--set: %w", err)
		}
		d.Settings = labs.NewSettings(set)
	}
	if d.Consistency = f.consistency; f.consistency != "" {
		if len(lab.Models) == 0 {
			return d, usage.Errorf("--consistency %s: lab %s has no choice of consistency models", f.consistency, lab.Name)
		}
		if !slices.Contains(lab.Models, f.consistency) {
			return d, usage.Errorf("--consistency: %s", usage.Unknown("model", f.consistency, lab.Models))
		}
	}
	if f.availability == "" {
		return d, nil
	}
	if lab.Demanded == nil {
		return d, usage.Errorf("--availability %s: lab %s has fixed availability guarantees (see lab list %[2]s)",
			f.availability, lab.Name)
	}
	if d.Availability = 1; f.availability != "total" {
		d.Availability, err = strconv.ParseFloat(f.availability, 64)
		if err != nil || !(d.Availability > 0 && d.Availability <= 1) {
			return d, usage.Errorf("--availability %s: expected total, or a fraction above 0 and at most 1, "+
				"such as 0.95", f.availability)
		}
	}
	return d, nil
}

func checkFaults(lab labs.Lab, specs []string) error {
	if len(specs) == 0 {
		return usage.Errorf("--nemesis is empty; to run without faults, use --nemesis none")
	}
	var known []string
	for _, k := range nemesis.Kinds {
		known = append(known, k.Name)
	}
	for _, spec := range specs {
		for _, word := range faultPresets {
			if spec == word && len(specs) > 1 {
				return usage.Errorf("--nemesis %s: %s cannot be combined with other faults", strings.Join(specs, ","), word)
			}
			if spec == word {
				return nil
			}
			if strings.HasPrefix(spec, word+":") {
				return usage.Errorf("--nemesis %s: %s takes no options; name the faults, "+
					"as in kill:for=8s,partition:for=8s", spec, word)
			}
		}
		kind, form, _ := strings.Cut(spec, ":")
		form, _, _ = strings.Cut(form, ":")
		k, ok := nemesis.Find(kind)
		if !ok {
			return usage.Errorf("%s", usage.Unknown("fault", kind, append(known, faultPresets...)))
		}
		forms := k.Forms
		if k.Open {
			forms = operations(lab, kind)
		}
		if form != "" && !strings.Contains(form, "=") && !slices.Contains(forms, form) && !(k.Open && len(forms) == 0) {
			return usage.Errorf("%s", usage.Unknown("form of "+kind, form, forms))
		}
		if _, _, err := nemesis.Parse(spec); err != nil {
			return usage.Errorf("%w", err)
		}
	}
	return nil
}

// operations returns the names of a lab's admin operations of one kind.
func operations(lab labs.Lab, kind string) (names []string) {
	for _, o := range lab.Operations {
		if o.Kind == kind {
			names = append(names, o.Name)
		}
	}
	return names
}

func readPlan(path string) (nemesis.Schedule, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Errorf("--plan %s: %w", path, usage.Cause(err))
	}
	defer file.Close()
	s, err := nemesis.ReadPlan(file)
	if err != nil {
		return nil, usage.Errorf("%w", err)
	}
	if s == nil {
		s = nemesis.Schedule{} // an empty plan; nil would generate faults
	}
	return s, nil
}
