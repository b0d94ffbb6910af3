package multimaster_test

import (
	"reflect"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
)

// A liar is a node that answers one type of request itself, and without any effect.
type liar struct {
	nodes.Node
	request, reply any
}

func (n liar) Receive(env nodes.Env, m nodes.Message) {
	if reflect.TypeOf(m.Body) == reflect.TypeOf(n.request) {
		env.Send(m.From, n.reply)
	} else {
		n.Node.Receive(env, m)
	}
}

func resultOf(t *testing.T, run *labs.Run, id string) history.Result {
	t.Helper()
	for _, j := range run.Judged {
		if j.ID == id {
			return j.Result
		}
	}
	t.Fatal("the run has no " + id)
	return history.Result{}
}

func TestFalseReplyToTheNemesisFailsTheRunAndItsSavedFolder(t *testing.T) {
	a3 := []nodes.ID{"a3"}
	transfer := nemesis.Fault{Kind: "ops", Form: "transfer", Group: "A1", Nodes: a3}
	move := nemesis.Fault{Kind: "ops", Form: "move", Group: "A1 to A2", Nodes: []nodes.ID{"a2", "a3", "a1"}}
	remove := nemesis.Fault{Kind: "membership", Form: "remove", Group: "A1", Nodes: a3}
	for name, c := range map[string]struct {
		fault          nemesis.Fault
		request, reply any
	}{
		"true replies":     {fault: transfer},
		"transfer done":    {transfer, mm.Lead{}, mm.Done{}},
		"transfer refused": {transfer, mm.Lead{}, replicated.Refused{}},
		"move done":        {move, mm.MoveRange{}, mm.Done{}},
		"removal done":     {remove, mm.Members{}, mm.Done{}},
	} {
		t.Run(name, func(t *testing.T) {
			x := trial
			create := x.Lab.System.New
			x.Lab.System.New = func(bug string) nodes.Node { return liar{create(bug), c.request, c.reply} }
			c.fault.For = time.Second
			run := x.Do(t, labs.Options{
				Seed: 1, Time: 2 * time.Second, Calm: time.Second, Rate: 30, Actions: []string{"none"},
				Plan: nemesis.Schedule{c.fault},
			})
			for _, run := range []*labs.Run{run, loaded(t, saved(t, run))} {
				if r := resultOf(t, run, "O25"); (r.Verdict == history.Fail) != (c.reply != nil) {
					t.Errorf("O25 is %v: %s", r.Verdict, r.Reason)
				}
			}
		})
	}
}
