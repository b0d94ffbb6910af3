// This file connects a Go client to lab. See docs/reference/clients.md in lab's manual.

// This constraint allows generics in a module that names an older release of Go.
//go:build go1.18

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	labnet "net" // the name does not conflict with a declaration in the client
	"os"
	"reflect"
	"runtime/debug"
	"strings"
	"time"
)

// Functions are the client's functions by name. Each has the form
//
//	func([ctx context.Context,] node string, parameters...) ([result,] error)
//
// The parameters are decoded from JSON, and the result is encoded as JSON. An error means that the outcome is unknown,
// unless it comes from Fail. The context ends shortly before the operation's timeout.
type Functions map[string]any

// A Consent lets lab send requests that the contract of a workload does not allow by default. Pass it to Serve.
type Consent struct {
	// ValueBytes lets lab pad a value with leading zeros up to this length. Parameters for values must then be strings.
	ValueBytes int `json:"value_bytes"`
	// Boundaries lets lab send the boundary values that docs/reference/workloads.md lists.
	Boundaries bool `json:"boundaries"`
}

// Serve sets these variables before it calls a function.
var (
	Set       map[string]string            // the values of x-lab.set and --set
	Nodes     []string                     // the services that receive operations
	Addresses map[string]string            // the IP address of each service name, host name and alias
	Ports     map[string]map[string]string // the published ports: Ports["db"]["5432"] is "127.0.0.1:PORT"
)

// Always declares an entry of Functions as a check that must never be false; see docs/reference/checks.md. Its form is
//
//	func([ctx context.Context,] node string [, ops []Op]) ([bool,] error)
//
// The check is false if it returns false, or an error from Violated. Any other error means that it was not evaluated.
func Always(check any) Declared { return Declared{"always", check, 0} }

// Eventually is like Always, for a check that must become true after the faults and the load have ended.
func Eventually(check any) Declared { return Declared{"eventually", check, 0} }

// Final is like Always, for a check that lab calls once, at the end of the run. Its ops are the whole history.
func Final(check any) Declared { return Declared{"final", check, 0} }

// Operation declares an entry of Functions as an operation of the workload custom. Its parameter is a unique integer.
func Operation(function any) Declared { return Declared{"operation", function, 0} }

// Declared is a check, or an operation of the client's own.
type Declared struct {
	kind     string
	function any
	within   time.Duration
}

// Within limits the time from the end of the load until an Eventually check holds, or the duration of a Final check.
func (d Declared) Within(bound time.Duration) Declared { return Declared{d.kind, d.function, bound} }

// An Op is an operation that started before a check was called. Only a Final check gets the reads too.
type Op struct {
	ID           int    // its index in the run's history
	Client, Node string // a client has one operation at a time, and gets a new name after an unknown outcome
	F            string // the name of the function
	Value        int64  // the integer argument "value", or 0
	Outcome      string // "ok", "fail" or "unknown"
	Args, Result json.RawMessage

	Call   time.Duration `json:"call_ns"`   // since the start of the run
	Return time.Duration `json:"return_ns"` // math.MaxInt64 if the outcome is unknown
}

// labOp also makes a type that embeds an Op citable.
func (op Op) labOp() Op { return op }

// Violated returns the error with which a check or an operation fails the run. The text has the details. Each Op among
// the arguments, and each slice of them, is cited as the evidence. Those at the end need no verb in the format.
func Violated(format string, args ...any) error {
	var v labViolation
	args = append([]any(nil), args...)
	trailing := 0 // the number of citations at the end of args
	for i, arg := range args {
		ops, cites := labOpsIn(reflect.ValueOf(arg))
		if !cites {
			trailing = 0
			continue
		}
		trailing++
		var names []string
		for _, op := range ops {
			if op.Client == "" { // as the zero value of a map
				names = append(names, "no operation")
				continue
			}
			v.cites = append(v.cites, op.ID)
			names = append(names, fmt.Sprintf("%s (#%d)", op.F, op.ID))
		}
		args[i] = strings.Join(names, ", ")
	}
	v.error = fmt.Errorf(format, args...)
	for ; trailing > 0 && strings.Contains(v.Error(), "%!(EXTRA "); trailing-- {
		args = args[:len(args)-1]
		v.error = fmt.Errorf(format, args...)
	}
	return v
}

// labOpsIn returns the operations in an argument of Violated. cites is false if its type cannot hold any.
func labOpsIn(arg reflect.Value) (ops []Op, cites bool) {
	type citable interface{ labOp() Op }
	holdsOp := func(t reflect.Type) bool { return t.Implements(reflect.TypeOf(new(citable)).Elem()) }
	switch kind := arg.Kind(); {
	case kind == reflect.Invalid:
	case holdsOp(arg.Type()) && kind == reflect.Pointer && arg.IsNil():
		return []Op{{}}, true
	case holdsOp(arg.Type()):
		return []Op{arg.Interface().(citable).labOp()}, true
	case (kind == reflect.Slice || kind == reflect.Array) && holdsOp(arg.Type().Elem()):
		for i := 0; i < arg.Len(); i++ {
			element, _ := labOpsIn(arg.Index(i))
			ops = append(ops, element...)
		}
		return ops, true
	}
	return nil, false
}

// Fail marks an error as definite: the operation had no effect, and never will have.
func Fail(err error) error {
	if err == nil {
		return nil
	}
	return labFailure{err}
}

// FailIfUnsent marks the error of a dial, or of PerNode's connect function, as definite if the operation made no other
// attempt that may have reached a server. Pass it the error of every attempt. A second call of a function from PerNode
// also counts as another attempt. It cannot see the retries inside a driver. Like PerNode, it is not safe for
// concurrent use.
func FailIfUnsent(err error) error {
	var op *labnet.OpError
	if err != nil && (errors.Is(err, labAttempts.connectErr) || errors.As(err, &op) && op.Op == "dial") {
		return labUnsent{err}
	}
	labAttempts.sent = true
	return err
}

// PerNode caches one connection for each node. It is closed and dropped when an operation that used it fails.
func PerNode[T any](connect func(node string) (T, error)) func(node string) (T, error) {
	cache := map[string]T{}
	return func(node string) (T, error) {
		if len(labDrops) > 0 {
			labAttempts.sent = true
		}
		connection, cached := cache[node]
		if !cached {
			var err error
			if connection, err = connect(node); err != nil {
				labAttempts.connectErr = err
				return connection, err
			}
			cache[node] = connection
		}
		labDrops = append(labDrops, func() {
			if _, cached := cache[node]; !cached {
				return
			}
			delete(cache, node)
			switch c := any(connection).(type) {
			case io.Closer:
				go c.Close()
			case interface{ Close(context.Context) error }:
				go c.Close(context.Background())
			case interface{ Close() }:
				go c.Close()
			}
		})
		return connection, nil
	}
}

// Serve answers lab's requests, and exits when lab closes standard input. It takes at most one Consent.
func Serve(functions Functions, consent ...Consent) {
	lines := make(chan []byte)
	go func() { // reads ahead, so that the process also exits while a call is blocked
		for in := bufio.NewReader(os.Stdin); ; {
			line, err := in.ReadBytes('\n')
			if err != nil {
				os.Exit(0)
			}
			lines <- line
		}
	}()
	out := json.NewEncoder(labStdout)
	for line := range lines {
		var request labRequest
		if err := json.Unmarshal(line, &request); err != nil {
			fmt.Fprintln(os.Stderr, "lab runs this program. Start a test with: lab run compose.yaml")
			os.Exit(2)
		}
		reply := request.answer(functions)
		reply["id"] = request.ID
		if request.ID == 0 && len(consent) > 0 {
			reply["consent"] = consent[0]
		}
		if out.Encode(reply) != nil {
			os.Exit(0)
		}
	}
}

// labStdout is the real standard output. Whatever else is written to os.Stdout goes to standard error, even through a
// pointer that a logger copied earlier.
var labStdout = func() *os.File {
	stdout := *os.Stdout
	*os.Stdout = *os.Stderr
	return &stdout
}()

// labDrops drop the cached connections of the current operation.
var labDrops []func()

type labViolation struct {
	error
	cites []int // the IDs of operations
}

type labFailure struct{ error }

func (f labFailure) Unwrap() error { return f.error }

type labUnsent struct{ error }

func (u labUnsent) Unwrap() error { return u.error }

// A labText is a JSON string, or the text of a JSON number.
type labText string

func (t *labText) UnmarshalJSON(data []byte) error {
	if data[0] == '-' || '0' <= data[0] && data[0] <= '9' {
		*t = labText(data)
		return nil
	}
	return json.Unmarshal(data, (*string)(t))
}

// labAttempts describes the attempts of the current operation.
var labAttempts struct {
	sent       bool  // an attempt may have reached a server
	connectErr error // the last error of a connect function
}

type labRequest struct {
	ID      uint64
	F, Node string
	Args    json.RawMessage
	Timeout float64 // seconds
}

func (r labRequest) answer(functions Functions) (reply map[string]any) {
	defer func() {
		if p := recover(); p != nil {
			reply = map[string]any{"bug": fmt.Sprint("panic: ", p), "traceback": string(debug.Stack())}
		}
	}()
	if r.ID == 0 {
		return r.hello(functions)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(0.95*r.Timeout*float64(time.Second)))
	defer cancel()
	function := reflect.ValueOf(functions[r.F])
	if d, is := functions[r.F].(Declared); is {
		function = reflect.ValueOf(d.function)
	}
	args, err := r.arguments(ctx, function.Type())
	if err != nil {
		return map[string]any{"bug": err.Error()}
	}
	labDrops = nil
	labAttempts.sent, labAttempts.connectErr = false, nil
	results := function.Call(args)
	if err, _ := results[len(results)-1].Interface().(error); err != nil {
		if v := new(labViolation); errors.As(err, v) {
			return map[string]any{"ok": false, "violated": err.Error(), "cites": v.cites}
		}
		for _, drop := range labDrops {
			drop()
		}
		if errors.As(err, new(labFailure)) || errors.As(err, new(labUnsent)) && !labAttempts.sent {
			return map[string]any{"fail": err.Error()}
		}
		return map[string]any{"unknown": err.Error()}
	}
	if len(results) == 1 {
		return map[string]any{"ok": nil, "void": true}
	}
	result := results[0].Interface()
	if text, isBytes := result.([]byte); isBytes {
		result = string(text) // not base64
	}
	value, err := json.Marshal(result)
	if err != nil {
		return map[string]any{"ok": nil, "unencodable": err.Error()}
	}
	return map[string]any{"ok": json.RawMessage(value)}
}

// hello stores the settings, checks the signatures, and returns the names of the functions.
func (r labRequest) hello(functions Functions) map[string]any {
	var hello struct {
		Functions      map[string][]string
		Set, Addresses map[string]string
		Nodes          []string
		Ports          map[string]map[string]string
	}
	if err := json.Unmarshal(r.Args, &hello); err != nil {
		panic(err)
	}
	Set, Nodes, Addresses, Ports = hello.Set, hello.Nodes, hello.Addresses, hello.Ports
	names := []string{}
	var declared []map[string]any
	for name, function := range functions {
		if d, is := function.(Declared); is {
			t := reflect.TypeOf(d.function)
			if !labAccepts(t, 1) && (d.kind == "operation" || !labAccepts(t, 0)) {
				const text = "%q is a %v, but a check takes (node) or (node, ops), an operation takes (node, value), and both return error"
				return map[string]any{"bug": fmt.Sprintf(text, name, t)}
			}
			ops := d.kind != "operation" && labAccepts(t, 1)
			declared = append(declared, map[string]any{"name": name, "kind": d.kind, "ops": ops, "within": d.within.Seconds()})
			continue
		}
		if params, wanted := hello.Functions[name]; wanted && !labAccepts(reflect.TypeOf(function), len(params)) {
			const text = "%s is a %T, but it must take node and the parameters %v, and return error or (result, error)"
			return map[string]any{"bug": fmt.Sprintf(text, name, function, params)}
		}
		names = append(names, name)
	}
	return map[string]any{"ok": names, "declared": declared}
}

func labAccepts(t reflect.Type, params int) bool {
	if t == nil || t.Kind() != reflect.Func || t.NumOut() < 1 || t.NumOut() > 2 {
		return false
	}
	node := 0
	if t.NumIn() > 0 && t.In(0) == reflect.TypeOf(new(context.Context)).Elem() {
		node = 1
	}
	return t.NumIn() == node+1+params && t.In(node) == reflect.TypeOf("") &&
		t.Out(t.NumOut()-1) == reflect.TypeOf(new(error)).Elem()
}

// arguments decodes the fields of Args, in order, into the types of the function's parameters. A string parameter also
// accepts a number.
func (r labRequest) arguments(ctx context.Context, t reflect.Type) ([]reflect.Value, error) {
	args := []reflect.Value{reflect.ValueOf(r.Node)}
	if t.In(0).Kind() != reflect.String {
		args = []reflect.Value{reflect.ValueOf(ctx), args[0]}
	}
	fields := json.NewDecoder(bytes.NewReader(r.Args))
	if _, err := fields.Token(); err != nil {
		return nil, err
	}
	for fields.More() {
		name, err := fields.Token()
		if err != nil {
			return nil, err
		}
		arg := reflect.New(t.In(len(args)))
		to := arg.Interface()
		if text, isString := to.(*string); isString {
			to = (*labText)(text)
		}
		if err := fields.Decode(to); err != nil {
			return nil, fmt.Errorf("the parameter %v has the wrong type: %w", name, err)
		}
		args = append(args, arg.Elem())
	}
	return args, nil
}
