package compose

import (
	"faultlab/internal/secret"
	"faultlab/labs/compose/internal/harness"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes/cluster/docker"
)

// This file keeps the values that the environment puts into commands out of a run.

// Secrets returns the values that a run of the System must neither print nor save.
func (s *System) Secrets() secret.Values {
	if s == nil {
		return nil
	}
	return s.file.Secrets()
}

// Secrets returns those of the System.
func (c *cluster) Secrets() secret.Values { return c.system.Secrets() }

// Secrets returns those of the System.
func (c *simulated) Secrets() secret.Values { return c.system.Secrets() }

// WithoutSecrets returns an event without the values in the output that it quotes.
func (*System) WithoutSecrets(event any, values secret.Values) any {
	switch e := event.(type) {
	case docker.Exited:
		e.Log = values.Lines(e.Log)
		e.Panic = values.Hide(e.Panic)
		e.Gist = values.Hide(e.Gist)
		return e
	case docker.Unwritten:
		e.Outside = values.Lines(e.Outside)
		return e
	case docker.Unreached:
		e.Files = values.Lines(e.Files)
		return e
	case commandExit:
		e.Tail = values.Lines(e.Tail)
		return e
	case harness.CommandEnd:
		e.Tail = values.Lines(e.Tail)
		return e
	case sdk.Assertion:
		e.Details = values.Hide(e.Details)
		return e
	}
	return event
}
