package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
)

// A diagnosis is the result of lab doctor.
type diagnosis struct {
	Format   int              `json:"format"`
	Runtimes []runtimeSupport `json:"runtimes"`
	Removed  []string         `json:"removed,omitempty"` // by --clean
	// Routes describes the commands and the clients that run in containers on this machine.
	Routes []string `json:"routes,omitempty"`
}

// A runtimeSupport lists the capabilities of one runtime on this machine.
type runtimeSupport struct {
	support
	About  string    `json:"about,omitempty"`
	Faults []support `json:"faults"`
	// GoPrograms says whether programs compiled by "lab build" can run. The field is set only for the simulator.
	GoPrograms *support `json:"go_programs,omitempty"`
	// OrdinaryPrograms says whether other Linux executables can run. The field is set only for the simulator.
	OrdinaryPrograms *support `json:"ordinary_programs,omitempty"`

	warnings []string // the problems that About also states
}

// features returns the kinds of programs and of faults that were checked for a runtime.
func (r runtimeSupport) features() []support {
	if r.GoPrograms == nil {
		return r.Faults
	}
	return append([]support{*r.GoPrograms, *r.OrdinaryPrograms}, r.Faults...)
}

// A runtimeCheck is the result of trying a runtime on this machine.
type runtimeCheck struct {
	about    string
	warnings []string // problems that do not prevent runs
	// refuses returns an error for a network fault that this machine does not support. It is nil if all are supported.
	refuses func(nodes.Quality) error
}

// A support value says whether one feature works on this machine.
type support struct {
	Name string `json:"name"`
	Can  bool   `json:"can"`
	Why  string `json:"why,omitempty"` // why it does not work
	Fix  string `json:"fix,omitempty"` // how to make it work
}

func (a *app) doctorCommand() *cobra.Command {
	var format, on string
	var clean, verbose bool
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Check which runtimes and faults work on this machine",
		Long: `doctor tries each runtime on this machine, and prints a summary. For each problem it prints
the cause and, if there is one, the fix. --verbose also lists the faults that each runtime supports.

--clean removes the processes, folders, containers, networks, volumes and images that earlier
runs left behind. It does not touch runs that are still in progress.

The exit status is 0 if the simulator works, which is all that most runs need, and 253 if it
does not. With --on, the status refers to that runtime.`,
		Args: atMost(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkTextOrJSON(format); err != nil {
				return err
			}
			if on != "" {
				if _, err := runtimeNamed(on); err != nil {
					return err
				}
			}
			d := diagnosis{Format: 1}
			if clean {
				d.Removed = process.Clean()
				contained, err := docker.Clean(c.Context())
				if cannot := (*docker.Cannot)(nil); err != nil && !errors.As(err, &cannot) { // a missing engine is reported below
					return withStatus(err)
				}
				d.Removed = append(d.Removed, contained...)
			}
			needed := runtimes[0].name
			for _, p := range runtimes {
				if on == "" || on == p.name {
					d.Runtimes = append(d.Runtimes, a.examine(c.Context(), p))
				}
			}
			if err := a.examineRoutes(c.Context(), &d); err != nil {
				return err
			}
			if on != "" {
				needed = on
			}
			if err := a.printDiagnosis(d, format, clean, verbose); err != nil {
				return err
			}
			for _, r := range d.Runtimes {
				if !r.Can && r.Name == needed {
					return silentExit{Cannot}
				}
			}
			return nil
		},
	}
	c.Flags().StringVar(&format, "format", "text", "the output `format`: text or json")
	c.Flags().StringVar(&on, "on", "", "check only this `runtime`: "+strings.Join(runtimeNames(), ", "))
	c.Flags().BoolVar(&clean, "clean", false, "first remove the leftovers of earlier runs")
	c.Flags().BoolVar(&verbose, "verbose", false, "also list the runtimes and faults that work")
	return c
}

// examine returns the capabilities of a runtime on this machine.
func (a *app) examine(ctx context.Context, p nodeRuntime) runtimeSupport {
	f := runtimeSupport{Name: p.name, Can: true, About: p.about}
	refuses := func(nodes.Quality) error { return nil }
	if p.check != nil {
		found, err := p.check(ctx)
		if found.about != "" {
			f.About = strings.Join(append([]string{found.about}, found.warnings...), "; ")
		}
		f.warnings = found.warnings
		if found.refuses != nil {
			refuses = found.refuses
		}
		if err != nil {
			f.support = unsupported(p.name, err)
		}
	}
	if routes, _, _ := routesToLinux(); !p.real && routes {
		f.GoPrograms, f.OrdinaryPrograms = a.examineContainer(ctx)
	} else if !p.real {
		f.GoPrograms = &support{Name: "Go programs", Can: true}
		if e, ok := errors.AsType[*gosim.UnavailableError](gosim.Available()); ok {
			f.GoPrograms = &support{Name: "Go programs", Why: e.Why, Fix: e.Fix}
		}
		f.OrdinaryPrograms = &support{Name: "other Linux programs", Can: true}
		if e, ok := errors.AsType[*gosim.UnavailableError](gosim.OrdinaryAvailable()); ok {
			f.OrdinaryPrograms = &support{Name: f.OrdinaryPrograms.Name, Why: e.Why, Fix: e.Fix}
		}
	}
	for _, k := range faultKinds() {
		one := support{Name: k.Name, Can: f.Can}
		switch {
		case k.OnlyGo && f.GoPrograms == nil, k.Name == wrongHint && p.real: // only the simulator has these faults
			continue
		case k.Name == wrongHint:
			one.Why = "only for built-in nodes"
			f.Faults = append(f.Faults, one)
			continue
		case k.OnlyGo:
			f.Faults = append(f.Faults,
				support{Name: k.Name, Can: f.GoPrograms.Can, Why: "only for Go and other Linux programs"})
			continue
		case !k.Works(p.kind):
			one = support{Name: k.Name, Why: "this runtime does not support it"}
		case !f.Can:
			one.Why = "the runtime does not work here"
		default:
			if err := refuses(a.linkEffect(k)); err != nil {
				one = unsupported(k.Name, err)
			}
		}
		if one.Can && p.name == onDocker {
			if theirs := (&docker.Powered{}); !k.Works(theirs) {
				one.Why = "except with --image"
			}
		}
		if one.Can && p.programKind != nil && !k.Works(p.programKind) {
			one.Why = "except with --bin"
		}
		f.Faults = append(f.Faults, one)
	}
	return f
}

// examineContainer returns whether Go programs and other Linux programs run in the container of a routed command.
func (a *app) examineContainer(ctx context.Context) (goPrograms, others *support) {
	inside, err := a.checkRoute(ctx)
	if err != nil {
		return new(unsupported("Go programs", err)), new(unsupported("other Linux programs", err))
	}
	return inside.GoPrograms, inside.OrdinaryPrograms
}

// examineRoutes adds the things that run in containers on this machine to a diagnosis of the runtimes.
func (a *app) examineRoutes(ctx context.Context, d *diagnosis) error {
	routes, always, err := routesToLinux()
	if err != nil {
		return err
	}
	_, never, _ := docker.WorkspacePolicy()
	for _, r := range d.Runtimes {
		switch {
		case r.Name == onSim && routes:
			d.Routes = append(d.Routes, "commands that simulate Go programs or other Linux programs run in a container")
		case r.Name == onProcess && routes && (always || !r.Can):
			d.Routes = append(d.Routes, "commands whose nodes are processes run in a container")
		case r.Name == onDocker && r.Can && !never:
			if engine, err := docker.FindInstallation(ctx); err == nil && (always || engine.Isolated) {
				d.Routes = append(d.Routes, "the client of a compose file runs in a container")
			}
		}
	}
	return nil
}

// linkEffect returns the effect of a kind of fault on links between nodes. It uses the first form that affects such a
// link.
func (a *app) linkEffect(k nemesis.Kind) (q nodes.Quality) {
	if len(a.labs) == 0 {
		return q
	}
	topology, err := a.labs[0].Topology(0)
	if err != nil {
		return q
	}
	member := func(id nodes.ID) bool { _, ok := topology.Member(id); return ok }
	for _, form := range k.Forms {
		f := k.Draw(rand.New(rand.NewPCG(1, 1)), nemesis.Ground{Topology: topology}, form)
		for _, l := range f.Links {
			switch {
			case !member(l.From) || !member(l.To):
			case f.Quality != nil:
				return *f.Quality
			default:
				return nodes.Quality{Cut: true}
			}
		}
	}
	return q
}

// unsupported returns the result that a feature does not work because of err.
func unsupported(name string, err error) support {
	f := support{Name: name, Why: err.Error()}
	if cannot, ok := errors.AsType[*docker.Cannot](err); ok {
		f.Why, f.Fix = cannot.Why, cannot.Fix
	}
	return f
}

// checkProcess checks whether nodes can run as processes on this machine.
func checkProcess(context.Context) (runtimeCheck, error) {
	found := runtimeCheck{about: "one process per node, for built-in nodes and for --bin"}
	if left := process.Left(); left > 0 {
		found.warnings = append(found.warnings, leftoverWarning(left, "folder"))
	}
	return found, process.Check()
}

// checkDocker checks whether nodes can run as containers, by starting one.
func checkDocker(ctx context.Context) (runtimeCheck, error) {
	var found runtimeCheck
	m, err := docker.Check(ctx)
	if m.Engine != "" {
		found.about = "engine " + m.Engine
	}
	if err != nil {
		return found, err
	}
	if m.Kernel.Delay != "" {
		found.about += "; network delay uses " + m.Kernel.Delay
	}
	found.about += fmt.Sprintf("; a test container took %.1f s", m.Took.Seconds())
	if m.Kernel.NoSyncfs {
		found.warnings = append(found.warnings,
			"syncfs and sync do not make data durable for images and databases here: "+
				"that needs loop devices and a recent Linux (6.18 works)")
	}
	if !m.Kernel.Power {
		found.warnings = append(found.warnings, "power loss and disk faults are unavailable for images and databases: "+
			docker.PowerFix+" ("+m.Kernel.NoPower+")")
	}
	if m.Left > 0 {
		found.warnings = append(found.warnings, leftoverWarning(m.Left, "Docker object"))
	}
	found.refuses = func(q nodes.Quality) error {
		if no := m.Refuses(q); no != nil {
			return no
		}
		return nil
	}
	return found, nil
}

func leftoverWarning(n int, noun string) string {
	return "earlier runs left " + plural.Count(n, noun) + " behind (lab doctor --clean)"
}

// checkTextOrJSON returns a usage error for any other value of --format.
func checkTextOrJSON(format string) error {
	if format != "text" && format != "json" {
		return usage.Errorf("%s", usage.Unknown("format", format, []string{"text", "json"}))
	}
	return nil
}

func (a *app) printJSON(v any) error {
	text, err := labs.JSON(v)
	if err == nil {
		_, err = a.out.Write(text)
	}
	return err
}

// printDiagnosis prints a diagnosis. Unless verbose is set, the text has only the problems and the summary.
func (a *app) printDiagnosis(d diagnosis, format string, clean, verbose bool) error {
	if format == "json" {
		return a.printJSON(d)
	}
	p := terminal.NewPrinter(a.out, a.screen)
	for _, thing := range d.Removed {
		p.Line("removed " + thing)
	}
	if clean && len(d.Removed) == 0 {
		p.Line("nothing was left behind")
	}
	var summary []string
	for _, r := range d.Runtimes {
		problems := r.problems()
		state := r.Name + " works"
		switch {
		case !r.Can:
			state = r.Name + " does not work"
		case len(problems) > 0:
			state = r.Name + " has " + plural.Count(len(problems), "problem")
		}
		summary = append(summary, state)
		switch {
		case verbose:
			p.Entries([]terminal.Entry{{Name: r.Name + ": " + yesOrNo(r.Can), About: r.About}})
			p.Entries(r.details())
			p.Line("")
		case len(problems) > 0:
			p.Line(r.Name + ":")
			p.Entries(problems)
			p.Line("")
		}
	}
	for _, route := range d.Routes {
		p.Text(route)
	}
	text := strings.Join(summary, ", ")
	if !verbose {
		text += " (details: --verbose)"
	}
	p.Text(text)
	return p.Err
}

// problems returns the cause and the fix if the runtime does not work. Otherwise it returns one row for each warning
// and for each feature that does not work.
func (r runtimeSupport) problems() (rows []terminal.Entry) {
	if !r.Can {
		rows = append(rows, terminal.Entry{Name: "  why", About: r.Why})
		if r.Fix != "" {
			rows = append(rows, terminal.Entry{Name: "  fix", About: r.Fix})
		}
		return rows
	}
	for _, warning := range r.warnings {
		rows = append(rows, terminal.Entry{Name: "  warning", About: warning})
	}
	for _, f := range r.features() {
		if !f.Can {
			rows = append(rows, f.entry())
		}
	}
	return rows
}

// details returns the cause and the fix if the runtime does not work. Otherwise it returns one row for each feature.
func (r runtimeSupport) details() (rows []terminal.Entry) {
	if !r.Can {
		return r.problems()
	}
	for _, f := range r.features() {
		rows = append(rows, f.entry())
	}
	return rows
}

func (f support) entry() terminal.Entry {
	text := f.Why
	if f.Fix != "" {
		text += "; fix: " + f.Fix
	}
	return terminal.Entry{Name: "  " + f.Name + ": " + yesOrNo(f.Can), About: text}
}

func yesOrNo(can bool) string {
	if can {
		return "yes"
	}
	return "no"
}
