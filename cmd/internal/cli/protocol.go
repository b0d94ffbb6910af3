package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
)

func (a *app) protocolCommand() *cobra.Command {
	stage, schema := 0, false
	c := &cobra.Command{
		Use:   "protocol LAB",
		Short: "Print the messages that a node of your own must serve",
		Long: `protocol prints the reference of a lab's client protocol in Markdown: every request and reply
with an example, every field with its type, and every error code. The reference and the schema
are generated from the types by which lab checks the replies of your nodes.`,
		Example: `  lab protocol queue
  lab protocol queue --schema`,
		ValidArgsFunction: cobra.FixedCompletions(a.labNames(), cobra.ShellCompDirectiveNoFileComp),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("lab protocol takes the name of one lab (lab list names them)")
			}
			lab, err := a.labForStage(args[0], stage)
			if err != nil {
				return err
			}
			if lab, err = chosenStage(c, lab, stage); err != nil {
				return err
			}
			switch {
			case len(lab.Protocol) == 0:
				return usage.Errorf("lab %s declares no protocol for external nodes (lab list %[1]s describes the lab)",
					lab.Name)
			case schema:
				_, err = a.out.Write(lab.ProtocolSchema())
			default:
				_, err = fmt.Fprintf(a.out, "# Protocol of %s\n\n%s", lab.Name, lab.ProtocolReference())
			}
			return err
		},
	}
	stageFlag(c, &stage)
	c.Flags().BoolVar(&schema, "schema", false, "print the JSON Schema of the message bodies instead")
	return c
}
