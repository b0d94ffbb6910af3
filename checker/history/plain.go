package history

import (
	"fmt"
	"strings"
)

// Plain is the Codec for unknown body types: it decodes bodies as Values. The zero value is ready to use. It is not safe for
// concurrent use.
type Plain struct{ values values }

// Append appends a Value as JSON.
func (*Plain) Append(dst []byte, body any) ([]byte, error) {
	v, ok := body.(Value)
	if !ok {
		return dst, fmt.Errorf("history: cannot encode a body of type %T, which is not a Value", body)
	}
	return v.append(dst, false), nil
}

// Decode returns a Value.
func (p *Plain) Decode(data []byte) (any, error) {
	s := scanner{b: data, line: 1}
	value, ok := p.values.json(&s, depthMax)
	if !ok || !s.end() {
		return nil, s.err
	}
	return value, nil
}

// InJepsen converts operations that were read with Plain to Jepsen's format, so that checkers and exporters need not know the
// lab.
//
// A request is an object. Its function is the field "f", or else "type". Its value comes from the first of these fields that
// is present, even if it is null:
//   - "value"
//   - "txn": micro-operations, unchanged
//   - "ops": objects with "f", "key", "value" and "old"; the reply's "results" has an object with "list" or "int" for each
//   - "from" and "to"; with an "amount", the value is the whole object
//   - "old" and "new"
//   - "element", "delta", "message", "messages" or "echo"
//
// If the request has a "key", the value is paired with it.
//
// A reply is either the value itself, or an object with the value in the same fields (or in "id", for "generate"). If neither
// the request nor the reply has such a field and the reply has no "type", the whole reply is the value. The requests of
// Maelstrom's kafka workload become send, poll, commit and assign.
//
// If transactions append to lists, only their list operations are kept, because Jepsen has no format for their other steps.
func InJepsen(ops []Op) []Op {
	lists := map[string]bool{}
	for i := range ops {
		noteLists(lists, &ops[i])
	}
	converted := make([]Op, 0, len(ops))
	for _, op := range ops {
		if toJepsen(&op, lists, place{}, nil) {
			converted = append(converted, op)
		}
	}
	return converted
}

// A place is the position of an operation in its file.
type place struct{ line, column int32 }

// noteLists adds the keys to which op appends. A read alone does not show whether its key is a list or a register.
func noteLists(lists map[string]bool, op *Op) {
	in, _ := op.In.(Value)
	for _, step := range in.Get("ops").items() {
		if step.Get("f").text == "append" {
			lists[step.Get("key").String()] = true
		}
	}
}

// toJepsen converts op as [InJepsen] does, and reports whether op is kept. lists has the keys of all lists in the history.
// The position and the origin are zero unless op was read from a file.
func toJepsen(op *Op, lists map[string]bool, at place, from *Origin) bool {
	in, _ := op.In.(Value)
	out, answered := op.Out.(Value)
	j := Jepsen{F: in.Get("f").text, Event: op.Index, Line: at.line, Col: at.column, Origin: from}
	if j.F == "" {
		j.F = in.Get("type").text
	}
	// j is the invocation and a the completion. Both keep their original body; see [Jepsen.Body].
	a := j
	bodies := &[2]Value{in, out}
	j.body, a.body = &bodies[0], &bodies[1]
	if steps := in.Get("ops"); steps.Kind == List {
		// A transaction. If the history has lists, microOps drops all other steps, and a transaction without a
		// remaining step is dropped too.
		j.Value = microOps(steps, Value{}, lists)
		a.Value = microOps(steps, out.Get("results"), lists)
		if len(j.Value.list) < len(steps.items()) && from != nil {
			from.note(stepsSkipped, int(j.Line))
		}
		if len(j.Value.list) == 0 && len(steps.items()) > 0 {
			return false
		}
		answered = answered && (len(out.Get("results").items()) == len(steps.items()) || op.Outcome != OK)
	} else if f, asked, answer, is := ofLogs(in, out); is {
		j.F, a.F, j.Value, a.Value = f, f, asked, answer
	} else {
		// Any other request. The completion repeats the invocation's value, unless the reply has its own.
		asked, _ := argument(in)
		j.Value = keyed(in, asked)
		a.Value = j.Value
		answer, members := argument(out)
		if id, there := out.lookup("id"); there && members == 0 && j.F == "generate" {
			answer, members = id, 1
		}
		_, message := out.lookup("type")
		switch key := out.Get("key"); {
		case !answered:
		case declines(out):
			// A reply such as {"ok":false} to a compare-and-set becomes the value false.
			a.Value = keyed(in, Value{Kind: Bool})
		case members > 0 && key.Kind != Nil:
			// The reply's own key is kept, even if it differs from the request's.
			a.Value = pairOf(key, answer)
		case members > 0:
			a.Value = keyed(in, answer)
		case out.Kind != Map || !message && asked.Kind == Nil && len(out.list) > 0:
			// The reply itself is the value: it is not an object, or it is a map without a type in reply to a request
			// without a value, such as the balances that a read returns.
			a.Value = keyed(in, out)
		}
	}
	// A reply of the wrong type, such as read_ok to a write, must not pass as the request's result. The completion
	// gets the reply's function, so that the mismatch stays visible.
	if f, other := repliesTo(in, out); other && op.Outcome == OK && !errorIsResult(in, out) {
		a.F = f
	}
	op.In, op.Out = j, nil
	if answered || op.Outcome == OK {
		op.Out = a
	}
	return true
}

// declines reports whether a reply has no value and says that the request had no effect: {"ok":false}.
func declines(out Value) bool {
	if _, members := argument(out); members > 0 {
		return false
	}
	for _, name := range [...]string{"ok", "success", "succeeded", "swapped"} {
		if done, is := out.Get(name).Bool(); is && !done {
			return true
		}
	}
	return false
}

// repliesTo returns the function that a reply claims to answer, according to its "type" field, if that differs from the
// request's function.
func repliesTo(in, out Value) (f string, other bool) {
	f, named := strings.CutSuffix(out.Get("type").Text(), "_ok")
	return f, (named || f == "error") && f != in.Get("type").Text() && f != in.Get("f").Text()
}

// errorIsResult reports whether a reply is one of Maelstrom's errors that are valid results: a read found no key, or
// the element of an add exists already.
func errorIsResult(in, out Value) bool {
	const keyNotFound, keyExists = 20, 21
	code, _ := out.Get("code").Int()
	if out.Get("type").Text() != "error" {
		return false
	}
	switch in.Get("type").Text() {
	case "read", "poll", "list_committed_offsets":
		return code == keyNotFound
	case "add", "broadcast":
		return code == keyExists && in.Get("delta").Kind == Nil
	}
	return false
}

func keyed(in, v Value) Value {
	if key := in.Get("key"); key.Kind != Nil {
		return pairOf(key, v)
	}
	return v
}

// pairOf returns the pair [key v], marked as a keyed value.
func pairOf(key, v Value) Value { return Value{Kind: List, n: formTuple, list: []Value{key, v}} }

// argument returns the value of a body, without its key, and the number of fields that the value occupies.
func argument(body Value) (v Value, members int) {
	if body.Kind != Map {
		return Value{}, 0
	}
	for _, name := range [...]string{"value", "txn"} {
		if v, there := body.lookup(name); there {
			return v, 1
		}
	}
	if body.Get("amount").Kind != Nil && body.Get("from").Kind != Nil {
		return body, 3 // a bank transfer
	}
	for _, pair := range [...][2]string{{"from", "to"}, {"old", "new"}} {
		if v, there := body.lookup(pair[0]); there {
			return Vector(v, body.Get(pair[1])), 2
		}
	}
	for _, name := range [...]string{"element", "delta", "message", "messages", "echo"} {
		if v, there := body.lookup(name); there {
			return v, 1
		}
	}
	return Value{}, 0
}

// ofLogs converts a request of Maelstrom's kafka workload to the format of Jepsen's. A client that requests the committed
// offsets continues reading from them, so that request becomes an assignment.
func ofLogs(in, out Value) (f string, asked, answered Value, is bool) {
	step := func(parts ...Value) Value { return Vector(Vector(parts...)) }
	key, msg := in.Get("key"), in.Get("msg")
	switch f := in.Get("type").text; {
	case f == "send" && msg.Kind != Nil:
		asked, answered = step(Word(f), key, msg), step(Word(f), key, msg)
		if offset := out.Get("offset"); offset.Kind != Nil {
			answered = step(Word(f), key, Vector(offset, msg))
		}
		return f, asked, answered, true
	case f == "poll" && in.Get("offsets").Kind == Map:
		asked, answered = step(Word(f)), step(Word(f))
		if logs := out.Get("msgs"); logs.Kind == Map {
			answered = step(Word(f), logs)
		}
		return f, asked, answered, true
	case f == "commit_offsets":
		return "commit", in.Get("offsets"), in.Get("offsets"), true
	case f == "list_committed_offsets":
		return "assign", Vector(), Vector(), true
	}
	return "", Value{}, Value{}, false
}

// microOps returns the steps of a transaction as [f key value].
func microOps(steps, results Value, lists map[string]bool) Value {
	var list []Value
	told := results.items()
	for i, step := range steps.items() {
		f, key, v := step.Get("f"), step.Get("key"), step.Get("value")
		isList := lists[key.String()]
		if len(lists) > 0 && (!isList || f.text != "append" && f.text != "r") {
			continue
		}
		var seen Value
		if i < len(told) {
			seen = told[i]
		}
		switch {
		case f.text == "r" && seen.Kind == Map && isList:
			if v = seen.Get("list"); v.Kind == Nil {
				v = Vector()
			}
		case f.text == "r" && seen.Kind == Map:
			v = seen.Get("int")
		case step.Get("old").Kind != Nil:
			v = Vector(step.Get("old"), v)
		}
		list = append(list, Vector(f, key, v))
	}
	return Vector(list...)
}
