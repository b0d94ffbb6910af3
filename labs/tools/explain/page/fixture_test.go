package page

import (
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

const (
	ms      = time.Millisecond
	bugName = "ack-before-sync"
)

// lostWrite returns the explanation of an acknowledged write that a power loss discards. It has every kind of step, arrow
// and band. Every text that could come from a node or a user ends with suffix.
func lostWrite(suffix string) *explain.Explanation {
	c1, c2, n1, n2, n3 := trace.Lane("c1"), trace.Lane("c2"+suffix), "n1", "n2"+suffix, "c1" // a node may have a client's name
	power := history.Window{Kind: "power-loss", Form: "all" + suffix, Start: 2010 * ms, End: 4000 * ms, Nodes: []string{n1, n2, n3}}
	slow := history.Window{Kind: "delay", Start: 1500 * ms, End: 2008 * ms, Nodes: []string{n2}}
	t := &trace.Trace{
		Source: trace.Simulator, Nodes: []string{n1, n2, n3}, Clients: []string{"c1", "c2" + suffix}, End: 6000 * ms,
		Faults: []history.Window{slow, power}, Notes: []string{"The trace omits timers." + suffix},
	}
	event := func(e trace.Event) trace.ID {
		e.ID, e.Op = trace.ID(len(t.Events)+1), trace.NoOp
		t.Events = append(t.Events, e)
		return e.ID
	}
	message := func(at time.Duration, from, to string, end trace.Kind, detail string) []trace.ID {
		send := event(trace.Event{At: at, Kind: nodes.ActionSend, Node: from, Peer: to, Type: "append" + suffix, Group: "A"})
		return []trace.ID{send, event(trace.Event{At: at + ms/2, Kind: end, Node: to, Peer: from, Cause: send, Detail: detail})}
	}
	at := func(at time.Duration, kind trace.Kind, node string) []trace.ID {
		return []trace.ID{event(trace.Event{At: at, Kind: kind, Node: node, Group: "A"})}
	}
	story := explain.Story{Lanes: []string{c1, n1, n2, n3, c2}}
	step := func(kind explain.StepKind, key bool, label string, events ...[]trace.ID) {
		s := explain.Step{Kind: kind, Key: key, Label: label + suffix, Text: "In full: " + label + suffix}
		for _, ids := range events {
			s.Events = append(s.Events, ids...)
		}
		s.At, s.Lanes = t.Event(s.Events[0]).At, []string{t.Event(s.Events[0]).Node}
		story.Steps, story.Slice = append(story.Steps, s), append(story.Slice, s.Events...)
	}
	at(100*ms, trace.Leader, n1)
	step(explain.RequestStep, true, "send 75 to k1", message(2000*ms, c1, n1, nodes.ActionReceive, ""))
	step(explain.DiskStep, true, "write entry 57", at(2001*ms, nodes.ActionWrite, n1))
	step(explain.MessageStep, false, "MsgApp entry 57, with a label of 48 characters..",
		message(2002*ms, n1, n2, nodes.ActionReceive, "delayed"), message(2003*ms, n1, n3, nodes.ActionDrop, "lost"))
	step(explain.DiskStep, false, "fsync of entry 56", at(2004*ms, nodes.ActionSynced, n2))
	step(explain.ResultStep, true, "ok, offset 32", message(2005*ms, n1, c1, nodes.ActionReceive, ""))
	step(explain.FaultStep, true, "power loss", at(2010*ms, nodes.ActionCrash, n1), at(2010*ms, nodes.ActionCrash, n2))
	step(explain.LossStep, true, "entry 57 is lost", at(2010*ms, nodes.ActionLost, n1))
	step(explain.NodeStep, false, "boots", at(4000*ms, nodes.ActionBoot, n1), at(4000*ms, nodes.ActionBoot, n2))
	step(explain.NodeStep, false, "becomes leader", at(4300*ms, trace.Leader, n2))
	step(explain.RequestStep, true, "poll k1", message(5000*ms, c2, n2, nodes.ActionReceive, ""))
	step(explain.ResultStep, true, "ok, without 75", message(5002*ms, n2, c2, nodes.ActionReceive, ""))
	story.Steps[1].Site = []trace.Frame{{Function: "queue.(*log).append" + suffix, File: "nodes/designs/queue/log.go", Line: 41}}
	story.Findings = []explain.Finding{{Text: "n1 replied before its write was synced." + suffix, Steps: []int{1, 4, 6}}}

	run := &labs.Run{Lab: "queue" + suffix, Verdict: history.Fail, History: &history.History{
		Ops: []history.Op{{Call: 2000 * ms, Return: 2006 * ms}, {Call: 5000 * ms, Return: 5003 * ms}},
	}}
	run.Options.Bug = bugName
	x := &explain.Explanation{Original: run, Run: run, Trace: t, Story: story, Notes: []string{"A note." + suffix}}
	x.Violation.ID, x.Violation.Name, x.Violation.Statement = "Q1", "no-lost-send", "An acknowledged send is never lost."+suffix
	x.Violation.Reason, x.Violation.Ops = "a poll lacks 75"+suffix, []int{0, 1}
	x.Faults = []explain.Fault{
		{Window: history.Window{Kind: "kill", Start: 500 * ms, End: 900 * ms}, Need: explain.Unnecessary},
		{Window: slow, Kept: true, Need: explain.Untested},
		{Window: power, Kept: true, Need: explain.Necessary, Runs: 8},
	}
	x.Certainty = &explain.Certainty{From: 2005 * ms, To: 2011 * ms, Summary: "It is certain after 2.011 s." + suffix, Runs: 96}
	for i, moment := range []time.Duration{0, 1000, 1990, 2005, 2011, 4000} {
		x.Certainty.Points = append(x.Certainty.Points, explain.Point{
			At: moment * ms, Planned: explain.Share{Failed: min(2*i, 8), Runs: 8}, Calm: explain.Share{Failed: i / 4 * 8, Runs: 8},
		})
	}
	x.Contrast = &explain.Contrast{At: 2001 * ms, Node: n2, Before: story.Steps[2:4], With: story.Steps[1:3]}
	x.Bug = &explain.Bug{
		Name: bugName, About: "the leader replies before the fsync" + suffix,
		Places: []explain.Place{{File: "nodes/designs/queue/log.go", Function: "append", Code: "if bug(\"" + bugName + "\") {\n}" + suffix}},
	}
	return x
}
