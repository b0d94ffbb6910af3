// Package cli implements the command line: arguments, output and exit statuses. It is the only package that knows every
// runtime. It makes no decisions about a run; labs, nemesis and the checkers do.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
	"faultlab/nodes"
)

// Exit statuses. A multi-seed run exits with the status of its verdict, unless an error ends it.
const (
	Held     = 0   // every judged guarantee held
	Failed   = 1   // a guarantee failed, or a node under test broke
	Unknown  = 2   // a result is unknown, or nothing was judged
	Cannot   = 253 // this machine or runtime does not support the command
	Usage    = 254 // bad arguments or input
	Internal = 255 // an internal error of lab
)

// statuses describes each exit status.
var statuses = []struct {
	status int
	about  string
}{
	{Held, "every judged guarantee and check held"},
	{Failed, "a guarantee or check failed, or a node under test broke"},
	{Unknown, "a result is unknown, nothing was judged, or the run was interrupted"},
	{Cannot, "this machine or runtime does not support the command"},
	{Usage, "bad arguments or input"},
	{Internal, "an internal error in lab"},
}

// Main runs the command line of this process with these labs, and returns its exit status.
func Main(labs ...labs.Lab) int {
	if os.Getenv("GOGC") == "" { // for the commands that do not call memory.Pace
		debug.SetGCPercent(memory.Generous)
	}
	interrupts := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		interrupts = append(interrupts, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), interrupts...)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	a := &app{
		name: os.Args[0], out: os.Stdout, err: os.Stderr, screen: terminal.ScreenOf(os.Stdout),
		debug:    os.Getenv("LAB_DEBUG") != "",
		progress: terminal.Is(os.Stderr) || os.Getenv(progressEnv) != "",
	}
	a.offer(labs...)
	if screen := terminal.ScreenOf(os.Stderr); !screen.Piped {
		a.errWidth = screen.Width
	}
	if terminal.Is(os.Stdin) && terminal.Is(os.Stderr) {
		a.keyboard = os.Stdin
	}
	if err := a.adoptCaller(); err != nil {
		fmt.Fprintf(a.err, "lab: %s\n", err)
		return exitStatus(err)
	}
	return a.run(ctx, os.Args[1:])
}

// An app is one invocation of the command line.
type app struct {
	labs     []labs.Lab
	projects []labs.Lab // the labs that consist only of stages
	name     string     // as it was typed: "./lab"
	out, err io.Writer
	keyboard io.Reader // the answers to questions on err; nil unless a user is at the terminal
	screen   terminal.Screen
	errWidth int  // the columns of err if it is a terminal; otherwise 0, and errors are not wrapped
	progress bool // err is a terminal
	debug    bool // print the stack of an internal error
	agreed   bool // the user has agreed to execute the programs of the saved run; see caller

	trustsFolder bool            // --trust of a command that runs a saved run again
	unsaved      *unsavedResults // set by run

	fakeCompose func(nodes.Spec) (labs.Cluster, error) // in tests, replaces the containers and the client of a compose file

	closers []io.Closer // are closed when the command ends

	verboseList bool // lab list --verbose
}

// credentials matches the token or password of a server URL that an error quotes, as when it was typed in the wrong
// place.
var credentials = regexp.MustCompile(`\b((?i:nats|tls|wss?)://)[^\s,]+@`)

// run executes the command line, and returns the exit status.
func (a *app) run(ctx context.Context, args []string) int {
	// Output can contain untrusted text from nodes, files and student submissions, so all output is escaped here.
	stderr := escape.NewWriter(a.err)
	a.out, a.err = escape.NewWriter(a.out), stderr
	a.unsaved = &unsavedResults{}
	err := a.unsaved.conclude(a.execute(ctx, args))
	if err == nil {
		return Held
	}
	if v := (silentExit{}); errors.As(err, &v) {
		return v.status
	}
	text := credentials.ReplaceAllString(strings.TrimSpace(err.Error()), "$1")
	if crash, ok := errors.AsType[*labs.Crash](err); ok {
		text = "internal error: " + text
		if a.debug {
			text += "\n" + string(crash.Stack)
		} else {
			text += " (set LAB_DEBUG=1 to print the stack)"
		}
	}
	text = "lab: " + text
	if a.errWidth > 0 {
		text = terminal.WrapError(text, a.errWidth)
	}
	fmt.Fprintln(stderr, text)
	return exitStatus(err)
}

// execute executes the command line, and converts a panic into a *labs.Crash.
func (a *app) execute(ctx context.Context, args []string) (err error) {
	defer labs.Recover(&err)
	for i, name := range a.labNames() {
		if slices.Contains(a.labNames()[:i], name) {
			return fmt.Errorf("two labs are named %s; each lab needs a unique name", name)
		}
	}
	defer func() {
		for _, c := range a.closers {
			if err := c.Close(); err != nil {
				fmt.Fprintf(a.err, "lab: clean up: %s\n", err)
			}
		}
	}()
	root := a.root()
	a.routeToLinux(root, args)
	root.SetArgs(args)
	root.SetOut(a.out)
	root.SetErr(a.err)
	return root.ExecuteContext(ctx)
}

func (a *app) root() *cobra.Command {
	var ends []string
	for _, s := range statuses {
		ends = append(ends, fmt.Sprintf("%d %s", s.status, s.about))
	}
	root := &cobra.Command{
		Use:   a.program(),
		Short: "Inject faults into distributed systems, and check their guarantees",
		Long: `lab runs a cluster, injects faults while clients send requests, and checks the recorded
history against the system's guarantees.

Exit status: ` + strings.Join(ends, "; ") + ".",
		Example: `  lab run LAB --nemesis partition
  lab run LAB --nemesis all --seeds 200
  lab run compose.yaml --nemesis partition,kill
  lab list faults
  lab report`,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return c.Help()
			}
			if slices.Contains(a.labNames(), args[0]) {
				return usage.Errorf("unknown command %q: did you mean %s run %[1]s?", args[0], a.program())
			}
			var names []string
			for _, sub := range c.Commands() {
				if sub.IsAvailableCommand() {
					names = append(names, sub.Name())
				}
			}
			return usage.Errorf("%s", usage.Unknown("command", args[0], names))
		},
	}
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if wrong, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			return usage.Errorf("--%s %s: expected %s",
				wrong.GetFlag().Name, wrong.GetValue(), usage.Expected(wrong.GetFlag().Value.Type()))
		}
		if unset, ok := errors.AsType[*pflag.NotExistError](err); ok {
			var names []string
			c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
			return usage.Errorf("lab %s: %s", commandName(c), usage.UnknownFlag(unset.GetSpecifiedName(), names))
		}
		return usage.Errorf("%s (%s lists the flags)", err, fullHelpLine(c))
	})
	root.PersistentPreRunE = func(c *cobra.Command, _ []string) error {
		chooseStore(c)
		return a.providePool(c)
	}
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { a.help(c) })
	root.SetHelpCommand(a.helpCommand())
	root.CompletionOptions.HiddenDefaultCmd = false
	root.Version = versionText()
	root.SetVersionTemplate("{{.Version}}\n")
	root.AddCommand(
		a.initCommand(), a.buildCommand(), a.runCommand(), a.testCommand(), a.listCommand(), a.checkCommand(),
		a.verbatim(a.exportCommand()), a.replayCommand(), a.shrinkCommand(), a.regressCommand(), a.workerCommand(),
		a.auditCommand(),
		a.summaryCommand(), a.natsCommand(), a.reportCommand(), a.gradeCommand(), a.courseCommand(),
		a.confinedCommand(), a.imageCommand(), a.doctorCommand(), a.tablesCommand(), a.versionCommand(),
		a.serveCommand(), a.verbatim(a.nodeCommand()), a.verbatim(a.nodeServerCommand()), a.nodeInitCommand(),
		a.upCommand(),
	)
	root.AddCommand(a.controlCommands()...)
	root.AddCommand(a.explainCommand(), a.inspectCommand(), a.protocolCommand(), a.goCommand(), a.scaleCommand())
	return root
}

// verbatim turns escaping off for a command whose output is data for another program. Its final error is still escaped.
func (a *app) verbatim(c *cobra.Command) *cobra.Command {
	c.PersistentPreRun = func(c *cobra.Command, _ []string) {
		chooseStore(c)
		a.out, a.err = escape.Raw(a.out), escape.Raw(a.err)
	}
	return c
}

// chooseStore applies [store.Default] to a command whose flag --store was not given.
func chooseStore(c *cobra.Command) {
	if flag := c.Flags().Lookup("store"); flag != nil && !flag.Changed && flag.DefValue == defaultStore {
		_ = flag.Value.Set(store.Default()) // every text is valid
	}
}

// atMost returns a validator that accepts at most n positional arguments. Its error message is one sentence.
func atMost(n int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) <= n {
			return nil
		}
		extra := args[n]
		if c.Name() == "worker" || c.Flags().Changed("workers") { // it may be the rest of a list of URLs
			extra = campaign.Redact(extra)
		}
		return usage.Errorf("lab %s takes %s: %q is one argument too many%s", c.Name(), what, extra, splitListHint(c))
	}
}

// splitListHint returns a hint if a space has split the list of a flag, as in --nemesis kill, pause. Otherwise it
// returns "".
func splitListHint(c *cobra.Command) (why string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if value := strings.Trim(f.Value.String(), "[]"); strings.HasSuffix(value, ",") {
			if f.Name == "workers" {
				value = campaign.Redact(value)
			}
			why = fmt.Sprintf(" (no space may follow --%s %s)", f.Name, value)
		}
	})
	return why
}

// lab finds a lab, or a stage of one, by its name.
func (a *app) lab(name string) (labs.Lab, error) {
	for _, l := range a.labs {
		if l.Name == name {
			return l, nil
		}
	}
	if design, n := a.stageNamed(name); n > 0 {
		return design.Stage(n)
	}
	if project, ok := a.project(name); ok {
		return labs.Lab{}, usage.Errorf("%s is a course project: name one of its stages 1 to %d (lab list stages), as in\n"+
			"%s run %[1]s --stage 1 --bin node.wasm", name, len(project.Internal.Stages), a.program())
	}
	return labs.Lab{}, usage.Errorf("%s", usage.Unknown("lab", name, a.labChoices(name)))
}

// labChoices returns the names of the labs, and of the course projects that resemble a mistyped name.
func (a *app) labChoices(name string) []string {
	names := a.labNames()
	for _, project := range a.projects {
		if usage.Nearest(name, []string{project.Name}) != "" {
			names = append(names, project.Name)
		}
	}
	return names
}

func (a *app) labNames() []string {
	var names []string
	for _, l := range a.labs {
		names = append(names, l.Name)
	}
	return names
}
