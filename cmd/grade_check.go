package cmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
)

// checkVersion refuses an assignment that is pinned to another version of lab, unless --any-version is given.
func (m *marker) checkVersion() error {
	if m.assignment.Allows(versionID()) || m.inClass {
		return nil
	}
	mismatch := fmt.Sprintf("%s requires lab %s, and this is lab %s", m.path, m.assignment.LabVersion, versionID())
	if !m.anyVersion {
		return badly("%s\nUse that version, or pass --any-version to grade with this one; the points may differ.", mismatch)
	}
	fmt.Fprintf(m.err, "lab: warning: %s; the points may differ\n", mismatch)
	return nil
}

// warn prints the points that no submission can earn to standard error, and returns the number of these entries. With
// --check it also prints the points that only simulated programs can earn, which do not count.
func (m *marker) warn() (n int) {
	p := &printer{w: m.err, s: screen{width: 80}}
	for _, w := range m.assignment.Warnings(m.lab, grade.Runtimes{
		Simulate: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		Process:  (*process.Cluster)(nil),
	}) {
		entry := fmt.Sprintf("%s %s (%s)", w.ID, w.Name, count(w.Points, "point"))
		switch {
		case !w.ProcessesOnly:
			n++
			p.line(fmt.Sprintf("lab: warning: task %q cannot judge %s", w.Task, entry))
		case m.check:
			p.line(fmt.Sprintf("lab: note: task %q judges %s only in the simulator", w.Task, entry))
		default:
			continue
		}
		p.paragraphs("  cause: ", w.Cause)
		p.paragraphs("  fix:   ", w.Fix)
	}
	if n > 0 && !m.check {
		p.paragraphs("lab: ", "no submission can earn these points; the teacher must correct "+m.path)
	}
	return n
}

// checkAssignment is lab grade --check. It fails if the assignment has warnings, or if the solution misses a point.
func (m *marker) checkAssignment(ctx context.Context, hasSolution bool) error {
	warnings, missed := m.warn(), 0
	summary := count(warnings, "warning") + "; no solution was run (add --submission)"
	if hasSolution {
		m.assignment = m.assignment.Trial()
		g, err := m.mark(ctx, grade.Submission{Paths: m.submission}, nil)
		if ctx.Err() != nil {
			fmt.Fprintln(m.out, "interrupted: the assignment was not checked")
			return verdict{Unknown}
		}
		if err != nil {
			return classed(err)
		}
		if missed, err = printMisses(m.out, m.screen, g); err != nil {
			return err
		}
		summary = count(warnings, "warning") + "; the solution earns every point"
		if missed > 0 {
			summary = count(warnings, "warning") + "; the solution misses points in " + count(missed, "case")
		}
	}
	if warnings+missed > 0 {
		fmt.Fprintf(m.out, "check failed: %s\n", summary)
		return verdict{Failed}
	}
	fmt.Fprintf(m.out, "check passed: %s\n", summary)
	return nil
}

// printMisses prints the points of each task, and the entries that earned less than their points. It returns the number
// of these entries.
func printMisses(w io.Writer, s screen, g *grade.Grade) (missed int, err error) {
	p := &printer{w: w, s: s}
	p.paragraphs("", g.Note)
	for _, t := range g.Tasks {
		t.Earned = slices.DeleteFunc(t.Earned, func(e grade.Earned) bool { return e.Points >= float64(e.Most) })
		missed += len(t.Earned)
		if g.Note == "" { // otherwise nothing ran, and the note says why
			p.text(fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most))
			p.earned(t.Earned)
		}
	}
	return missed, p.err
}
