package labs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// Format is the version of run.json, results.json and summary.json.
const Format = 1

// Results is the content of results.json. It holds no wall-clock time, and nothing else that differs between two runs of one
// seed.
type Results struct {
	Format       int               `json:"format"`
	Lab          string            `json:"lab"`
	On           string            `json:"on"`
	Nemesis      string            `json:"nemesis"`
	Nodes        int               `json:"nodes"`
	Seed         uint64            `json:"seed"`
	Bug          string            `json:"bug,omitempty"`
	Image        string            `json:"image,omitempty"`
	Knobs        []string          `json:"knobs,omitempty"` // see Run.Knobs
	Verdict      history.Verdict   `json:"verdict"`
	Reason       string            `json:"reason,omitempty"` // problems of the run as a whole; see Run.Reason
	Guarantees   []GuaranteeResult `json:"guarantees"`
	Availability []Availability    `json:"availability"`
	Reached      map[string]int    `json:"reached"`
	Operations   Operations        `json:"operations"`
	Impact       *Impact           `json:"impact,omitempty"`
	Statistics   *Statistics       `json:"statistics,omitempty"`
	Broken       []Break           `json:"broken,omitempty"`
	Stalls       []history.Stall   `json:"stalls,omitempty"` // times in which the machine was too busy

	MissedFaults []string     `json:"missed_faults,omitempty"` // see [Run.MissedFaults]
	Unmet        []Obligation `json:"unmet,omitempty"`         // see Run.Unmet

	Porcupine *history.Confirmation `json:"porcupine,omitempty"` // the sum over the guarantees

	Doubted          bool                    `json:"doubted,omitempty"` // see [Run.Doubted]
	UnsupportedCalls []nodes.UnsupportedCall `json:"unsupported_calls,omitempty"`
}

// A GuaranteeResult is one guarantee with its verdict.
type GuaranteeResult struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Statement string `json:"statement"`
	Tier      Tier   `json:"tier"` // in this run; see Options.Tier
	history.Result

	Assumptions []history.Assumption `json:"assumptions,omitempty"`
}

// Operations counts the operations of all phases by outcome.
type Operations struct {
	Asked   int `json:"asked"`
	OK      int `json:"ok"`
	Failed  int `json:"failed"`
	Unknown int `json:"unknown"`
}

// A Break is the JSON form of a nodes.Broken.
type Break struct {
	Node    string        `json:"node"`
	At      time.Duration `json:"at_ns"`
	What    string        `json:"what"`
	Starved bool          `json:"starved,omitempty"`

	RuntimeLimit bool   `json:"runtime_limit,omitempty"`
	Stack        string `json:"stack,omitempty"`
	Cause        string `json:"cause,omitempty"` // only in run.json
	Advice       string `json:"advice,omitempty"`
}

// Results returns the results of a run that was judged.
func (run *Run) Results() Results {
	r := Results{
		Format: Format, Lab: run.Lab, On: run.Options.On, Nemesis: strings.Join(run.Options.Nemesis, ","),
		Nodes: len(run.Topology.Members), Seed: run.Options.Seed, Bug: run.Options.Bug, Image: run.Options.Image,
		Knobs: run.Knobs(), Impact: run.Impact, Statistics: run.Statistics,
		Verdict: run.Verdict, Reason: run.Reason, Guarantees: []GuaranteeResult{},
		Availability: Available(run.History), Reached: run.Reached, Broken: run.breaks(), Stalls: run.History.Stalls, Operations: run.operations(),
		Doubted: run.Doubted(), UnsupportedCalls: run.UnsupportedCalls, MissedFaults: run.MissedFaults(), Unmet: run.Unmet,
	}
	for i := range r.Broken {
		r.Broken[i].Cause = "" // so that the replay of an older run has the same results
	}
	r.Porcupine = run.Porcupine()
	omit := run.Options.porcupineMode() == "" && run.Disputed() == nil
	if omit {
		r.Porcupine = nil
	}
	for _, j := range run.Judged {
		if omit {
			j.Porcupine = nil
		}
		r.Guarantees = append(r.Guarantees, GuaranteeResult{j.ID, j.Name, j.Statement, j.Tier, j.Result, j.Assumptions})
	}
	return r
}

func (run *Run) operations() (o Operations) {
	for i := range run.History.Ops {
		o.record(run.History.Ops[i].Outcome)
	}
	return o
}

func (o *Operations) record(outcome history.Outcome) {
	o.Asked++
	switch outcome {
	case history.OK:
		o.OK++
	case history.Failed:
		o.Failed++
	default:
		o.Unknown++
	}
}

// Stalled returns a sentence that says when the machine was too busy, or "" if it never was.
func (run *Run) Stalled() string {
	stalls := run.History.Stalls
	if len(stalls) == 0 {
		return ""
	}
	var sum time.Duration
	var when []string
	for i, s := range stalls {
		sum += s.End - s.Start
		if i < 3 {
			when = append(when, fmt.Sprintf("%.1f s", s.Start.Seconds()))
		}
	}
	if n := len(stalls) - len(when); n > 0 {
		when = append(when, fmt.Sprintf("and %d more", n))
	}
	return fmt.Sprintf("the machine was too busy for %.1f s in all (at %s); delays at those times are not held against the nodes",
		sum.Seconds(), strings.Join(when, ", "))
}

func (run *Run) breaks() []Break {
	var out []Break
	for _, b := range run.Broken {
		out = append(out, Break{string(b.Node), b.At, b.What, b.Starved, b.RuntimeLimit, b.Stack, b.Cause, b.Advice})
	}
	return out
}

// broken converts b back to a nodes.Broken. It is the inverse of [Run.breaks].
func (b Break) broken() *nodes.Broken {
	return &nodes.Broken{
		Node: nodes.ID(b.Node), At: b.At, What: b.What, Starved: b.Starved, RuntimeLimit: b.RuntimeLimit, Stack: b.Stack,
		Cause: b.Cause, Advice: b.Advice,
	}
}

// JSON encodes v in the format of results.json, summary.json and run.json: indented, and without HTML escaping.
func JSON(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(v)
	return b.Bytes(), err
}
