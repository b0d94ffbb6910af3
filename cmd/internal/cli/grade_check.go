package cli

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// checkVersion refuses an assignment that is pinned to another version of lab, unless --any-version is given.
func (m *grader) checkVersion() error {
	if m.assignment.Allows(versionID()) || m.inClass {
		return nil
	}
	mismatch := fmt.Sprintf("%s requires lab %s, and this is lab %s", m.path, m.assignment.LabVersion, versionID())
	if !m.anyVersion {
		return usage.Errorf("%s\nUse that version, or pass --any-version to grade with this one; "+
			"the points may differ.", mismatch)
	}
	fmt.Fprintf(m.err, "lab: warning: %s; the points may differ\n", mismatch)
	return nil
}

// warn prints warnings to standard error about points that no submission can earn, and returns the number of warnings.
func (m *grader) warn() (n int) {
	p := terminal.NewPrinter(m.err, terminal.Screen{Width: 80})
	for _, w := range m.warnings() {
		n++
		p.Line(fmt.Sprintf("lab: warning: task %q cannot judge %s %s (%s)",
			w.Task, w.ID, w.Name, plural.Count(w.Points, "point")))
		p.Prefixed("  cause: ", w.Cause)
		p.Prefixed("  fix:   ", w.Fix)
	}
	return n
}

func (m *grader) warnings() []grade.Warning {
	simulate := func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	return m.assignment.Warnings(m.lab, grade.Runtimes{Simulate: simulate})
}

// checkDeductions returns an error if a grade lacks points that the assignment lets no submission earn.
func (m *grader) checkDeductions(g *grade.Grade) error {
	warnings := sync.OnceValue(m.warnings)
	for _, t := range g.Tasks {
		for _, e := range t.Earned {
			same := func(w grade.Warning) bool { return w.Task == t.Name && w.ID == e.ID }
			if e.Verdict == history.Undetermined && slices.ContainsFunc(warnings(), same) {
				return usage.Errorf("there is no grade, because task %q cannot judge %s %s; "+
					"the teacher must correct %s, as lab grade --check advises", t.Name, e.ID, e.Name, m.path)
			}
		}
	}
	return nil
}

// doCheck is lab grade --check.
func (m *grader) doCheck(c *cobra.Command) error {
	given := c.Flags().Changed
	if given("mutants") && !(m.check && given("submission") && m.trust) {
		return usage.Errorf("--mutants needs --check, --submission and --trust: it compiles your solution without isolation")
	}
	for _, name := range []string{"all", "format", "key", "public", "store", "student", "warm"} {
		if given(name) && (name != "format" || !given("mutants")) {
			return usage.Errorf("--check cannot be combined with --%s: it gives no grade, and picks its own seeds", name)
		}
	}
	asJSON := slices.Equal(m.formats, []string{"json"})
	switch {
	case !given("mutants"):
		return m.checkAssignment(c.Context(), given("submission"))
	case m.mutants < 1:
		return usage.Errorf("--mutants %d: the number of mutants must be at least 1", m.mutants)
	case given("format") && !asJSON && !slices.Equal(m.formats, []string{"text"}):
		return usage.Errorf("with --mutants, --format must be either text or json")
	}
	return m.checkStrength(c.Context(), asJSON)
}

// checkAssignment fails if the assignment has warnings, or if the solution misses a point.
func (m *grader) checkAssignment(ctx context.Context, hasSolution bool) error {
	warnings, missed := m.warn(), 0
	summary := plural.Count(warnings, "warning") + "; no solution was run (add --submission)"
	if hasSolution {
		m.assignment = m.assignment.Trial()
		g, err := m.gradeOne(ctx, grade.Submission{Paths: m.submission}, nil)
		if ctx.Err() != nil {
			fmt.Fprintln(m.out, "interrupted: the assignment was not checked")
			return silentExit{Unknown}
		}
		if err != nil {
			return withStatus(err)
		}
		if missed, err = grading.PrintMisses(m.out, m.screen, g); err != nil {
			return err
		}
		summary = plural.Count(warnings, "warning") + "; the solution earns every point"
		if missed > 0 {
			summary = plural.Count(warnings, "warning") + "; the solution misses points in " + plural.Count(missed, "case")
		}
	}
	if warnings+missed > 0 {
		fmt.Fprintf(m.out, "check failed: %s\n", summary)
		return silentExit{Failed}
	}
	fmt.Fprintf(m.out, "check passed: %s\n", summary)
	return nil
}
