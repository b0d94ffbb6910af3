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

// This file turns the always and eventually checks of a client into assertions.

// checkTimeouts is the timeout of a check, in timeouts of an operation. A check may read all data of several services.
const checkTimeouts = 5

// A checkCall is the request that evaluates a check.
type checkCall struct {
	name string
	args json.RawMessage
}

// addChecks gives each check of the client a guarantee, and makes the runs evaluate the checks.
func (d description) addChecks(lab *labs.Lab, w workload.Workload) {
	checks := sdk.Checks{
		Assertions: cmp.Or[labs.Assertions](lab.Assertions, sdk.Assertions{}),
		Nodes:      d.Config.Nodes, Timeout: checkTimeouts * d.Config.Timeout, Retry: d.Config.RecoverWithin,
	}
	var guarantees []labs.Guarantee
	takesOps := map[string]bool{}
	for _, f := range d.Config.Declared {
		if f.Kind == client.Operation || d.FaultsOnly {
			continue
		}
		c := sdk.Check{Name: f.Name, Kind: sdk.Always, Nodes: len(d.Config.Nodes), Recovered: d.Config.Recovered, Exempt: d.Config.Exempt}
		if f.Kind == client.Eventually {
			c.Kind = sdk.Eventually
			c.Wait, c.Why = w.Deadline(d.Config, time.Duration(f.Within*float64(time.Second)))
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
		if takesOps[c.Name] {
			return checkCall{c.Name, writesOf(lab, h)}
		}
		return checkCall{name: c.Name}
	}
	lab.Assertions = checks
	lab.Warnings = append(lab.Warnings, checks.ExplainedErrors)
	lab.System.Bodies = append(lab.System.Bodies, sdk.Evaluation{})
	demanded := lab.Demanded
	lab.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		return slices.Concat(demanded(t, demands), guarantees)
	}
}

// writesOf returns the arguments of a check that takes the writes so far. A write in progress has an unknown outcome.
func writesOf(lab *labs.Lab, h *history.History) json.RawMessage {
	type write struct {
		F       string          `json:"f"`
		Value   int64           `json:"value"`
		Args    json.RawMessage `json:"args"`
		Outcome client.Outcome  `json:"outcome"`
		Result  json.RawMessage `json:"result"`
	}
	outcomes := map[history.Outcome]client.Outcome{history.OK: client.OK, history.Failed: client.Failed}
	all := []write{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if !lab.Writes(op) {
			continue
		}
		f, args, result := lab.AsCall(op)
		var named struct{ Value int64 }
		_ = json.Unmarshal(args, &named) // a value that is not an integer is only in args
		all = append(all, write{f, named.Value, args, cmp.Or(outcomes[op.Outcome], client.Unknown), result})
	}
	text, err := json.Marshal(map[string]any{"ops": all})
	if err != nil {
		panic(err) // the raw JSON was decoded before
	}
	return text
}

// checkReply converts the value that a check returned. A value such as a list of offenders must not count as true.
func checkReply(request client.Request, reply client.Reply) (any, error) {
	value := cmp.Or(reply.Unencodable, string(reply.Value))
	if !slices.Contains([]string{"null", "true", "false"}, value) {
		return nil, &ClientError{Problem: fmt.Sprintf("the client's check %q returned %s, but it must return true, false "+
			"or nothing", request.Function, client.Shorten(value, 80))}
	}
	return sdk.Assertion{Condition: value != "false" && reply.Violated == "", Details: reply.Violated}, nil
}
