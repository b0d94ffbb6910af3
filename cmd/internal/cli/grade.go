package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// gradeKeyEnv is the environment variable that may hold the key of secret seeds. Submissions cannot read it.
const gradeKeyEnv = "LAB_GRADE_KEY"

// gradebooks is the folder that has the gradebook of each assignment, unless --to is given.
const gradebooks = "grades"

// gradeFlags are the flags of lab grade.
type gradeFlags struct {
	submission []string
	all        string
	to         string
	part       string
	student    string
	key        string
	store      string
	public     bool
	trust      bool
	warm       bool
	quiet      bool
	formats    []string
	check      bool
	mutants    int
	anyVersion bool
	hide       []string // with inClass, the files of the class, which the submission must not read
	inClass    bool     // this process grades one submission for --all, which has checked the assignment
}

func (a *app) gradeCommand() *cobra.Command {
	var f gradeFlags
	c := &cobra.Command{
		Use:   "grade ASSIGNMENT",
		Short: "Grade submissions by the guarantees that hold under faults",
		Long: `grade builds a submission, runs it under the tasks of an assignment, and gives points for each
guarantee that was judged and held. ASSIGNMENT is a YAML file; docs/reference/grading.md describes it.

Builds and programs are isolated from the files, the environment and the network of this machine.
Isolation needs root on Linux, and Docker elsewhere; --trust turns it off. Secret seeds are derived
from a key and, unless the assignment has same-seeds, the student's name.
The key is in the file that --key names, or in ` + gradeKeyEnv + `.

The exit status is 0 whatever the points are. Any other status means that there is no grade,
and no file of --format: the grader was interrupted, failed, or could not judge the submission.
With --check, the status is 1 if the assignment has a warning or the solution misses a point.`,
		Example: `  lab grade broadcast.yaml --public --trust
  lab grade broadcast.yaml --check --submission solution --trust --mutants 30
  lab grade broadcast.yaml --submission ada.zip --student ada --key key
  lab grade broadcast.yaml --submission ada.zip --student ada --key key --store runs
  lab grade broadcast.yaml --all submissions.zip --jobs 2 --key key`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no assignment given: name its file, as in lab grade broadcast.yaml")
			}
			return atMost(1, "one assignment")(c, args)
		},
		PreRunE: func(*cobra.Command, []string) error { // before a container starts, which may fail
			if f.all != "" || f.check || f.warm {
				return nil
			}
			return grading.RemoveEarlier(f.formats)
		},
		RunE: func(c *cobra.Command, args []string) error { return a.doGrade(c, args[0], f) },
	}
	flags := c.Flags()
	flags.StringArrayVar(&f.submission, "submission", []string{"."},
		"the `folder`, archive or file to grade; repeat the flag for several files")
	flags.StringVar(&f.all, "all", "",
		"grade every submission in this `folder`, or in a zip file from Moodle, Canvas or Gradescope")
	flags.StringVar(&f.to, "to", "",
		"with --all, the `folder` for the gradebook and a page for each student (default: "+gradebooks+"/NAME)")
	flags.StringVar(&f.part, "part", "", "with --all, grade one `part` of the class, such as 3/8 for the third of 8")
	flags.Int("jobs", 0, "with --all, grade `N` submissions at a time (default: the number of CPUs)")
	flags.StringVar(&f.student, "student", "",
		"the `name` from which secret seeds are derived, or Gradescope's submission_metadata.json")
	flags.StringVar(&f.key, "key", "", "the `file` with the key of secret seeds")
	flags.StringVar(&f.store, "store", "",
		"save the run of each deduction in this `folder`; the runs reveal secret seeds")
	flags.BoolVar(&f.public, "public", false, "run only the public seeds, as students do, and save the runs that failed")
	flags.BoolVar(&f.trust, "trust", false, "build and run submissions with your own permissions, without isolation")
	flags.BoolVar(&f.check, "check", false,
		"check that all points can be earned and, with --submission, that this solution earns them")
	flags.IntVar(&f.mutants, "mutants", 0,
		"with --check, grade `N` mutants of a Go solution, and list those that keep full points")
	flags.BoolVar(&f.anyVersion, "any-version", false,
		"grade even if the assignment's lab-version names another version of lab")
	flags.BoolVar(&f.warm, "warm", false, "only fill the build caches, as for the image of a grading platform")
	flags.BoolVar(&f.quiet, "quiet", false, "print no progress, and the grade in one line")
	flags.BoolVar(&f.inClass, "in-class", false, "skip the checks of the assignment, which --all has done")
	flags.MarkHidden("in-class")
	flags.StringArrayVar(&f.hide, "hide", nil, "a `path` that the submission must not read")
	flags.MarkHidden("hide")
	names := grading.Formats()
	flags.StringArrayVar(&f.formats, "format", nil, "how a grade is printed: "+strings.Join(names, ", ")+
		"; `FORMAT=FILE` writes a file; may be repeated")
	c.RegisterFlagCompletionFunc("format",
		cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace))
	return c
}

// confinedCommand returns the hidden command that executes an untrusted program in a sandbox; see process.Cell.
func (a *app) confinedCommand() *cobra.Command {
	c := &cobra.Command{
		Use: process.Confined + " CELL PROGRAM...", Short: "Run a program in a sandbox", Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return usage.Errorf("lab %s is an internal command: it needs a sandbox and a program", process.Confined)
			}
			return &statusError{Cannot, process.Enter(args[0], args[1:])}
		},
	}
	c.Flags().SetInterspersed(false) // later flags belong to the program
	return c
}

// A grader holds the state for grading the submissions of one assignment.
type grader struct {
	*app
	gradeFlags
	path          string // of the assignment
	assignment    *grade.Assignment
	lab           labs.Lab
	secret        []byte
	savesExamples bool   // the reader of the grade is in the working directory
	deductions    string // with --store, a line for each deduction so far, with the report of its run
}

func (a *app) doGrade(c *cobra.Command, path string, f gradeFlags) error {
	m := grader{app: a, gradeFlags: f, path: path}
	var err error
	if m.assignment, err = grade.Read(path); err != nil {
		return usage.Errorf("%w", err)
	}
	if err := m.checkVersion(); err != nil {
		return err
	}
	if m.lab, err = a.labForStage(m.assignment.Lab, m.assignment.Stage); err != nil {
		return usage.Errorf("%s: %w", path, err)
	}
	if n := m.assignment.Stage; n != 0 {
		if m.lab, err = m.lab.Stage(n); err != nil {
			return usage.Errorf("%s: stage: %d: %w (lab list stages)", path, n, err)
		}
	}
	if err := m.assignment.Fits(m.lab); err != nil {
		return usage.Errorf("%s: %w", path, err)
	}
	m.lab = m.assignment.Restricted(m.lab)
	if f.part != "" && f.all == "" {
		return usage.Errorf("--part needs --all: it selects some of the submissions of a class")
	}
	if f.check || c.Flags().Changed("mutants") {
		return m.doCheck(c)
	}
	if !f.inClass {
		m.warn()
	}
	if f.warm {
		return m.warmCaches(c.Context())
	}
	if m.secret, err = f.readKey(m.assignment); err != nil {
		return err
	}
	if m.student, err = studentOf(f.student); err != nil {
		return err
	}
	if f.store != "" {
		if err := m.createStore(); err != nil {
			return err
		}
	}
	if f.all != "" {
		if c.Flags().Changed("submission") || f.student != "" || len(f.formats) > 0 {
			return usage.Errorf("--all cannot be used with --submission, --student or --format: " +
				"it finds the submissions and names, and writes a gradebook")
		}
		return m.gradeClass(c.Context())
	}
	if m.secret != nil && m.student == "" && !m.assignment.SameSeeds {
		return usage.Errorf("--student is missing: secret seeds are derived from the key and the student's name")
	}
	out, err := grading.Open(f.formats, a.out, a.screen, f.quiet)
	if err != nil {
		return err
	}
	m.savesExamples = m.public && !m.inClass && !out.ForPlatform()
	g, err := m.gradeOne(c.Context(), grade.Submission{Student: m.student, Paths: f.submission}, nil)
	if err == nil {
		err = out.Write(g)
	}
	if !f.quiet && m.deductions != "" {
		fmt.Fprintf(m.err, "\nthe runs of the deductions, which students must not see:\n%s", m.deductions)
	}
	return withStatus(err)
}

// readKey returns the key of secret seeds, or nil if no secret seeds are used.
func (f gradeFlags) readKey(a *grade.Assignment) ([]byte, error) {
	text, from := []byte(os.Getenv(gradeKeyEnv)), gradeKeyEnv
	os.Unsetenv(gradeKeyEnv)
	if f.public && f.key != "" {
		return nil, usage.Errorf("--public cannot be used with --key: public seeds need no key")
	}
	if f.public || !a.Secret() {
		return nil, nil
	}
	if f.key != "" {
		var err error
		if text, err = readSmall(f.key); err != nil {
			return nil, usage.Errorf("--key %s: %w", f.key, usage.Cause(err))
		}
		from = "--key " + f.key
	}
	if len(text) == 0 {
		return nil, usage.Errorf("this assignment has secret seeds, which need a key: name the key's file with "+
			"--key, or set %s; to run only the public seeds, as students do, use --public", gradeKeyEnv)
	}
	key, err := grade.Key(text)
	if err != nil {
		return nil, usage.Errorf("%s: %w", from, err)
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

// studentOf returns the student's name for the value of --student. For Gradescope's submission_metadata.json, it
// returns all users in the file, joined by commas.
func studentOf(name string) (string, error) {
	if !strings.HasSuffix(strings.ToLower(name), ".json") {
		return name, nil
	}
	text, err := readSmall(name)
	if err != nil {
		return "", usage.Errorf("--student %s: %w", name, usage.Cause(err))
	}
	var metadata struct {
		Users []struct {
			Email string `json:"email"`
			Name  string `json:"name"`
		} `json:"users"`
	}
	if err := json.Unmarshal(text, &metadata); err != nil {
		return "", usage.Errorf("--student %s: invalid submission_metadata.json: %w", name, err)
	}
	var all []string
	for _, u := range metadata.Users {
		all = append(all, cmp.Or(u.Email, u.Name))
	}
	slices.Sort(all)
	if len(all) == 0 || all[0] == "" {
		return "", usage.Errorf("--student %s: the file names no users", name)
	}
	return strings.Join(all, ", "), nil
}
