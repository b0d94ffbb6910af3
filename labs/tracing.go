package labs

import (
	"time"

	"faultlab/labs/trace"
)

// TraceOptions say what a traced run records.
type TraceOptions struct {
	From time.Duration // before this time, only faults, crashes and leader changes are recorded
}

// recorder returns the recorder of a run, or nil if the run is not traced.
func (o Options) recorder() *trace.Recorder {
	if o.Trace == nil {
		return nil
	}
	r := trace.NewRecorder()
	r.From, r.Sites = o.Trace.From, !o.foreign() && !o.Real
	return r
}

// finishTrace returns the trace of the run, or nil if the run is not traced.
func (e *engine) finishTrace() *trace.Trace {
	if e.recorder == nil {
		return nil
	}
	source := trace.Simulator
	if c, ok := e.cluster.(interface{ TraceSource() string }); ok {
		source = trace.Source(c.TraceSource())
	}
	return e.recorder.Finish(source, e.lab.System, e.h)
}
