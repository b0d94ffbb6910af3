package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs/grade"
)

// mutantsKey is the key, and the name of the student, with which mutants are graded. It also selects the sample.
const mutantsKey = "lab-grade-mutants"

// The results of [grader.requireFullPoints] that are not failures of the grader.
var (
	errLostPoints = errors.New("it loses points")
	errNotBuilt   = errors.New("it does not build")
)

// checkStrength checks the assignment, and then lists the mutants of the solution that keep full points.
func (m *grader) checkStrength(ctx context.Context, asJSON bool) error {
	work, err := os.MkdirTemp("", "lab-mutants-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	root, code, err := m.loadSolution(ctx, work)
	if ctx.Err() != nil {
		return errInterrupted()
	}
	if err != nil {
		return usage.Errorf("--mutants: %w", err)
	}
	trial := *m
	if asJSON {
		trial.app = new(*m.app)
		trial.out = m.err
	}
	if err := trial.checkAssignment(ctx, true); err != nil {
		return err
	}
	s, err := m.gradeMutants(ctx, root, code)
	if err != nil {
		return withStatus(err)
	}
	s.Interrupted = ctx.Err() != nil
	if err := s.Print(m.out, m.screen, asJSON); err != nil || !s.Interrupted {
		return err
	}
	return silentExit{Unknown}
}

// loadSolution assembles the solution in root, which is inside work, and finds its mutation sites outside the kit.
func (m *grader) loadSolution(ctx context.Context, work string) (root string, code *mutation.Code, err error) {
	root, why, err := m.assignment.Unpack(grade.Submission{Paths: m.submission}, work)
	if err != nil {
		return "", nil, err
	}
	var b *grade.Build
	if why == "" && m.assignment.Hunt == nil {
		b, why = m.assignment.Choose(root)
	}
	if why != "" {
		return "", nil, errors.New(why)
	}
	var sources, added []string
	if b != nil && len(b.Run) > 0 {
		b, _ = b.Within(work, root)
		added = optionalKit(b, root)
		if _, err := b.Assemble(root); err != nil {
			return "", nil, err
		}
		sources, _ = fs.Glob(os.DirFS(root), "*.go")
		if isRegularFile(filepath.Join(root, "go.mod")) {
			sources = []string{"..."}
		}
	}
	if len(sources) == 0 {
		return "", nil, errors.New("only Go can be mutated, and this solution is not built from Go source")
	}
	env := append(envOf(b), "CGO_ENABLED=0", "GOTMPDIR="+work) // an interrupted go command leaves its files behind
	code, err = mutation.Load(ctx, root, sources, env...)
	if err != nil && len(added) > 0 { // as in retryWithout
		for _, name := range added {
			os.Remove(filepath.Join(root, name))
		}
		sources = slices.DeleteFunc(sources, func(name string) bool { return slices.Contains(added, name) })
		if alone, failure := mutation.Load(ctx, root, sources, env...); failure == nil {
			code, err = alone, nil
		}
	}
	if err != nil {
		return "", nil, fmt.Errorf("compile the solution: %w", err)
	}
	code.Sites = slices.DeleteFunc(code.Sites, func(p *mutation.Site) bool { return slices.Contains(b.Kit, p.File.Name) })
	if len(code.Sites) == 0 {
		return "", nil, errors.New("the solution has no code to mutate outside the files of the kit")
	}
	return root, code, nil
}

// gradeMutants grades a sample of mutants, until ctx ends. They get the runs of a real grade, because the additional runs
// of [grade.Assignment.Trial] would overstate the assignment's strength.
func (m *grader) gradeMutants(ctx context.Context, root string, code *mutation.Code) (*grading.Strength, error) {
	bar := m.bar(m.quiet)
	if bar == nil && !m.quiet {
		bar = terminal.NewLog(m.err)
	}
	defer bar.Clear()
	m.quiet = true
	m.secret = []byte(mutantsKey)
	m.assignment.Show.Public, m.assignment.Show.Secret = grade.ShowPoints, grade.ShowPoints // examples cost runs
	bar.Show(func() string { return "grading the solution with the seeds of the mutants" })
	if err := m.requireFullPoints(ctx, root); err != nil && ctx.Err() == nil {
		err = fmt.Errorf("grade the unchanged solution with %s as key and student: %w", mutantsKey, err)
		if errors.Is(err, errLostPoints) {
			err = &statusError{Failed, err}
		}
		return nil, err
	}
	s := &grading.Strength{Format: 1, Assignment: m.assignment.Name, Sites: len(code.Sites), Mutants: []grading.Mutant{}}
	for p := range code.Shuffled(code.Sites, mutantsKey) {
		if len(s.Mutants) == m.mutants || ctx.Err() != nil {
			break
		}
		bar.Show(func() string { return fmt.Sprintf("mutant %d of %d", len(s.Mutants)+1, min(m.mutants, s.Sites)) })
		if err := os.WriteFile(p.File.Path, p.Mutated(), 0o644); err != nil {
			return nil, err
		}
		switch err := m.requireFullPoints(ctx, root); {
		case ctx.Err() != nil, errors.Is(err, errNotBuilt):
		case err == nil:
			s.Add(p, grading.Survived, "")
		case errors.Is(err, errLostPoints):
			s.Add(p, grading.Caught, err.Error())
		default:
			s.Add(p, grading.Ungraded, err.Error())
		}
		if err := os.WriteFile(p.File.Path, p.File.Text, 0o644); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// requireFullPoints returns nil if the submission in root earns every point. It stops after the first task that
// loses points.
func (m *grader) requireFullPoints(ctx context.Context, root string) error {
	ran := false
	firstLoss := func(t grade.Result) error {
		ran = true
		for _, e := range t.Earned {
			if e.Points < float64(e.Most) {
				return fmt.Errorf("%w for %s %s in task %q", errLostPoints, e.ID, e.Name, t.Name)
			}
		}
		return nil
	}
	g, err := m.gradeOne(ctx, grade.Submission{Student: mutantsKey, Paths: []string{root}}, firstLoss)
	if err != nil {
		return err
	}
	if !ran {
		return errNotBuilt
	}
	for _, t := range g.Tasks {
		err = cmp.Or(err, firstLoss(t))
	}
	return err
}
