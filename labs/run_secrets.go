package labs

import (
	"time"

	"faultlab/internal/secret"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file removes the values of a subject's environment variables from what a run records.

// A secretHolder is a [Subject] whose programs may print values from the environment.
type secretHolder interface {
	secret.Holder
	// WithoutSecrets returns an event of the subject's clusters without the values.
	WithoutSecrets(event any, values secret.Values) any
}

// secrets returns the values that the run must not record.
func (e *engine) secrets() secret.Values { return secret.Of(e.o.Subject) }

// observer returns the observer of the run's cluster.
func (e *engine) observer() nodes.Observer {
	if holder, is := e.o.Subject.(secretHolder); is && len(holder.Secrets()) > 0 {
		return hidingObserver{e, holder, holder.Secrets()}
	}
	return e
}

// A hidingObserver passes on events and log lines without secret values.
type hidingObserver struct {
	nodes.Observer
	holder secretHolder
	values secret.Values
}

func (o hidingObserver) Event(at time.Duration, node nodes.ID, event any) {
	o.Observer.Event(at, node, o.holder.WithoutSecrets(event, o.values))
}

func (o hidingObserver) Log(at time.Duration, node nodes.ID, line string) {
	o.Observer.Log(at, node, o.values.Hide(line))
}

// hideSecrets removes the values from the parts of a run that do not pass through its observer.
func (run *Run) hideSecrets(values secret.Values) {
	if len(values) == 0 {
		return
	}
	for _, broken := range run.Broken {
		_ = values.Error(broken) // it changes the fields
	}
	run.EndedEarly = values.Hide(run.EndedEarly)
	if run.Output != nil {
		run.Output = []byte(values.Hide(string(run.Output)))
	}
}

// hideInTrace removes the values from the events of a trace, and returns it.
func hideInTrace(t *trace.Trace, values secret.Values) *trace.Trace {
	if len(values) == 0 {
		return t
	}
	for i := range t.Events {
		e := &t.Events[i]
		for _, text := range []*string{&e.Name, &e.Detail, &e.Text, &e.Body} {
			*text = values.Hide(*text)
		}
		e.Keys = values.Lines(e.Keys)
	}
	return t
}
