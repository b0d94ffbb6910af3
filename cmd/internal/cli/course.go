package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/labs/course"
)

func (a *app) courseCommand() *cobra.Command {
	minor, _, _ := strings.CutLast(version, ".") // a patch release changes no grade
	o := course.Options{LabVersion: minor}
	c := &cobra.Command{
		Use:   "course new DIR",
		Short: "Create a course with handouts, starter code, solutions and autograders",
		Long: `course new writes a course into a new or empty folder. It has eight assignments, from an echo
server to a replicated store, and four projects in stages: Raft, the multi-master store, the queue
and the settlement ledger. Each assignment and stage has a handout, starters in Go and Python,
a solution, and the file for lab grade. Autograders for Gradescope, Classroom 50 and GitHub
Actions are included. You may change all of it.`,
		Example: `  lab course new distributed-systems
  lab course new distributed-systems --consensus service`,
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) > 0 && args[0] != "new":
				return usage.Errorf("lab course: %s", usage.Unknown("command", args[0], []string{"new"}))
			case len(args) < 2:
				return usage.Errorf("no folder given: use lab course new DIR")
			case len(args) > 2:
				return usage.Errorf("lab course new takes one folder: %q is one argument too many", args[2])
			}
			dir := args[1]
			if o.Consensus = strings.ToLower(strings.TrimSpace(o.Consensus)); !slices.Contains(consensusModes, o.Consensus) {
				return usage.Errorf("--consensus: %s", usage.Unknown("value", o.Consensus, consensusModes))
			}
			if err := o.New(dir); errors.Is(err, course.ErrNotEmpty) {
				return usage.Errorf("%s: %w", dir, err)
			} else if err != nil {
				return usage.Errorf("cannot write a course to %s: %w", dir, usage.Cause(err))
			}
			in := func(name string) string { return shellQuote(filepath.Join(dir, filepath.FromSlash(name))) }
			_, err := fmt.Fprintf(a.out, "Read %s for the contents and how to hand them out.\n"+
				"Try grading a solution: %s grade %s --submission %s --public --trust\n"+
				"Do not give %s or %s to students.\n"+
				"The solutions are public: any student can get them with this command.\n"+
				"README.md says how copies are flagged, and how to vary an assignment.\n",
				in("README.md"), a.name, in("go/1-echo/assignment.yaml"), in("solutions/1-echo"), in("solutions"),
				in("autograders"))
			return err
		},
	}
	c.Flags().StringVar(&o.Consensus, "consensus", course.ConsensusLibrary,
		"`how` students get consensus in the projects: library (Raft in the starter), "+
			"service (a log that lab runs) or none")
	c.RegisterFlagCompletionFunc("consensus", cobra.FixedCompletions(consensusModes, cobra.ShellCompDirectiveNoFileComp))
	return c
}

var consensusModes = []string{course.ConsensusLibrary, course.ConsensusService, course.ConsensusNone}
