package compose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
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
	started int // the number of operations so far
}

// addChecks gives each check of the client a guarantee, and makes the runs evaluate the checks.
func (d description) addChecks(lab *labs.Lab, w workload.Workload) {
	checks := sdk.Checks{
		Assertions: cmp.Or[labs.Assertions](lab.Internal.Assertions, sdk.Assertions{}),
		Nodes:      d.Config.Nodes, Timeout: checkTimeouts * d.Config.Timeout, Retry: d.Config.RecoverWithin,
	}
	var guarantees []labs.Guarantee
	takesOps := map[string]bool{}
	for _, f := range d.Config.Declared {
		if f.Kind == client.Operation || d.FaultsOnly {
			continue
		}
		c := sdk.Check{Name: f.Name, Kind: sdk.Always, Nodes: len(d.Config.Nodes), Recovered: d.Config.Recovered, Exempt: d.Config.Exempt}
		switch within := time.Duration(f.Within * float64(time.Second)); f.Kind {
		case client.Eventually:
			c.Kind = sdk.Eventually
			c.Wait, c.Why = w.Deadline(d.Config, within)
		case client.Final:
			c.Kind = sdk.Final
			c.Timeout = cmp.Or(within, finalTimeout)
		}
		checks.All = append(checks.All, c)
		guarantees = append(guarantees, c.Guarantee())
		takesOps[f.Name] = f.Ops
	}
	if len(guarantees) == 0 {
		return
	}
	checks.AfterLoad = w.DuplicateWait(d.Config)
	checks.Request = func(c sdk.Check, h *history.History) any {
		call := checkCall{name: c.Name, final: c.Kind == sdk.Final, started: len(h.Ops)}
		if takesOps[c.Name] {
			call.args = opsArgument(lab, h, call.final)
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

// opsArgument returns the arguments of a check that takes the writes so far, or all operations if it is a final check.
// An operation in progress has an unknown outcome.
func opsArgument(lab *labs.Lab, h *history.History, final bool) json.RawMessage {
	type operation struct {
		ID      int             `json:"id"`
		Client  string          `json:"client"`
		Node    string          `json:"node"`
		F       string          `json:"f"`
		Value   int64           `json:"value"`
		Args    json.RawMessage `json:"args"`
		Outcome client.Outcome  `json:"outcome"`
		Result  json.RawMessage `json:"result"`
		Call    time.Duration   `json:"call_ns"`
		Return  time.Duration   `json:"return_ns"`
	}
	outcomes := map[history.Outcome]client.Outcome{history.OK: client.OK, history.Failed: client.Failed}
	all := []operation{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if !final && !lab.Writes(op) {
			continue
		}
		o := operation{ID: op.Index, Client: op.Client, Node: op.Node, Call: op.Call, Return: op.Return}
		o.F, o.Args, o.Result = lab.Display.AsCall(op)
		var named struct{ Value int64 }
		_ = json.Unmarshal(o.Args, &named) // a value that is not an integer is only in args
		o.Value = named.Value
		o.Outcome = cmp.Or(outcomes[op.Outcome], client.Unknown)
		if o.Outcome == client.Unknown { // it may take effect at any later time
			o.Return = math.MaxInt64
		}
		all = append(all, o)
	}
	text, err := json.Marshal(map[string]any{"ops": all})
	if err != nil {
		panic(err) // the raw JSON was decoded before
	}
	return text
}

// evaluation converts the reply of a check. A value such as a list of offenders must not count as true.
func (c checkCall) evaluation(reply client.Reply) (any, error) {
	value := cmp.Or(reply.Unencodable, string(reply.Value))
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
