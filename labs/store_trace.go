package labs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// traceFile is the file of a run folder that has the trace. Only runs on processes have it, because they cannot be replayed.
const traceFile = "trace.jsonl.gz"

// LoadTrace returns the trace of a run that [Load] read from dir: the content of its trace file, or else the result of
// [Run.TraceOrDerived]. It fails if the file is damaged or too large.
func LoadTrace(dir string, run *Run, lab Lab) (*trace.Trace, error) {
	path := filepath.Join(dir, traceFile)
	f, _, err := openRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return run.TraceOrDerived(lab), nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	t, err := trace.Read(f, len(run.History.Ops))
	if err != nil {
		return nil, fmt.Errorf("%s: %w; remove the file to see the run without its messages", path, err)
	}
	return t, nil
}

// TraceOrDerived returns the trace that the run recorded. If there is none, it derives one from the history, the faults and
// the logs.
func (run *Run) TraceOrDerived(lab Lab) *trace.Trace {
	if run.Trace != nil {
		return run.Trace
	}
	if run.recorded != nil {
		return run.recorded.trace()
	}
	var lines []trace.Line
	for _, id := range slices.Sorted(maps.Keys(run.Logs)) {
		for _, l := range logLines(id, run.Logs[id]) {
			lines = append(lines, trace.Line{At: min(l.at, maxEnd), Node: id, Text: l.text})
		}
	}
	source := trace.Simulator
	switch o := run.Options; {
	case o.On == "process":
		source = trace.Processes
	case o.On == "docker" || o.Real:
		source = trace.Containers
	case run.Traits().Services:
		source = trace.GoPrograms
	}
	return trace.FromLogs(source, lab.System, run.tracedHistory(), lines)
}

// Describe returns the description of the leader change for a trace.
func (c LeaderChange) Describe() nodes.Description {
	return nodes.Description{Type: "leader", Text: c.Notice(), Leader: nodes.ID(c.Leader)}
}
