package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A group is a heading of the help and of the manual's tables, with the commands or flags that are listed under it.
type group struct {
	title string
	names string // separated by spaces, in the order in which they are listed
}

// commandGroups groups the commands by task.
var commandGroups = []group{
	{"Test a system", "run test go list"},
	{"Prepare your own system", "init build image protocol"},
	{"Investigate a run", "explain inspect shrink replay check report serve export"},
	{"Test in CI and on many machines", "regress summary worker nats"},
	{"Operate a cluster by hand", "up fault heal status down audit"},
	{"Teach a course", "course grade"},
	{"Develop a design", "node scale tables"},
	{"Set up this machine", "doctor completion version"},
}

// commonCommands lists the commands in the short help of the program.
var commonCommands = group{"Common commands", "run list explain shrink regress up serve init check grade"}

// flagGroups groups the flags by subject, for each command that has many flags.
var flagGroups = map[string][]group{
	"run": {
		{"System under test", "on bin image nodes set knobs bug stage"},
		{"Compose files", "workload timeout profile allow-host-access"},
		{"Load", "time clients rate"},
		{"Faults", "nemesis plan print-plan actions long calm disk-model beyond"},
		{"Checks", "check consistency availability porcupine-all known"},
		{"Seeds", "seed seeds for jobs fail-fast keep"},
		{"Several machines", "part workers nats-ca nats-cert nats-key nats-creds"},
		{"Output", "store format quiet verbose"},
	},
	"test": {
		{"Nodes", "bin on node-count nodes node nodes-file"},
		{"Load", "workload time-limit rate concurrency topology key-count max-txn-length max-writes-per-key"},
		{"Network and faults", "latency latency-dist nemesis nemesis-interval"},
		{"Checks", "availability consistency-models"},
		{"Seeds", "seed test-count"},
		{"Output", "log-stderr log-net-send log-net-recv store format quiet verbose"},
	},
	"go test": {
		{"Seeds", "seed seeds for jobs"},
		{"Simulated machine", "env date machine latency starve"},
		{"Goroutines", "schedule leaks switches"},
		{"Regressions", "save known"},
		{"Output", "store format quiet"},
	},
	"check": {
		{"Saved runs", "check store"},
		{"History files", "model initial merge order null-read failed-cas negative-balances"},
		{"Transactions", "consistency anomalies linearizable-keys sequential-keys wfr-keys"},
		{"Search limits", "budget time-limit memory-limit porcupine-all"},
		{"Output", "pictures format quiet verbose"},
	},
	"explain": {
		{"Analysis", "check budget no-shrink certainty jobs"},
		{"System under test", "allow-host-access trust"},
		{"Output", "store json quiet verbose"},
	},
	"shrink": {
		{"Shrinking", "check attempts jobs"},
		{"Saving a regression", "save budget"},
		{"System under test", "allow-host-access trust"},
		{"Output", "store format quiet verbose"},
	},
	"replay": {
		{"System under test", "on set allow-host-access trust"},
		{"Checks", "check exact"},
		{"Debugging", "stop-at trace node"},
		{"Output", "store format quiet verbose"},
	},
	"regress": {
		{"System under test", "on bin bug set allow-host-access"},
		{"Running", "check bisect jobs"},
		{"Updating the files", "measure budget note"},
		{"Output", "store format quiet"},
	},
	"worker": {
		{"System under test", "on bin"},
		{"Compose files", "set workload timeout profile allow-host-access"},
		{"Connection", "name nats-ca nats-cert nats-key nats-creds"},
		{"Output", "store quiet"},
	},
	"up": {
		{"Designs and saved runs", "on port bug bin stage nodes at"},
		{"System under test", "set profile allow-host-access"},
		{"Load", "workload rate timeout seed"},
		{"Faults", "allow beyond"},
		{"Output", "listen store format quiet verbose"},
	},
	"grade": {
		{"Submissions", "submission all part jobs trust"},
		{"Seeds", "public key student"},
		{"Assignment", "check mutants warm any-version"},
		{"Output", "to store format quiet"},
	},
}

// A commonFlag is a flag that most users need, with a description that fits on one line.
type commonFlag struct{ name, usage string }

// commonRunFlags lists the flags in the short help of lab run.
var commonRunFlags = []commonFlag{
	{"nemesis", "`faults` such as partition,kill; or all, or none"},
	{"plan", "inject the faults in this `file` instead of random ones"},
	{"time", "length of the fault phase"},
	{"seed", "the `seed` of all random choices"},
	{"seeds", "run `N` consecutive seeds"},
	{"for", "run new seeds for this `time`"},
	{"on", "the `runtime` for the nodes: sim, process or docker"},
	{"bug", "enable the known bug with this `name` (see lab list bugs)"},
	{"bin", "run the program at this `path` as each node"},
	{"set", "settings of the system under test, as `NAME=VALUE` pairs"},
	{"verbose", "print the reason for every verdict"},
}

// commonRunExamples are the examples in the short help of lab run.
const commonRunExamples = `  lab run LAB --nemesis partition
  lab run LAB --bug BUG --seeds 20
  lab run compose.yaml --nemesis partition,kill`

// otherTitle is the heading of the commands or flags that no group names.
const otherTitle = "Other"

// A section holds the commands or flags of one group. The title is "" if the list is not grouped.
type section[T any] struct {
	title string
	items []T
}

// commandSections returns the visible subcommands of c. Only those of the root command are grouped.
func commandSections(c *cobra.Command) []section[*cobra.Command] {
	var visible []*cobra.Command
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			visible = append(visible, sub)
		}
	}
	var groups []group
	if !c.HasParent() {
		groups = commandGroups
	}
	return arrange(visible, (*cobra.Command).Name, groups)
}

// flagSections returns the visible flags of c.
func flagSections(c *cobra.Command) []section[*pflag.Flag] {
	var visible []*pflag.Flag
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			visible = append(visible, f)
		}
	})
	return arrange(visible, func(f *pflag.Flag) string { return f.Name }, flagGroups[commandName(c)])
}

// commandName returns the words that select a command, such as "go test".
func commandName(c *cobra.Command) string {
	return strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
}

// arrange returns one section for each group, and a last section with the items that no group names. It omits empty
// sections.
func arrange[T any](items []T, nameOf func(T) string, groups []group) []section[T] {
	var sections []section[T]
	rest := section[T]{items: slices.Clone(items)}
	for _, g := range groups {
		s := section[T]{title: g.title}
		for name := range strings.FieldsSeq(g.names) {
			if i := slices.IndexFunc(rest.items, func(item T) bool { return nameOf(item) == name }); i >= 0 {
				s.items = append(s.items, rest.items[i])
				rest.items = slices.Delete(rest.items, i, i+1)
			}
		}
		sections = append(sections, s)
		rest.title = otherTitle
	}
	return slices.DeleteFunc(append(sections, rest), func(s section[T]) bool { return len(s.items) == 0 })
}
