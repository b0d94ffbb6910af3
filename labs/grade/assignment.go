package grade

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"faultlab/labs"
	"faultlab/nemesis"
)

// An Assignment defines what students submit and how it is scored. It has either tasks, for which a submitted program is built
// and run, or a hunt, for which students submit a plan of faults.
type Assignment struct {
	Format int    `yaml:"format"`
	Name   string `yaml:"name"`  // one word; an input to the secret seeds
	Title  string `yaml:"title"` // for display; defaults to Name
	Lab    string `yaml:"lab"`
	// Stage selects a stage of the lab's course project; 0 selects the whole design. The caller passes the stage's lab
	// (see [labs.Lab.Stage]) to [Assignment.Fits] and [Grader].
	Stage int `yaml:"stage"`
	// LabVersion pins the version of lab that may grade the assignment: 1, 1.1, 1.1.0, or 1.1.0+COMMIT. If it is empty,
	// any version may. See [Assignment.Allows].
	LabVersion string `yaml:"lab-version"`

	Services   string        `yaml:"services"`   // NoServices denies programs the lab's services, such as lin-kv
	DiskModel  string        `yaml:"disk-model"` // "ext4" (also if empty) or "strict", as in lab run
	Build      []Build       `yaml:"build"`      // the first build that fits the submission is used
	Seeds      Seeds         `yaml:"seeds"`
	Budget     time.Duration `yaml:"budget"` // real time for the build and all tasks together; default 10m
	Show       Show          `yaml:"show"`
	Conditions `yaml:",inline"`
	Tasks      []Task `yaml:"tasks"`
	Hunt       *Hunt  `yaml:"hunt"`

	SameSeeds bool   `yaml:"same-seeds"` // all students get the same secret seeds
	Credit    string `yaml:"credit"`     // of the tasks that set none
	Clean     *Clean `yaml:"clean"`

	Search *Search `yaml:"search"`
}

// A Build is one way to build the node program from a submission.
type Build struct {
	When    string            `yaml:"when"` // a file or pattern (*.go) that the submission must have; "" for any
	Run     Command           `yaml:"run"`  // the build command; empty if nothing needs building
	Env     map[string]string `yaml:"env"`  // environment of Run and Warm, besides tool and cache paths
	Program Command           `yaml:"program"`
	// Warm is a command that fills the build caches. It runs once, in an empty folder, before any submission is built.
	// Without it, every Go build compiles the standard library again.
	Warm Command       `yaml:"warm"`
	Time time.Duration `yaml:"time"` // time limit of Run; default 2m
	// Tools lists the programs that Run starts. If one is not installed, the grader fails, and not the submission.
	Tools List `yaml:"tools"`
	// Race is "true" or "effects" if Run and Warm, which must be lab build, get that value of -race.
	Race string `yaml:"race"`
	// On is OnSim if a script or an ordinary executable runs in the simulator, where the machine supports that. If On is
	// "", such a program runs as processes.
	On string `yaml:"on"`
	// Files lists the student's files and folders, or patterns of them. The submission's other files are ignored. If Files
	// is empty, all are used.
	Files List `yaml:"files"`
	// Kit lists files beside the assignment. The grader supplies each of them, unless Files takes the student's.
	Kit List `yaml:"kit"`
	// Modules lists the Go modules, each as PATH@VERSION, that a submission may import without vendoring them. Unless
	// Modules is nil, a trusted build gets no other modules either.
	Modules []string `yaml:"modules"`

	supplied map[string][]byte // read from Kit
}

// OnSim is the only value of Build.On other than "".
const OnSim = "sim"

// NoServices is the only value of Assignment.Services other than "".
const NoServices = "none"

// Seeds specifies the seeds of each task.
type Seeds struct {
	Public []uint64 `yaml:"public"` // students know them
	Secret int      `yaml:"secret"` // the number of further, secret seeds
}

// Conditions are options of a run, as in lab run. A task inherits those that it does not set from the assignment.
type Conditions struct {
	Nodes   int           `yaml:"nodes"`
	Clients int           `yaml:"clients"`
	Rate    int           `yaml:"rate"`
	Time    time.Duration `yaml:"time"` // default 20s
	Calm    time.Duration `yaml:"calm"`
}

// A Task is a set of runs under certain faults, with points for the guarantees that hold in them.
type Task struct {
	Name         string  `yaml:"name"`
	Nemesis      List    `yaml:"nemesis"` // as for --nemesis
	Plan         string  `yaml:"plan"`    // or a plan file, relative to the assignment
	Points       Points  `yaml:"points"`  // by guarantee id
	Needs        string  `yaml:"needs"`   // a guarantee without which the others earn nothing
	Credit       string  `yaml:"credit"`  // AllSeeds, which is the default, EachSeed or Pooled
	Consistency  string  `yaml:"consistency"`
	Availability float64 `yaml:"availability"`
	Conditions   `yaml:",inline"`
	Seeds        *Seeds        `yaml:"seeds"` // overrides the assignment's seeds
	Budget       time.Duration `yaml:"budget"`
	Visibility   string        `yaml:"visibility"` // when Gradescope shows it to students: one of Visibilities
	Requires     List          `yaml:"requires"`   // guarantees that must hold in some run of any task
	Fallback     *Fallback     `yaml:"fallback"`

	Faults nemesis.Schedule `yaml:"-"` // read from Plan

	searches bool // it is a variant of a Search
}

// A Fallback has the faults that replace those of a task if the program runs as processes, which cannot lose power.
type Fallback struct {
	Nemesis List   `yaml:"nemesis"`
	Plan    string `yaml:"plan"`
	Seeds   *Seeds `yaml:"seeds"` // overrides the task's seeds, since a run of processes takes real time

	Faults nemesis.Schedule `yaml:"-"` // read from Plan
}

// forProcesses returns the task with the faults that it has for a program that runs as processes.
func (t *Task) forProcesses() *Task {
	if t.Fallback == nil {
		return t
	}
	replaced := *t
	replaced.Nemesis, replaced.Plan, replaced.Faults = t.Fallback.Nemesis, t.Fallback.Plan, t.Fallback.Faults
	replaced.Seeds = cmp.Or(t.Fallback.Seeds, t.Seeds)
	return &replaced
}

// The values of Credit, which say how points are earned.
const (
	AllSeeds = "all"    // the guarantee must hold in every run
	EachSeed = "seeds"  // each run in which it holds earns a share
	Pooled   = "pooled" // no run may violate it, and a third of the runs must judge it
	AnySeed  = "any"    // for a hunt: one run is enough
)

// A Hunt asks students for a plan of faults, or for requests, that expose the known bugs of a design.
type Hunt struct {
	Bugs       Points `yaml:"bugs"`     // by the name of a bug; a plain list gives a point for each
	Longest    int    `yaml:"longest"`  // the most faults that a plan may have; default 5 if Requests is 0
	Requests   int    `yaml:"requests"` // the most requests that may be submitted with or instead of a plan
	Credit     string `yaml:"credit"`   // AnySeed, which is the default, AllSeeds or EachSeed
	Conditions `yaml:",inline"`
}

// Show sets how much students are told about a failure, for public and for secret seeds.
type Show struct {
	Public string `yaml:"public"` // ShowAll, which is the default, or one of the others
	Secret string `yaml:"secret"` // ShowExample, which is the default, or ShowPoints
}

// The values of the fields of Show.
const (
	ShowPoints  = "points"  // only that the failure cost points
	ShowExample = "example" // also a small example of the failure
	ShowAll     = "all"     // also the evidence, and the command that reproduces the run
)

// Visibilities lists Gradescope's values for when a student sees a task. The first is the default.
var Visibilities = []string{"visible", "after_due_date", "after_published", "hidden"}

// Points lists integer points by name, in the order of the file.
type Points []Point

// A Point is the maximum score for one guarantee or bug.
type Point struct {
	Name string
	Most int
}

// Sum returns the total of the points.
func (p Points) Sum() (sum int) {
	for _, x := range p {
		sum += x.Most
	}
	return sum
}

// UnmarshalYAML reads {B1: 5, B2: 5}, or [a, b] for a point each.
func (p *Points) UnmarshalYAML(n *yaml.Node) error {
	*p = nil
	add := func(name *yaml.Node, most int) error {
		if slices.ContainsFunc(*p, func(x Point) bool { return x.Name == name.Value }) {
			return at(name, "%s is listed twice", name.Value)
		}
		*p = append(*p, Point{name.Value, most})
		return nil
	}
	switch n.Kind {
	case yaml.SequenceNode:
		for _, name := range n.Content {
			if err := add(name, 1); err != nil {
				return err
			}
		}
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			var most int
			if err := n.Content[i+1].Decode(&most); err != nil || most < 0 {
				return at(n.Content[i+1], "%s: %s: points must be a whole number, 0 or more",
					n.Content[i].Value, n.Content[i+1].Value)
			}
			if err := add(n.Content[i], most); err != nil {
				return err
			}
		}
	default:
		return at(n, "expected points, such as {B1: 5, B2: 5}")
	}
	return nil
}

// A Command is a program and its arguments. In YAML it is a list, as [go, build, .], or a string that is split at spaces.
type Command []string

// UnmarshalYAML accepts a list of words or a space-separated string.
func (c *Command) UnmarshalYAML(n *yaml.Node) error {
	words, err := words(n, strings.Fields)
	*c = words
	return err
}

// A List is a list of words. In YAML it is [partition, kill], or the string partition,kill.
type List []string

// UnmarshalYAML accepts a list of words or a comma-separated string.
func (l *List) UnmarshalYAML(n *yaml.Node) error {
	words, err := words(n, func(text string) []string {
		return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	})
	*l = words
	return err
}

func words(n *yaml.Node, split func(string) []string) (all []string, err error) {
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" {
		return split(n.Value), nil
	}
	if err := n.Decode(&all); err != nil {
		return nil, at(n, "expected a list of words, such as [one, two]")
	}
	return all, nil
}

// A lineError is an error in an assignment file, with its line number.
type lineError struct {
	line int
	text string
}

func (m *lineError) Error() string { return m.text }

func at(n *yaml.Node, format string, args ...any) error {
	return &lineError{n.Line, fmt.Sprintf(format, args...)}
}

// Read reads the assignment in a file, and the plans and kits that it names.
func Read(path string) (*Assignment, error) {
	source, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	a, err := decode(path, source)
	if err != nil {
		return nil, err
	}
	for i := range a.Build {
		if err := a.Build[i].readKit(filepath.Dir(path)); err != nil {
			return nil, fmt.Errorf("%s: build %d: kit: %w", path, i+1, err)
		}
	}
	for i := range a.Tasks {
		t := &a.Tasks[i]
		if t.Faults, err = t.readPlan(path, t.Plan); err != nil {
			return nil, err
		}
		if t.Fallback == nil {
			continue
		}
		if t.Fallback.Faults, err = t.readPlan(path, t.Fallback.Plan); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// readPlan reads a plan that the task names, beside the file of the assignment. It returns nil only if name is "".
func (t *Task) readPlan(assignment, name string) (nemesis.Schedule, error) {
	if name == "" {
		return nil, nil
	}
	file, err := os.Open(filepath.Join(filepath.Dir(assignment), filepath.FromSlash(name)))
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", assignment, t.where(), err)
	}
	defer file.Close()
	faults, err := nemesis.ReadPlan(file)
	if faults == nil {
		faults = nemesis.Schedule{}
	}
	return faults, err
}

// Parse parses an assignment and fills in the defaults. An error names the file, and the line or the task. Use [Assignment.Fits]
// to check the assignment against its lab.
func Parse(name string, text []byte) (*Assignment, error) { return decode(name, bytes.NewReader(text)) }

func decode(name string, r io.Reader) (*Assignment, error) {
	text, err := nemesis.CleanYAML(name, r)
	if err != nil {
		return nil, err
	}
	a := &Assignment{}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	err = d.Decode(a)
	if err == io.EOF {
		return nil, fmt.Errorf("%s: the file is empty; an assignment starts with format: 1", name)
	}
	if err != nil {
		return nil, yamlError(name, err)
	}
	if d.Decode(&yaml.Node{}) != io.EOF {
		return nil, fmt.Errorf("%s: the file has several YAML documents; use one file per assignment", name)
	}
	if err := a.fill(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return a, nil
}

var (
	unknownField = regexp.MustCompile(`field (\S+) not found in type \S+`)
	wrongType    = regexp.MustCompile("cannot unmarshal !!(\\w+)(?: `(.*)`)? into (\\S+)")
)

// yamlError rewrites an error of the YAML decoder as a readable message with the file name and line.
func yamlError(name string, err error) error {
	if m := (*lineError)(nil); errors.As(err, &m) {
		return fmt.Errorf("%s:%d: %s", name, m.line, m.text)
	}
	text := err.Error()
	if wrong := (*yaml.TypeError)(nil); errors.As(err, &wrong) {
		text = wrong.Errors[0]
	}
	text = strings.TrimPrefix(text, "yaml: ")
	place := name
	if line, rest, ok := strings.Cut(strings.TrimPrefix(text, "line "), ": "); ok && "line "+line+": "+rest == text {
		place, text = name+":"+line, rest
	}
	if m := unknownField.FindStringSubmatch(text); m != nil {
		text = "unknown field " + m[1] + " (docs/reference/grading.md lists the fields)"
	}
	if m := wrongType.FindStringSubmatch(text); m != nil {
		wanted := map[string]string{"int": "a whole number", "uint64": "a whole number, 0 or more", "float64": "a number", "string": "a word", "time.Duration": "a duration such as 10s or 2m"}[m[3]]
		if wanted == "" {
			wanted = "another kind of value"
		}
		if text = "expected " + wanted; m[2] != "" {
			text += ", found " + m[2]
		}
	}
	return fmt.Errorf("%s: %s", place, text)
}

const (
	defaultBudget = 10 * time.Minute
	defaultTime   = 20 * time.Second
	buildTime     = 2 * time.Minute
	defaultFaults = 5
	maxSeeds      = 1000 // the most seeds of one task
)

var plainName = regexp.MustCompile(`^[\pL\pN][\pL\pN._-]*$`)

// fill sets the defaults, and validates the assignment.
func (a *Assignment) fill() error {
	if a.Format != 1 {
		return fmt.Errorf("format is %d, but this version of lab reads only format 1", a.Format)
	}
	if !plainName.MatchString(a.Name) {
		return fmt.Errorf("name %q: use one word of letters, digits, dots, dashes and underscores", a.Name)
	}
	if a.Title == "" {
		a.Title = a.Name
	}
	if a.Lab == "" {
		return errors.New("lab is missing: name the lab to run, such as lab: echo")
	}
	if a.LabVersion != "" && !versionPin.MatchString(a.LabVersion) {
		return fmt.Errorf("lab-version: %s: use a version such as 1.1 or 1.1.0, "+
			"or 1.1.0+COMMIT with at least 7 digits of the commit", a.LabVersion)
	}
	if a.Services != "" && a.Services != NoServices {
		return fmt.Errorf("services: %s: use none, or omit the field", a.Services)
	}
	if !slices.Contains([]string{"", "ext4", "strict"}, a.DiskModel) {
		return fmt.Errorf("disk-model: unknown model %q: use ext4 or strict", a.DiskModel)
	}
	if a.Budget == 0 {
		a.Budget = defaultBudget
	}
	if a.Time == 0 {
		a.Time = defaultTime
	}
	if len(a.Seeds.Public) == 0 && a.Seeds.Secret == 0 {
		a.Seeds.Public = []uint64{1, 2, 3}
	}
	if err := a.Seeds.check(); err != nil {
		return err
	}
	if a.Show.Public == "" {
		a.Show.Public = ShowAll
	}
	if a.Show.Secret == "" {
		a.Show.Secret = ShowExample
	}
	switch {
	case !slices.Contains([]string{ShowAll, ShowExample, ShowPoints}, a.Show.Public):
		return fmt.Errorf("show: public: %s: use all, example or points", a.Show.Public)
	case a.Show.Secret == ShowAll:
		return errors.New("show: secret: all would reveal the secret seeds; use example or points")
	case !slices.Contains([]string{ShowExample, ShowPoints}, a.Show.Secret):
		return fmt.Errorf("show: secret: %s: use example or points", a.Show.Secret)
	case (len(a.Tasks) > 0) == (a.Hunt != nil):
		return errors.New("an assignment must have either tasks or a hunt, but not both")
	}
	if a.Hunt != nil {
		if len(a.Build) > 0 {
			return errors.New("build: a hunt builds nothing, because students submit a fault plan; remove the field")
		}
		if a.DiskModel != "" {
			return errors.New("disk-model: a hunt runs the lab's own nodes, which have no file system")
		}
		if a.Clean != nil || a.Credit != "" {
			return errors.New("clean and credit apply only to tasks; a hunt has its own field credit")
		}
		if a.Search != nil {
			return errors.New("search: a hunt has no program to search; remove the field")
		}
		return a.Hunt.fill(a)
	}
	if len(a.Build) == 0 {
		return errors.New("build is missing: name the program to run, such as build: [{program: [node.wasm]}]")
	}
	for i := range a.Build {
		b := &a.Build[i]
		if len(b.Program) == 0 {
			return fmt.Errorf("build %d: program is missing: name the node's command, such as [node.wasm]", i+1)
		}
		if b.On != "" && b.On != OnSim {
			return fmt.Errorf("build %d: on: %s: use sim, or omit the field", i+1, b.On)
		}
		if b.Time == 0 {
			b.Time = buildTime
		}
		if _, err := filepath.Match(b.When, ""); err != nil {
			return fmt.Errorf("build %d: when: %s is not a valid file name pattern", i+1, b.When)
		}
		if err := cmp.Or(b.checkFileNames(), b.addRace()); err != nil {
			return fmt.Errorf("build %d: %w", i+1, err)
		}
	}
	sum := 0
	for i := range a.Tasks {
		t := &a.Tasks[i]
		if err := t.fill(a, i); err != nil {
			return fmt.Errorf("%s: %w", t.where(), err)
		}
		sum += t.Points.Sum()
	}
	if sum == 0 {
		return errors.New("no task has points")
	}
	if a.Search != nil {
		if err := a.Search.fill(a); err != nil {
			return fmt.Errorf("search: %w", err)
		}
	}
	return a.Clean.check(a.Tasks)
}

func (s Seeds) check() error {
	for i, seed := range s.Public {
		if slices.Contains(s.Public[:i], seed) {
			return fmt.Errorf("seeds: the public seed %d is listed twice", seed)
		}
	}
	switch {
	case s.Secret < 0:
		return fmt.Errorf("seeds: secret: %d: the number of secret seeds must not be negative", s.Secret)
	case len(s.Public)+s.Secret == 0:
		return errors.New("seeds: at least one public or secret seed is required")
	case len(s.Public)+s.Secret > maxSeeds:
		return fmt.Errorf("seeds: there are %d seeds, but the limit is %d", len(s.Public)+s.Secret, maxSeeds)
	}
	return nil
}

// or returns c with its unset values taken from d, and validates the result.
func (c Conditions) or(d Conditions) (Conditions, error) {
	for _, v := range []struct{ mine, others *int }{{&c.Nodes, &d.Nodes}, {&c.Clients, &d.Clients}, {&c.Rate, &d.Rate}} {
		if *v.mine == 0 {
			*v.mine = *v.others
		}
		if *v.mine < 0 {
			return c, errors.New("nodes, clients and rate must be at least 1")
		}
	}
	if c.Time == 0 {
		c.Time = d.Time
	}
	if c.Calm == 0 {
		c.Calm = d.Calm
	}
	outOfRange := func(d time.Duration) bool { return d < time.Second || d > time.Hour }
	if outOfRange(c.Time) || c.Calm != 0 && outOfRange(c.Calm) {
		return c, errors.New("time and calm must be between 1s and 1h")
	}
	return c, labs.Options{Nodes: c.Nodes, Clients: c.Clients, Rate: c.Rate}.Validate()
}

// where names the task in an error.
func (t *Task) where() string {
	if t.searches {
		return "the search"
	}
	return fmt.Sprintf("task %q", t.Name)
}

func (t *Task) fill(a *Assignment, i int) (err error) {
	if t.Name == "" {
		t.Name = fmt.Sprint(i + 1)
	}
	if slices.ContainsFunc(a.Tasks[:i], func(u Task) bool { return u.Name == t.Name }) {
		return errors.New("two tasks have this name; rename one, because secret seeds are derived from the name")
	}
	if t.Conditions, err = t.Conditions.or(a.Conditions); err != nil {
		return err
	}
	switch {
	case t.Plan != "" && len(t.Nemesis) > 0:
		return errors.New("plan and nemesis are both set; use only one, because a plan lists all faults")
	case t.Plan == "" && len(t.Nemesis) == 0:
		return errors.New("nemesis is missing: list the faults to inject, such as [partition] or [none]")
	case t.Fallback != nil && (t.Fallback.Plan == "") == (len(t.Fallback.Nemesis) == 0):
		return errors.New("fallback must have either nemesis or plan, such as {nemesis: restart-all}")
	case len(t.Points) == 0:
		return errors.New("points are missing: list the guarantees that earn points, such as {B1: 5}")
	}
	t.Credit = cmp.Or(t.Credit, a.Credit, AllSeeds)
	if !slices.Contains([]string{AllSeeds, EachSeed, Pooled}, t.Credit) {
		return fmt.Errorf("credit: %s: use all, seeds or pooled", t.Credit)
	}
	if t.Seeds == nil {
		t.Seeds = &a.Seeds
	}
	if err := cmp.Or(t.Seeds.check(), t.forProcesses().Seeds.check()); err != nil {
		return err
	}
	if t.Budget == 0 || t.Budget > a.Budget {
		t.Budget = a.Budget
	}
	if t.Visibility == "" {
		t.Visibility = Visibilities[0]
	}
	if !slices.Contains(Visibilities, t.Visibility) {
		return fmt.Errorf("visibility: %s: use one of %s", t.Visibility, strings.Join(Visibilities, ", "))
	}
	if t.Availability < 0 || t.Availability > 1 {
		return errors.New("availability must be a fraction from 0 to 1")
	}
	return nil
}

func (h *Hunt) fill(a *Assignment) (err error) {
	if h.Bugs.Sum() == 0 {
		return errors.New("hunt: bugs are missing: list the bugs to find, such as [one, another] or {one: 5} " +
			"(see lab list bugs)")
	}
	if h.Longest == 0 && h.Requests == 0 {
		h.Longest = defaultFaults
	}
	if h.Longest < 0 || h.Requests < 0 {
		return errors.New("hunt: longest and requests must not be negative")
	}
	if h.Credit == "" {
		h.Credit = AnySeed
	}
	if !slices.Contains([]string{AnySeed, AllSeeds, EachSeed}, h.Credit) {
		return fmt.Errorf("hunt: credit: %s: use any, all or seeds", h.Credit)
	}
	if h.Conditions, err = h.Conditions.or(a.Conditions); err != nil {
		return fmt.Errorf("hunt: %w", err)
	}
	return nil
}

// Most returns the maximum score of the assignment.
func (a *Assignment) Most() (sum int) {
	if a.Hunt != nil {
		return a.Hunt.Bugs.Sum()
	}
	for _, t := range a.Tasks {
		sum += t.Points.Sum()
	}
	if c := a.clean(); c != nil {
		sum += c.Points
	}
	return sum
}

// Restricted returns the lab without its services, if the assignment forbids them.
func (a *Assignment) Restricted(lab labs.Lab) labs.Lab {
	if a.Services == NoServices {
		lab.System.Services = nil
	}
	return lab
}

// Secret reports whether the assignment has secret seeds.
func (a *Assignment) Secret() bool {
	if a.Search != nil && a.Search.Work.Secret > 0 {
		return true
	}
	secret := func(t Task) bool { return t.Seeds.Secret > 0 || t.forProcesses().Seeds.Secret > 0 }
	return a.Hunt != nil && a.Seeds.Secret > 0 || slices.ContainsFunc(a.Tasks, secret)
}

// Fits returns an error if the assignment needs something that the lab lacks: a guarantee, a bug, a fault, or a number of nodes.
func (a *Assignment) Fits(lab labs.Lab) error {
	if h := a.Hunt; h != nil {
		if _, err := lab.Topology(h.Nodes); err != nil {
			return fmt.Errorf("hunt: nodes: %d: %w", h.Nodes, err)
		}
		if lab.System.New == nil {
			return fmt.Errorf("hunt: lab %s has no built-in nodes, so it has no known bugs to find", lab.Name)
		}
		for _, b := range h.Bugs {
			if _, known := lab.System.Bug(b.Name); !known {
				return fmt.Errorf("hunt: lab %s has no bug %s (see lab list bugs)", lab.Name, b.Name)
			}
		}
		return nil
	}
	for _, t := range slices.Concat(a.Search.Tasks(), a.Tasks) {
		if err := t.fits(lab, a.clean()); err != nil {
			return fmt.Errorf("%s: %w", t.where(), err)
		}
	}
	return nil
}

func (t *Task) fits(lab labs.Lab, clean *Clean) error {
	topology, err := lab.Topology(t.Nodes)
	if err != nil {
		return fmt.Errorf("nodes: %d: %w", t.Nodes, err)
	}
	if t.Consistency != "" && !slices.Contains(lab.Models, t.Consistency) {
		return fmt.Errorf("consistency: lab %s does not support the model %s (supported: [%s])",
			lab.Name, t.Consistency, strings.Join(lab.Models, ", "))
	}
	if t.Availability > 0 && lab.Demanded == nil {
		return fmt.Errorf("availability: lab %s has fixed availability guarantees; remove the field", lab.Name)
	}
	var known []string
	for _, g := range lab.Promises(topology, t.demands()) {
		known = append(known, g.ID)
	}
	var scored []string
	for _, p := range t.Points {
		scored = append(scored, p.Name)
	}
	check := func(field string, ids ...string) error {
		for _, id := range ids {
			if id != "" && !slices.Contains(known, id) {
				return fmt.Errorf("%s: lab %s has no guarantee %s (it has %s)", field, lab.Name, id, strings.Join(known, ", "))
			}
		}
		return nil
	}
	guaranteesField, faultsField := "clean", "nemesis"
	if t.searches {
		guaranteesField, faultsField = "guarantees", "faults"
	}
	err = cmp.Or(check("points", scored...), check("needs", t.Needs), check("requires", t.Requires...),
		check(guaranteesField, clean.guarantees()...))
	if err != nil {
		return err
	}
	checkFaults := func(field string, faults List) error {
		if len(faults) == 0 { // the task has a plan
			return nil
		}
		if err := lab.CheckFaults(topology, labs.Options{Nemesis: faults, Program: []string{"submission"}}); err != nil {
			return fmt.Errorf("%s: %w", field, err)
		}
		return nil
	}
	return cmp.Or(checkFaults(faultsField, t.Nemesis), checkFaults("fallback", t.forProcesses().Nemesis))
}

func (t *Task) demands() labs.Demands {
	return labs.Demands{Consistency: t.Consistency, Availability: t.Availability}
}
