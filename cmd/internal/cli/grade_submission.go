package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/tools/report"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

// gradeOne grades one submission. scored is a [grade.Grader.Scored]. If ctx ends or a budget runs out, gradeOne returns an
// error, because neither may decide points.
func (m *grader) gradeOne(ctx context.Context, s grade.Submission, scored func(grade.Result) error) (*grade.Grade, error) {
	limited, cancel := context.WithTimeout(ctx, m.assignment.Budget)
	defer cancel()
	g, err := m.buildAndRun(limited, s, scored)
	switch {
	case ctx.Err() != nil:
		return nil, &statusError{Unknown, errors.New("interrupted, so there is no grade; run the command again")}
	case limited.Err() != nil, errors.Is(err, context.DeadlineExceeded):
		return nil, &statusError{Cannot, fmt.Errorf("the budget of real time ran out, so there is no grade; "+
			"try again on an idle machine, or raise budget in %s", m.path)}
	case errors.Is(err, grade.ErrReview):
		var text strings.Builder
		terminal.NewPrinter(&text, terminal.Screen{Width: 78}).Prefixed("", err.Error()) // --all indents it
		return nil, usage.Errorf("%s", &text)
	}
	return g, err
}

// buildAndRun is gradeOne without the budget.
func (m *grader) buildAndRun(ctx context.Context, s grade.Submission, scored func(grade.Result) error) (*grade.Grade, error) {
	bar := m.bar(m.quiet)
	defer bar.Clear()
	g := &grade.Grader{
		Assignment: m.assignment, Lab: m.lab, Student: s.Student, Key: m.secret, Scored: scored, Draw: report.Picture,
		Version: versionID(),
		Tick: func(task string, done, all int) {
			bar.Show(func() string { return fmt.Sprintf("%s: %d of %d runs", task, done, all) })
		},
	}
	work, err := os.MkdirTemp("", "lab-grade-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	box := filepath.Join(work, "submission")
	if err := errors.Join(os.Chmod(work, 0o711), os.Mkdir(box, 0o700)); err != nil {
		return nil, err
	}
	root, why, err := m.assignment.Unpack(s, box)
	if errors.Is(err, grade.ErrReview) {
		return nil, err
	}
	if err != nil {
		return nil, usage.Errorf("cannot read the submission: %w", err)
	}
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	review := m.assignment.Reviewer(box, root)
	result, err := m.gradeFolder(ctx, g, box, root)
	if err != nil || m.check {
		return result, err
	}
	return result, cmp.Or(m.checkDeductions(result), review(result))
}

// gradeFolder grades the code in the directory root, which is inside the temporary directory box.
func (m *grader) gradeFolder(ctx context.Context, g *grade.Grader, box, root string) (*grade.Grade, error) {
	if m.assignment.Hunt != nil {
		g.Typed = func(labs.Options, int) string { return "" }
		return m.hunt(ctx, g, root)
	}
	b, why := m.assignment.Choose(root)
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	b, module := b.Within(box, root)
	added := optionalKit(b, root)
	ignored, err := b.Assemble(root)
	if err != nil {
		return nil, fmt.Errorf("add the kit to the submission: %w", err)
	}
	downloads := isRegularFile(filepath.Join(module, "go.sum")) && !isRegularFile(filepath.Join(module, "vendor", "modules.txt"))
	if downloads && m.trust && b.Modules == nil {
		ignored += "\nwithout --trust, a build downloads no modules: hand in the result of go mod vendor"
	}
	substituted := ""
	if downloads {
		substituted, err = useAllowedVersions(b, module, root)
		if err != nil {
			return nil, err
		}
		ignored += substituted
	}
	resembles := ""
	annotate := func(result *grade.Grade) *grade.Grade {
		result.Resembles = resembles
		result.Notice = strings.TrimSpace(result.Notice + "\n" + strings.TrimSpace(ignored))
		return result
	}
	if !m.check {
		resembles = grading.Resemblance(m.assignment, os.DirFS(filepath.Dir(m.path)), os.DirFS(module))
	}
	defer setEnv("PATH", os.Getenv("PATH"))() // the sandbox narrows PATH
	p, why, err := m.build(ctx, b, box, module, root, added...)
	if err != nil {
		return nil, err
	}
	if why != "" && substituted != "" {
		return nil, fmt.Errorf("%w%s\n%s", grade.ErrReview, substituted, why)
	}
	if why != "" {
		return annotate(g.Nothing("nothing was graded: " + why)), nil
	}
	keeper := m.newRunKeeper(b, root)
	defer keeper.markAsOwn() // after the user's cache is back, which has the marks
	g.Explain = keeper.explain
	if m.store != "" {
		g.Keep = keeper.keep
		if err := keeper.writeIndex(); err != nil {
			return nil, usage.Errorf("--store %s: %w", m.store, usage.Cause(err))
		}
	}
	g.Folder, g.Typed = root, func(o labs.Options, seeds int) string { return m.repeatCommand(b, o, seeds) }
	// Programs are compiled again for this machine. No other submission can use the result, so the cache is temporary.
	defer setEnv("XDG_CACHE_HOME", filepath.Join(filepath.Dir(box), "cache"))()
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the output of third-party nodes may be large
	result, err := g.Grade(ctx, p)
	if err != nil {
		return nil, err
	}
	return annotate(result), nil
}

// setEnv sets an environment variable, and returns a function that restores it.
func setEnv(name, value string) func() {
	old, had := os.LookupEnv(name)
	os.Setenv(name, value)
	return func() {
		if os.Unsetenv(name); had {
			os.Setenv(name, old)
		}
	}
}

// repeatCommand returns the command with which a student builds the program and reproduces a run, in the folder of the
// submission.
func (m *grader) repeatCommand(b *grade.Build, o labs.Options, seeds int) string {
	a := *m.app
	a.name = a.program()
	f := runFlags{Spec: runspec.Of(m.lab, o)}
	f.Bin, f.Args = b.Program[0], b.Program[1:]
	f.Seeds = seeds
	if len(o.Check) > 0 && !hasImplementationChecks(m.lab, o) { // the default selects the same
		f.Check = nil
	}
	if len(o.Plan) > 0 {
		f.Plan = grade.PlanFile
	} else if o.Plan != nil {
		f.Nemesis = []string{"none"}
	}
	if len(b.Run) == 0 {
		return a.commandOf(m.lab, f)
	}
	build := slices.Clone(b.Run)
	if isLab(build) {
		build[0] = a.name
	}
	if len(b.Env) > 0 {
		build = slices.Concat([]string{"env"}, slices.Sorted(slices.Values(envOf(b))), build)
	}
	return shellWords(build) + " && " + a.commandOf(m.lab, f)
}

// hunt reads a student's plan and requests from root, and grades them by the bugs that they catch.
func (m *grader) hunt(ctx context.Context, g *grade.Grader, root string) (*grade.Grade, error) {
	var plan nemesis.Schedule
	var requests []history.Op
	found := false
	for _, name := range []string{"plan.yaml", "plan.yml", "plan.json"} {
		file, err := os.Open(filepath.Join(root, name))
		if err != nil {
			continue
		}
		plan, err = nemesis.ReadPlan(file)
		file.Close()
		if err != nil {
			why := strings.ReplaceAll(err.Error(), root+string(filepath.Separator), "")
			return g.Nothing("nothing was graded: " + why), nil
		}
		found = true
		break
	}
	if file, err := os.Open(filepath.Join(root, "requests.jsonl")); err == nil && m.assignment.Hunt.Requests > 0 {
		defer file.Close()
		codec, err := wire.New(append(slices.Clip(m.lab.System.Bodies), wire.Error{})...)
		if err != nil {
			return nil, err
		}
		if requests, err = history.ReadOps(file, codec); err != nil {
			return g.Nothing("nothing was graded: requests.jsonl: " + err.Error()), nil
		}
		found = true
	}
	if !found {
		return g.Nothing("nothing was graded: there is no plan.yaml"), nil
	}
	return g.Catch(ctx, grade.Program{On: "sim", Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	}}, plan, requests)
}
