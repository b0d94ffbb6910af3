package compose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// This file turns the checks of a client into assertions.

// checkTimeouts is the timeout of a check, in timeouts of an operation. A check may read all data of several services.
const checkTimeouts = 5

// finalTimeout is the default timeout of a final check, which may search for a linearization of the whole history.
const finalTimeout = 5 * time.Minute

// A checkCall is the request that evaluates a check.
type checkCall struct {
	name    string
	args    json.RawMessage
	final   bool
	altered bool // args has an altered history
	started int  // the number of operations so far
}

// addChecks gives each check of the client a guarantee, and makes the runs evaluate the checks.
func (d description) addChecks(lab *labs.Lab, w workload.Workload) {
	checks := sdk.Checks{
		Assertions: cmp.Or[labs.Assertions](lab.Internal.Assertions, sdk.Assertions{}),
		Timeout:    checkTimeouts * d.Config.Timeout, Retry: d.Config.RecoverWithin,
	}
	var guarantees []labs.Guarantee
	takesOps := map[string]bool{}
	for _, f := range d.Config.Declared {
		if f.Kind == client.Operation || d.FaultsOnly {
			continue
		}
		c := sdk.Check{Name: f.Name, Kind: sdk.Always, Nodes: d.Config.Nodes, Recovered: d.Config.Recovered, Exempt: d.Config.Exempt}
		switch within := time.Duration(f.Within * float64(time.Second)); f.Kind {
		case client.Eventually:
			c.Kind = sdk.Eventually
			c.Wait, c.Why = w.Deadline(d.Config, within)
		case client.Final:
			c.Kind = sdk.Final
			c.Timeout = cmp.Or(within, finalTimeout)
			if f.Ops {
				c.Alterations = 2 * len(alterations)
			}
		}
		checks.All = append(checks.All, c)
		guarantees = append(guarantees, c.Guarantee())
		takesOps[f.Name] = f.Ops
	}
	if len(guarantees) == 0 {
		return
	}
	checks.AfterLoad = w.DuplicateWait(d.Config)
	checks.Request = func(c sdk.Check, h *history.History, alteration int) any {
		call := checkCall{name: c.Name, final: c.Kind == sdk.Final, altered: alteration > 0, started: len(h.Ops)}
		if takesOps[c.Name] {
			call.args = opsArgument(alter(operations(lab, h, call.final), alteration))
		}
		return call
	}
	lab.Internal.Assertions = checks
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, checks.ExplainedErrors)
	lab.System.Bodies = append(lab.System.Bodies, sdk.Evaluation{})
	demanded := lab.Internal.Demanded
	lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		return slices.Concat(demanded(t, demands), guarantees)
	}
}

// evaluation converts the reply of a check. A value such as a list of offenders must not count as true.
func (c checkCall) evaluation(reply client.Reply) (any, error) {
	if reply.Outcome == client.Exited {
		return sdk.Evaluation{Details: reply.Text, Exited: true}, nil
	}
	value := cmp.Or(reply.Unencodable, string(reply.Value))
	if c.altered {
		return sdk.Evaluation{Condition: (value == "null" || value == "true") && reply.Violated == ""}, nil
	}
	if !slices.Contains([]string{"null", "true", "false"}, value) {
		return nil, &ClientError{Problem: fmt.Sprintf("the client's check %q returned %s, but it must return true, false "+
			"or nothing", c.name, client.Shorten(value, 80))}
	}
	e := sdk.Evaluation{Condition: value != "false" && reply.Violated == "", Details: reply.Violated}
	if e.Condition || reply.Cites == nil {
		return e, nil
	}
	var ids []*int
	err := json.Unmarshal(reply.Cites, &ids)
	invalid := func(id *int) bool { return id == nil || *id < 0 || *id >= c.started }
	if err != nil || slices.ContainsFunc(ids, invalid) {
		return nil, &ClientError{Problem: fmt.Sprintf("the client's check %q cites %s, but it must cite a list of ids "+
			"from its ops", c.name, client.Shorten(string(reply.Cites), 80))}
	}
	for _, id := range ids {
		e.Cites = append(e.Cites, *id)
	}
	return e, nil
}
