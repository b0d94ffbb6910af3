package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/output"
)

// outputFlags adds --format and --quiet to a command.
func outputFlags(c *cobra.Command, o *output.Writer) {
	names := output.Names()
	c.Flags().StringArrayVar(&o.Formats, "format", nil, "how results are printed: "+strings.Join(names, ", ")+
		"; `FORMAT=FILE` writes a file; may be given more than once")
	c.Flags().BoolVar(&o.Quiet, "quiet", false, "print no progress, and the result in one line")
	c.RegisterFlagCompletionFunc("format",
		cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace))
}

// verboseOutputFlags is like outputFlags, and also adds --verbose.
func verboseOutputFlags(c *cobra.Command, o *output.Writer) {
	outputFlags(c, o)
	c.Flags().BoolVar(&o.Verbose, "verbose", false, "print every check with its whole reason, and all other details")
}
