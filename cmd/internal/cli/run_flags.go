package cli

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
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// runFlags are the flags of lab run.
type runFlags struct {
	runspec.Spec
	stage     int           // of the lab's course project; 0 for the lab itself
	print     bool          // print the plan, and run nothing
	during    time.Duration // --for: run as many seeds as fit
	part      string        // --part: the part of the seeds to run
	workers   string        // URL of the workers' NATS server
	nats      campaign.Credentials
	store     string
	keep      string
	failFast  bool
	endsEarly bool // --fail-fast applies to a single run, so the command that reproduces the run needs it
	thinned   bool // the plan may be longer without --time, so that command needs --time too
	search    searchFlags
	output    output.Writer

	parsedPart   *labs.Share    // nil without --part
	compose      *composeSystem // nil unless Files have been loaded
	test         *testFlags     // nil unless these flags were derived from those of lab test
	savedDate    *time.Time     // nil unless these flags are those of a regression; see compose.Options
	savedMachine string         // of that regression
}

// Limits on flag values. The limits that apply to a single run are checked by [labs.Options.Validate].
const (
	maxSeeds = 1_000_000_000
	maxVary  = 1000
)

// keepModes lists the values of --keep.
var keepModes = []string{"failed", "first", "all"}

// completeRunFlags adds the shell completion for the flags of lab run.
func (a *app) completeRunFlags(c *cobra.Command) {
	for flag, values := range map[string][]string{
		"disk-model": diskModels, "on": runtimeNames(), "knobs": knobModes, "check": tierWords, "keep": keepModes,
	} {
		c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
	c.RegisterFlagCompletionFunc("nemesis", completeFaults)
	c.RegisterFlagCompletionFunc("set", a.completeKnobs)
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

func bugNames(l labs.Lab) []string {
	var names []string
	for _, b := range l.System.Bugs {
		names = append(names, b.Name)
	}
	return names
}

// completeFaults is the shell completion for the last fault of a list.
func completeFaults(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	head := typed[:strings.LastIndex(typed, ",")+1]
	var out []string
	if head == "" {
		out = append(out, nemesis.Presets()...)
	}
	for _, k := range faultKinds() {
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

// chooseRuntime chooses the runtime if --on is not given.
func (f *runFlags) chooseRuntime(lab labs.Lab) {
	switch {
	case f.compose != nil:
		f.On = f.compose.runtime()
	case f.Given("on"):
	case f.Given("image"), f.system(lab).Server != nil:
		f.On = onDocker
	case f.Bin == "":
		f.On = onSim
	default:
		f.On = runtimeOfProgram(f.Bin)
	}
}

// options validates the flags, and returns the options of the run.
func (f *runFlags) options(lab labs.Lab) (labs.Options, error) {
	f.chooseRuntime(lab)
	o := f.Options()
	for _, n := range []struct {
		flag  string
		value int
	}{{"rate", f.Rate}, {"clients", f.Clients}, {"nodes", f.Nodes}, {"seeds", f.Seeds}} {
		if f.Given(n.flag) && n.value < 1 {
			return o, usage.Errorf("--%s %d: it must be at least 1", n.flag, n.value)
		}
	}
	if f.Time < time.Second {
		return o, usage.Errorf("--time %s: it must be at least 1s", f.Time)
	}
	if f.Given("calm") && f.Calm < time.Second {
		return o, usage.Errorf("--calm %s: it must be at least 1s", f.Calm)
	}
	if f.Time > 24*time.Hour {
		return o, usage.Errorf("--time %s: the limit is 24h per run; use --seeds for more runs", f.Time)
	}
	if err := o.Validate(); err != nil {
		return o, usage.Errorf("--%w", err)
	}
	if f.Seeds > maxSeeds {
		return o, usage.Errorf("--seeds %d: the limit is %d", f.Seeds, maxSeeds)
	}
	if len(f.Vary) > maxVary {
		return o, usage.Errorf("--vary has %d seeds: the limit is %d", len(f.Vary), maxVary)
	}
	if most := lab.Defaults.Most; most > 0 && f.Rate > most {
		return o, usage.Errorf("--rate %d: %s supports at most %d requests per second", f.Rate, lab.Name, most)
	}
	if most := lab.Defaults.MostNodes; most > 0 && f.Nodes > most {
		return o, usage.Errorf("--nodes %d: %s supports at most %d nodes", f.Nodes, lab.Name, most)
	}
	topology, err := lab.Topology(f.Nodes)
	if err != nil {
		return o, usage.Errorf("--nodes %d: %w", f.Nodes, err)
	}
	if _, known := lab.System.Bug(f.Bug); !known && f.Bug != "" {
		unknown := usage.UnknownListed("bug", f.Bug, bugNames(lab), "lab list bugs "+lab.Name)
		return o, usage.Errorf("lab %s: %s", lab.Name, unknown)
	}
	if f.keep != "" && !slices.Contains(keepModes, f.keep) {
		return o, usage.Errorf("%s", usage.Unknown("--keep", f.keep, keepModes))
	}
	if f.during > 0 && (f.Given("seeds") || f.part != "") {
		return o, usage.Errorf("--for %s cannot be used with --seeds or --part: "+
			"the time determines the number of seeds", f.during)
	}
	if o.Knobs, err = f.knobMode(lab); err != nil {
		return o, err
	}
	if o.Demands, err = f.demands(lab); err != nil {
		return o, err
	}
	if f.Given("check") {
		if o.Check, err = selection(f.Check, lab, topology, o); err != nil {
			return o, err
		}
	}
	if err := f.resolve(lab, &o); err != nil {
		return o, err
	}
	if f.Given("disk-model") {
		if err := f.checkDiskModel(lab, lab.Traits(o)); err != nil {
			return o, err
		}
	}
	if len(o.Vary) > 0 && (f.Plan != "" || slices.Equal(f.Nemesis, []string{"none"})) {
		return o, usage.Errorf("--vary mutates random faults, so it cannot be used with --plan or --nemesis none")
	}
	if f.Plan != "" {
		if f.Given("nemesis") {
			return o, usage.Errorf("--plan cannot be used with --nemesis: a plan lists all faults of the run")
		}
		o.Nemesis = []string{"plan"}
		plan, err := readPlan(f.Plan)
		o.Plan = plan.Faults
		if len(o.Actions) == 0 {
			o.Actions = plan.Actions
		}
		return o, err
	}
	for i, spec := range f.Nemesis { // allow spaces, as in "kill, pause"
		f.Nemesis[i] = strings.TrimSpace(spec)
	}
	o.Nemesis = f.Nemesis
	if system := f.compose; system != nil {
		if o.Nemesis, err = system.Faults(f.Nemesis); err != nil {
			return o, usage.Errorf("%w", err)
		}
		return o, nil
	}
	return o, checkFaults(lab, topology, o)
}

// mayBeLong reports whether --long has an effect with these flags.
func (f runFlags) mayBeLong() bool {
	hasLongRows := slices.Contains(f.Nemesis, "all") || slices.Contains(f.Nemesis, "message-types")
	return f.On == onSim && f.Plan == "" && f.test == nil && hasLongRows
}

// longByDefault reports whether --long applies without --time.
func (f runFlags) longByDefault(lab labs.Lab) bool {
	return f.mayBeLong() && lab.Internal.Job == nil
}

// allowLong lifts the bound on the fault phase if --time is not given.
func (a *app) allowLong(lab labs.Lab, f *runFlags, o *labs.Options) error {
	if f.Long && !f.mayBeLong() {
		return usage.Errorf("--long needs the simulator and --nemesis all or message-types")
	}
	if f.Given("time") {
		f.thinned = o.Plan.Thinned()
		return nil
	}
	if !f.Given("long") {
		f.Long = f.longByDefault(lab)
	}
	o.Long, o.Time = f.Long, o.Plan.Phase(o.Time)
	if o.Plan.Thinned() { // workers get only the flags
		f.Time = o.Time
	}
	return nil
}

// resolve sets the subject of o.
func (f runFlags) resolve(lab labs.Lab, o *labs.Options) (err error) {
	if f.compose != nil {
		f.compose.use(o)
		return nil
	}
	for _, name := range runspec.Names(runspec.Compose) {
		if f.Given(name) {
			return usage.Errorf("--%s applies only to a compose file, and %s is a built-in lab", name, lab.Name)
		}
	}
	if f.Given("image") {
		if err := docker.CheckReference(f.Image); err != nil {
			return usage.Errorf("--image: %w", err)
		}
		if f.Bug != "" {
			return usage.Errorf("--bug %s cannot be used with --image %s: only built-in nodes have known bugs",
				f.Bug, f.Image)
		}
	}
	if o.Program, err = f.command(lab); err != nil {
		return err
	}
	s, err := resolveNodes(lab, *o)
	if err != nil {
		return err
	}
	if f.Bin != "" {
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
	case !slices.Contains(diskModels, f.DiskModel):
		return usage.Errorf("--disk-model: %s", usage.Unknown("model", f.DiskModel, diskModels))
	case t.Stdio && !t.Deterministic:
		return usage.Errorf("--disk-model %s has no effect on a program that runs as a process, "+
			"which uses the real file system: "+
			"add --on sim, or give it as an --image", f.DiskModel)
	case !t.UserCode() && lab.System.Server == nil:
		return usage.Errorf("--disk-model %s has no effect on the built-in nodes of lab %s, "+
			"which use logs and no file system: "+
			"it applies to a simulated program (--bin), an --image or a database", f.DiskModel, lab.Name)
	}
	return nil
}

// command returns the program of --bin with its arguments, or nil for the lab's own nodes. Paths are made absolute,
// because each node has its own working directory.
func (f runFlags) command(lab labs.Lab) ([]string, error) {
	switch {
	case f.Bin == "" && len(f.Args) > 0:
		return nil, usage.Errorf("arguments after -- go to the node program, so they need --bin")
	case f.Bin == "" && lab.System.New == nil && lab.System.Server == nil && f.Image == "":
		return nil, usage.Errorf("lab %s has no built-in node: name your own with --bin ./mynode or --image", lab.Name)
	case f.Bin == "":
		return nil, nil
	case f.Bug != "":
		return nil, usage.Errorf("--bin %s cannot be used with --bug %s: only built-in nodes have known bugs", f.Bin, f.Bug)
	}
	program := append([]string{lookPath(f.Bin)}, f.Args...)
	for i, word := range program {
		if i > 0 && f.On == onSim && !isOrdinary(program[0]) { // such a program sees no files of this machine
			break
		}
		if info, err := os.Stat(word); i > 0 && (err != nil || !info.Mode().IsRegular()) {
			continue
		}
		abs, err := filepath.Abs(word)
		if err != nil {
			return nil, usage.Errorf("--bin %s: %w", f.Bin, err)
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
	if f.Bin != "" {
		return lab.System.Of([]string{f.Bin})
	}
	return lab.System
}

// demands validates --set, --consistency and --availability, and returns their values as [labs.Demands].
func (f runFlags) demands(lab labs.Lab) (d labs.Demands, err error) {
	switch server := f.system(lab).Server; {
	case f.compose != nil:
		set, err := variables(f.Set)
		if err != nil {
			return d, err
		}
		d.Settings = labs.NewSettings(set)
	case len(f.Set) > 0 && len(lab.System.Knobs) > 0:
		if d.Settings, err = f.knobValues(lab); err != nil {
			return d, err
		}
	case server == nil && len(f.Set) > 0:
		return d, usage.Errorf("--set %s: lab %s has no settings", strings.Join(f.Set, ","), lab.Name)
	case server != nil:
		set, err := server.Set(f.Set)
		if err != nil {
			return d, usage.Errorf("--set: %w", err)
		}
		d.Settings = labs.NewSettings(set)
	}
	if d.Consistency = f.Consistency; f.Consistency != "" {
		if len(lab.Internal.Models) == 0 {
			return d, usage.Errorf("--consistency %s: lab %s has no choice of consistency models", f.Consistency, lab.Name)
		}
		if !slices.Contains(lab.Internal.Models, f.Consistency) {
			return d, usage.Errorf("--consistency: %s", usage.Unknown("model", f.Consistency, lab.Internal.Models))
		}
	}
	if f.Availability == "" {
		return d, nil
	}
	if lab.Internal.Demanded == nil {
		return d, usage.Errorf("--availability %s: lab %s has fixed availability guarantees (see lab list %[2]s)",
			f.Availability, lab.Name)
	}
	if d.Availability = 1; f.Availability != "total" {
		d.Availability, err = strconv.ParseFloat(f.Availability, 64)
		if err != nil || !(d.Availability > 0 && d.Availability <= 1) {
			return d, usage.Errorf("--availability %s: expected total, or a fraction above 0 and at most 1, "+
				"such as 0.95", f.Availability)
		}
	}
	return d, nil
}

// checkFaults is like [labs.Lab.CheckFaults], but suggests a name for a mistyped fault or form.
func checkFaults(lab labs.Lab, topology nodes.Topology, o labs.Options) error {
	_, specs, err := nemesis.SplitPreset(o.Nemesis)
	if err != nil {
		return usage.Errorf("--nemesis: %w", err)
	}
	var known []string
	for _, k := range faultKinds() {
		known = append(known, k.Name)
	}
	for _, spec := range specs {
		kind, form, _ := strings.Cut(spec, ":")
		form, _, _ = strings.Cut(form, ":")
		k, ok := nemesis.Find(kind)
		if !ok {
			return usage.Errorf("%s", usage.Unknown("fault", kind, append(known, nemesis.Presets()...)))
		}
		o.Nemesis = []string{spec}
		err := lab.CheckFaults(topology, o)
		forms, mistyped := k.Forms, err != nil && usage.Suggests("form of "+kind, form, k.Forms)
		if k.Open {
			forms = operations(lab, kind)
			mistyped = len(forms) > 0 && form != "" && !strings.Contains(form, "=")
		}
		if mistyped && !slices.Contains(forms, form) {
			return usage.Errorf("%s", usage.Unknown("form of "+kind, form, forms))
		}
		if err != nil {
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

func readPlan(path string) (p nemesis.Plan, err error) {
	file, err := os.Open(path)
	if err != nil {
		return p, usage.Errorf("--plan %s: %w", path, usage.Cause(err))
	}
	defer file.Close()
	p, err = nemesis.ReadWholePlan(file)
	if err != nil && isRegressionFile(path) {
		return p, usage.Errorf("--plan %s: this is a regression file, not a plan; run it with lab regress %[1]s", path)
	}
	if err != nil {
		return p, usage.Errorf("%w", err)
	}
	if p.Faults == nil {
		p.Faults = nemesis.Schedule{} // an empty plan; nil would generate faults
	}
	return p, nil
}

// isRegressionFile reports whether a path names a valid regression file. It does not open a pipe, which could block.
func isRegressionFile(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	_, err := regression.Read(path)
	return err == nil
}
