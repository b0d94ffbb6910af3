package cli

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/text"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
)

// Limits of lab test's flags.
const (
	maxTestNodes   = 100
	maxTestClients = 100_000
	maxTestRate    = 1_000_000
	maxTestSeconds = 24 * 60 * 60
	maxTestFaults  = 10_000
)

// testFlags are the flags of lab test.
type testFlags struct {
	run      runFlags // the flags that have the same meaning in lab run
	settings maelstrom.TestSettings
	log      testLog

	workload     string
	nodeCount    int
	nodes, node  []string
	nodesFile    string
	concurrency  string
	timeLimit    int // seconds
	rate         float64
	nemesis      []string
	interval     float64 // seconds
	availability string
	count        int

	typed []string // the flags that repeat a test, as words of a shell
	notes []string // about flags that have no effect
}

// An ignoredFlag is a flag of Jepsen that lab test accepts, and that has no effect.
type ignoredFlag struct {
	name   string
	valued bool
	why    string
}

const noSSH = "nodes run on this machine, without SSH"

var ignoredFlags = []ignoredFlag{
	{"username", true, noSSH}, {"password", true, noSSH}, {"ssh-private-key", true, noSSH},
	{"strict-host-key-checking", false, noSSH}, {"no-ssh", false, noSSH},
	{"leave-db-running", false, "nodes always end with the test"},
	{"logging-json", false, "--format json prints the results as JSON"},
}

// workloadFlags lists, for each flag that only some workloads use, those workloads.
var workloadFlags = map[string][]string{
	"topology":           {"broadcast"},
	"consistency-models": {"txn-list-append", "txn-rw-register"},
	"max-txn-length":     {"txn-list-append", "txn-rw-register"},
	"key-count":          {"kafka", "txn-list-append", "txn-rw-register"},
	"max-writes-per-key": {"kafka", "txn-list-append", "txn-rw-register"},
}

// unrepeated lists the flags that are omitted from the printed command for repeating one test.
var unrepeated = []string{"workload", "seed", "test-count", "store", "format", "quiet", "verbose"}

func (t *testFlags) flags(a *app, c *cobra.Command) {
	flags, s := c.Flags(), &t.settings
	flags.SortFlags = false
	flags.StringVarP(&t.workload, "workload", "w", "lin-kv", "the workload's `name`: "+strings.Join(a.workloads(), ", "))
	flags.StringVar(&t.run.Bin, "bin", "", "the `path` of the program to run as each node")
	t.run.Bind(flags, "on")
	flags.Lookup("on").Usage = "the `runtime` of the program: process or sim (default: as for lab run)"
	flags.IntVar(&t.nodeCount, "node-count", 0, "run `N` nodes, named n0, n1 and so on (default: five, n1 to n5)")
	flags.StringSliceVar(&t.nodes, "nodes", nil, "the `names` of the nodes, separated by commas")
	flags.StringArrayVarP(&t.node, "node", "n", nil, "the `name` of one node; may be repeated")
	flags.StringVar(&t.nodesFile, "nodes-file", "", "a `file` with the name of one node on each line")
	flags.StringVar(&t.concurrency, "concurrency", "1n", "the `number` of clients; 2n means two for each node")
	flags.IntVar(&t.timeLimit, "time-limit", 60, "`seconds` of load, without recovery and final reads")
	flags.Float64Var(&t.rate, "rate", 5, "`requests` per second, over all clients")
	flags.IntVar(&s.Latency, "latency", 0, "mean latency in `ms` of messages that involve no client")
	flags.StringVar(&s.LatencyDist, "latency-dist", "constant",
		"the `distribution` of that latency: constant, uniform or exponential")
	flags.StringVar(&s.Topology, "topology", "grid",
		"the `topology` that broadcast proposes: grid, line, total, tree, tree2, tree3 or tree4")
	flags.StringSliceVar(&t.nemesis, "nemesis", nil,
		"the `faults` to inject, separated by commas: partition, kill, pause (default: none)")
	flags.Float64Var(&t.interval, "nemesis-interval", 10,
		"the mean length in `seconds` of a fault, and of the time until the next")
	flags.StringVar(&t.availability, "availability", "", "the `share` of operations that must succeed: total, or 0 to 1")
	flags.StringSliceVar(&s.ConsistencyModels, "consistency-models", []string{"strict-serializable"},
		"the `models` that transactions must satisfy, separated by commas")
	flags.IntVar(&s.KeyCount, "key-count", 10, "the `number` of keys in use at one time, in transactions and kafka")
	flags.IntVar(&s.MaxTxnLength, "max-txn-length", 4, "the maximum number of `operations` in a transaction")
	flags.IntVar(&s.MaxWritesPerKey, "max-writes-per-key", 16,
		"the maximum number of `writes` to one key, in transactions and kafka")
	flags.BoolVar(&t.log.stderr, "log-stderr", false, "print what nodes write to standard error")
	flags.BoolVar(&t.log.send, "log-net-send", false, "print each message when it is sent")
	flags.BoolVar(&t.log.recv, "log-net-recv", false, "print each message when it is received")
	flags.IntVar(&t.count, "test-count", 1,
		"run up to `N` tests with successive seeds, and stop at the first that is not valid")
	flags.Uint64Var(&t.run.Seed, "seed", 1, "the `number` from which requests, latencies and faults are generated")
	flags.StringVar(&t.run.store, "store", defaultStore, "the `folder` for saved runs")
	verboseOutputFlags(c, &t.run.output)
	for _, f := range ignoredFlags {
		if f.valued {
			flags.String(f.name, "", f.why)
		} else {
			flags.Bool(f.name, false, f.why)
		}
		flags.Lookup(f.name).Hidden = true
	}
	c.RegisterFlagCompletionFunc("workload", cobra.FixedCompletions(a.workloads(), cobra.ShellCompDirectiveNoFileComp))
}

// parse checks the command line, and returns the lab and the flags with which lab run's machinery does the test.
func (t *testFlags) parse(a *app, c *cobra.Command, args []string) (lab labs.Lab, f runFlags, err error) {
	if t.run.Args, err = t.repairDashes(c, args); err != nil {
		return lab, f, err
	}
	f = t.run
	f.test, f.Seeds, f.Knobs = t, 1, labs.KnobsAuto
	switch {
	case !slices.Contains(a.workloads(), t.workload):
		return lab, f, usage.Errorf("%s", usage.Unknown("workload", t.workload, a.workloads()))
	case f.Bin == "":
		return lab, f, usage.Errorf("--bin is missing: name the program to test, as in --bin ./node; " +
			"for the tests of a Go module, use lab go test")
	}
	err = cmp.Or(
		between("time-limit", t.timeLimit, 1, maxTestSeconds), between("rate", t.rate, 0, maxTestRate),
		between("nemesis-interval", t.interval, 0.001, maxTestSeconds), between("test-count", t.count, 1, maxSeeds),
	)
	if err != nil {
		return lab, f, err
	}
	f.Time, f.Rate = time.Duration(t.timeLimit)*time.Second, max(1, int(math.Ceil(t.rate)))
	t.settings.Skip = 1 - t.rate/float64(f.Rate)
	t.settings.ConsistencyModels = trimmed(t.settings.ConsistencyModels)
	if t.settings.Nodes, err = t.nodeNames(c.Flags()); err != nil {
		return lab, f, err
	}
	if lab, err = a.lab(t.workload); err != nil {
		return lab, f, err
	}
	if lab, err = testVariant(lab, t.settings); err != nil {
		return lab, f, err
	}
	if f.Clients, err = t.clients(); err != nil {
		return lab, f, err
	}
	if f.Nemesis, err = t.faults(); err != nil {
		return lab, f, err
	}
	if share, err := strconv.ParseFloat(t.availability, 64); err != nil || share != 0 { // 0 demands nothing
		f.Availability = t.availability
	}
	c.Flags().Visit(t.record)
	return lab, f, nil
}

// between returns an error unless the value of a flag is in a range.
func between[N int | float64](flag string, value, least, most N) error {
	if value >= least && value <= most {
		return nil
	}
	plain := func(n N) string { return strconv.FormatFloat(float64(n), 'f', -1, 64) }
	return usage.Errorf("--%s %v: it must be between %s and %s", flag, value, plain(least), plain(most))
}

// trimmed returns the words that are not blank, without spaces around them.
func trimmed(words []string) (out []string) {
	for _, word := range words {
		if word = strings.TrimSpace(word); word != "" {
			out = append(out, word)
		}
	}
	return out
}

// repairDashes sets each flag that was pasted from a web page with a typographic dash, and returns the other arguments.
func (t *testFlags) repairDashes(c *cobra.Command, args []string) (rest []string, err error) {
	end := len(args)
	if dash := c.ArgsLenAtDash(); dash >= 0 {
		end = dash
	}
	for i := 0; i < end; i++ {
		bare := strings.TrimLeft(args[i], "-–—")
		name, value, hasValue := strings.Cut(bare, "=")
		flag := c.Flags().Lookup(name)
		if flag == nil || bare == args[i] {
			rest = append(rest, args[i])
			continue
		}
		switch {
		case hasValue:
		case flag.NoOptDefVal != "":
			value = flag.NoOptDefVal
		case i+1 == end:
			return nil, usage.Errorf("--%s needs a value", name)
		default:
			i++
			value = args[i]
		}
		if err := c.Flags().Set(name, value); err != nil {
			return nil, c.FlagErrorFunc()(c, err)
		}
		t.note("--%s was typed with a long dash, and is read as that flag; Maelstrom would pass it to the program", name)
	}
	return append(rest, args[end:]...), nil
}

// nodeNames merges the flags that name nodes, as Maelstrom does.
func (t *testFlags) nodeNames(flags *pflag.FlagSet) (names []string, err error) {
	if flags.Changed("nodes-file") {
		data, err := labs.ReadFile(t.nodesFile)
		if err != nil {
			return nil, usage.Errorf("--nodes-file %s: %w", t.nodesFile, usage.Cause(err))
		}
		if data, err = text.Read(t.nodesFile, bytes.NewReader(data), 1); err != nil {
			return nil, usage.Errorf("--nodes-file %w", err)
		}
		names = trimmed(strings.Split(string(data), "\n"))
	}
	listed := trimmed(t.nodes)
	if flags.Changed("node-count") {
		if err := between("node-count", t.nodeCount, 1, maxTestNodes); err != nil {
			return nil, err
		}
		if listed = nil; flags.Changed("nodes") {
			t.note("--nodes has no effect: --node-count overrides it")
		}
		for i := range t.nodeCount {
			listed = append(listed, fmt.Sprint("n", i))
		}
	}
	if len(listed) == 1 && strings.Trim(listed[0], "0123456789") == "" {
		t.note("--nodes %s names one node; --node-count sets the number of nodes", listed[0])
	}
	if !slices.ContainsFunc([]string{"nodes-file", "nodes", "node", "node-count"}, flags.Changed) {
		return []string{"n1", "n2", "n3", "n4", "n5"}, nil
	}
	return slices.Concat(names, listed, trimmed(t.node)), nil
}

// clients returns the number of clients that --concurrency specifies.
func (t *testFlags) clients() (int, error) {
	digits, perNode := strings.CutSuffix(strings.TrimSpace(t.concurrency), "n")
	n, err := strconv.ParseInt(digits, 10, 24)
	if perNode {
		n *= int64(len(t.settings.Nodes))
	}
	if err != nil || n < 1 || n > maxTestClients {
		return 0, usage.Errorf("--concurrency %s: expected 1 to %d clients, such as 10, or 2n for two per node",
			t.concurrency, maxTestClients)
	}
	return int(n), nil
}

// faults checks --nemesis, and returns the value of that flag for lab run.
func (t *testFlags) faults() ([]string, error) {
	t.nemesis = slices.Compact(slices.Sorted(slices.Values(trimmed(t.nemesis))))
	for _, name := range t.nemesis {
		_, inRun := nemesis.Find(name)
		switch {
		case testFaults[name] != nil:
		case inRun:
			return nil, usage.Errorf("--nemesis %s: Maelstrom has no such fault; use lab run %s --nemesis %[1]s",
				name, t.workload)
		default:
			return nil, usage.Errorf("%s", usage.UnknownFaultKind(name, slices.Sorted(maps.Keys(testFaults))))
		}
	}
	if i := slices.Index(t.nemesis, "partition"); i >= 0 && len(t.settings.Nodes) == 1 {
		t.note("--nemesis partition has no effect: there is only one node")
		t.nemesis = slices.Delete(t.nemesis, i, i+1)
	}
	switch {
	case len(t.nemesis) == 0:
		return []string{"none"}, nil
	case float64(t.timeLimit) > 2*t.interval*maxTestFaults:
		return nil, usage.Errorf("--nemesis-interval %v: that gives more than %d faults", t.interval, maxTestFaults)
	}
	return t.nemesis, nil
}

// record adds a flag that was given to the command that repeats the test, or notes that the flag has no effect.
func (t *testFlags) record(f *pflag.Flag) {
	idle := slices.IndexFunc(ignoredFlags, func(i ignoredFlag) bool { return i.name == f.Name })
	list, isList := f.Value.(pflag.SliceValue)
	switch users := workloadFlags[f.Name]; {
	case idle >= 0:
		t.note("--%s has no effect: %s", f.Name, ignoredFlags[idle].why)
	case users != nil && !slices.Contains(users, t.workload):
		t.note("--%s has no effect: it is for %s", f.Name, strings.Join(users, ", "))
	case f.Name == "nemesis-interval" && len(t.nemesis) == 0:
		t.note("--nemesis-interval has no effect without a fault in --nemesis")
	case f.Name == "latency-dist" && t.settings.Latency == 0:
		t.note("--latency-dist has no effect without --latency")
	case slices.Contains(unrepeated, f.Name), isList && len(trimmed(list.GetSlice())) == 0:
	case f.Name == "node":
		for _, name := range t.node {
			t.typed = append(t.typed, "--node", shellQuote(name))
		}
	case isList:
		t.typed = append(t.typed, "--"+f.Name, shellQuote(strings.Join(trimmed(list.GetSlice()), ",")))
	case f.NoOptDefVal == "":
		t.typed = append(t.typed, "--"+f.Name, shellQuote(f.Value.String()))
	case f.Value.String() == f.NoOptDefVal:
		t.typed = append(t.typed, "--"+f.Name)
	}
}

func (t *testFlags) note(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}

// command returns the command line that repeats the test with one seed.
func (t *testFlags) command(program string, seed uint64) string {
	words := slices.Concat([]string{program, "test", "-w", t.workload}, t.typed,
		[]string{"--seed", strconv.FormatUint(seed, 10)})
	if len(t.run.Args) > 0 {
		words = append(words, "--")
	}
	for _, arg := range t.run.Args {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}
