package labs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/compact"
	"faultlab/labs/internal/verdict"
	"faultlab/nodes"
)

// This file reads and validates run folders.

// Load reads a run folder and judges the run. It looks up the run's lab in labs. Errors name the file, and the line if there is
// one. The requests, replies and events of a built-in lab share equal slices, so copy a slice before you modify it.
func Load(dir string, labs []Lab) (run *Run, lab Lab, o Origin, err error) {
	fail := func(format string, args ...any) (*Run, Lab, Origin, error) {
		return nil, Lab{}, Origin{}, fmt.Errorf(format, args...)
	}
	run, lab, j, err := outline(dir, labs)
	if err != nil {
		return fail("%w", err)
	}
	bodies, err := historyCodec(lab.System)
	if err != nil {
		return fail("%w", err)
	}
	codec := compact.Codec(bodies)
	h := run.History
	for _, m := range j.Topology.Members {
		h.Members = append(h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	readOps := opsReader(filepath.Join(dir, historyFile), j.Recorded.Operations)
	if h.Ops, err = readFile(filepath.Join(dir, historyFile), codec, j.Recorded.Operations, j.Unfinished, readOps); err != nil {
		return fail("%w", err)
	}
	if h.Events, err = readFile(filepath.Join(dir, eventsFile), codec, j.Recorded.Events, j.Unfinished, history.ReadEvents); err != nil {
		return fail("%w", err)
	}
	if j.Recorded.Admin > 0 {
		h.Admin, err = readFile(filepath.Join(dir, AdminFile), codec, j.Recorded.Admin, j.Unfinished, history.ReadOps)
		if err != nil {
			return fail("%w", err)
		}
	}
	if j.Unfinished {
		cutUnfinished(h, j.Recorded)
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
	var unread []string
	for _, id := range run.Topology.IDs() {
		// Logs are optional: a run can be judged without them.
		if text, err := ReadFile(filepath.Join(dir, nodesFolder, string(id), "log")); err == nil && len(text) > 0 {
			run.Logs[id] = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		} else if err != nil {
			unread = append(unread, string(id))
		}
	}
	run.restoreDiskStops(unread)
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
	if len(a.Check) == 0 && (Options{Image: a.Image, Program: a.Program}).thirdParty() {
		a.Check = []string{CheckAll} // the default would leave out implementation checks that counted in this run
	} else if slices.Equal(a.Check, []string{CheckDefault}) {
		a.Check = nil
	}
	run = &Run{
		Lab: j.Lab, Edition: j.Edition, Description: j.Description, Variant: lab.Internal.variant, Diagnostics: j.Diagnostics,
		Display: lab.Display, actionOf: lab.Actions.Of,
		Options: Options{
			Seed: j.Seed, Time: a.Time, Calm: a.Calm, Rate: a.Rate, Clients: a.Clients, Nodes: a.Nodes,
			Bug: a.Bug, Image: a.Image, Beyond: a.Beyond, Nemesis: a.Nemesis, Vary: a.Vary, On: a.On,
			Demands: Demands{Consistency: a.Consistency, Availability: a.Availability, Settings: NewSettings(a.Settings)},
			Program: a.Program, DiskModel: a.DiskModel, Actions: a.Actions, Fingerprint: j.Fingerprint,
			Check: a.Check, PorcupineAll: a.Porcupine == porcupineAll, beforePorcupine: a.Porcupine == "", Long: a.Long,
			load: a.Load, withoutCrossChecks: !a.CrossChecks, ignoresTraffic: !a.FollowsTraffic,
		},
		Topology: j.Topology, Schedule: j.Schedule, Skipped: j.Skipped, Struck: j.Struck, Taken: j.Taken,
		Reached: j.Reached, Unfit: j.Unfit, unsupportedUse: j.UnsupportedUse, abort: j.Error,
		Stopped:    j.Stopped || j.Unfinished && j.EndedEarly == "", // a run that an error ended can be repeated
		EndedEarly: j.EndedEarly, unfinished: j.Unfinished, UnsupportedCalls: j.UnsupportedCalls, noPass: j.NoPass,
		Logs: map[nodes.ID][]string{},
		History: &history.History{
			Windows: j.Windows, Stalls: j.Stalls, Carried: j.Carried, Disks: j.Disks, Logs: j.LongLogs,
			Leaders: j.Leaders, Healed: j.Healed, End: j.End,
		},
	}
	run.omissions = verdict.Restore(run.Skipped, run.History.Windows)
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

// opsReader returns [history.ReadOps] for a file with that many operations. It allocates the slice once, unless the file
// is too small for that number.
func opsReader(path string, count int) func(io.Reader, history.Codec) ([]history.Op, error) {
	const shortestLine = 64 // bytes
	if info, err := os.Stat(path); err != nil || count <= 0 || int64(count) > info.Size()/shortestLine {
		return history.ReadOps
	}
	return func(r io.Reader, codec history.Codec) ([]history.Op, error) {
		ops := make([]history.Op, 0, count)
		for op, err := range history.Ops(r, codec) {
			if err != nil {
				return nil, err
			}
			ops = append(ops, op)
		}
		return ops, nil
	}
}

// readFile reads a file for which run.json records want lines. In an unfinished run folder, it reads at most that many.
func readFile[T any](path string, codec history.Codec, want int, unfinished bool,
	read func(io.Reader, history.Codec) ([]T, error)) ([]T, error) {
	f, _, err := openRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var text io.Reader = f
	if unfinished {
		if text, err = wholeLines(f, want); err != nil {
			return nil, err
		}
	}
	lines, err := read(text, codec)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(lines) != want && !unfinished {
		return nil, fmt.Errorf("%s: the file has %s, but %s records %d; it was truncated or edited",
			path, plural.Count(len(lines), "line"), runFile, want)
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
