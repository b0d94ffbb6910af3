package sdk

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// A Check is an assertion that lab evaluates by calling a function of the client.
type Check struct {
	Name string
	Kind Kind // Always or Eventually

	// These fields are for Eventually. The times count from the end of the load.
	Bound  time.Duration // the user's limit; 0 if there is none
	Wait   time.Duration // when lab stops waiting
	Advice string        // the end of the reason if the check is still false then
}

// An Evaluation is the event that lab has called a Check. If Hit is false, Details has the error of the call.
type Evaluation struct {
	Assertion
	Waited time.Duration `json:"waited_ns,omitempty"` // from the end of the load to the call
	Last   bool          `json:"last,omitempty"`      // the call followed the workload's final reads
}

// Describe presents the event in a trace.
func (e Evaluation) Describe() nodes.Description {
	d := e.Assertion.Describe()
	if !e.Hit {
		d.Text = fmt.Sprintf("%q was not evaluated: %s", e.Message, e.Details)
	}
	return d
}

// Guarantee returns the guarantee that judges the evaluations of the check.
func (c Check) Guarantee() labs.Guarantee {
	return labs.Guarantee{
		ID: Assertion{Kind: c.Kind, Key: "client " + c.Name}.ID(), Name: Name(c.Name), Under: AllFaults(),
		Statement: fmt.Sprintf("%s(%q).", c.Kind, c.Name), WholeRun: c.Kind == Eventually, Checker: checker.Func(c.judge),
	}
}

func (c Check) judge(h *history.History) history.Result {
	var last, lastFalse Evaluation
	var falseAt time.Duration
	calls, held := 0, 0
	for _, event := range h.Events {
		e, is := event.Event.(Evaluation)
		if !is || e.Message != c.Name {
			continue
		}
		switch {
		case e.Violated():
			return e.detailed(history.Refuted(nil, "the assertion was false when lab called it for %s", When(event)))
		case e.Condition:
			held++
		case e.Hit:
			lastFalse, falseAt = e, event.At
		}
		last = e
		calls++
	}
	waited := lastFalse.Waited.Truncate(100 * time.Millisecond)
	stillFalse := func(clause string, delay time.Duration) history.Result {
		r := history.Refuted(nil, "the assertion was still false %s after the load%s", waited, clause)
		return lastFalse.detailed(r).Late(falseAt-lastFalse.Waited, falseAt, delay)
	}
	switch {
	case !last.Condition && lastFalse.Hit && lastFalse.Waited >= c.Wait:
		r := stillFalse("", c.Wait/2)
		r.Reason += c.Advice
		return r
	case c.Bound > 0 && lastFalse.Waited >= c.Bound:
		return stillFalse(", and its bound is "+c.Bound.String(), c.Bound/2).As("late")
	case calls > 0 && !last.Hit:
		return history.Doubted("the assertion could not be evaluated at the end: %s", last.Details)
	case !last.Last || !last.Condition:
		return history.Doubted("the run ended before the assertion's last evaluation")
	case c.Kind == Always:
		return history.Passed("the assertion was evaluated in %d of %s, and was never false", held, judging.Count(calls, "call"))
	case lastFalse.Hit:
		return history.Passed("the assertion held, and was last false %s after the load", waited)
	}
	return history.Passed("the assertion held after the load")
}
