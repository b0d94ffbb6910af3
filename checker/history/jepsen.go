package history

import (
	"cmp"
	"io"
	"iter"
	"slices"
	"strings"
)

// Jepsen is what an operation of a history from Jepsen's tools asked for (Op.In) or answered (Op.Out): a function and
// its value, as they stand in the file. A failed operation has an answer too, and an unknown one if its info event has
// a value, which is as far as it got.
type Jepsen struct {
	F     string
	Value Value
	Event int   // the index of its event, as the file gives it; else the event's place in the file, from 0
	Line  int32 // where the event begins; 0 if it came from no file of events
	Col   int32

	// More is a map of the other members that a model here reads, which are those of Kafka's consumers: rebalance-log
	// and seek-to-beginning?, and the version of a key in Porcupine's operations. It is nil where there is none of them.
	More *Value

	// Origin is the file that holds the event. It is nil if the operation was not read from a file.
	Origin *Origin
	// Uninvoked is set in Op.In if the file has only the completion of the operation. Op.Call is then a lower bound.
	Uninvoked bool

	body *Value // see Body
}

// Body returns the whole request or reply, if the file has operations and not events. The fields of Porcupine's structs
// are in lower case. After the call, Origin.Assumptions no longer lists the fields that Value omits.
func (j Jepsen) Body() (body Value, ok bool) {
	if j.body == nil {
		return Value{}, false
	}
	if j.Origin != nil {
		j.Origin.all.bodiesRead = true
	}
	return *j.body, true
}

// JepsenJSON reads a history from Jepsen's tools with an event a line:
//
//	{"type":"invoke","f":"cas","value":[1,4],"process":3,"time":99286665244,"index":0}
//
// Events with the same process are paired: ok is OK, fail is Failed, info, or nothing at all, is Unknown. A process that
// has several operations under way, which Jepsen's never have, completes the last that the completion can be of. Lines
// of the nemesis and of a log are passed over: those of type log or sleep, and info without a process. Where no event
// has a process, they are of one that has one operation at a time. An operation without an invocation may have begun at
// any time since the operation before it in its process ended, which is then its Call; 0 if there was none, or nobody
// knows when it ended. A member "key" beside the value makes one of both, as jepsen.independent has it: [key value].
// Times are moved on by as little as makes each event later than the one on the line before, which is the order that
// counts; where there are none, lines are counted. If the times contradict that order, the last error is [ErrOrder].
//
// Operations come in the order in which they ended, which is what a reader that keeps nothing can do; Index says in
// which order they were called. It ends after an error, which is a *SyntaxError if the text is wrong.
func JepsenJSON(r io.Reader) iter.Seq2[Op, error] {
	return readAs(JepsenLine, r)
}

// JepsenArray reads the same from one JSON array of events, or from objects that take several lines each.
func JepsenArray(r io.Reader) iter.Seq2[Op, error] {
	return readAs(JepsenList, r)
}

// JepsenEDN reads the same from EDN: one map an event, one after another or in a list or vector.
//
//	{:type :invoke, :f :cas, :value [1 4], :process 3, :time 99286665244}
func JepsenEDN(r io.Reader) iter.Seq2[Op, error] {
	return readAs(EDN, r)
}

// Collect makes a history of operations in any order, and numbers them anew in the order of their calls.
func Collect(ops iter.Seq2[Op, error]) (*History, error) {
	h := &History{}
	for op, err := range ops {
		if err != nil {
			return nil, err
		}
		h.Ops = append(h.Ops, op)
		h.End = max(h.End, op.Return)
	}
	slices.SortFunc(h.Ops, func(a, b Op) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Index, b.Index)) })
	for i := range h.Ops {
		h.Ops[i].Index = i
	}
	h.Healed = h.End
	return h, nil
}

// A jepsenEvent is one line of a Jepsen history.
type jepsenEvent struct {
	kind    string // invoke, ok, fail or info; log or sleep, which are nobody's operation
	f       string
	key     Value
	value   Value
	process Value
	time    stamp
	index   int64
	indexed bool
	has     uint8       // which members there were
	at      SyntaxError // its place
	more    *Value
	origin  *Origin
}

// once notes that the event has a member; it returns false if it had it before.
func (e *jepsenEvent) once(name string) bool {
	bit := uint8(0)
	switch name {
	case "type":
		bit = 1
	case "f":
		bit = 2
	case "key":
		bit = 4
	case "value":
		bit = 8
	case "process":
		bit = 16
	case "time":
		bit = 32
	}
	had := e.has & bit
	e.has |= bit
	return had == 0
}

const wantOnce = "each member once"

// keep adds to Jepsen.More.
func (e *jepsenEvent) keep(name string, v Value) {
	if e.more == nil {
		e.more = &Value{Kind: Map}
	}
	e.more.list = append(e.more.list, Word(name), v)
}

// jepsenKind is the type of an event, whatever its case and the spaces around it; "" if it is none.
func jepsenKind(name string) string {
	switch name {
	case "invoke", "ok", "fail", "info", "log", "sleep":
		return name
	}
	if clean := strings.ToLower(strings.TrimSpace(name)); clean != name {
		return jepsenKind(clean)
	}
	return ""
}

const wantKind = "invoke, ok, fail or info as the type"

// A source hands out the pieces of a file one by one: its lines, or the elements of an array.
type source interface {
	// next returns the next one, valid until it is called again, and io.EOF after the last.
	next() ([]byte, error)
	// place is where what next returned begins.
	place() (line, column int)
}

type jsonEvents struct {
	lines  source
	values values
	s      scanner
}

func (j *jsonEvents) next() (e jepsenEvent, err error) {
	text, err := j.lines.next()
	if err != nil {
		return e, err
	}
	e.at.Line, e.at.Column = j.lines.place()
	j.s = scanner{b: text, line: e.at.Line, column: e.at.Column - 1}
	s := &j.s
	ok := s.object(func(name []byte) bool {
		var ok bool
		var b []byte
		s.space()
		from := s.i
		if !e.once(string(name)) {
			return s.failAt(from, wantOnce)
		}
		switch string(name) {
		case "type":
			if b, ok = s.text(); ok {
				e.kind = jepsenKind(j.values.text(b))
				ok = e.kind != "" || s.failAt(from, wantKind)
			}
		case "f":
			if s.peek() == 'n' {
				return s.word("null")
			}
			if b, ok = s.text(); ok {
				e.f = j.values.text(b)
			}
		case "value":
			e.value, ok = j.values.json(s, depthMax)
		case "key":
			e.key, ok = j.values.json(s, depthMax)
		case "process":
			e.process, ok = j.values.json(s, depthMax)
		case "time":
			e.time, ok = s.stamp()
		case "index":
			if c := s.peek(); c-'0' > 9 {
				_, ok = s.value()
				return ok
			}
			e.index, ok = s.integer()
			e.indexed = ok
		case "rebalance-log", "seek-to-beginning?":
			var v Value
			if v, ok = j.values.json(s, depthMax); ok {
				e.keep(string(name), v)
			}
		default:
			_, ok = s.value()
		}
		return ok
	})
	if !ok || !s.end() {
		return e, s.err
	}
	if e.kind == "" {
		return e, &SyntaxError{Line: e.at.Line, Column: e.at.Column, Want: `"type" among the members`}
	}
	return e, nil
}
