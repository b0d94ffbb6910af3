package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file has the command line of lab inspect. inspect_questions.go answers the questions.

// inspectFlags are the flags of all subcommands of lab inspect.
type inspectFlags struct {
	at, from, to, within   moment
	nodes, kinds           []string
	filter                 state.Filter
	text, user, folder     string
	format                 string
	limit, op              int
	all, quiet, hostAccess bool
	store                  store.Store
}

// A moment is the value of a flag that takes a virtual time. A bare number means seconds, as lab prints times.
type moment struct {
	time time.Duration
	set  bool
}

func (m *moment) Type() string { return "duration" }

func (m *moment) String() string {
	if m.time == 0 {
		return ""
	}
	return m.time.String()
}

func (m *moment) Set(text string) (err error) {
	m.time, err = inspect.ParseTime(text)
	m.set = true
	if err != nil || m.time < 0 {
		return errors.New("use a time since the start of the run, such as 12.5s")
	}
	return nil
}

// A question is a subcommand of lab inspect.
type question struct {
	use, short, long, example string
	flags                     string // separated by spaces
	answer                    func(*inspection, context.Context) error
}

func inspectQuestions() []question {
	return []question{{
		"events [RUN]", "List the messages, writes, log lines and faults of a run",
		`events lists what happened in a run, in the order of time. It leaves out heartbeats, timers, clock
reads and requests for an fsync, unless --all, --kind or --text is given. A run on processes or
containers is not replayed, so it has only the events that it recorded.`,
		"--key A1/l3\n--node a1 --from 16.2s --to 16.4s\n--kind log,file --text snapshot --format json",
		"node from to key text kind all limit", (*inspection).events,
	}, {
		"state [RUN]", "Show the memory of a design's nodes at a moment",
		`state prints the fields of the nodes, as paths and values. Large parts are folded to fit --limit;
--path unfolds one. Zero fields appear with --key or --path. A struct in braces omits them, but
--path can name such a field.`,
		"--at 16.3s --key A1/l3\n--at 16.3s --node a1 --path 'members[A1].log'",
		"at node key path limit", (*inspection).state,
	}, {
		"changes [RUN]", "List the steps that changed a key or a field in a design's nodes",
		`changes compares a node's memory before and after each of its steps. It prints the steps that
changed something, with the log entries that they applied and the source line of their handler.
Without --key or --path, it needs a period of at most 1 s.`,
		"--key A1/l3\n--path 'members[A1].log.hard' --node a1,a2\n--node a1 --from 16.34s --to 16.35s",
		"node from to key path limit", (*inspection).changes,
	}, {
		"exec [RUN] -- COMMAND...", "Run a command in a simulated service at a moment",
		`exec stops a simulated compose run at a virtual time, and runs a command in one service. The load
stops, no fault starts or ends, and the other services are paused. If the command then needs more
than 1 s of virtual time, it is run again while they run. The exit status is that of the command.`,
		"--at 12s --node replica -- psql -U postgres -c 'table items'\n--at 12s --node db -- ls -l /data",
		"at node user", (*inspection).exec,
	}, {
		"read [RUN]", "Send a client's read to each node at a moment",
		`read stops a simulated run of your own nodes at a virtual time, and sends the request of one
operation to each node. The load stops, no fault starts or ends, and all nodes keep running.`,
		"--at 12s\n--at 12s --op 925 --node n1,n2",
		"at node op", (*inspection).read,
	}, {
		"disk [RUN]", "Copy the files of the nodes at a moment",
		`disk copies the files that the nodes have written up to a virtual time, synced or not, to
FOLDER/NODE/disk.`,
		"--at 12s --node n1 --into before-crash",
		"at node into", (*inspection).disk,
	}, {
		"when [RUN] [-- COMMAND...]", "Find the moment at which an answer changes",
		`when finds the first moment after --from at which an answer changes, and lists the events there.
The answer is a part of a design's state (--key, --path), a reply to a read (--op), or the output
of a command in one service. Reads and commands are bisected, with one replay for each halving,
so a change that is reverted may be missed. As in git bisect, a moment without an answer is skipped:
the service is down, a node does not reply, or the command does not end.`,
		"--key A1/l3 --node a2 --from 16s\n--from 10s --to 14s --node replica -- psql -U postgres -Atc 'table items'",
		"node from to within key path op user limit", (*inspection).when,
	}}
}

func (a *app) inspectCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "inspect",
		Short: "Ask a saved run about its events, state, files and services",
		Long: `inspect replays a simulated run, and answers a question about any moment of it. RUN is a run
folder; the default is the last run. Times count from the start of the cluster, as in lab explain.
The saved run does not change.`,
		Args: cobra.ArbitraryArgs,
	}
	var names []string
	for _, q := range inspectQuestions() {
		sub := a.questionCommand(q)
		c.AddCommand(sub)
		names = append(names, sub.Name())
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return c.Help()
		}
		return usage.Errorf("lab inspect has no question %q: use one of %s", args[0], strings.Join(names, ", "))
	}
	return c
}

func (a *app) questionCommand(q question) *cobra.Command {
	f := &inspectFlags{within: moment{time: time.Millisecond}}
	c := &cobra.Command{Use: q.use, Short: q.short, Long: q.long, ValidArgsFunction: completeFolders}
	prefix := "  lab inspect " + c.Name() + " "
	c.Example = prefix + strings.ReplaceAll(q.example, "\n", "\n"+prefix)
	c.RunE = func(c *cobra.Command, args []string) error {
		var command []string
		if dash := c.ArgsLenAtDash(); dash >= 0 && strings.Contains(q.use, "COMMAND") {
			args, command = args[:dash], args[dash:]
		}
		if err := atMost(1, "one run folder")(c, args); err != nil {
			return err
		}
		if !slices.Contains([]string{"text", "json"}, f.format) {
			return usage.Errorf("--format %s: use text or json", f.format)
		}
		if f.limit < 0 {
			return usage.Errorf("--limit %d: use 0 or more", f.limit)
		}
		in, err := a.loadInspection(c.Context(), f, args)
		if err != nil {
			return err
		}
		in.command = command
		return in.conclude(c.Context(), q.answer(in, c.Context()))
	}
	all := f.flagSet()
	for name := range strings.FieldsSeq(q.flags + " format quiet store") {
		c.Flags().AddFlag(all.Lookup(name))
	}
	addHostAccessFlag(c, &f.hostAccess)
	a.addTrustFlag(c)
	return c
}

// flagSet returns the flags from which each question takes its own.
func (f *inspectFlags) flagSet() *pflag.FlagSet {
	s := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.Var(&f.at, "at", "the virtual `time`, such as 12.5s (default: when the failure became evident, or the end)")
	s.Var(&f.from, "from", "the start of the period, a virtual `time` (default: the start of the run)")
	s.Var(&f.to, "to", "the end of the period, a virtual `time` (default: the end of the run)")
	s.Var(&f.within, "within", "bisect until the moment is known within this `time`")
	s.StringSliceVar(&f.nodes, "node", nil, "only these `nodes`; client 3 is client:c3 (default: all)")
	s.StringVar(&f.filter.Key, "key", "", "only what mentions this `key`, transaction or other name")
	s.StringVar(&f.filter.Path, "path", "", "only the fields whose `path` starts with this")
	s.StringVar(&f.text, "text", "", "only the events that contain this `text`, in any case")
	s.StringSliceVar(&f.kinds, "kind", nil, "only events of these `kinds`, such as send, drop, write, file, log or fault")
	s.BoolVar(&f.all, "all", false, "also list heartbeats, timers and the arrival of each message")
	s.IntVar(&f.limit, "limit", 60, "print at most `N` items; 0 means all")
	s.IntVar(&f.op, "op", -1, "the `number` of the operation whose request is sent (default: the read that failed)")
	s.StringVar(&f.user, "user", "", "run the command as this `user` (default: the service's)")
	s.StringVar(&f.folder, "into", "disks", "the new `folder` for the files")
	s.StringVar(&f.format, "format", "text", "text, or `json` for scripts")
	s.BoolVar(&f.quiet, "quiet", false, "print no progress")
	s.StringVar(&f.store.Dir, "store", defaultStore, "the `folder` for saved runs; its last run is the default RUN")
	return s
}

// An inspection is one call of lab inspect.
type inspection struct {
	*inspectFlags
	app     *app
	dir     string
	saved   *labs.Run
	lab     labs.Lab
	build   string // that made the saved run
	command []string
	query   inspect.Query
	print   output.Inspection
	replay  *inspect.Replay // nil until a question needs it
}

func (a *app) loadInspection(ctx context.Context, f *inspectFlags, args []string) (*inspection, error) {
	dir, err := f.store.Find(args)
	if err == nil {
		dir, err = failedRunOfSet(dir)
	}
	if err != nil {
		return nil, err
	}
	saved, lab, origin, err := a.loadInterruptibly(ctx, dir)
	if err != nil {
		return nil, err
	}
	in := &inspection{inspectFlags: f, app: a, dir: dir, saved: saved, lab: lab, build: origin.Build}
	in.print = output.NewInspection(a.out, a.err, a.screen, a.bar(f.quiet), f.format == "json")
	end := saved.History.End
	for name, m := range map[string]moment{"at": f.at, "from": f.from} {
		if m.time > end {
			return nil, usage.Errorf("--%s %s: the run lasted from 0s to %s", name, m.time, end)
		}
	}
	if !f.to.set || f.to.time > end {
		f.to.time = end
	}
	if f.from.time > f.to.time {
		return nil, usage.Errorf("--from %s is after --to %s", f.from.time, f.to.time)
	}
	if !f.at.set {
		f.at.time = min(saved.FailedAt(), end)
	}
	f.filter.Zeros = f.filter != (state.Filter{}) // in a whole state, they would crowd out the other values
	f.limit = cmp.Or(f.limit, math.MaxInt)
	in.query = inspect.Query{From: f.from.time, To: f.to.time, Key: f.filter.Key, Text: f.text, All: f.all}
	return in, errors.Join(in.chooseNodes(), in.chooseKinds())
}

func (in *inspection) chooseNodes() error {
	var known []string
	for _, id := range in.saved.Topology.IDs() {
		known = append(known, string(id))
	}
	for _, name := range in.nodes {
		name = strings.TrimSpace(name)
		i := slices.IndexFunc(known, func(id string) bool { return strings.EqualFold(id, name) })
		switch _, isClient := trace.Client(name); {
		case slices.Contains(known, name) || isClient:
		case i >= 0:
			name = known[i]
		default:
			return usage.Errorf("--node %s: use one of %s, or a client as in client:c1", name, strings.Join(known, ", "))
		}
		in.query.Nodes = append(in.query.Nodes, name)
	}
	return nil
}

func (in *inspection) chooseKinds() error {
	for _, name := range in.kinds {
		kind := trace.Kind(strings.ToLower(strings.TrimSpace(name)))
		if !slices.Contains(inspect.Kinds(), kind) {
			return usage.Errorf("--kind %s: use one of %s", name, strings.Trim(fmt.Sprint(inspect.Kinds()), "[]"))
		}
		in.query.Kinds = append(in.query.Kinds, kind)
	}
	return nil
}

// members returns the nodes that --node names, or all nodes.
func (in *inspection) members() []nodes.ID {
	return slices.DeleteFunc(in.saved.Topology.IDs(), func(id nodes.ID) bool {
		return in.query.Nodes != nil && !slices.Contains(in.query.Nodes, string(id))
	})
}

// prepareReplay loads the programs of the run. It fails for a run on real time.
func (in *inspection) prepareReplay(ctx context.Context) error {
	if !in.saved.Traits().Deterministic {
		return usage.Errorf("this run used real time, so it cannot be replayed, and only lab inspect events applies; " +
			"run it with --on sim for the other questions")
	}
	from, lab, err := in.app.restartable(ctx, in.dir, in.saved, in.lab, in.hostAccess, in.quiet)
	if err != nil {
		return err
	}
	o := from.Again()
	if build, _ := buildID(); build != in.build && !in.saved.Traits().Services {
		o = from.Anew()
	}
	o.Hooks.Tick = func(now, _ time.Duration, _ int) { in.print.Progress(now) }
	in.replay = &inspect.Replay{Lab: lab, Options: o, Saved: in.saved}
	return nil
}

// conclude returns the error of the command, given that of its question.
func (in *inspection) conclude(ctx context.Context, err error) error {
	in.print.EndProgress()
	if in.replay != nil && in.replay.DivergedAt > 0 {
		in.print.Note(inspect.DivergenceNote(in.replay.DivergedAt))
	}
	switch {
	case ctx.Err() != nil:
		return errInterrupted()
	case errors.Is(err, inspect.ErrEnded):
		return &statusError{Unknown, fmt.Errorf("the replay differs from the saved run: %w", err)}
	}
	return cmp.Or(err, in.print.Err())
}
