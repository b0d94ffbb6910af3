package labstest

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

type (
	receipt struct {
		N     uint64 `json:"n"`
		Large bool   `json:"large,omitempty"`
		Note  string `json:"note,omitempty"`
		Parts []part `json:"parts"`
	}
	part struct {
		Key string `json:"key"`
	}
	rejected struct{}
)

func receiptFor(put register.Put) receipt {
	return receipt{N: put.N, Large: put.N%2 == 0, Parts: []part{{"a"}, {"b"}}}
}

// A cashier answers each Put with its receipt, unless it is closed.
type cashier struct{ closed bool }

func (cashier) Start(nodes.Env)        {}
func (cashier) Wake(nodes.Env, string) {}
func (c cashier) Receive(env nodes.Env, m nodes.Message) {
	if put, is := m.Body.(register.Put); is && !c.closed {
		env.Send(m.From, receiptFor(put))
	} else {
		env.Send(m.From, register.Stored{})
	}
}

// cashierTrial returns a trial whose only check gives a verdict on the true reply to each Put and the recorded one.
func cashierTrial(verdict func(want receipt, got any) history.Verdict) Trial {
	lab := register.Lab()
	lab.Defaults.Rate = 20
	lab.System.New = func(string) nodes.Node { return cashier{} }
	lab.System.Bodies = append(lab.System.Bodies, receipt{}, rejected{})
	lab.Protocol = []labs.Endpoint{
		{Request: register.Put{}, Replies: []any{receipt{}, rejected{}}},
		{Request: register.Raised{}, Replies: []any{register.Number{}}},
	}
	check := checker.Func(func(h *history.History) history.Result {
		r := history.Passed("checked")
		for _, op := range h.Ops {
			if put, is := op.In.(register.Put); is && op.Out != nil {
				r.Verdict = max(r.Verdict, verdict(receiptFor(put), op.Out))
			}
		}
		return r
	})
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "X1", Class: labs.ClassSafety, Checker: check}}
	}
	return Trial{Lab: lab, Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}
}

func TestRepliesReportsWhatNoCheckNotices(t *testing.T) {
	unlessEqual := func(v history.Verdict) func(receipt, any) history.Verdict {
		return func(want receipt, got any) history.Verdict {
			if reflect.DeepEqual(want, got) {
				return history.Pass
			}
			return v
		}
	}
	falseFlag := func(want receipt, got any) history.Verdict {
		if r, _ := got.(receipt); r.Large && !want.Large {
			return history.Fail
		}
		return history.Pass
	}
	all := []string{
		"put as rejected", "put receipt.large=false", "put receipt.large=true", "put receipt.n", "put receipt.parts",
		"put receipt.parts[].key", "receipt.note", "raised number",
	}
	for _, c := range []struct {
		name         string
		verdict      func(receipt, any) history.Verdict
		listed, want []string
	}{
		{"all checked", unlessEqual(history.Fail), []string{"raised number"}, nil},
		{"unknown", unlessEqual(history.Undetermined), nil, all},
		{"all listed", unlessEqual(history.Pass), all, nil},
		{"one direction of a flag", falseFlag, all[2:], all[:3]},
		{"listed for all requests", unlessEqual(history.Fail), []string{"raised number", "receipt.n"}, []string{"put receipt.n"}},
		{"no such field", unlessEqual(history.Fail), []string{"raised number", "receipt.parts[].id"}, []string{"receipt.parts[].id"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			unchecked := map[string]string{}
			for _, name := range c.listed {
				unchecked[name] = "a reason"
			}
			runs := []labs.Options{{Seed: 1, Nemesis: []string{"none"}, Time: time.Second}}
			var got []string
			for _, problem := range cashierTrial(c.verdict).unreadReplies(t, unchecked, runs) {
				got = append(got, strings.Split(problem, `"`)[1])
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the test reports %q, want %q", got, c.want)
			}
		})
	}
}

func TestRepliesTriesFurtherSeedsForAMissingReply(t *testing.T) {
	x := cashierTrial(func(want receipt, got any) history.Verdict {
		if got == any(register.Stored{}) || reflect.DeepEqual(want, got) {
			return history.Pass
		}
		return history.Fail
	})
	runs := 0
	x.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		runs++
		spec.System.New = func(string) nodes.Node { return cashier{closed: spec.Seed == 1} }
		return sim.Start(spec)
	}
	unchecked := map[string]string{"raised number": "a reason", "put as stored": "a reason"}
	x.Replies(t, unchecked, labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: time.Second})
	if runs != 2 {
		t.Errorf("the test made %d runs, want 2", runs)
	}
}
