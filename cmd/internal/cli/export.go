package cli

import (
	"bufio"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
)

// dialects lists the formats of lab export, by their names in --format.
var dialects = []struct {
	name string
	history.Dialect
}{{"edn", history.EDN}, {"jsonl", history.JepsenLine}}

func (a *app) exportCommand() *cobra.Command {
	st := store.Store{}
	var names []string
	for _, d := range dialects {
		names = append(names, d.name)
	}
	var format string
	c := &cobra.Command{
		Use:   "export [RUN]",
		Short: "Print a run's history in Jepsen's format",
		Long: `export prints the history of a run as events for Jepsen's tools: an invocation and a
completion for each operation. RUN is a run folder, or a history file in any format that
lab check reads; the default is the last run.

Each step of a transaction is printed as [f key value]. If the transactions append to lists,
only their list operations are exported.`,
		Example: `  lab export --format edn > history.edn
  lab export store/LAB/20260102T150405Z-7 --format jsonl`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		RunE: func(_ *cobra.Command, args []string) error {
			dialect := history.Dialect("")
			for _, d := range dialects {
				if d.name == format {
					dialect = d.Dialect
				}
			}
			if dialect == "" {
				return usage.Errorf("%s", usage.Unknown("format", format, names))
			}
			if len(args) == 0 {
				dir, err := st.Find(nil)
				if err != nil {
					return err
				}
				args = []string{dir}
			}
			return a.export(args[0], dialect)
		},
	}
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` in which to look for the last run")
	c.Flags().StringVar(&format, "format", "edn", "the output `format`: edn or jsonl")
	c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	return c
}

func (a *app) export(name string, d history.Dialect) error {
	file, err := openHistory(name)
	if err != nil {
		return err
	}
	defer file.Close()
	h, err := history.Collect(history.ReadAny(file))
	if err != nil {
		return historyError(name, err)
	}
	out := bufio.NewWriterSize(a.out, 1<<16)
	err = history.WriteJepsen(out, h.Ops, d, func(op *history.Op) (f string, in, answer history.Value, ok bool) {
		asked := op.In.(history.Jepsen)
		answered, _ := op.Out.(history.Jepsen)
		return asked.F, asked.Value, answered.Value, true
	})
	if err == nil {
		err = out.Flush()
	}
	if err != nil {
		return usage.Errorf("cannot write to standard output: %w", usage.Cause(err))
	}
	return nil
}
