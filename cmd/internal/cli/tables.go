package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/mdtable"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/nemesis"
)

// A tableKind describes one kind of generated table.
type tableKind struct {
	name, about string
	generate    tableFunc
}

// A tableFunc generates a table. arg is the text after the table's name in the marker: a lab or a command.
type tableFunc func(a *app, arg string) (mdtable.Table, error)

// tables returns the tables that a page can contain.
func tables() []tableKind {
	return []tableKind{
		{"designs", "the labs, and the question that each answers", designTable},
		{"guarantees", "the guarantees of LAB", guaranteeTable(labs.TierGuarantee)},
		{"checks", "the implementation checks of LAB", guaranteeTable(labs.TierImplementation, labs.TierAdvisory)},
		{"promises", "the guarantees and implementation checks of LAB",
			guaranteeTable(labs.TierGuarantee, labs.TierImplementation, labs.TierAdvisory)},
		{"assumptions", "the assumptions of the guarantees and checks of LAB", assumptionTable},
		{"knobs", "the knobs of LAB", knobTable},
		{"bugs", "the known bugs of LAB", bugTable},
		{"settings", "the database settings of LAB", settingTable},
		{"faults", "the faults, with their forms and options", faultTable},
		{"options", "the options of faults, with their values", optionTable},
		{"turns", "the share of each family of situations under --nemesis all", familyTable},
		{"plan", "the fields of a fault in a plan", fieldTable(nemesis.FaultMembers)},
		{"step", "the fields of the step that triggers a fault in a plan", fieldTable(nemesis.StepMembers)},
		{"regression", "the fields of a regression file", fieldTable(regression.Fields)},
		{"runtimes", "the runtimes for --on", runtimeTable},
		{"commands", "the commands", commandTable},
		{"flags", "the flags of COMMAND", flagTable},
		{"statuses", "the exit statuses", statusTable},
		{"formats", "the output formats for --format", formatTable},
		{"checkers", "the checkers that judge guarantees", checkerTable},
		{"models", "the models for lab check --model", modelTable},
	}
}

// generateTable returns the table that a marker names.
func (a *app) generateTable(name, arg string) (mdtable.Table, error) {
	var names []string
	for _, kind := range tables() {
		if kind.name == name {
			return kind.generate(a, arg)
		}
		names = append(names, kind.name)
	}
	return mdtable.Table{}, errors.New(usage.Unknown("table", name, names))
}

func (a *app) tablesCommand() *cobra.Command {
	check := false
	about := `tables regenerates each table that stands between these two lines in a Markdown file:

  <!-- table NAME -->
  <!-- /table -->

It keeps all other text, and any extra columns that were added by hand. If a
table is about a LAB or a COMMAND, write that after NAME. The names are:
`
	for _, t := range tables() {
		about += fmt.Sprintf("\n  %s: %s", t.name, t.about)
	}
	c := &cobra.Command{
		Use:   "tables FILE...",
		Short: "Regenerate the tables of guarantees, bugs, faults and flags in Markdown files",
		Long:  about,
		Example: `  lab tables README.md docs/*.md
  lab tables --check README.md`,
		RunE: func(_ *cobra.Command, files []string) error {
			if len(files) == 0 {
				return usage.Errorf("no files given: name one or more Markdown files")
			}
			var old []string
			for _, path := range files {
				text, err := os.ReadFile(path)
				if err != nil {
					return usage.Errorf("%s: %w", path, usage.Cause(err))
				}
				updated, err := mdtable.Update(string(text), a.generateTable)
				switch {
				case err != nil:
					return usage.Errorf("%s:%w", path, err)
				case updated == string(text):
					continue
				case check:
					old = append(old, path)
				default:
					if err := atomicfile.Replace(path, []byte(updated)); err != nil {
						return usage.Errorf("cannot write %s: %w", path, usage.Cause(err))
					}
					fmt.Fprintln(a.out, "wrote "+path)
				}
			}
			if len(old) > 0 {
				fmt.Fprintf(a.err, "lab: the tables in %s are out of date; run: %s tables %s\n",
					strings.Join(old, ", "), a.name, strings.Join(old, " "))
				return silentExit{Failed}
			}
			return nil
		},
	}
	c.Flags().BoolVar(&check, "check", false, "write nothing; the exit status is 1 if a table is out of date")
	return c
}
