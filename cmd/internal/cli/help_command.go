package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
)

// allTopic is the argument of lab help that lists all commands.
const allTopic = "all"

func (a *app) helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [all | COMMAND | FLAG]",
		Short: "List all commands, or describe a command or a flag of lab run",
		Example: `  lab help all
  lab help run
  lab help nemesis`,
		ValidArgsFunction: completeHelpTopics,
		RunE:              func(c *cobra.Command, args []string) error { return a.doHelp(c.Root(), args) },
	}
}

func (a *app) doHelp(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		a.help(root)
		return nil
	}
	topic := args[0]
	if c, _, _ := root.Find(args); c != root || topic == allTopic { // the root command accepts any words
		a.fullHelp(c)
		return nil
	}
	run, _, _ := root.Find([]string{"run"})
	if flag := run.Flags().Lookup(topic); flag != nil {
		p := terminal.NewPrinter(a.out, a.screen)
		p.Line("A flag of " + run.CommandPath() + ":")
		p.Entries([]terminal.Entry{flagEntry(flag)})
		p.Line("")
		p.Text(fullHelpLine(run) + " lists the other flags.")
		return nil
	}
	if slices.Contains(a.labNames(), topic) {
		return usage.Errorf("unknown help topic %q: did you mean %s list %[1]s?", topic, a.program())
	}
	return usage.Errorf("%s", usage.Unknown("help topic", topic, helpTopics(root)))
}

// helpTopics returns the words that can follow the name of c in lab help, without the flags.
func helpTopics(c *cobra.Command) (topics []string) {
	if !c.HasParent() {
		topics = append(topics, allTopic)
	}
	for _, s := range commandSections(c) {
		for _, sub := range s.items {
			topics = append(topics, sub.Name())
		}
	}
	return topics
}

// completeHelpTopics is the shell completion for the arguments of lab help.
func completeHelpTopics(help *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	c, rest, _ := help.Root().Find(args)
	if len(rest) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return withPrefix(helpTopics(c), typed), cobra.ShellCompDirectiveNoFileComp
}

// withPrefix returns the names that start with prefix.
func withPrefix(names []string, prefix string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}
