package cli

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/text"
	"faultlab/labs"
	"faultlab/labs/tools/serve"
)

// untilEnded is the nominal length of a fault phase that lasts until a command or the user ends it. It is also the
// maximum length of a run.
const untilEnded = 24 * time.Hour

const prompt = "lab> "

// upFlags are the flags of lab up.
type upFlags struct {
	runspec.Spec
	store  string
	listen string
	allow  []string
	stage  int
	port   uint16
	at     moment
	output output.Writer

	examples string // the curl commands for the real nodes of a lab; set by publish
}

func (a *app) upCommand() *cobra.Command {
	var f upFlags
	c := &cobra.Command{
		Use:   "up [LAB | RUN | FILE...]",
		Short: "Operate a design or the services of a compose file by hand",
		Long: `up keeps a cluster running until Ctrl-C, quit or lab down. It takes faults at its prompt or on
standard input, from lab fault and lab heal in another terminal, and from a page in the browser.

A LAB starts in the simulator, frozen and without load. Its page is a playground: send requests,
step through messages, hold or drop one, look at each replica, and go back in time. A simulated RUN
opens there at its failure. At the end, the run is judged and saved with your steps as its plan.

With --on process or --on docker, a LAB runs as real nodes for 24 hours at most. Each node serves
the requests of lab protocol over HTTP, on a port of 127.0.0.1. up prints two curl commands to start
with. There is no workload and no verdict, and the data is removed at the end. Faults on the
links of clients do not affect curl. A rolling upgrade needs for=, which paces its restarts.

The services of a compose FILE start in containers, with the file's ports, for 24 hours at most. If
x-lab names a workload, its clients run continuously, and the run is judged at the end, with the
exit status of lab run. Otherwise, or with --workload none, up only injects faults.

If standard input is a file or a pipe, an invalid line stops the cluster with status 254.
The cluster keeps running after the end of that input.`,
		Example: `  lab up LAB --bug BUG
  lab up LAB --on docker
  lab up store/latest --at 16.3s
  lab up compose.yaml
  lab up compose.yaml --workload none
  lab up compose.yaml < faults.txt`,
		ValidArgsFunction: func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if names := withPrefix(a.labNames(), typed); len(args) == 0 && len(names) > 0 {
				return names, cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveDefault // a compose file or a run folder
		},
		RunE: func(c *cobra.Command, args []string) error {
			if dash := c.ArgsLenAtDash(); dash == 0 || dash > 0 && f.Bin == "" {
				return usage.Errorf("lab up takes no command; to run one under faults, use lab run FILE -- COMMAND")
			}
			f.Files, f.Args = splitAtDash(c.Flags(), args)
			if len(args) == 0 {
				f.Files = []string{"."}
			}
			return a.doUp(c, &f)
		},
	}
	flags := c.Flags()
	f.Bind(flags, runspec.Names(runspec.Compose)...)
	f.Bind(flags, "bug", "bin", "nodes", "on")
	flags.Lookup("on").Usage = "the `runtime` for the nodes of a LAB: sim, process or docker (default: sim)"
	flags.Uint16Var(&f.port, "port", 0, "for real nodes of a LAB: the `port` of the first node, which the others follow "+
		"(default: 7001, or 7101 if those ports are in use, and so on)")
	stageFlag(c, &f.stage)
	flags.Var(&f.at, "at", "for a RUN: open it at this virtual `time` (default: when its failure became evident)")
	flags.Lookup("workload").Usage = "the `name` of a workload, a .star file, or none (default: x-lab.workload)"
	flags.Var((*runspec.List)(&f.Set), "set", "`NAME=VALUE`, for a knob of a LAB, or the variables of a file and its client")
	flags.Uint64Var(&f.Seed, "seed", 1, "the seed of the workload, and of the targets of faults that name no service")
	flags.IntVar(&f.Rate, "rate", 0, "requests per second, over all clients (default: x-lab.rate, or 100)")
	flags.BoolVar(&f.Beyond, "beyond", false,
		"permit faults that destroy more data than a quorum tolerates; the run is then not judged")
	flags.StringVar(&f.store, "store", defaultStore, "the `folder` for saved runs")
	flags.StringVar(&f.listen, "listen", "127.0.0.1:0", "the `address` of the web page; port 0 picks a free port")
	flags.StringArrayVar(&f.allow, "allow", nil, "allow this `image` in upgrade:image=; may be given more than once")
	verboseOutputFlags(c, &f.output)
	return c
}

// An upSession is one call of lab up.
type upSession struct {
	*app
	flags       *upFlags
	console     *serve.Console
	lab         labs.Lab
	opened      *labs.Run // the saved run that the playground shows, or nil
	store       store.Store
	page        string // the address of the page, with its token
	simulated   bool
	interactive bool // standard input is a terminal
	invalid     chan error
}

func (a *app) doUp(c *cobra.Command, f *upFlags) error {
	// The first interrupt shuts the cluster down gracefully, so the run needs a context that the interrupt does not
	// cancel.
	ctx, abort := context.WithCancel(context.WithoutCancel(c.Context()))
	defer abort()
	loading := context.AfterFunc(c.Context(), abort)
	options, err := a.loadConsole(ctx, c, f)
	if loading(); err != nil {
		return err
	}
	if err := a.openOutput(&f.output); err != nil {
		return err
	}
	defer f.output.Discard()
	defer conserveProcessors(options.Lab, options.Run)()
	u := &upSession{app: a, flags: f, lab: options.Lab, simulated: options.Run.On == onSim, invalid: make(chan error, 1)}
	u.opened = options.Start.Saved
	if err := u.openStore(); err != nil {
		return err
	}
	l, err := net.Listen("tcp", f.listen)
	if err != nil {
		return usage.Errorf("--listen %s: %w", f.listen, networkCause(err))
	}
	defer l.Close()
	token, address := rand.Text(), l.Addr().(*net.TCPAddr)
	u.page = "http://" + publicAddress(address) + "/?token=" + token
	options.Run.Beyond = options.Run.Beyond || f.Beyond || u.lab.Workload == nil
	options.Token, options.Allow, options.Say, options.Abort = token, f.allow, u.say, abort
	options.Ready = func() { u.greet(ctx, c.InOrStdin()) }
	u.console = serve.NewConsole(options)
	server := newHTTPServer(u.console)
	go server.Serve(l)
	defer shutDown(server)
	unregister, err := registerCluster(u.lab.Name, address, token)
	if err != nil {
		fmt.Fprintf(a.err, "lab: lab fault will need --cluster with the address of the page: %v\n", err)
	}
	defer unregister()
	defer context.AfterFunc(c.Context(), func() {
		fmt.Fprintln(a.err, "\nlab: shutting down; another Ctrl-C ends lab at once")
		u.console.End()
	})()
	run, err := u.console.Do(ctx)
	unregister()
	ending, err := u.conclude(run, err)
	u.console.Finish(ending)
	return err
}

// loadUp checks the flags and loads the compose files.
func (a *app) loadUp(ctx context.Context, f *upFlags) (*composeSystem, labs.Options, error) {
	o := labs.Options{Seed: f.Seed, Time: untilEnded, Rate: f.Rate, On: onDocker}
	if err := o.Validate(); err != nil {
		return nil, o, usage.Errorf("--%w", err)
	}
	with, err := (&runFlags{Spec: f.Spec}).composeOptions()
	if err != nil {
		return nil, o, err
	}
	with.Interactive, with.Automatic = true, false
	if with.Workload == "none" {
		with.Workload, with.Manual = "", true
	}
	system, err := a.loadCompose(ctx, f.Files, with, f.output.Quiet)
	if err != nil {
		return nil, o, err
	}
	o.Settings = labs.NewSettings(with.Set)
	system.use(&o)
	return system, o, nil
}

// openStore checks that a run with a workload can be saved. Without a workload, only the logs of an error are saved.
func (u *upSession) openStore() (err error) {
	u.store = store.Store{Dir: u.flags.store, Started: time.Now(), Command: func(uint64, ...uint64) string { return "" }}
	if u.lab.Workload == nil {
		return nil
	}
	if err := u.store.Open(u.lab.Name); err != nil {
		return err
	}
	u.store.Build, err = buildID()
	return err
}

// greet prints the addresses of a cluster that has become ready, and starts to read commands.
func (u *upSession) greet(ctx context.Context, in io.Reader) {
	status, _, _ := u.console.Command(ctx, "status")
	_, table, _ := strings.Cut(status, "\n")
	if u.simulated { // the page shows the cluster
		table = ""
	}
	u.print(u.lab.Name + " is up\n" + table + "page: " + u.page + "\n" + u.flags.examples)
	if file, ok := in.(*os.File); ok && terminal.Is(file) {
		u.interactive, in = true, foreground(file)
		u.print("Type a fault, such as kill or pause:for=5s. Type help for the other commands.\n")
	} else { // a script may have been saved with a byte order mark, or as UTF-16
		in = text.NewReader(in)
	}
	go u.read(ctx, in)
}

// say prints a line that is not a response to a command. On a terminal the line replaces the prompt, which is then
// printed again.
func (u *upSession) say(line string) {
	text := strings.Join(terminal.Wrap(line, u.screen.Width), "\n") + "\n"
	if u.interactive && !u.console.Ending() {
		text = terminal.Overwrite("") + text + prompt
	}
	u.print(text)
}

// print writes human-readable text. The text goes to standard error if standard output carries a machine-readable
// format.
func (u *upSession) print(text string) {
	if u.flags.output.HumanReadable() {
		fmt.Fprint(u.out, text)
	} else {
		fmt.Fprint(u.err, text)
	}
}

// read executes the lines of standard input.
func (u *upSession) read(ctx context.Context, in io.Reader) {
	lines := bufio.NewScanner(in)
	for n := 1; ; n++ {
		if u.interactive {
			u.print(prompt)
		}
		more := lines.Scan()
		line := lines.Text()
		for strings.HasPrefix(line, "request ") && strings.HasSuffix(line, ",") && lines.Scan() { // JSON, folded as lab prints it
			line += lines.Text()
			n++
		}
		var text string
		var err error
		switch {
		case more:
			text, _, err = u.console.Command(ctx, line)
		case errors.Is(lines.Err(), bufio.ErrTooLong):
			err = lines.Err()
		case u.interactive: // Ctrl-D
			u.console.End()
		}
		if u.console.Ending() {
			return // conclude prints the result
		}
		if u.print(text); err != nil && !u.interactive {
			u.invalid <- usage.Errorf("standard input, line %d: %w", n, err)
			u.console.End()
			return
		}
		if err != nil {
			for line := range strings.Lines(err.Error()) {
				fmt.Fprintln(u.err, strings.Join(terminal.Wrap(line, u.screen.Width), "\n"))
			}
		}
		if !more {
			return
		}
	}
}

// conclude saves and prints the run. It returns the result to send to the web page and to "lab down", and the error
// with which "lab up" exits.
func (u *upSession) conclude(run *labs.Run, failed error) (e serve.Ending, err error) {
	switch {
	case failed != nil:
		err = abortedError(u.store, u.lab, failed)
	case run == u.opened:
		e.Text = "the run has not been changed, so nothing was saved\n"
		u.print(e.Text)
	case u.lab.Workload == nil || run.Stopped:
		e.Text = u.lab.Name + " has been removed\n" + u.saveStartUpLogs(run)
		if u.print(e.Text); u.lab.Workload != nil {
			err = silentExit{Unknown} // it was ended before the workload began
		}
	default:
		e.Verdict = run.Verdict
		err = u.report(run, &e)
		if err == nil {
			err = verdictError(run.Verdict)
		}
	}
	select {
	case invalid := <-u.invalid:
		if failed == nil {
			err = invalid
		}
	default:
	}
	if v := (silentExit{}); errors.As(err, &v) {
		e.Status = v.status
	} else if err != nil {
		e.Status, e.Text = exitStatus(err), e.Text+err.Error()+"\n"
	}
	return e, err
}

// saveStartUpLogs saves a run that was interrupted during start-up, if it has logs.
// It returns a line for the user, or "".
func (u *upSession) saveStartUpLogs(run *labs.Run) string {
	if run.Cluster != nil || neverStarted(run) {
		return ""
	}
	folder, err := u.store.Save(run, u.lab)
	if err != nil {
		return fmt.Sprintf("the logs could not be saved in %s: %v\n", u.store.Dir, usage.Cause(err))
	}
	return "logs: " + folder + "\n"
}

// report saves a judged run with its plan, prints it, and adds its text and its report to e.
func (u *upSession) report(run *labs.Run, e *serve.Ending) error {
	folder := u.unsaved.folder(u.saveForReplay(u.store, run, u.lab))
	if folder != "" {
		if _, err := labs.SavePlan(folder, run, u.lab); err != nil {
			u.unsaved.note(usage.Errorf("cannot write to the store %s: %w", u.store.Dir, usage.Cause(err)))
		}
		u.unsaved.note(u.store.SetLatest(folder))
		page, _ := os.ReadFile(filepath.Join(folder, "report.html")) // without it, the last page has no link
		e.Report = string(page)
	}
	result := runResult(run, u.lab, folder, u.replayLine(u.lab, folder))
	if u.simulated {
		result.Next = u.afterFailure(u.lab, run.Options, folder)
	}
	e.Text = result.Text()
	return u.flags.output.PrintRun(result)
}

// shutDown waits briefly for "lab down" and the web page to receive the result, and then closes the server.
func shutDown(server *http.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if server.Shutdown(ctx) != nil {
		server.Close()
	}
}
