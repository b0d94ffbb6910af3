package labs

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// The files of a run folder.
const (
	runFile     = "run.json"
	historyFile = "history.jsonl"
	eventsFile  = "events.jsonl"
	ResultsFile = "results.json" // holds Results
	reportFile  = "report.html"
	planFile    = "plan.yaml" // of a run whose faults were injected by hand
	errorFile   = "error.txt" // of a run that was aborted
	nodesFolder = "nodes"     // nodes/ID/log and nodes/ID/disk
)

// Files returns the names of the files that every run folder has, apart from those of its nodes.
func Files() []string { return []string{runFile, historyFile, eventsFile, ResultsFile, reportFile} }

// OptionalFiles returns the files for people that Save writes for this run in addition to [Files].
func (run *Run) OptionalFiles() (names []string) {
	if run.Output != nil {
		names = append(names, JobFile)
	}
	if run.hasMergedLog() {
		names = append(names, MergedLogFile)
	}
	if run.recorded != nil {
		names = append(names, TraceFile)
	}
	if run.Coverage != nil {
		names = append(names, coverageTableFile)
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

	// OmitDisks makes Save leave out the disks of the nodes. It is not saved.
	OmitDisks bool
}

// runJSON is the format of run.json.
type runJSON struct {
	Format    int               `json:"format"`
	Lab       string            `json:"lab"`
	Edition   int               `json:"edition,omitempty"`
	Seed      uint64            `json:"seed"`
	Arguments arguments         `json:"arguments"`
	Build     string            `json:"executable"`
	Started   time.Time         `json:"started"`
	Topology  nodes.Topology    `json:"topology"`
	Schedule  nemesis.Schedule  `json:"schedule"`
	Skipped   []string          `json:"skipped,omitempty"`
	Struck    [][]nodes.ID      `json:"struck"`          // by index in the schedule: the nodes that a role resolved to
	Taken     []string          `json:"taken,omitempty"` // by index in the schedule: the step that triggered the fault
	Windows   []history.Window  `json:"windows"`         // what each fault really did
	Stalls    []history.Stall   `json:"stalls,omitempty"`
	Carried   []history.Carried `json:"carried,omitempty"`
	Phase     *time.Duration    `json:"fault_phase_ns,omitempty"` // real length, if it differs from arguments.time_ns
	Healed    time.Duration     `json:"healed_ns"`
	End       time.Duration     `json:"end_ns"`
	Stopped   bool              `json:"stopped,omitempty"`
	Recorded  recorded          `json:"recorded"`
	Reached   map[string]int    `json:"reached"`
	Broken    []Break           `json:"broken,omitempty"`
	Unfit     []string          `json:"unfit,omitempty"`

	Description json.RawMessage `json:"description,omitempty"` // see Lab.Description
	Variant     json.RawMessage `json:"variant,omitempty"`     // see Lab.Variant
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

	Check []string `json:"check,omitempty"` // absent in the runs of versions without tiers, in which every check counted
}

// recorded holds the line counts of the other files, so that a file that was truncated at a line boundary is detected.
type recorded struct {
	Operations int `json:"operations"`
	Events     int `json:"events"`
}

// Save writes the run folder to path or, if that exists, to path-2 and so on, and returns the path that it used. page writes
// report.html, and may be nil. The folder is created atomically.
func (run *Run) Save(path string, o Origin, system nodes.System, page func(io.Writer) error) (string, error) {
	return saveFolder(path, func(dir string) error { return run.write(dir, o, system, page) })
}

// saveFolder lets write fill a temporary folder, and then moves that to path; see [Place].
func saveFolder(path string, write func(dir string) error) (string, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return "", err
	}
	tmp, err := os.MkdirTemp(filepath.Dir(path), ".unfinished-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(tmp) // does nothing after a successful rename
	if err := write(tmp); err != nil {
		return "", err
	}
	if err := os.Chmod(tmp, 0o755); err != nil {
		return "", err
	}
	return Place(tmp, path)
}

// Place renames a file or folder to path or, if that exists, to path-2 and so on. It returns the path that it used.
func Place(tmp, path string) (string, error) {
	for n := 1; ; n++ {
		to := path
		if n > 1 {
			to = fmt.Sprintf("%s-%d", path, n)
		}
		if _, err := os.Lstat(to); err == nil {
			continue
		}
		err := os.Rename(tmp, to)
		if err == nil {
			return to, nil
		}
		if _, taken := os.Lstat(to); taken != nil { // the cause is not that another process took the name first
			return "", err
		}
	}
}

func (run *Run) write(dir string, o Origin, system nodes.System, page func(io.Writer) error) error {
	codec, err := historyCodec(system)
	if err != nil {
		return err
	}
	if err := run.Draw(dir); err != nil { // first, so that the page knows which pictures exist
		return err
	}
	h := run.History
	files := []struct {
		name  string
		write func(io.Writer) error
	}{
		{runFile, func(w io.Writer) error {
			a := run.Options
			var phase *time.Duration
			if d, _ := run.Injected(); d != a.Time {
				phase = &d
			}
			return writeJSON(w, runJSON{
				Format: Format, Lab: run.Lab, Edition: run.Edition, Seed: a.Seed,
				Arguments: arguments{a.On, a.Nemesis, a.Time, a.Rate, a.Clients, a.Nodes, a.Bug, a.Image, a.Beyond, a.Consistency, a.Availability, a.Program, a.Calm, a.Vary, a.Settings.Map(), a.DiskModel, a.checks()},
				Build:     o.Build, Started: o.Started.UTC().Truncate(time.Second),
				Topology: run.Topology, Schedule: run.Schedule, Skipped: run.Skipped, Struck: run.Struck, Taken: run.Taken, Windows: h.Windows, Stalls: h.Stalls, Carried: h.Carried, Healed: h.Healed, End: h.End, Stopped: run.Stopped,
				Phase: phase, Recorded: recorded{len(h.Ops), len(h.Events)}, Reached: run.Reached, Broken: run.breaks(), Unfit: run.Unfit,
				Description: run.Description, Variant: run.Variant, Diagnostics: run.Diagnostics,
			})
		}},
		{historyFile, func(w io.Writer) error { return history.WriteOps(w, h.Ops, codec) }},
		{eventsFile, func(w io.Writer) error { return history.WriteEvents(w, h.Events, codec) }},
		{ResultsFile, func(w io.Writer) error { return writeJSON(w, run.Results()) }},
		{reportFile, page},
	}
	for _, f := range files {
		if f.write == nil {
			continue
		}
		if err := writeFile(filepath.Join(dir, f.name), f.write); err != nil {
			return err
		}
	}
	if err := writeLogs(dir, run.Topology.IDs(), run.Logs); err != nil {
		return err
	}
	if run.hasMergedLog() {
		if err := writeFile(filepath.Join(dir, MergedLogFile), run.writeMergedLog); err != nil {
			return err
		}
	}
	if run.recorded != nil {
		if err := writeFile(filepath.Join(dir, TraceFile), run.recorded.trace().Write); err != nil {
			return err
		}
	}
	if c, records := run.Cluster.(checkpointer); records {
		write := func(w io.Writer) error { return writeJSON(w, c.Checkpoints()) }
		if err := writeFile(filepath.Join(dir, checkpointsFile), write); err != nil {
			return err
		}
	}
	if err := saveCoverage(dir, run.Coverage, !o.OmitDisks); err != nil { // a profile may be as large as the disks
		return err
	}
	if run.Output != nil {
		if err := os.WriteFile(filepath.Join(dir, JobFile), run.Output, 0o666); err != nil {
			return err
		}
	}
	if disks, ok := run.Cluster.(interface{ SaveDisks(dir string) error }); ok && !o.OmitDisks {
		return disks.SaveDisks(filepath.Join(dir, nodesFolder))
	}
	return nil
}

// writeLogs writes nodes/ID/log for each of the members, and for each other source that has lines.
func writeLogs(dir string, members []nodes.ID, logs map[nodes.ID][]string) error {
	ids := slices.AppendSeq(slices.Clone(members), maps.Keys(logs))
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		home := filepath.Join(dir, nodesFolder, string(id))
		if err := os.MkdirAll(home, 0o777); err != nil {
			return err
		}
		text := strings.Join(append(logs[id], ""), "\n")
		if err := os.WriteFile(filepath.Join(home, "log"), []byte(text), 0o666); err != nil {
			return err
		}
	}
	return nil
}

// Save writes the error and the logs into a new folder, as [Run.Save] does for a run, and returns the folder.
func (a *Aborted) Save(path string) (string, error) {
	return saveFolder(path, func(dir string) error {
		return errors.Join(os.WriteFile(filepath.Join(dir, errorFile), []byte(a.Error()+"\n"), 0o666), writeLogs(dir, nil, a.Logs))
	})
}

// historyCodec returns the codec for histories. It knows the system's bodies and wire.Error, which any node may reply with.
func historyCodec(s nodes.System) (*wire.Codec, error) {
	return wire.New(append(slices.Clip(s.Bodies), wire.Error{})...)
}

// Draw writes the checkers' pictures of failures into the run's folder. A picture that cannot be rendered does not affect the
// verdict, and Undrawn returns the reason. Draw returns only errors from writing files.
func (run *Run) Draw(dir string) error {
	run.undrawn = map[string]string{}
	for _, j := range run.Judged {
		if j.Picture == nil {
			continue
		}
		page, err := Drawn(j.Picture)
		if err != nil {
			run.undrawn[j.ID] = err.Error()
			continue
		}
		if err := rewrite(filepath.Join(dir, j.ID+".html"), func(w io.Writer) error { _, err := w.Write(page); return err }); err != nil {
			return err
		}
	}
	return nil
}

// Drawn renders a picture and returns its bytes. It converts a panic into an error.
func Drawn(picture func(io.Writer) error) (page []byte, err error) {
	defer func() {
		if what := recover(); what != nil {
			err = errors.New(strings.Join(strings.Fields(fmt.Sprint(what)), " "))
		}
	}()
	var b bytes.Buffer
	err = picture(&b)
	return b.Bytes(), err
}

// Undrawn returns why the picture of a guarantee's failure could not be rendered. It returns "" if the picture was rendered or
// the checker has none.
func (run *Run) Undrawn(id string) string { return run.undrawn[id] }

// Pictures returns the names of the files that hold the checkers' pictures of failures, by guarantee id.
func (run *Run) Pictures() map[string]string {
	names := map[string]string{}
	for _, j := range run.Judged {
		if j.Picture != nil && run.undrawn[j.ID] == "" {
			names[j.ID] = j.ID + ".html"
		}
	}
	return names
}

func writeJSON(w io.Writer, v any) error {
	text, err := JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}

func writeFile(path string, write func(io.Writer) error) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(f, 1<<16)
	err = write(w)
	return errors.Join(err, w.Flush(), f.Close())
}

// rewrite atomically replaces one file of a run folder.
func rewrite(path string, write func(io.Writer) error) error {
	tmp := path + ".unfinished"
	if err := writeFile(tmp, write); err != nil {
		os.Remove(tmp)
		return err
	}
	return os.Rename(tmp, path)
}

// Report regenerates report.html of a saved run, and returns its path.
func Report(dir string, page func(io.Writer) error) (string, error) {
	path := filepath.Join(dir, reportFile)
	return path, rewrite(path, page)
}

// SavePlan writes the faults of a run into its folder as a plan, and returns its path.
func SavePlan(dir string, run *Run, lab Lab) (string, error) {
	path := filepath.Join(dir, planFile)
	return path, rewrite(path, func(w io.Writer) error { return nemesis.WriteYAML(w, run.Plan(lab)) })
}

// PlanFile is the path of the plan that SavePlan wrote into the folder of a run; "" if there is none.
func PlanFile(dir string) string {
	path := filepath.Join(dir, planFile)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return path
}

// Load reads a run folder and judges the run. It looks up the run's lab in labs. Errors name the file, and the line if there is
// one.
func Load(dir string, labs []Lab) (run *Run, lab Lab, o Origin, err error) {
	fail := func(format string, args ...any) (*Run, Lab, Origin, error) {
		return nil, Lab{}, Origin{}, fmt.Errorf(format, args...)
	}
	run, lab, j, err := outline(dir, labs)
	if err != nil {
		return fail("%w", err)
	}
	codec, err := historyCodec(lab.System)
	if err != nil {
		return fail("%w", err)
	}
	h := run.History
	for _, m := range j.Topology.Members {
		h.Members = append(h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	if h.Ops, err = readFile(filepath.Join(dir, historyFile), codec, j.Recorded.Operations, history.ReadOps); err != nil {
		return fail("%w", err)
	}
	if h.Events, err = readFile(filepath.Join(dir, eventsFile), codec, j.Recorded.Events, history.ReadEvents); err != nil {
		return fail("%w", err)
	}
	if err := run.validateTimes(dir); err != nil {
		return fail("%w", err)
	}
	regions := run.Topology.Regions()
	for i, op := range h.Ops {
		if !slices.Contains(regions, op.Region) {
			return fail("%s: operation %d has the unknown client region %q; the regions are %s",
				filepath.Join(dir, historyFile), i, op.Region, strings.Join(regions, ", "))
		}
		if _, ok := run.Topology.Member(nodes.ID(op.Node)); !ok {
			return fail("%s: operation %d was sent to %q, which is not a node of this run",
				filepath.Join(dir, historyFile), i, op.Node)
		}
	}
	for _, id := range run.Topology.IDs() {
		// Logs are optional: a run can be judged without them.
		if text, err := ReadFile(filepath.Join(dir, nodesFolder, string(id), "log")); err == nil && len(text) > 0 {
			run.Logs[id] = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		}
	}
	if err := run.judgeLoaded(lab); err != nil {
		return fail("%s: %w", dir, err)
	}
	return run, lab, Origin{Started: j.Started, Build: j.Build}, nil
}

// Outline reads only the options and faults of a saved run. The result has no operations, events, logs or verdicts, so Outline
// is fast even for a long run.
func Outline(dir string, labs []Lab) (*Run, Lab, Origin, error) {
	run, lab, j, err := outline(dir, labs)
	if err != nil {
		return nil, Lab{}, Origin{}, err
	}
	return run, lab, Origin{Started: j.Started, Build: j.Build}, nil
}

func outline(dir string, labs []Lab) (run *Run, lab Lab, j runJSON, err error) {
	fail := func(format string, args ...any) (*Run, Lab, runJSON, error) {
		return nil, Lab{}, runJSON{}, fmt.Errorf(format, args...)
	}
	path := filepath.Join(dir, runFile)
	text, err := ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fail("%s is not a run folder: it has no %s", dir, runFile)
	} else if err != nil {
		return fail("%w", err)
	}
	if err := json.Unmarshal(text, &j); err != nil {
		return fail("%s: %s", path, jsonErrorText(text, err))
	}
	if j.Format != Format {
		return fail("%s: format %d; this version reads format %d", path, j.Format, Format)
	}
	if lab, err = Find(labs, j.Lab, j.Description); err != nil {
		return fail("%s: %w", path, err)
	}
	if lab, err = lab.Varied(j.Variant); err != nil {
		return fail("%s: %w", path, err)
	}
	a := j.Arguments
	if len(a.Check) == 0 {
		a.Check = []string{CheckAll}
	} else if slices.Equal(a.Check, []string{CheckDefault}) {
		a.Check = nil
	}
	run = &Run{
		Lab: j.Lab, Edition: j.Edition, Description: j.Description, Variant: lab.Variant, AsCall: lab.AsCall, Diagnostics: j.Diagnostics,
		Readable: lab.Readable,
		Options: Options{
			Seed: j.Seed, Time: a.Time, Calm: a.Calm, Rate: a.Rate, Clients: a.Clients, Nodes: a.Nodes, Bug: a.Bug, Image: a.Image, Beyond: a.Beyond, Nemesis: a.Nemesis, Vary: a.Vary, On: a.On,
			Demands: Demands{Consistency: a.Consistency, Availability: a.Availability, Settings: NewSettings(a.Settings)}, Program: a.Program, DiskModel: a.DiskModel,
			Check: a.Check,
		},
		Topology: j.Topology, Schedule: j.Schedule, Skipped: j.Skipped, Struck: j.Struck, Taken: j.Taken, Reached: j.Reached, Stopped: j.Stopped, Unfit: j.Unfit, Logs: map[nodes.ID][]string{},
		History: &history.History{Windows: j.Windows, Stalls: j.Stalls, Carried: j.Carried, Healed: j.Healed, End: j.End},
	}
	if err := run.validate(); err != nil {
		return fail("%s: %w", path, err)
	}
	if err := checkTopology(lab, j.Topology, run.Options.Settings); err != nil {
		return fail("%s: %w", path, err)
	}
	for _, b := range j.Broken {
		run.Broken = append(run.Broken, b.broken())
	}
	if j.Phase != nil {
		run.measure(lab, *j.Phase)
	} else { // the phase had its full length, or an earlier version did not record it
		run.measure(lab, j.Healed-lab.warmUp())
	}
	return run, lab, j, nil
}

// checkTopology returns an error if a saved topology is not the one that the lab builds for that number of nodes and those settings.
func checkTopology(lab Lab, t nodes.Topology, settings Settings) error {
	n := len(t.Members)
	if n == 0 {
		return &Invalid{errors.New("the saved topology has no nodes")}
	}
	built, err := lab.Topology(n)
	if err != nil {
		return &Invalid{fmt.Errorf("the saved topology is invalid for lab %s: %w", lab.Name, err)}
	}
	if built, err = lab.tuned(built, settings); err != nil {
		return &Invalid{fmt.Errorf("the saved settings are invalid: %w", err)}
	}
	is, err := JSON(t)
	if err != nil {
		return err
	}
	if want, err := JSON(built); err != nil || !bytes.Equal(is, want) {
		return errors.Join(err, &Invalid{fmt.Errorf("the saved topology differs from the %d-node topology of lab %s",
			n, lab.Name)})
	}
	return nil
}

// judgeLoaded judges a loaded run. Its files may have been edited, so a panic becomes an *Invalid; see Run.check.
func (run *Run) judgeLoaded(lab Lab) (err error) {
	defer func() {
		what := recover()
		if what == nil {
			return
		}
		err = &Invalid{fmt.Errorf("lab %s cannot judge the saved history, which may have been edited: %s",
			lab.Name, strings.Join(strings.Fields(fmt.Sprint(what)), " "))}
	}()
	run.Judge(lab)
	return nil
}

func readFile[T any](path string, codec history.Codec, want int, read func(io.Reader, history.Codec) ([]T, error)) ([]T, error) {
	f, _, err := openRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines, err := read(f, codec)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(lines) != want {
		return nil, fmt.Errorf("%s: the file has %s, but %s records %d; it was truncated or edited",
			path, judging.Count(len(lines), "line"), runFile, want)
	}
	return lines, nil
}

// jsonErrorText returns the text of an error from package json, with its line number if that is known.
func jsonErrorText(text []byte, err error) string {
	offset := int64(-1)
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		offset = syntax.Offset
	case errors.As(err, &kind):
		offset = kind.Offset
	}
	if offset < 0 || offset > int64(len(text)) {
		return err.Error()
	}
	return fmt.Sprintf("line %d: %s", 1+strings.Count(string(text[:offset]), "\n"), err)
}
