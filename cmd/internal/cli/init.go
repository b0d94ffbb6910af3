package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/labs/compose"
	"faultlab/labs/examples"
)

func (a *app) initCommand() *cobra.Command {
	var o compose.InitOptions
	c := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Write a compose file and a client for testing your own system",
		Long: `init writes a compose file, a client for you to complete, and the client's helper
file. It never changes an existing file. If the folder has a compose file, lab's
settings go into an override file, or are printed for you to add.`,
		Example: `  lab init --workload lin-kv --client python
  lab init demo --example postgres-replica`,
		Args: atMost(1, "one folder"),
		RunE: func(c *cobra.Command, args []string) error {
			dir := "."
			if len(args) > 0 {
				dir = args[0]
			}
			if c.Flags().Changed("example") && strings.TrimSpace(o.Example) == "" {
				return usage.Errorf("--example is empty: use one of %s", strings.Join(examples.Names(), ", "))
			}
			result, err := compose.Init(dir, o)
			if err != nil {
				return usage.Errorf("%w", err)
			}
			_, err = fmt.Fprint(a.out, a.initText(dir, o.Example, result))
			return err
		},
	}
	c.Flags().StringVar(&o.Workload, "workload", "",
		"the operations of the client: a `NAME` such as set, bank or queue, or a .star file (default lin-kv)")
	c.Flags().StringVar(&o.Client, "client", "",
		"the `LANGUAGE` of the client: python or go (default python; go if init writes the compose file for a Go server)")
	c.Flags().StringVar(&o.Example, "example", "", "copy the example `NAME`: "+strings.Join(examples.Names(), ", "))
	return c
}

// initText says what lab init has written and what to do next.
func (a *app) initText(dir, example string, result compose.InitResult) string {
	in := func(name string) string { return shellQuote(filepath.Join(dir, filepath.FromSlash(name))) }
	var b strings.Builder
	for _, name := range result.Written {
		fmt.Fprintf(&b, "wrote %s\n", in(name))
	}
	if len(result.Written) == 0 {
		b.WriteString("All files exist already.\n")
	}
	if result.Settings != "" {
		fmt.Fprintf(&b, "\n%s was not changed. It needs these settings:\n\n%s", in(result.Compose), result.Settings)
	}
	if example == "" {
		b.WriteString("\nIf a majority of your nodes must keep serving when the others fail, list the\n" +
			"nodes in x-lab.quorums. lab then checks their failover.\n")
		b.WriteString("\nIf your services call an API or a database, list it in x-lab.dependencies.\n" +
			"In the simulator, it then answers with HTTP errors, or not at all.\n")
	}
	var edit []string
	for _, name := range result.Edit {
		edit = append(edit, in(name))
	}
	if len(edit) > 0 {
		fmt.Fprintf(&b, "\nComplete %s. Then run:\n", strings.Join(edit, " and "))
	} else {
		b.WriteString("\nRun:\n")
	}
	if examples.Files(strings.ToLower(strings.TrimSpace(example)))["build.sh"] != nil {
		fmt.Fprintf(&b, "  sh %s\n", in("build.sh"))
	}
	fmt.Fprintf(&b, "  %s run %s\n", a.name, in(result.Compose))
	if example == "" && !slices.Contains(result.Written, result.Compose) {
		b.WriteString("Add --on sim to run the same services in the deterministic simulator.\n")
	}
	return b.String()
}
