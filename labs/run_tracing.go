package labs

import (
	"sync"
	"time"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// TraceOptions say what a traced run records.
type TraceOptions struct {
	From  time.Duration // a simulation records only faults, crashes and leader changes before this time
	Limit int           // it also does so after this many events; 0 means trace.MaxEvents
}

// A recording is the trace of a run on processes. The trace is built on first use, because most runs never need it.
type recording struct{ trace func() *trace.Trace }

// startTrace returns the tracer of the run, or nil. A run on real time always has one, because it cannot be replayed.
func (e *engine) startTrace() nodes.Tracer {
	switch o := e.o; {
	case o.Real:
		e.tracer = trace.NewBuffer()
	case o.Record.Trace != nil:
		e.recorder = trace.NewRecorder()
		e.recorder.From, e.recorder.Sites = o.Record.Trace.From, !e.run.Traits().UserCode()
		e.recorder.Limit = o.Record.Trace.Limit
		e.tracer = e.recorder
	}
	return e.tracer
}

// clusterStarted determines which runtime produces the trace; err is the error from Options.Start. In a real-time run
// it starts the trace's clock, or turns tracing off if the cluster does not record its messages.
func (e *engine) clusterStarted(err error) {
	e.traceSource = trace.Simulator
	if c, ok := e.cluster.(traceSourcer); ok && err == nil { // after an error, the cluster may be a nil pointer
		e.traceSource = trace.Source(c.TraceSource())
	}
	if buffer, real := e.tracer.(*trace.Buffer); real && e.traceSource == trace.Processes {
		buffer.Begin()
	} else if real {
		e.tracer = nil
	}
}

// finishTrace stores the recorded trace in the run.
func (e *engine) finishTrace() {
	if e.tracer == nil {
		return
	}
	system, own, h := e.lab.System, !e.o.thirdParty(), e.run.tracedHistory()
	switch tracer := e.tracer.(type) {
	case *trace.Recorder:
		e.run.Trace = hideInTrace(tracer.Finish(e.traceSource, system, h), e.secrets())
	case *trace.Buffer:
		e.run.recorded = &recording{sync.OnceValue(func() *trace.Trace { return tracer.Finish(system, own, h) })}
		if e.o.Record.Trace != nil {
			e.run.Trace = e.run.recorded.trace()
		}
	}
}
