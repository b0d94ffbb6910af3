package grade

import (
	"bytes"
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

// An Assignment says what is to be handed in and what it earns. It has tasks, for which a program is built and run, or a
// hunt, for which a plan of faults is handed in.
type Assignment struct {
	Format int    `yaml:"format"`
	Name   string `yaml:"name"`  // a word; secret seeds are drawn from it too
	Title  string `yaml:"title"` // for people; the name if it is empty
	Lab    string `yaml:"lab"`
	// Stage selects a stage of the lab's course project; 0 selects the whole design. The caller passes the stage's lab
	// (see [labs.Lab.Stage]) to [Assignment.Fits] and [Grader].
	Stage int `yaml:"stage"`
	// LabVersion pins the version of lab that may grade the assignment: 1, 1.0, 1.0.0, or 1.0.0+COMMIT. If it is empty,
	// any version may. See [Assignment.Allows].
	LabVersion string `yaml:"lab-version"`

	Services   string        `yaml:"services"`   // NoServices: programs cannot ask those that the lab offers, as lin-kv
	DiskModel  string        `yaml:"disk-model"` // "ext4" (also if empty) or "strict", as lab run has it
	Build      []Build       `yaml:"build"`      // ways to make the program; the first that fits the submission is taken
	Seeds      Seeds         `yaml:"seeds"`
	Budget     time.Duration `yaml:"budget"` // for building and all tasks together; 10m if nothing is said
	Show       Show          `yaml:"show"`
	Conditions `yaml:",inline"`
	Tasks      []Task `yaml:"tasks"`
	Hunt       *Hunt  `yaml:"hunt"`
}

// A Build is a way to make the program that is each node.
type Build struct {
	When    string            `yaml:"when"` // a file, or a pattern as *.go, that the submission must have; "" for any submission
	Run     Command           `yaml:"run"`  // makes the program; nothing if there is nothing to be made
	Env     map[string]string `yaml:"env"`  // all that Run and Warm see, beside where their tools and caches are
	Program Command           `yaml:"program"`
	// Warm is run once, in an empty folder and before any submission is. What it leaves in the caches is there for each
	// build: without it every build in Go compiles the standard library again.
	Warm Command       `yaml:"warm"`
	Time time.Duration `yaml:"time"` // the longest that Run may take; 2m if nothing is said
}

// NoServices is what Services may say.
const NoServices = "none"

// Seeds are those of each task.
type Seeds struct {
	Public []uint64 `yaml:"public"` // students know them
	Secret int      `yaml:"secret"` // how many others there are, which nobody knows
}

// Conditions are what a run is asked for, as lab run has it. What a task does not say the assignment does.
type Conditions struct {
	Nodes   int           `yaml:"nodes"`
	Clients int           `yaml:"clients"`
	Rate    int           `yaml:"rate"`
	Time    time.Duration `yaml:"time"` // 20s if nothing is said
	Calm    time.Duration `yaml:"calm"`
}

// A Task is a set of runs under certain faults, with points for the promises that hold in them.
type Task struct {
	Name         string  `yaml:"name"`
	Nemesis      List    `yaml:"nemesis"` // as --nemesis has it
	Plan         string  `yaml:"plan"`    // or the file of a plan, beside the assignment
	Points       Points  `yaml:"points"`  // by the id of a promise
	Needs        string  `yaml:"needs"`   // a promise without which the others earn nothing
	Credit       string  `yaml:"credit"`  // AllSeeds, which is the default, or EachSeed
	Consistency  string  `yaml:"consistency"`
	Availability float64 `yaml:"availability"`
	Conditions   `yaml:",inline"`
	Seeds        *Seeds        `yaml:"seeds"` // if they are to be others than the assignment's
	Budget       time.Duration `yaml:"budget"`
	Visibility   string        `yaml:"visibility"` // when Gradescope shows it to students: one of Visibilities

	Faults nemesis.Schedule `yaml:"-"` // of Plan
}

// Ways to earn the points of a promise.
const (
	AllSeeds = "all"   // it holds in every run
	EachSeed = "seeds" // each run in which it holds earns a share
	AnySeed  = "any"   // of a hunt: one run is enough
)

// A Hunt asks for a plan of faults, or for requests, that make known mistakes of a design show.
type Hunt struct {
	Bugs       Points `yaml:"bugs"`     // by the name of a bug; a plain list gives a point for each
	Longest    int    `yaml:"longest"`  // faults that a plan may have; 5 if nothing is said
	Requests   int    `yaml:"requests"` // requests that may be handed in beside the plan, or in place of it; 0: none
	Credit     string `yaml:"credit"`   // AnySeed, which is the default, AllSeeds or EachSeed
	Conditions `yaml:",inline"`
}

// Show says what students learn of a failure, by the kind of seed that it was found with.
type Show struct {
	Public string `yaml:"public"` // ShowAll, which is the default, or one of the others
	Secret string `yaml:"secret"` // ShowExample, which is the default, or ShowPoints
}

// What a student may learn of a failure.
const (
	ShowPoints  = "points"  // that it cost points
	ShowExample = "example" // also a small example of it
	ShowAll     = "all"     // also what was seen, and the command that does the run again
)

// Visibilities are when a student sees a task, in the words of Gradescope.
var Visibilities = []string{"visible", "after_due_date", "after_published", "hidden"}

// Points are whole points by name, in the order in which they were written.
type Points []Point

// A Point is what one name earns.
type Point struct {
	Name string
	Most int
}

// Sum is all of them.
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
			return at(name, "%s stands here twice", name.Value)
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
				return at(n.Content[i+1], "%s: %s: a whole number of points is wanted, 0 or more", n.Content[i].Value, n.Content[i+1].Value)
			}
			if err := add(n.Content[i], most); err != nil {
				return err
			}
		}
	default:
		return at(n, "points are written as {B1: 5, B2: 5}")
	}
	return nil
}

// A Command is a program and its arguments: [go, build, .], or go build . where no argument has a space.
type Command []string

// UnmarshalYAML reads both forms.
func (c *Command) UnmarshalYAML(n *yaml.Node) error {
	words, err := words(n, strings.Fields)
	*c = words
	return err
}

// A List is words: [partition, kill], or partition,kill.
type List []string

// UnmarshalYAML reads both forms.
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
		return nil, at(n, "a list of words is wanted here, as [one, two]")
	}
	return all, nil
}

// A misplaced is a mistake with its line.
type misplaced struct {
	line int
	text string
}

func (m *misplaced) Error() string { return m.text }

func at(n *yaml.Node, format string, args ...any) error {
	return &misplaced{n.Line, fmt.Sprintf(format, args...)}
}

// Read reads the assignment in a file, and the plans that it names.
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
	for i := range a.Tasks {
		if t := &a.Tasks[i]; t.Plan != "" {
			file, err := os.Open(filepath.Join(filepath.Dir(path), filepath.FromSlash(t.Plan)))
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", path, t.where(), err)
			}
			t.Faults, err = nemesis.ReadPlan(file)
			file.Close()
			if err != nil {
				return nil, err
			}
			if t.Faults == nil {
				t.Faults = nemesis.Schedule{}
			}
		}
	}
	return a, nil
}

// Parse reads an assignment and fills in what it leaves out. An error names the file, and the line or the task. Whether it
// fits its lab is told by Fits.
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
		return nil, fmt.Errorf("%s: it is empty: an assignment begins with format: 1", name)
	}
	if err != nil {
		return nil, unread(name, err)
	}
	if d.Decode(&yaml.Node{}) != io.EOF {
		return nil, fmt.Errorf("%s: something follows the assignment: a file holds one", name)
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

// unread says in a sentence what the decoder did not like.
func unread(name string, err error) error {
	if m := (*misplaced)(nil); errors.As(err, &m) {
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
		text = "unknown field " + m[1] + " (docs/grading.md lists the fields)"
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
	runsMost      = 1000 // seeds of one task
)

var plainName = regexp.MustCompile(`^[\pL\pN][\pL\pN._-]*$`)

// fill puts in what was left out, and says what is wrong with the rest.
func (a *Assignment) fill() error {
	if a.Format != 1 {
		return fmt.Errorf("format is %d: this program reads 1", a.Format)
	}
	if !plainName.MatchString(a.Name) {
		return fmt.Errorf("name %q: a word is wanted, of letters, digits, dots and dashes", a.Name)
	}
	if a.Title == "" {
		a.Title = a.Name
	}
	if a.Lab == "" {
		return errors.New("lab is missing: which one is it for?")
	}
	if a.LabVersion != "" && !versionPin.MatchString(a.LabVersion) {
		return fmt.Errorf("lab-version: %s: use a version such as 1.0 or 1.0.0, or 1.0.0+COMMIT with at least 7 digits of the commit", a.LabVersion)
	}
	if a.Services != "" && a.Services != NoServices {
		return fmt.Errorf("services: %s: it is none, or left out", a.Services)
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
		return fmt.Errorf("show: public: %s: it is all, example or points", a.Show.Public)
	case a.Show.Secret == ShowAll:
		return errors.New("show: secret: all: that would give the secret seeds away; it is example or points")
	case !slices.Contains([]string{ShowExample, ShowPoints}, a.Show.Secret):
		return fmt.Errorf("show: secret: %s: it is example or points", a.Show.Secret)
	case (len(a.Tasks) > 0) == (a.Hunt != nil):
		return errors.New("an assignment has tasks, or a hunt: one of the two")
	}
	if a.Hunt != nil {
		if len(a.Build) > 0 {
			return errors.New("build: for a hunt a plan is handed in, and nothing is built")
		}
		if a.DiskModel != "" {
			return errors.New("disk-model: a hunt runs the lab's own nodes, which have no file system")
		}
		return a.Hunt.fill(a)
	}
	if len(a.Build) == 0 {
		return errors.New("build is missing: which program is to be run, as build: [{program: [node.wasm]}]")
	}
	for i := range a.Build {
		b := &a.Build[i]
		if len(b.Program) == 0 {
			return fmt.Errorf("build %d: program is missing: what is each node, as [node.wasm]", i+1)
		}
		if b.Time == 0 {
			b.Time = buildTime
		}
		if _, err := filepath.Match(b.When, ""); err != nil {
			return fmt.Errorf("build %d: when: %s: it is no pattern of names", i+1, b.When)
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
	return nil
}

func (s Seeds) check() error {
	for i, seed := range s.Public {
		if slices.Contains(s.Public[:i], seed) {
			return fmt.Errorf("seeds: %d is public twice", seed)
		}
	}
	switch {
	case s.Secret < 0:
		return fmt.Errorf("seeds: secret: %d: how many are there?", s.Secret)
	case len(s.Public)+s.Secret == 0:
		return errors.New("seeds: there is none")
	case len(s.Public)+s.Secret > runsMost:
		return fmt.Errorf("seeds: there are %d; at most %d can be", len(s.Public)+s.Secret, runsMost)
	}
	return nil
}

// or is c, with what it leaves out from the other.
func (c Conditions) or(d Conditions) (Conditions, error) {
	for _, v := range []struct{ mine, others *int }{{&c.Nodes, &d.Nodes}, {&c.Clients, &d.Clients}, {&c.Rate, &d.Rate}} {
		if *v.mine == 0 {
			*v.mine = *v.others
		}
		if *v.mine < 0 {
			return c, errors.New("nodes, clients and rate are 1 or more")
		}
	}
	if c.Time == 0 {
		c.Time = d.Time
	}
	if c.Calm == 0 {
		c.Calm = d.Calm
	}
	if c.Time < time.Second || c.Time > time.Hour || c.Calm != 0 && (c.Calm < time.Second || c.Calm > time.Hour) {
		return c, errors.New("time and calm are 1s to 1h")
	}
	return c, labs.Options{Nodes: c.Nodes, Clients: c.Clients, Rate: c.Rate}.Validate()
}

// where names the task in an error.
func (t *Task) where() string { return fmt.Sprintf("task %q", t.Name) }

func (t *Task) fill(a *Assignment, i int) (err error) {
	if t.Name == "" {
		t.Name = fmt.Sprint(i + 1)
	}
	if slices.ContainsFunc(a.Tasks[:i], func(u Task) bool { return u.Name == t.Name }) {
		return errors.New("two tasks have this name, and seeds are drawn from it")
	}
	if t.Conditions, err = t.Conditions.or(a.Conditions); err != nil {
		return err
	}
	switch {
	case t.Plan != "" && len(t.Nemesis) > 0:
		return errors.New("plan and nemesis: a plan holds all faults, so give one of the two")
	case t.Plan == "" && len(t.Nemesis) == 0:
		return errors.New("nemesis is missing: which faults does it suffer, as [partition] or [none]")
	case len(t.Points) == 0:
		return errors.New("points are missing: which promises count, as {B1: 5}")
	}
	if t.Credit == "" {
		t.Credit = AllSeeds
	}
	if t.Credit != AllSeeds && t.Credit != EachSeed {
		return fmt.Errorf("credit: %s: it is all or seeds", t.Credit)
	}
	if t.Seeds == nil {
		t.Seeds = &a.Seeds
	}
	if err := t.Seeds.check(); err != nil {
		return err
	}
	if t.Budget == 0 || t.Budget > a.Budget {
		t.Budget = a.Budget
	}
	if t.Visibility == "" {
		t.Visibility = Visibilities[0]
	}
	if !slices.Contains(Visibilities, t.Visibility) {
		return fmt.Errorf("visibility: %s: it is one of %s", t.Visibility, strings.Join(Visibilities, ", "))
	}
	if t.Availability < 0 || t.Availability > 1 {
		return errors.New("availability is a share, from 0 to 1")
	}
	return nil
}

func (h *Hunt) fill(a *Assignment) (err error) {
	if h.Bugs.Sum() == 0 {
		return errors.New("hunt: bugs are missing: which are to be found (lab list bugs), as [one, another] or {one: 5}")
	}
	if h.Longest == 0 && h.Requests == 0 {
		h.Longest = defaultFaults
	}
	if h.Longest < 0 || h.Requests < 0 {
		return errors.New("hunt: longest and requests are how many there may be")
	}
	if h.Credit == "" {
		h.Credit = AnySeed
	}
	if !slices.Contains([]string{AnySeed, AllSeeds, EachSeed}, h.Credit) {
		return fmt.Errorf("hunt: credit: %s: it is any, all or seeds", h.Credit)
	}
	if h.Conditions, err = h.Conditions.or(a.Conditions); err != nil {
		return fmt.Errorf("hunt: %w", err)
	}
	return nil
}

// Most is all the points that there are.
func (a *Assignment) Most() (sum int) {
	if a.Hunt != nil {
		return a.Hunt.Bugs.Sum()
	}
	for _, t := range a.Tasks {
		sum += t.Points.Sum()
	}
	return sum
}

// Restricted is the lab as the assignment lets programs use it.
func (a *Assignment) Restricted(lab labs.Lab) labs.Lab {
	if a.Services == NoServices {
		lab.System.Services = nil
	}
	return lab
}

// Secret says that some of its seeds are drawn from a key.
func (a *Assignment) Secret() bool {
	return a.Hunt != nil && a.Seeds.Secret > 0 || slices.ContainsFunc(a.Tasks, func(t Task) bool { return t.Seeds.Secret > 0 })
}

// Fits says what of the assignment is not there in its lab: a promise, a bug, a fault, a number of nodes.
func (a *Assignment) Fits(lab labs.Lab) error {
	if h := a.Hunt; h != nil {
		if _, err := lab.Topology(h.Nodes); err != nil {
			return fmt.Errorf("hunt: nodes: %d: %w", h.Nodes, err)
		}
		if lab.System.New == nil {
			return fmt.Errorf("hunt: lab %s has no node of its own in which bugs could be", lab.Name)
		}
		for _, b := range h.Bugs {
			if _, known := lab.System.Bug(b.Name); !known {
				return fmt.Errorf("hunt: lab %s has no bug %s (lab list bugs)", lab.Name, b.Name)
			}
		}
		return nil
	}
	for _, t := range a.Tasks {
		if err := t.fits(lab); err != nil {
			return fmt.Errorf("%s: %w", t.where(), err)
		}
	}
	return nil
}

func (t *Task) fits(lab labs.Lab) error {
	topology, err := lab.Topology(t.Nodes)
	if err != nil {
		return fmt.Errorf("nodes: %d: %w", t.Nodes, err)
	}
	if t.Consistency != "" && !slices.Contains(lab.Models, t.Consistency) {
		return fmt.Errorf("consistency: lab %s is not judged by %s (it is by one of [%s])", lab.Name, t.Consistency, strings.Join(lab.Models, ", "))
	}
	if t.Availability > 0 && lab.Demanded == nil {
		return fmt.Errorf("availability: lab %s has its own promises of that, and takes no other", lab.Name)
	}
	var known []string
	for _, g := range lab.Promises(topology, t.demands()) {
		known = append(known, g.ID)
	}
	for _, p := range t.Points {
		if !slices.Contains(known, p.Name) {
			return fmt.Errorf("points: lab %s has no promise %s (it has %s)", lab.Name, p.Name, strings.Join(known, ", "))
		}
	}
	if t.Needs != "" && !slices.Contains(known, t.Needs) {
		return fmt.Errorf("needs: lab %s has no promise %s (it has %s)", lab.Name, t.Needs, strings.Join(known, ", "))
	}
	for _, spec := range t.Nemesis {
		if slices.Contains([]string{"all", "swarm", "steps", "none"}, spec) {
			if len(t.Nemesis) > 1 {
				return fmt.Errorf("nemesis: %s stands alone", spec)
			}
			continue
		}
		if _, _, err := nemesis.Parse(spec); err != nil {
			return fmt.Errorf("nemesis: %w", err)
		}
	}
	return nil
}

func (t *Task) demands() labs.Demands {
	return labs.Demands{Consistency: t.Consistency, Availability: t.Availability}
}
