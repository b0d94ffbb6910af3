package compose

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
)

// This file builds the argument "ops" of a check.

// An operation is an element of "ops".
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

// operations returns the writes so far, or all operations for a final check. An operation in progress has an unknown
// outcome.
func operations(lab *labs.Lab, h *history.History, final bool) []operation {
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
	return all
}

// opsArgument returns the arguments of a check that takes the operations.
func opsArgument(ops []operation) json.RawMessage {
	text, err := json.Marshal(map[string]any{"ops": ops})
	if err != nil {
		panic(err) // the raw JSON was decoded before
	}
	return text
}

// alterations change an operation. first is the first successful operation with the same function.
var alterations = []func(op *operation, first operation){
	func(op *operation, _ operation) { op.Result = alteredJSON(op.Result) },
	func(op *operation, first operation) { // every result is a duplicate
		if op.Outcome == client.OK {
			op.Result = first.Result
		}
	},
	func(op *operation, _ operation) { // it acknowledges a value that was never sent
		var args map[string]json.RawMessage
		if op.Outcome = client.OK; op.Value != 0 && json.Unmarshal(op.Args, &args) == nil {
			op.Value += alteredBy
			args["value"] = strconv.AppendInt(nil, op.Value, 10)
			op.Args, _ = json.Marshal(args) // the raw JSON was just decoded
		}
	},
	func(op *operation, _ operation) { op.Outcome = client.Failed },
}

// inventing is the number, from 1, of the alteration that invents values.
const inventing = 3

// shortHistory is the number of operations to which the alterations are applied first. A search for a linearization of a
// wrong history can take exponential time.
const shortHistory = 50

// alter returns the operations with alteration n, which is from 1 to twice the number of alterations. 0 changes nothing.
func alter(ops []operation, n int) []operation {
	if n == 0 {
		return ops
	}
	if n <= len(alterations) {
		ops = ops[:min(len(ops), shortHistory)]
	}
	first := map[string]operation{}
	for _, op := range slices.Backward(ops) {
		if op.Outcome == client.OK {
			first[op.F] = op
		}
	}
	for i := range ops {
		alterations[(n-1)%len(alterations)](&ops[i], first[ops[i].F])
	}
	if n == len(alterations)+inventing { // a check may only count the operations
		for _, op := range ops {
			op.ID = len(ops)
			ops = append(ops, op)
		}
	}
	return ops
}

// alteredBy is added to a number. The sum is larger than the values that a workload writes.
const alteredBy = 1_000_003

// alteredJSON returns a different value of the same type. It changes each number, string and boolean inside the value, and
// returns anything else unchanged.
func alteredJSON(text json.RawMessage) json.RawMessage {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return text
	}
	out, _ := json.Marshal(alteredValue(value)) // the value came from JSON
	return out
}

func alteredValue(value any) any {
	switch v := value.(type) {
	case bool:
		return !v
	case string:
		return v + strconv.Itoa(alteredBy)
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n + alteredBy
		}
		return alteredBy
	case []any:
		for i := range v {
			v[i] = alteredValue(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = alteredValue(v[key])
		}
	}
	return value
}
