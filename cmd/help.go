package cmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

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

// help prints the help of a command, wrapped to the screen: description, usage, examples, subcommands and flags.
func (a *app) help(c *cobra.Command) {
	p := &printer{w: c.OutOrStdout(), s: a.screen}
	about := c.Long
	if about == "" {
		about = c.Short
	}
	p.prose(about)
	p.line("")
	p.line("Usage:")
	use := c.UseLine()
	if c.HasAvailableSubCommands() && !c.Runnable() || c == c.Root() {
		use = c.CommandPath() + " COMMAND [flags]"
	}
	p.pasted(use)
	if examples := a.examples(c.Example); len(examples) > 0 {
		p.line("")
		p.line("Examples:")
		for _, line := range examples {
			p.pasted(line)
		}
	}
	var rows []entry
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			rows = append(rows, entry{"  " + sub.Name(), sub.Short})
		}
	}
	if len(rows) > 0 {
		p.line("")
		p.line("Commands:")
		p.entries(rows)
	}
	rows = nil
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		takes, about := pflag.UnquoteUsage(f)
		name := "  --" + f.Name
		if f.Shorthand != "" {
			name = "  -" + f.Shorthand + ", --" + f.Name
		}
		if standard := standardOf(f); standard != "" {
			about += " (default " + standard + ")"
		}
		rows = append(rows, entry{strings.TrimRight(name+" "+takes, " "), about})
	})
	if len(rows) > 0 {
		p.line("")
		p.line("Flags:")
		p.entries(rows)
	}
	if c.HasAvailableSubCommands() {
		p.line("")
		p.text(fmt.Sprintf("Use %s COMMAND --help for details of a command.", c.CommandPath()))
	}
}

// standardOf returns the default of a flag for help texts, or "" if the default is a zero value.
func standardOf(f *pflag.Flag) string {
	switch text := strings.Trim(f.DefValue, "[]"); text {
	case "false", "0", "0s":
		return ""
	case "1m0s":
		return "1m"
	default:
		return text
	}
}

// prose prints wrapped paragraphs. An indented line is not joined with its neighbours.
func (p *printer) prose(text string) {
	paragraph := ""
	end := func() {
		if paragraph != "" {
			for _, l := range wrap(paragraph, p.s.width) {
				p.line(l)
			}
		}
		paragraph = ""
	}
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		inner := strings.TrimLeft(line, " \t")
		switch {
		case inner == "":
			end()
			p.line("")
		case inner != line:
			end()
			for i, l := range wrap(inner, p.s.width-4) {
				if i > 0 {
					l = "  " + l
				}
				p.line("  " + l)
			}
		default:
			paragraph += line + " "
		}
	}
	end()
}

// pasted prints a command that can be pasted into a shell, however narrow the screen is.
func (p *printer) pasted(text string) {
	line, room := "  ", p.s.width
	for _, word := range strings.Fields(text) {
		if len(line) > 4 && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > room-2 {
			p.line(line + ` \`)
			line = "    "
		}
		if strings.TrimSpace(line) != "" {
			line += " "
		}
		line += word
	}
	p.line(line)
}

// examples returns a command's examples with the names of this program's labs filled in. LAB is the first lab with built-in
// nodes, BUG is one of its known bugs, PROGRAMS is a lab for external programs, and SERVER is a lab of an installed server. An
// example is omitted if the program has no value for one of its placeholders.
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
