package grade

import (
	"slices"
	"time"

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
	// On is "" or OnSim. It has no effect, because every program runs in the simulator wherever it can.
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
	Visibility   string        `yaml:"visibility"`        // when Gradescope shows it to students: one of Visibilities
	Requires     List          `yaml:"requires"`          // guarantees that must hold in some run of any task
	Fallback     any           `yaml:"fallback" json:"-"` // has no effect, because other faults would give another grade

	Faults nemesis.Schedule `yaml:"-"` // read from Plan

	searches bool // it is a variant of a Search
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

// A Command is a program and its arguments. In YAML it is a list, as [go, build, .], or a string that is split at spaces.
type Command []string

// A List is a list of words. In YAML it is [partition, kill], or the string partition,kill.
type List []string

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
	secret := func(t Task) bool { return t.Seeds.Secret > 0 }
	return a.Hunt != nil && a.Seeds.Secret > 0 || slices.ContainsFunc(a.Tasks, secret)
}
