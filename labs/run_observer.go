package labs

import (
	"cmp"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/warning"
	"faultlab/labs/internal/logs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file collects the events, probes and log lines of the nodes.

// Event records an event of a node. Event, Reached and Log make the engine the observer of its cluster.
func (e *engine) Event(at time.Duration, node nodes.ID, event any) {
	if w, is := event.(warning.Event); is && !e.run.Traits().Services { // a design takes any event for its own node's
		if w.WarningKind() == warning.Inconclusive {
			e.run.noPass = cmp.Or(e.run.noPass, string(node)+" "+w.Warning())
		}
		return
	}
	e.h.Events = append(e.h.Events, history.Event{At: at, Node: string(node), Event: event})
	e.cueEvent(event)
	if e.tracer != nil {
		e.tracer.Record(nodes.Action{At: at, Kind: trace.Emit, Node: node, Body: event})
	}
	e.reportStep(event, node)
}

// Reached counts one hit of a probe, a named point in a node's code.
func (e *engine) Reached(node nodes.ID, probe string) {
	e.run.Reached[probe]++
	if e.tracer != nil && e.cluster != nil {
		e.tracer.Record(nodes.Action{At: e.cluster.Now(), Kind: trace.Probe, Node: node, Body: probe})
	}
	e.reportStep(probe, node)
}

// Log records a log line of a node. Only a bounded number of lines is kept per node.
func (e *engine) Log(at time.Duration, node nodes.ID, line string) {
	t := e.logs[node]
	if t == nil {
		t = &logs.Tail{}
		if e.run.Traits().policy().ServerLogs { // a user's server may write far more than a tail holds
			t = &logs.Log{}
		}
		e.logs[node] = t
	}
	t.Add(at, line)
	e.diskStops.note(at, node, line)
	if e.run.LogPatterns != nil {
		e.run.LogPatterns[logs.Pattern(line)] = true
	}
	if e.tracer != nil {
		e.tracer.Record(nodes.Action{At: at, Kind: trace.Log, Node: node, Body: line})
	}
	if e.diagnoser != nil {
		e.diagnoser.Log(at, node, line)
	}
}

// keptLogs returns the retained log lines of each node. For a lab that is built from a user's files (Lab.Internal.Description),
// it includes other log sources, such as the client.
func (e *engine) keptLogs() map[nodes.ID][]string {
	all := map[nodes.ID][]string{}
	for id, log := range e.logs {
		if _, member := e.run.Topology.Member(id); member || e.run.Traits().policy().ServerLogs {
			all[id] = log.Lines()
		}
	}
	return all
}

// A nodeLog holds the retained log lines of one node.
type nodeLog interface {
	Add(at time.Duration, line string)
	Lines() []string
}
