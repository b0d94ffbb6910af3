package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

// program returns this program's name for help texts: "lab", or the name of a module's own binary.
func (a *app) program() string {
	name := strings.TrimSuffix(filepath.Base(a.name), ".exe")
	if name == "" || name == "." {
		return "lab"
	}
	return name
}

// help prints the answer to --help: the short help of a command that has one, and otherwise the full help.
func (a *app) help(c *cobra.Command) {
	switch {
	case !c.HasParent():
		a.shortRootHelp(c)
	case commandName(c) == "run":
		a.shortRunHelp(c)
	default:
		a.fullHelp(c)
	}
}

// shortRootHelp prints the program's description, its examples and the common commands.
func (a *app) shortRootHelp(root *cobra.Command) {
	p := a.startHelp(root, root.Long, root.Example)
	sections := arrange(root.Commands(), (*cobra.Command).Name, []group{commonCommands})
	printSections(p, "", sections[:1], commandEntry)
	p.Line("")
	p.Text(fullHelpLine(root) + " lists all commands.")
	p.Text(root.Name() + " help COMMAND describes a command and its flags.")
}

// shortRunHelp prints the first paragraph of the description of lab run, its common flags and a few examples.
func (a *app) shortRunHelp(run *cobra.Command) {
	about, _, _ := strings.Cut(run.Long, "\n\n")
	p := a.startHelp(run, about, commonRunExamples)
	printSections(p, "Common flags", []section[commonFlag]{{items: commonRunFlags}}, func(f commonFlag) terminal.Entry {
		brief := *run.Flags().Lookup(f.name)
		brief.Usage = f.usage
		return flagEntry(&brief)
	})
	p.Line("")
	p.Text(fullHelpLine(run) + " lists all flags, and says how to test your own system.")
}

// fullHelp prints the description, usage, examples, subcommands and flags of a command.
func (a *app) fullHelp(c *cobra.Command) {
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	p := a.startHelp(c, cmp.Or(c.Long, c.Short), c.Example)
	printSections(p, "Commands", commandSections(c), commandEntry)
	printSections(p, "Flags", flagSections(c), flagEntry)
	if c.HasAvailableSubCommands() {
		p.Line("")
		p.Text(fmt.Sprintf("Use %s COMMAND for details of a command.", helpLine(c)))
	}
}

// startHelp prints a description, the usage of c and examples. It returns the printer for the rest of the help.
func (a *app) startHelp(c *cobra.Command, about, examples string) *terminal.Printer {
	p := terminal.NewPrinter(c.OutOrStdout(), a.screen)
	p.Prose(about)
	p.Line("")
	p.Line("Usage:")
	use := c.UseLine()
	if c.HasAvailableSubCommands() && !c.Runnable() || c == c.Root() {
		use = c.CommandPath() + " COMMAND [flags]"
	}
	p.Command(use)
	if lines := a.examples(examples); len(lines) > 0 {
		p.Line("")
		p.Line("Examples:")
		for _, line := range lines {
			p.Command(line)
		}
	}
	return p
}

// helpLine returns the call of lab help that names c, such as "lab help go test".
func helpLine(c *cobra.Command) string {
	program := c.Root().Name()
	return program + " help" + strings.TrimPrefix(c.CommandPath(), program)
}

// fullHelpLine returns the command that prints the full help of c.
func fullHelpLine(c *cobra.Command) string {
	if !c.HasParent() {
		return helpLine(c) + " " + allTopic
	}
	return helpLine(c)
}

// printSections prints each section under its title, or under heading if it has none. The descriptions of all sections
// start in the same column.
func printSections[T any](p *terminal.Printer, heading string, sections []section[T], entryOf func(T) terminal.Entry) {
	width := 0
	for _, s := range sections {
		for _, item := range s.items {
			width = max(width, utf8.RuneCountInString(entryOf(item).Name))
		}
	}
	for _, s := range sections {
		var rows []terminal.Entry
		for _, item := range s.items {
			rows = append(rows, entryOf(item))
		}
		p.Line("")
		p.Line(cmp.Or(s.title, heading) + ":")
		p.AlignedEntries(rows, width)
	}
}

func commandEntry(c *cobra.Command) terminal.Entry {
	return terminal.Entry{Name: "  " + c.Name(), About: c.Short}
}

func flagEntry(f *pflag.Flag) terminal.Entry {
	takes, about := pflag.UnquoteUsage(f)
	name := "  --" + f.Name
	if f.Shorthand != "" {
		name = "  -" + f.Shorthand + ", --" + f.Name
	}
	if standard := defaultOf(f); standard != "" {
		about += " (default " + standard + ")"
	}
	return terminal.Entry{Name: strings.TrimRight(name+" "+takes, " "), About: about}
}

// defaultOf returns the default of a flag for help texts, or "" if the default is a zero value.
func defaultOf(f *pflag.Flag) string {
	switch text := strings.Trim(f.DefValue, "[]"); text {
	case "false", "0", "0s":
		return ""
	case "1m0s":
		return "1m"
	default:
		return text
	}
}

// examples returns a command's examples with the names of this program's labs filled in. LAB is the first lab with
// built-in nodes, BUG is one of its known bugs, PROGRAMS is a lab for external programs, and SERVER is a lab of an
// installed server. An example is omitted if the program has no value for one of its placeholders.
func (a *app) examples(text string) (lines []string) {
	names := map[string]string{"LAB": "", "BUG": "", "PROGRAMS": "", "SERVER": ""}
	for _, l := range a.labs {
		switch {
		case l.System.Server != nil:
			names["SERVER"] = cmp.Or(names["SERVER"], l.Name)
		case l.System.New == nil:
			if names["PROGRAMS"] == "" || l.Name == "lin-kv" {
				names["PROGRAMS"] = l.Name
			}
		case names["LAB"] == "":
			names["LAB"] = l.Name
			names["BUG"] = firstBug(l)
		}
	}
	for _, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		missing := line == ""
		for what, name := range names {
			missing = missing || strings.Contains(line, what) && name == ""
			line = strings.ReplaceAll(line, what, name)
		}
		if !missing {
			lines = append(lines, strings.TrimSpace(strings.Replace(" "+line+" ", " lab ", " "+a.program()+" ", 1)))
		}
	}
	return lines
}

func firstBug(l labs.Lab) string {
	for _, b := range l.System.Bugs {
		if b.Nemesis == "" && b.Seeds <= 1 {
			return b.Name
		}
	}
	if len(l.System.Bugs) > 0 {
		return l.System.Bugs[0].Name
	}
	return ""
}
