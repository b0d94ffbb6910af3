package labs

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/coverfiles"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// The files of a run folder.
const (
	runFile     = "run.json"
	historyFile = "history.jsonl"
	eventsFile  = "events.jsonl"
	AdminFile   = "admin.jsonl"  // holds History.Admin, unless it is empty
	ResultsFile = "results.json" // holds Results
	reportFile  = "report.html"
	planFile    = "plan.yaml" // of a run whose faults were injected by hand
	errorFile   = "error.txt" // of a run that was aborted
	nodesFolder = "nodes"     // nodes/ID/log and nodes/ID/disk

	// MergedLogFile interleaves the logs of all nodes and the faults in time order. It is written for runs of compose
	// files and of simulated Go programs.
	MergedLogFile = "merged.log"
)

// Files returns the names of the files that every run folder has, apart from those of its nodes.
func Files() []string { return []string{runFile, historyFile, eventsFile, ResultsFile, reportFile} }

// OptionalFiles returns the names of the human-readable files that Save writes for this run in addition to [Files].
func (run *Run) OptionalFiles() (names []string) {
	if run.Output != nil {
		names = append(names, jobFile)
	}
	if len(run.History.Admin) > 0 {
		names = append(names, AdminFile)
	}
	if run.abort != "" {
		names = append(names, errorFile)
	}
	if run.hasMergedLog() {
		names = append(names, MergedLogFile)
	}
	if run.recorded != nil {
		names = append(names, traceFile)
	}
	if run.Coverage != nil {
		names = append(names, coverfiles.Table)
	}
	return names
}

// Repeated returns the names of the files that are byte-identical in two runs of the same seed and build.
func Repeated() []string { return []string{historyFile, eventsFile, ResultsFile} }

// DiskFolder returns the path of a node's saved disk in a run folder. Not every runtime saves disks.
func DiskFolder(dir string, id nodes.ID) string {
	return filepath.Join(dir, nodesFolder, string(id), "disk")
}

// An Origin holds metadata of a run that does not affect its result.
type Origin struct {
	Started time.Time
	Build   string // hash of the executable; another build may generate a different run

	// OmitDisks makes Save leave out the disks of the nodes. The field itself is not saved.
	OmitDisks bool
}

// runJSON is the format of run.json.
type runJSON struct {
	Format    int                `json:"format"`
	Lab       string             `json:"lab"`
	Edition   int                `json:"edition,omitempty"`
	Seed      uint64             `json:"seed"`
	Arguments arguments          `json:"arguments"`
	Build     string             `json:"executable"`
	Started   time.Time          `json:"started"`
	Topology  nodes.Topology     `json:"topology"`
	Schedule  nemesis.Schedule   `json:"schedule"`
	Skipped   []string           `json:"skipped,omitempty"`
	Struck    [][]nodes.ID       `json:"struck"`          // by index in the schedule: the nodes that a role resolved to
	Taken     []string           `json:"taken,omitempty"` // by index in the schedule: the step that triggered the fault
	Windows   []history.Window   `json:"windows"`         // what each fault really did
	Stalls    []history.Stall    `json:"stalls,omitempty"`
	Carried   []history.Carried  `json:"carried,omitempty"`
	Disks     []history.DiskSize `json:"disks,omitempty"`
	LongLogs  []history.LongLog  `json:"long_logs,omitempty"`
	Phase     *time.Duration     `json:"fault_phase_ns,omitempty"` // real length, if it differs from arguments.time_ns
	Healed    time.Duration      `json:"healed_ns"`
	End       time.Duration      `json:"end_ns"`
	Stopped   bool               `json:"stopped,omitempty"`
	Recorded  recorded           `json:"recorded"`
	Reached   map[string]int     `json:"reached"`
	Broken    []Break            `json:"broken,omitempty"`
	Unfit     []string           `json:"unfit,omitempty"`

	Leaders map[string]time.Duration `json:"leaders_ns,omitzero"`

	UnsupportedCalls []nodes.UnsupportedCall `json:"unsupported_calls,omitempty"`

	UnsupportedUse string `json:"unsupported_use,omitempty"`
	EndedEarly     string `json:"ended_early,omitempty"`
	Unfinished     bool   `json:"unfinished,omitempty"` // see Journal; the files may have more or fewer lines than Recorded
	Error          string `json:"error,omitempty"`      // see Aborted
	NoPass         string `json:"no_pass,omitempty"`    // see Run.RuleOutPass

	Fingerprint string          `json:"fingerprint,omitempty"` // see Subject
	Description json.RawMessage `json:"description,omitempty"` // see Lab.Internal.Description
	Variant     json.RawMessage `json:"variant,omitempty"`     // see Lab.Internal.WithVariant
	Diagnostics *Diagnostics    `json:"diagnostics,omitempty"`
}

type arguments struct {
	On      string        `json:"on"`
	Nemesis []string      `json:"nemesis"`
	Time    time.Duration `json:"time_ns"`
	Rate    int           `json:"rate"`
	Clients int           `json:"clients"`
	Nodes   int           `json:"nodes"`
	Bug     string        `json:"bug,omitempty"`
	Image   string        `json:"image,omitempty"`
	Beyond  bool          `json:"beyond,omitempty"`

	Consistency  string   `json:"consistency,omitempty"`
	Availability float64  `json:"availability,omitempty"`
	Program      []string `json:"program,omitempty"`

	Calm time.Duration `json:"calm_ns,omitempty"`
	Vary []uint64      `json:"vary,omitempty"`

	Settings map[string]string `json:"settings,omitempty"`

	DiskModel string `json:"disk_model,omitempty"`

	Actions []string `json:"actions,omitempty"`

	Check []string `json:"check,omitempty"` // absent in the runs of versions without tiers, in which every check counted

	Porcupine   string `json:"porcupine,omitempty"`    // see Options.porcupineMode
	CrossChecks bool   `json:"cross_checks,omitempty"` // see Options.crossChecks

	Long           bool `json:"long,omitempty"`
	FollowsTraffic bool `json:"follows_traffic,omitempty"` // see Options.followsTraffic

	Load partialLoad `json:"load,omitzero"`
}

// recorded holds the line counts that run.json stores for other files of the run folder. They reveal a file that was
// truncated at a line boundary.
type recorded struct {
	Operations int `json:"operations"`
	Events     int `json:"events"`
	Admin      int `json:"admin,omitempty"`
}

func linesOf(h *history.History) recorded { return recorded{len(h.Ops), len(h.Events), len(h.Admin)} }

// historyCodec returns the codec for histories. It handles the system's message types, and wire.Error, which any node
// may reply with.
func historyCodec(s nodes.System) (*wire.Codec, error) {
	return wire.New(append(slices.Clip(s.Bodies), wire.Error{})...)
}

// PlanFile is the path of the plan that SavePlan wrote into the folder of a run; "" if there is none.
func PlanFile(dir string) string {
	path := filepath.Join(dir, planFile)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return path
}
