package labs

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/atomicfile"
	"faultlab/labs/internal/coverfiles"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file writes run folders.

// Save atomically creates the run folder at path or, if path exists, at path-2 and so on. It returns the path that it
// used. The function page writes report.html, and may be nil.
func (run *Run) Save(path string, o Origin, system nodes.System, page func(io.Writer) error) (string, error) {
	dir, err := saveFolder(path, func(dir string) error { return run.write(dir, o, system, page) })
	if err == nil {
		run.journal.remove()
	}
	return dir, err
}

// saveFolder calls the function write to fill a temporary folder, and then moves the folder to path; see [Place].
func saveFolder(path string, write func(dir string) error) (string, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return "", err
	}
	tmp, err := atomicfile.Folder(filepath.Dir(path))
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(tmp) // does nothing after a successful rename
	if err := write(tmp); err != nil {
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
		{runFile, func(w io.Writer) error { return writeJSON(w, run.runJSON(o)) }},
		{historyFile, func(w io.Writer) error { return history.WriteOps(w, h.Ops, codec) }},
		{eventsFile, func(w io.Writer) error { return history.WriteEvents(w, h.Events, codec) }},
		{ResultsFile, func(w io.Writer) error { return writeJSON(w, run.Results()) }},
		{reportFile, page},
	}
	for _, f := range files {
		if f.write == nil || run.journal.handOver(run, f.name, dir) {
			continue
		}
		if err := atomicfile.Write(filepath.Join(dir, f.name), f.write); err != nil {
			return err
		}
	}
	if err := writeAdmin(dir, h.Admin, codec); err != nil {
		return err
	}
	if err := writeLogs(dir, run.Topology.IDs(), run.Logs); err != nil {
		return err
	}
	if run.abort != "" {
		if err := os.WriteFile(filepath.Join(dir, errorFile), []byte(run.abort+"\n"), 0o666); err != nil {
			return err
		}
	}
	if run.hasMergedLog() {
		if err := atomicfile.Write(filepath.Join(dir, MergedLogFile), run.writeMergedLog); err != nil {
			return err
		}
	}
	if run.recorded != nil {
		if err := atomicfile.Write(filepath.Join(dir, traceFile), run.recorded.trace().Write); err != nil {
			return err
		}
	}
	if c, records := run.Cluster.(checkpointer); records {
		write := func(w io.Writer) error { return writeJSON(w, c.Checkpoints()) }
		if err := atomicfile.Write(filepath.Join(dir, checkpointsFile), write); err != nil {
			return err
		}
	}
	if err := coverfiles.Save(dir, run.Coverage, !o.OmitDisks); err != nil { // a profile may be as large as the disks
		return err
	}
	if run.Output != nil {
		if err := os.WriteFile(filepath.Join(dir, jobFile), run.Output, 0o666); err != nil {
			return err
		}
	}
	if disks, ok := run.Cluster.(diskSaver); ok && !o.OmitDisks {
		return disks.SaveDisks(filepath.Join(dir, nodesFolder))
	}
	return nil
}

// writeAdmin writes the admin requests of the nemesis, if there are any.
func writeAdmin(dir string, ops []history.Op, codec history.Codec) error {
	if len(ops) == 0 {
		return nil
	}
	write := func(w io.Writer) error { return history.WriteOps(w, ops, codec) }
	return atomicfile.Write(filepath.Join(dir, AdminFile), write)
}

// runJSON returns the content of run.json.
func (run *Run) runJSON(o Origin) runJSON {
	a, h := run.Options, run.History
	var phase *time.Duration
	if d, _ := run.Injected(); d != a.Time {
		phase = &d
	}
	return runJSON{
		Format: Format, Lab: run.Lab, Edition: run.Edition, Seed: a.Seed,
		Arguments: arguments{
			a.On, a.Nemesis, a.Time, a.Rate, a.Clients, a.Nodes, a.Bug, a.Image, a.Beyond,
			a.Consistency, a.Availability, a.Program, a.Calm, a.Vary, a.Settings.Map(), a.DiskModel, a.Actions,
			a.checks(), a.porcupineMode(), a.crossChecks(), a.Long, a.followsTraffic(run.Traits()), a.load,
		},
		Build: o.Build, Started: o.Started.UTC().Truncate(time.Second),
		Topology: run.Topology, Schedule: run.Schedule, Skipped: run.Skipped, Struck: run.Struck, Taken: run.Taken,
		Windows: h.Windows, Stalls: h.Stalls, Carried: h.Carried, Disks: h.Disks, LongLogs: h.Logs,
		Leaders: h.Leaders, Healed: h.Healed, End: h.End, Stopped: run.Stopped,
		Phase: phase, Recorded: linesOf(h), Reached: run.Reached, Broken: run.breaks(), Unfit: run.Unfit,
		UnsupportedUse: run.unsupportedUse, EndedEarly: run.EndedEarly, Unfinished: run.unfinished, Error: run.abort,
		Description: run.Description, Variant: run.Variant, Diagnostics: run.Diagnostics,
		Fingerprint: run.Options.Fingerprint, UnsupportedCalls: run.UnsupportedCalls, NoPass: run.noPass,
	}
}

// writeLogs writes the file nodes/ID/log for each node in members, and for each other log source that produced output.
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

func writeJSON(w io.Writer, v any) error {
	text, err := JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}

// Report regenerates report.html of a saved run, and returns its path.
func Report(dir string, page func(io.Writer) error) (string, error) {
	path := filepath.Join(dir, reportFile)
	return path, atomicfile.Write(path, page)
}

// SavePlan writes the faults of a run into its folder as a plan, and returns its path.
func SavePlan(dir string, run *Run, lab Lab) (string, error) {
	path := filepath.Join(dir, planFile)
	return path, atomicfile.Write(path, nemesis.Plan{Faults: run.Plan(lab), Actions: run.Options.Actions}.WriteYAML)
}
