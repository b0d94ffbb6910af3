package sdk

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// A Check is an assertion that lab evaluates by calling a function of the client.
type Check struct {
	Name string
	Kind Kind // Always, Eventually or Final

	Timeout time.Duration // of one call; 0 means Checks.Timeout

	Nodes []nodes.ID
	// Alterations is the number of altered histories that a final check is tried on. It must reject one of them.
	Alterations int

	// Recovered reports whether no fault explains the error of a call. lastAnswer is when the check last answered.
	Recovered func(h *history.History, start, end, lastAnswer time.Duration) bool
	// Exempt reports whether a node need not serve again. It may be nil.
	Exempt func(h *history.History, node string) bool

	// These fields are for Eventually.
	Wait time.Duration // from this time after the load, the check must not be false
	Why  string        // a clause that names the setting behind Wait
}

// An Evaluation is the event that lab has called a Check. If Hit is false, Details has the error of the call.
type Evaluation struct {
	Assertion
	Waited time.Duration `json:"waited_ns,omitempty"` // from the end of the load to the call
	Last   bool          `json:"last,omitempty"`      // the call followed the workload's final reads
	Took   time.Duration `json:"took_ns,omitempty"`   // the duration of a call that ended with an error
	// Cites has the indexes of the operations that a false check names as its evidence.
	Cites []int `json:"cites,omitempty"`

	Exited  bool `json:"exited,omitempty"`  // the process of a final check ended, as it does without memory
	Altered bool `json:"altered,omitempty"` // the check got an altered history, so the result says nothing about the system
}

// obliged returns the nodes on which the check must hold in the end.
func (c Check) obliged(h *history.History) []nodes.ID {
	left := slices.DeleteFunc(slices.Clone(c.Nodes), func(id nodes.ID) bool { return c.Exempt != nil && c.Exempt(h, string(id)) })
	if len(left) == 0 {
		return c.Nodes
	}
	return left
}

// Describe presents the event in a trace.
func (e Evaluation) Describe() nodes.Description {
	result := "holds"
	switch {
	case e.Altered:
		text := fmt.Sprintf("%q is tried on an altered history", e.Message)
		return nodes.Description{Type: tracetext.ClientCheck, Text: text, Routine: true}
	case !e.Hit:
		result = "was not evaluated"
	case e.Violated():
		result = "is false"
	case !e.Condition:
		result = "does not hold yet"
	}
	text := strings.TrimSuffix(fmt.Sprintf("%q %s: %s", e.Message, result, e.Details), ": ")
	return nodes.Description{Type: tracetext.ClientCheck, Text: text, Routine: !e.Violated()}
}

// refuted returns the violation r with the details and the citations of a false evaluation. The cited operations are
// only background: a write may be lost long after its return, so the time of the evaluation dates the violation.
func (e Evaluation) refuted(h *history.History, r history.Result) history.Result {
	var cited []*history.Op
	for _, i := range e.Cites {
		if i >= 0 && i < len(h.Ops) {
			cited = append(cited, &h.Ops[i])
		}
	}
	return judging.Against(h, e.detailed(r), cited...).As(Name(e.Message))
}

// Guarantee returns the guarantee that judges the evaluations of the check.
func (c Check) Guarantee() labs.Guarantee {
	subject, claim := "This check of the client", " is never false."
	if len(Name(c.Name)) < len(c.Name) { // the guarantee's name is only a part
		subject = fmt.Sprintf("The client's check %q", c.Name)
	}
	switch c.Kind {
	case Eventually:
		claim = " becomes true after the load."
	case Final:
		claim = " is true at the end of the run."
	}
	return labs.Guarantee{
		ID: Assertion{Kind: c.Kind, Key: "client " + c.Name}.ID(), Name: Name(c.Name), Under: AllFaults(),
		Statement: subject + claim, WholeRun: c.Kind == Eventually,
		Checker: checker.Func(func(h *history.History) history.Result { return c.withErrors(h, c.judge(h)) }),
	}
}

// unfinished reports whether a final check ran out of memory, or ended with an error so late that another call would
// probably time out too.
func (c Check) unfinished(e Evaluation) bool {
	return c.Kind == Final && !e.Hit && (e.Exited || e.Took > c.Timeout/2)
}

// judge uses the check's name as the anomaly, so that a signature is more than a hash.
func (c Check) judge(h *history.History) history.Result {
	last := map[string]Evaluation{} // by node
	var unfinished *Evaluation
	delay := ""
	calls, held, accepted := 0, 0, 0
	for _, event := range h.Events {
		e, is := event.Event.(Evaluation)
		if !is || e.Message != c.Name {
			continue
		}
		waited := e.Waited.Truncate(100 * time.Millisecond)
		switch {
		case e.Altered && e.Condition:
			accepted++
			continue
		case e.Altered:
			continue
		case c.unfinished(e):
			unfinished = &e
		case e.Violated():
			return e.refuted(h, history.Refuted(nil, "the check was false when lab called it for %s", When(event)))
		case e.Condition:
			held++
		case e.Hit && e.Waited >= c.Wait:
			r := history.Refuted(nil, "the check was false on %s %s after the load%s", event.Node, waited, c.Why)
			r.Keys, r.Times = nil, []time.Duration{event.At} // the durations are no data of the system
			return e.refuted(h, r).Late(event.At-e.Waited, event.At, c.Wait/2)
		case e.Hit:
			delay = fmt.Sprintf(", and was last false after %s", waited)
		}
		last[event.Node] = e
		calls++
	}
	if unfinished != nil {
		remedy := "raise its limit (within), or shorten the run"
		if unfinished.Exited {
			remedy = "make the check cheaper, or shorten the run"
		}
		return history.Doubted("the check did not finish: %s; %s", unfinished.Details, remedy)
	}
	for _, node := range c.obliged(h) {
		switch e, called := last[string(node)]; {
		case called && !e.Hit && e.Last:
			return history.Doubted("the check could not be evaluated at the end: %s (on %s)", e.Details, node)
		case !e.Last || !e.Condition:
			return history.Doubted("the check was not called on %s at the end of the run", node).Because(cause.Incomplete)
		}
	}
	switch {
	case c.Alterations > 0 && accepted == c.Alterations:
		return history.Doubted("the check also accepts %d altered histories, with wrong results, values and outcomes; "+
			"make it judge ops, or remove that parameter", accepted).Because(cause.Untested)
	case c.Kind == Always:
		return history.Passed("the check was evaluated in %d of %s, and was never false", held, plural.Count(calls, "call"))
	}
	return history.Passed("the check held after the load%s", delay)
}
