package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
)

func (a *app) testCommand() *cobra.Command {
	var t testFlags
	c := &cobra.Command{
		Use:   "test -w WORKLOAD --bin PROGRAM [ARGUMENT...]",
		Short: "Test a node with the flags and defaults of maelstrom test",
		Long: `test accepts the command line of maelstrom test, with the same defaults. It starts the program
once for each node, sends the workload's requests, and makes Maelstrom's checks. Stricter checks
are advisory. Arguments that are not flags go to the program.

A program that is WebAssembly, or was made by lab build, runs in the simulator. Each test leaves
a run folder for lab report, check, replay and shrink. lab run has more faults.

The exit status is 0 for a valid test, 1 for an invalid one, and 2 if the result is unknown.`,
		Example: `  lab test -w echo --bin ./node --node-count 1 --time-limit 10
  lab test -w broadcast --bin ./node --node-count 25 --rate 100 --latency 100
  lab test -w lin-kv --bin ./node --concurrency 2n --nemesis partition`,
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			lab, f, err := t.parse(a, c, args)
			if err != nil {
				return err
			}
			for _, note := range t.notes {
				for _, line := range terminal.Wrap("lab: note: "+note, a.screen.Width) {
					fmt.Fprintln(a.err, line)
				}
			}
			for i := range t.count {
				if i > 0 && len(f.output.Formats) == 0 && !f.output.Quiet { // separate the full text results
					fmt.Fprintln(a.out)
				}
				if err := a.doRun(c, lab, f); err != nil {
					return err
				}
				f.Seed++
			}
			return nil
		},
	}
	t.flags(a, c)
	return c
}

// workloads returns the names of the labs that lab test can run.
func (a *app) workloads() (names []string) {
	for _, l := range a.labs {
		if l.Internal.WithVariant != nil {
			names = append(names, l.Name)
		}
	}
	return names
}

// testVariant returns the variant of a lab for the settings of lab test, which are encoded as JSON.
func testVariant(lab labs.Lab, settings any) (labs.Lab, error) {
	variant, err := json.Marshal(settings)
	if err == nil {
		lab, err = lab.Varied(variant)
	}
	if err != nil {
		return lab, usage.Errorf("%w", err)
	}
	return lab, nil
}

// complete adds the faults and the logging to the options of one test. Logs go to w.
func (t *testFlags) complete(ctx context.Context, lab labs.Lab, o *labs.Options, w io.Writer) error {
	if len(t.nemesis) > 0 {
		topology, err := lab.Topology(o.Nodes)
		if err != nil {
			return err
		}
		o.Plan = flipFlop(lab.Ground(topology), t.nemesis, o.Seed, time.Duration(t.interval*float64(time.Second)), o.Time)
	}
	subject := o.Subject
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) { return subject.Start(ctx, t.log.attach(spec, w)) }
	return nil
}
