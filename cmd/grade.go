package cmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/report"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/guest"
	"faultlab/nodes/wire"
)

// keyName is the environment variable that may hold the key of secret seeds. Submissions cannot read it.
const keyName = "LAB_GRADE_KEY"

// gradeFlags are the flags of lab grade.
type gradeFlags struct {
	submission []string
	all        string
	to         string
	jobs       int
	student    string
	key        string
	public     bool
	trust      bool
	warm       bool
	quiet      bool
	formats    []string
	check      bool
	anyVersion bool
	inClass    bool // this process grades one submission for --all, which has checked the assignment
}

func (a *app) gradeCommand() *cobra.Command {
	var f gradeFlags
	c := &cobra.Command{
		Use:   "grade ASSIGNMENT",
		Short: "Grade submissions by the guarantees that hold under faults",
		Long: `grade builds a submission, runs it under the tasks of an assignment, and gives points for each
guarantee that was judged and held. ASSIGNMENT is a YAML file; docs/reference/grading.md describes it.

Builds and programs are isolated from the files, the environment and the network of this machine.
Isolation needs Linux and root, as in a container; --trust turns it off. Secret seeds are derived
from a key and the student's name. The key is in the file that --key names, or in ` + keyName + `.

The exit status is 0 whatever the points are. Any other status means that the grader failed and
gave no grade. With --check, the status is 1 if the assignment has a warning or the solution misses
a point.`,
		Example: `  lab grade broadcast.yaml --public --trust
  lab grade broadcast.yaml --check --submission solution --trust
  lab grade broadcast.yaml --submission ada.zip --student ada --key key
  lab grade broadcast.yaml --all submissions.zip --jobs 2 --key key`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badly("no assignment given: name its file, as in lab grade broadcast.yaml")
			}
			return atMost(1, "one assignment")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error { return a.doGrade(c, args[0], f) },
	}
	flags := c.Flags()
	flags.StringArrayVar(&f.submission, "submission", []string{"."}, "the `folder`, archive or file to grade; repeat the flag for several files")
	flags.StringVar(&f.all, "all", "", "grade every submission in this `folder`, or in a zip file from Moodle, Canvas or Gradescope")
	flags.StringVar(&f.to, "to", "grades", "with --all, the `folder` for the gradebook and a page for each student")
	flags.IntVar(&f.jobs, "jobs", max(1, runtime.NumCPU()), "with --all, how many submissions are graded at a time")
	flags.StringVar(&f.student, "student", "", "the `name` from which secret seeds are derived, or Gradescope's submission_metadata.json")
	flags.StringVar(&f.key, "key", "", "the `file` with the key of secret seeds")
	flags.BoolVar(&f.public, "public", false, "run only the public seeds, as students do")
	flags.BoolVar(&f.trust, "trust", false, "build and run submissions with your own permissions, without isolation")
	flags.BoolVar(&f.check, "check", false, "check that all points can be earned and, with --submission, that this solution earns them")
	flags.BoolVar(&f.anyVersion, "any-version", false, "grade even if the assignment's lab-version names another version of lab")
	flags.BoolVar(&f.warm, "warm", false, "only fill the build caches, as for the image of a grading platform")
	flags.BoolVar(&f.quiet, "quiet", false, "print no progress, and the grade in one line")
	flags.BoolVar(&f.inClass, "in-class", false, "skip the checks of the assignment, which --all has done")
	flags.MarkHidden("in-class")
	var names []string
	for _, g := range gradeFormats {
		names = append(names, g.name)
	}
	flags.StringArrayVar(&f.formats, "format", nil, "how a grade is printed: "+strings.Join(names, ", ")+"; `FORMAT=FILE` rewrites a file after each task; may be repeated")
	c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace))
	return c
}

// confinedCommand returns the hidden command that executes an untrusted program in a sandbox; see process.Cell.
func (a *app) confinedCommand() *cobra.Command {
	c := &cobra.Command{
		Use: process.Confined + " CELL PROGRAM...", Short: "Run a program in a sandbox", Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return badly("lab %s is an internal command: it needs a sandbox and a program", process.Confined)
			}
			return &failure{Cannot, process.Enter(args[0], args[1:])}
		},
	}
	c.Flags().SetInterspersed(false) // later flags belong to the program
	return c
}

// A marker holds the state for grading the submissions of one assignment.
type marker struct {
	*app
	gradeFlags
	path       string // of the assignment
	assignment *grade.Assignment
	lab        labs.Lab
	secret     []byte
	unpacked   string // with --all, the temporary folder of the zip file's contents; "" if --all is a folder
}

func (a *app) doGrade(c *cobra.Command, path string, f gradeFlags) error {
	m := marker{app: a, gradeFlags: f, path: path}
	var err error
	if m.assignment, err = grade.Read(path); err != nil {
		return badly("%w", err)
	}
	if err := m.checkVersion(); err != nil {
		return err
	}
	if m.lab, err = a.lab(m.assignment.Lab); err != nil {
		return badly("%s: %w", path, err)
	}
	if n := m.assignment.Stage; n != 0 {
		if m.lab, err = m.lab.Stage(n); err != nil {
			return badly("%s: stage: %d: %w (lab list stages)", path, n, err)
		}
	}
	if err := m.assignment.Fits(m.lab); err != nil {
		return badly("%s: %w", path, err)
	}
	m.lab = m.assignment.Restricted(m.lab)
	if f.jobs < 1 {
		return badly("--jobs %d: it must be at least 1", f.jobs)
	}
	if f.check {
		for _, name := range []string{"all", "format", "key", "public", "student", "warm"} {
			if c.Flags().Changed(name) {
				return badly("--check cannot be combined with --%s: it gives no grade, and picks its own seeds", name)
			}
		}
		return m.checkAssignment(c.Context(), c.Flags().Changed("submission"))
	}
	if !f.inClass {
		m.warn()
	}
	if f.warm {
		for i := range m.assignment.Build {
			if _, err := m.warmed(c.Context(), &m.assignment.Build[i]); err != nil {
				return err
			}
		}
		return nil
	}
	if m.secret, err = f.readKey(m.assignment); err != nil {
		return err
	}
	if m.student, err = studentOf(f.student); err != nil {
		return err
	}
	if f.all != "" {
		if c.Flags().Changed("submission") || f.student != "" || len(f.formats) > 0 {
			return badly("--all cannot be used with --submission, --student or --format: it finds the submissions and names, and writes a gradebook")
		}
		return m.class(c.Context())
	}
	if m.secret != nil && m.student == "" {
		return badly("--student is missing: secret seeds are derived from the key and the student's name")
	}
	out, err := m.openGrade(f.formats)
	if err != nil {
		return err
	}
	g, err := m.mark(c.Context(), grade.Submission{Student: m.student, Paths: f.submission}, out.update)
	if err == nil {
		err = out.finish(g)
	}
	if err != nil {
		out.withdraw() // partial output could be mistaken for a grade
		return classed(err)
	}
	if c.Context().Err() != nil {
		return verdict{Unknown}
	}
	return nil
}

// readKey returns the key of secret seeds, or nil if no secret seeds are used.
func (f gradeFlags) readKey(a *grade.Assignment) ([]byte, error) {
	text, from := []byte(os.Getenv(keyName)), keyName
	os.Unsetenv(keyName)
	if f.public && f.key != "" {
		return nil, badly("--public cannot be used with --key: public seeds need no key")
	}
	if f.public || !a.Secret() {
		return nil, nil
	}
	if f.key != "" {
		var err error
		if text, err = readSmall(f.key); err != nil {
			return nil, badly("--key %s: %w", f.key, cause(err))
		}
		from = "--key " + f.key
	}
	if len(text) == 0 {
		return nil, badly("this assignment has secret seeds, which need a key: name the key's file with --key, or set %s; to run only the public seeds, as students do, use --public", keyName)
	}
	key, err := grade.Key(text)
	if err != nil {
		return nil, badly("%s: %w", from, err)
	}
	return key, nil
}

// readSmall reads a file, which may be a pipe, of at most 16 MiB.
func readSmall(path string) ([]byte, error) {
	const limit = 16 << 20
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, limit+1))
	if len(text) > limit {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", limit>>20)
	}
	return text, err
}

// studentOf returns the student's name for the value of --student. For Gradescope's submission_metadata.json, it returns all
// users in the file, joined by commas.
func studentOf(name string) (string, error) {
	if !strings.HasSuffix(strings.ToLower(name), ".json") {
		return name, nil
	}
	text, err := readSmall(name)
	if err != nil {
		return "", badly("--student %s: %w", name, cause(err))
	}
	var said struct {
		Users []struct {
			Email string `json:"email"`
			Name  string `json:"name"`
		} `json:"users"`
	}
	if err := json.Unmarshal(text, &said); err != nil {
		return "", badly("--student %s: invalid submission_metadata.json: %w", name, err)
	}
	var all []string
	for _, u := range said.Users {
		all = append(all, cmp.Or(u.Email, u.Name))
	}
	slices.Sort(all)
	if len(all) == 0 || all[0] == "" {
		return "", badly("--student %s: the file names no users", name)
	}
	return strings.Join(all, ", "), nil
}

// mark grades one submission. told, if not nil, is called with the partial grade after each task.
func (m *marker) mark(ctx context.Context, s grade.Submission, told func(*grade.Grade) error) (*grade.Grade, error) {
	bar := m.bar(m.quiet)
	defer bar.clear()
	g := &grade.Grader{
		Assignment: m.assignment, Lab: m.lab, Student: s.Student, Key: m.secret, Told: told, Draw: report.Picture,
		Version: versionID(),
		Tick: func(task string, done, all int) {
			bar.show(func() string { return fmt.Sprintf("%s: %d of %d runs", task, done, all) })
		},
	}
	ctx, cancel := context.WithTimeout(ctx, m.assignment.Budget)
	defer cancel()
	work, err := os.MkdirTemp("", "lab-grade-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	box := filepath.Join(work, "submission")
	if err := errors.Join(os.Chmod(work, 0o711), os.Mkdir(box, 0o755)); err != nil {
		return nil, err
	}
	root, why, err := m.assignment.Unpack(s, box)
	if err != nil {
		return nil, badly("cannot read the submission: %w", err)
	}
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	if m.assignment.Hunt != nil {
		g.Typed = func(labs.Options, int) string { return "" }
		return m.hunt(ctx, g, root)
	}
	b, why := m.assignment.Choose(root)
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	defer replaced("PATH", os.Getenv("PATH"))() // the sandbox narrows PATH
	p, why, err := m.build(ctx, b, box, root)
	if err != nil {
		return nil, err
	}
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	g.Folder, g.Typed = root, func(o labs.Options, seeds int) string { return m.typed(b, o, seeds) }
	// Programs are compiled again for this machine. No other submission can use the result, so the cache is temporary.
	defer replaced("XDG_CACHE_HOME", filepath.Join(work, "cache"))()
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the output of third-party nodes may be large
	return g.Grade(ctx, p)
}

// replaced sets an environment variable, and returns a function that restores it.
func replaced(name, value string) func() {
	old, had := os.LookupEnv(name)
	os.Setenv(name, value)
	return func() {
		if os.Unsetenv(name); had {
			os.Setenv(name, old)
		}
	}
}

// build builds the submission in root, which is inside box. If the submission is at fault, why has the reason.
func (m *marker) build(ctx context.Context, b *grade.Build, box, root string) (p grade.Program, why string, err error) {
	var cell *process.Cell
	var env []string
	if !m.trust {
		hidden := append([]string{m.path}, m.submission...)
		if m.key != "" {
			hidden = append(hidden, m.key)
		}
		if cell, err = process.NewCell(hidden...); err != nil {
			return p, "", fmt.Errorf("%w; run lab as root in a dedicated container, or pass --trust to build and run submissions with your own permissions", err)
		}
		os.Setenv("PATH", cell.Path())
		warm, err := m.warmed(ctx, b)
		if err != nil {
			return p, "", err
		}
		home := filepath.Join(root, ".home")
		if err := errors.Join(os.RemoveAll(home), cell.Give(box), cell.Share(warm, home)); err != nil {
			return p, "", err
		}
		env = slices.Concat(buildEnv, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home})
		cell.Lend(root)
	}
	command, why, err := b.Make(ctx, root, env, cell.Run)
	if err != nil || why != "" {
		return p, why, err
	}
	return hosted(command, cell)
}

// buildEnv is the environment of builds, in addition to the assignment's own. There is no network, and GOPROXY=off makes Go fail
// sooner.
var buildEnv = []string{"LANG=C.UTF-8", "GOPROXY=off", "GOTOOLCHAIN=local", "GOFLAGS=-buildvcs=false"}

// hosted chooses the runtime of a built program: the simulator for WebAssembly and for output of lab build, and otherwise
// sandboxed processes. If the program cannot run, why has the reason.
func hosted(command []string, cell *process.Cell) (p grade.Program, why string, err error) {
	p.Command = command
	if guest.IsProgram(command[0]) {
		if err := guest.Runnable(command[0]); err != nil {
			return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
		}
		p.On = "sim"
		p.Start = func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
			steps, replies := grade.Steps(o)
			return func(s nodes.Spec) (labs.Cluster, error) {
				c, err := guest.StartWithin(s, guest.Allowance{Context: ctx, Steps: steps, Replies: replies})
				if err != nil {
					return nil, err
				}
				return c, nil
			}
		}
		return p, "", nil
	}
	if gosim.IsProgram(command[0]) {
		if cell != nil { // such a program confines itself, and a forged one would not
			return p, "a program from lab build is graded only with --trust; build it with go build, or for WebAssembly", nil
		}
		if err := gosim.Check(command[0]); err != nil {
			return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
		}
		p.On = "sim"
		p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) { return simulateProgram }
		return p, "", nil
	}
	if err := process.Runnable(command[0]); err != nil {
		return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
	}
	p.On, p.Real = "process", true
	p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) {
			c, err := process.StartIn(s, cell)
			if err != nil {
				return nil, err
			}
			return c, nil
		}
	}
	return p, "", nil
}

// typed returns the command with which a student reproduces a run, in the folder of the submission.
func (m *marker) typed(b *grade.Build, o labs.Options, seeds int) string {
	a := *m.app
	a.name = a.program()
	f := runFlags{
		nemesis: o.Nemesis, on: o.On, bin: b.Program[0], args: b.Program[1:], seed: o.Seed, seeds: seeds, time: o.Time, calm: o.Calm, rate: o.Rate,
		clients: o.Clients, nodes: o.Nodes, consistency: o.Consistency, diskModel: o.DiskModel,
	}
	if o.Availability > 0 {
		f.availability = fmt.Sprint(o.Availability)
	}
	if len(o.Check) > 0 && hasImplementationChecks(m.lab, o) { // otherwise the default selects the same
		f.check = o.Check
	}
	if len(o.Plan) > 0 {
		f.plan = "plan.yaml"
	} else if o.Plan != nil {
		f.nemesis = []string{"none"}
	}
	return a.commandOf(m.lab, f)
}

// hunt reads a student's plan and requests from root, and grades them by the bugs that they catch.
func (m *marker) hunt(ctx context.Context, g *grade.Grader, root string) (*grade.Grade, error) {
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
			return g.Nothing("nothing was graded: " + strings.ReplaceAll(err.Error(), root+string(filepath.Separator), "")), nil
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
