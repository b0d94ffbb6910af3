package history

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// isPorcupineRecord reports whether a JSON object, which may be cut off, is a porcupine.Operation or a porcupine.Event.
func isPorcupineRecord(text []byte) bool {
	s := scanner{b: text}
	has := map[string]bool{}
	s.object(func(name []byte) bool {
		has[string(bytes.ToLower(name))] = true
		_, ok := s.value()
		return ok
	})
	return !has["type"] && !has["in"] && (has["input"] || has["kind"] && has["value"])
}

// fields holds the fields of a JSON-encoded Go struct. Its keys are the field names in lower case and without
// underscores.
type fields map[string]Value

func fieldsOf(v Value) fields {
	f := fields{}
	for i := 0; v.Kind == Map && i+1 < len(v.list); i += 2 {
		f[strings.ReplaceAll(strings.ToLower(v.list[i].Text()), "_", "")] = v.list[i+1]
	}
	return f
}

// lowerFields returns a struct with the names of its fields in lower case, and any other value unchanged.
func lowerFields(v Value) *Value {
	if v.Kind == Map {
		v.list = slices.Clone(v.list)
		for i := 0; i < len(v.list); i += 2 {
			v.list[i].text = strings.ToLower(v.list[i].text)
		}
	}
	return &v
}

// take removes and returns the first of the named fields that exists.
func (f fields) take(names ...string) (v Value, found bool) {
	for _, name := range names {
		if x, there := f[name]; there && !found {
			v, found = x, true
			delete(f, name)
		}
	}
	return v, found
}

// A porcupineCall is a porcupine.Operation, or two porcupine.Events with one Id.
type porcupineCall struct {
	client        Value
	input, output Value
	call, end     int64
	returned      bool
	at            SyntaxError
}

// readPorcupine reads []porcupine.Operation or []porcupine.Event. merged says that the history has other files too.
func readPorcupine(from source, o *Origin, merged bool) ([]Op, error) {
	var calls []porcupineCall
	var vs values
	open := map[int64]int{} // positions in calls, by the Id of an event
	for n := int64(1); ; n++ {
		text, err := from.next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		var c porcupineCall
		c.at.Line, c.at.Column = from.place()
		s := scanner{b: text, line: c.at.Line, column: c.at.Column - 1}
		v, ok := vs.json(&s, depthMax)
		if !ok || !s.end() {
			return nil, s.err
		}
		f := fieldsOf(v)
		c.client, _ = f.take("clientid", "client")
		returns, isEvent := f["kind"].Bool()
		id, hasID := f["id"].Int()
		i, isOpen := open[id]
		switch {
		case !isEvent:
			var hasCall bool
			c.input, c.output = f["input"], f["output"]
			c.call, hasCall = f["call"].Int()
			c.end, c.returned = f["return"].Int()
			if !hasCall || !c.returned || c.end < c.call {
				return nil, o.refuse(c.at, "a Call and a Return that are whole numbers, with the Call no later than the Return")
			}
			c.returned = c.end != int64(Endless) || c.output.Kind != Nil
		case merged:
			return nil, o.refuse(c.at, "operations: Porcupine's events have no times, so several files cannot be merged")
		case !hasID || returns != isOpen:
			return nil, o.refuse(c.at, "an Id that one call event has, and then at most one return event")
		case returns:
			calls[i].output, calls[i].end, calls[i].returned = f["value"], n, true
			delete(open, id)
			continue
		default:
			o.assume("the order of the events is real-time order")
			c.input, c.call, c.end, open[id] = f["value"], n, int64(Endless), len(calls)
		}
		calls = append(calls, c)
	}
	o.unsetClients = !slices.ContainsFunc(calls, func(c porcupineCall) bool { return !c.client.zero() })
	ops := make([]Op, len(calls))
	for i := range calls {
		var err error
		if ops[i], err = calls[i].operation(i, o); err != nil {
			return nil, err
		}
	}
	return ops, nil
}

// operation converts the n-th call to Jepsen's format.
func (c *porcupineCall) operation(n int, o *Origin) (Op, error) {
	in := fieldsOf(c.input)
	if len(in) == 0 {
		return Op{}, o.refuse(c.at, "an Input with the field Op; encoding/json writes only fields that start with a capital")
	}
	_, etcd := in["arg1"]
	code, _ := in.take("op", "kind", "type", "f")
	f := porcupineFunction(code, etcd, o)
	if f == "" {
		return Op{}, o.refuse(c.at, "an Input whose Op is a name such as \"get\", or 0 (get), 1 (put), 2 (append) or 3")
	}
	key, _ := in.take("key")
	value, _ := in.take("value", "val", "arg1")
	old, hasOld := in.take("old", "oldvalue", "from", "expect", "expected")
	next, hasNext := in.take("new", "newvalue", "to", "arg2")
	switch {
	case f == "get" || f == "read" || f == "delete" || f == "dequeue" || f == "pop":
		value = Value{} // a zero value of the struct
	case f == "cas" && hasOld && hasNext:
		value = Vector(old, next)
	case f == "cas" && hasOld:
		value = Vector(old, value)
	case f == "cas" && hasNext:
		value = Vector(value, next)
	}
	at := placeOf(c.at)
	asked := Jepsen{F: f, Value: value, Event: n, Line: at.line, Col: at.column, Origin: o}
	answered := asked
	asked.body, answered.body = lowerFields(c.input), lowerFields(c.output)
	if version, there := in.take("version"); there && f == "put" {
		asked.More = &Value{Kind: Map, list: []Value{Word("version"), version}}
	}
	in.ignore("Input", o)
	op := Op{Index: n, Call: time.Duration(c.call), Return: time.Duration(c.end), Outcome: Unknown, Phase: Safety}
	if c.client.Kind != Nil {
		op.Client = cmp.Or(c.client.Text(), c.client.String())
	}
	if c.returned {
		op.Outcome = c.result(&answered, etcd, o)
	} else {
		o.note(unfinished, c.at.Line)
	}
	if key.Kind != Nil {
		asked.Value, answered.Value = pairOf(key, asked.Value), pairOf(key, answered.Value)
	}
	if op.In = asked; op.Outcome == OK {
		op.Out = answered
	}
	return op, nil
}

// porcupineFunction returns the function that the field Op of an input stands for, or "".
func porcupineFunction(code Value, etcd bool, o *Origin) string {
	names := []string{"get", "put", "append", "get-and-append"}
	if etcd {
		names = []string{"read", "write", "cas"}
	}
	switch {
	case code.Kind == Text:
		return strings.ToLower(code.text)
	case code.Kind == Bool:
		o.assume("Op true is get and Op false is put, as in Porcupine's register example")
		return names[1-code.n]
	case code.Kind != Int || code.n < 0 || code.n >= int64(len(names)):
		return ""
	case etcd:
		o.assume("Op 0 is read, 1 is write and 2 is cas, as in Porcupine's etcd model")
	default:
		o.assume("Op 0 is get, 1 is put, 2 is append and 3 is an append that returns the old value, as in MIT 6.5840")
	}
	return names[code.n]
}

// result sets the value of a completion from the output of the call, and returns the outcome.
func (c *porcupineCall) result(answered *Jepsen, etcd bool, o *Origin) Outcome {
	f := answered.F
	reads := f == "get" || f == "read"
	writes := slices.Contains([]string{"put", "write", "append", "delete", "enqueue", "push", "add", "remove"}, f)
	if answered.Value = c.output; c.output.Kind != Map {
		// An output that is not a struct is the value itself. For a write, 0 or "" only means that the output was not
		// set, but false says that the write had no effect.
		if writes && c.output.Kind != Bool && c.output.zero() {
			answered.Value = Value{}
		}
		return OK
	}
	// A model usually has one output struct for all functions, so the fields that a function does not use have zero
	// values.
	out := fieldsOf(c.output)
	value, hasValue := out.take("value", "val")
	failure, _ := out.take("err", "error")
	unknown, _ := out.take("unknown")
	found, hasFound := out.take("found", "exists", "present")
	done, hasDone := out.take("ok", "success", "swapped")
	version, hasVersion := out.take("version")
	out.ignore("Output", o)
	if !writes && !hasValue && !hasDone && !hasFound && len(out) > 0 && o.all.unread == nil {
		o.all.unread = o.refuse(c.at, fmt.Sprintf("the result of %s in the field Value or Ok of its Output, not in %q",
			f, slices.Min(slices.Collect(maps.Keys(out)))))
	}
	// A versioned put is checked against the versions that reads return.
	if reads && hasVersion {
		answered.More = &Value{Kind: Map, list: []Value{Word("version"), version}}
	}
	switch why := failure.Text(); {
	case !unknown.zero():
		// The client itself has marked the outcome as unknown, as in Porcupine's etcd model.
		return Unknown
	case why == "ErrNoKey" && reads:
		// In MIT 6.5840, this error is a result: the key does not exist.
		value = Value{}
	case (why == "ErrVersion" || why == "ErrNoKey") && f == "put":
		// The put's condition was false, so it had no effect.
		value = Value{Kind: Bool}
	case !failure.zero() && !strings.EqualFold(why, "ok"):
		// Any other error, such as ErrMaybe or a timeout, does not say whether the operation took effect. "OK" is no
		// error.
		o.note(errorUnknown, c.at.Line)
		return Unknown
	case (f == "cas" || f == "acquire" || f == "release") && hasDone:
		// The result of a conditional operation is whether it succeeded.
		value = done
	case reads && hasFound && found.zero():
		// The key does not exist, whatever the field Value holds.
		value = Value{}
	case reads && !hasFound && hasDone && done.zero() && value.zero():
		// Without a field Found, a false Ok means a missing key, as in a lookup in a Go map. If the read has a value, Ok
		// is just unused.
		o.note(notOKMissing, c.at.Line)
		value = Value{}
	case writes && hasDone && done.zero() && !etcd:
		// The write was refused. In the etcd model, only a cas sets Ok, so it is false for every write.
		value = done
	case writes && value.zero():
		// The write has left the field Value unset.
		value = Value{}
	}
	answered.Value = value
	return OK
}

// zero reports whether v is what encoding/json writes for a field that was not set.
func (v Value) zero() bool {
	return v.Kind == Nil || (v.Kind == Bool || v.Kind == Int) && v.n == 0 || v.Kind == Text && v.text == ""
}

// ignore records that the remaining fields of an input or output are not checked.
func (f fields) ignore(of string, o *Origin) {
	const most = 20 // assumptions; a map in place of a struct has any number of fields
	var names []string
	for name, v := range f {
		if !v.zero() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		if len(o.all.sentences) < most {
			sentence := fmt.Sprintf("the field %s of an %s does not affect the result", strconv.Quote(name), of)
			if !slices.Contains(o.all.ignored, sentence) {
				o.all.ignored = append(o.all.ignored, sentence)
			}
			o.assume(sentence)
		}
	}
}

// arrangePorcupine sorts operations by Call and makes their times relative to the first call. ClientId is optional in
// Porcupine, so an id whose operations overlap is not treated as a client. If a file sets no ClientId, its operations
// overlap even if they only touch, as they do for Porcupine.
func arrangePorcupine(ops []Op) {
	if len(ops) == 0 {
		return
	}
	slices.SortStableFunc(ops, func(a, b Op) int {
		return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Return, b.Return))
	})
	const year = 365 * 24 * time.Hour
	epoch, last := ops[0].Call, ops[len(ops)-1].Call
	if epoch >= 0 && epoch < year {
		epoch = 0
	}
	busy, shared := map[string]time.Duration{}, map[string]bool{}
	var ties []*Op // they start when their client's previous operation returns
	for i := range ops {
		op := &ops[i]
		in := op.In.(Jepsen)
		switch until, seen := busy[op.Client]; {
		case !seen || op.Call > until || op.Client == "":
		case op.Call < until || in.Origin.unsetClients:
			shared[op.Client] = true
			in.Origin.assume("operations with one ClientId overlap, so that id does not name a client")
		default:
			ties = append(ties, op)
		}
		if op.Outcome == OK {
			busy[op.Client] = op.Return
		}
		if op.Return == Endless {
			op.Return = last
		}
	}
	for _, op := range ties {
		if in := op.In.(Jepsen); !shared[op.Client] {
			in.Origin.note(clientTie, int(in.Line))
		}
	}
	for i := range ops {
		op := &ops[i]
		op.Call, op.Return = op.Call-epoch, op.Return-epoch
		if shared[op.Client] {
			op.Client = ""
		}
	}
}
