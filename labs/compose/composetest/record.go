package composetest

import (
	"encoding/json"
	"fmt"

	"faultlab/checker/history"
)

// An Op is a request, described with the function names of a checker model. The command "lab list checkers" shows the
// functions and values of each model.
type Op struct {
	F     string         // the function: "read", "write", "cas", "add", "txn"
	Key   any            // the object, if there are several; nil otherwise
	Value any            // the argument, or nil
	Args  map[string]any // for a Starlark model, the arguments by name, in place of Key and Value
	Node  string         // the service that receives the request; optional, and only shown in the report
}

// request and reply are the bodies of operations in the history.
type (
	request struct {
		F     string          `json:"f"`
		Key   json.RawMessage `json:"key,omitempty"`
		Value json.RawMessage `json:"value,omitempty"`
		Args  json.RawMessage `json:"args,omitempty"`

		node string
	}
	reply struct {
		Value json.RawMessage `json:"value"`
	}
)

// A Call is an operation that is under way. Exactly one of its methods must be called, once. An operation that is still
// under way when [Cluster.Check] is called has an unknown outcome.
type Call struct {
	cluster *Cluster
	call    *history.Call
}

// Call records the start of an operation. Call it just before the request is sent. client identifies the goroutine, and
// has one operation at a time. Keys and values are copied at once, as encoding/json encodes them.
func (c *Cluster) Call(client int, op Op) *Call {
	in := request{F: op.F, Key: c.encode(op.Key), Value: c.encode(op.Value), Args: c.encode(op.Args), node: op.Node}
	return &Call{c, c.recorder.Call(fmt.Sprint("c", client), in)}
}

// OK records that the operation took effect. result is the value that it returned, or nil.
func (c *Call) OK(result any) { c.call.OK(reply{c.cluster.encode(result)}) }

// Failed records that the operation definitely had no effect, and never will have.
func (c *Call) Failed() { c.call.Failed() }

// Unknown records that the operation may have taken effect, or may take effect later. That is the outcome of a timeout, of
// a lost connection, and of most errors.
func (c *Call) Unknown() { c.call.Unknown() }

// End calls OK(result) if err is nil, and Unknown otherwise.
func (c *Call) End(result any, err error) {
	if err != nil {
		c.Unknown()
		return
	}
	c.OK(result)
}

// encode returns a value as JSON, and nil for null.
func (c *Cluster) encode(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		c.t.Errorf("composetest: cannot record a value: %v", err)
	}
	if string(text) == "null" {
		return nil
	}
	return text
}

// operations returns the recorded operations as the history of a run has them.
func (c *Cluster) operations() []history.Op {
	topology, _ := c.lab.Topology(0)
	ops := c.recorder.History().Ops
	for i := range ops {
		ops[i].Node, ops[i].Region = ops[i].In.(request).node, topology.Regions()[0]
	}
	return ops
}
