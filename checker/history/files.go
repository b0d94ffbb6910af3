package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Format is the version of the files that this package writes. It is the first field on the first line of each file, so that
// every line of history.jsonl is an operation and every line of events.jsonl is an event:
//
//	{"format":1,"index":0,"client":"c3","node":"b1","region":"B","in":{...},"out":{...},"call":1200345000,"return":1203345000,"outcome":"ok","phase":"safety"}
//	{"format":1,"at":1200345000,"node":"b1","event":{...}}
//
// Times are in nanoseconds since the start of the cluster. An empty file is an empty history. out is omitted if there was no
// reply. node, region, phase and client_fault are omitted if they are empty. late_node, late_at and late_out hold a
// [LateReply]. Readers ignore unknown fields.
const Format = 1

// A Codec turns a system's requests, replies and events into JSON, and back.
type Codec interface {
	// Append appends body to dst, as one JSON value without line breaks.
	Append(dst []byte, body any) ([]byte, error)
	// Decode is the inverse of Append. It does not retain data.
	Decode(data []byte) (any, error)
}

// AppendOp appends op to dst as one line of JSON, including the line break.
func AppendOp(dst []byte, op *Op, c Codec) ([]byte, error) {
	dst = openLine(dst, op.Index == 0)
	dst = append(dst, `"index":`...)
	dst = strconv.AppendInt(dst, int64(op.Index), 10)
	dst = append(dst, `,"client":`...)
	dst = appendString(dst, op.Client)
	if op.Node != "" {
		dst = append(dst, `,"node":`...)
		dst = appendString(dst, op.Node)
	}
	if op.Region != "" {
		dst = append(dst, `,"region":`...)
		dst = appendString(dst, op.Region)
	}
	var err error
	if op.In != nil {
		dst = append(dst, `,"in":`...)
		if dst, err = c.Append(dst, op.In); err != nil {
			return dst, fmt.Errorf("history: encode the request of operation %d: %w", op.Index, err)
		}
	}
	if op.Out != nil {
		dst = append(dst, `,"out":`...)
		if dst, err = c.Append(dst, op.Out); err != nil {
			return dst, fmt.Errorf("history: encode the reply of operation %d: %w", op.Index, err)
		}
	}
	dst = append(dst, `,"call":`...)
	dst = strconv.AppendInt(dst, int64(op.Call), 10)
	dst = append(dst, `,"return":`...)
	dst = strconv.AppendInt(dst, int64(op.Return), 10)
	dst = append(dst, `,"outcome":`...)
	dst = appendString(dst, string(op.Outcome))
	if op.Phase != "" {
		dst = append(dst, `,"phase":`...)
		dst = appendString(dst, string(op.Phase))
	}
	if op.ClientFault != "" {
		dst = appendString(append(dst, `,"client_fault":`...), op.ClientFault)
	}
	if late := op.Late; late != nil {
		dst = appendString(append(dst, `,"late_node":`...), late.Node)
		dst = strconv.AppendInt(append(dst, `,"late_at":`...), int64(late.At), 10)
		dst, err = c.Append(append(dst, `,"late_out":`...), late.Out)
		if err != nil {
			return dst, fmt.Errorf("history: encode the late reply of operation %d: %w", op.Index, err)
		}
	}
	return append(dst, '}', '\n'), nil
}

// AppendEvent appends e to dst as one line of JSON, including the line break. Set the parameter first for the first
// line of a file.
func AppendEvent(dst []byte, e *Event, first bool, c Codec) ([]byte, error) {
	dst = openLine(dst, first)
	dst = append(dst, `"at":`...)
	dst = strconv.AppendInt(dst, int64(e.At), 10)
	dst = append(dst, `,"node":`...)
	dst = appendString(dst, e.Node)
	dst = append(dst, `,"event":`...)
	dst, err := c.Append(dst, e.Event)
	if err != nil {
		return dst, fmt.Errorf("history: encode the event of %s at %s: %w", e.Node, e.At, err)
	}
	return append(dst, '}', '\n'), nil
}

func openLine(dst []byte, first bool) []byte {
	if first {
		return append(dst, `{"format":1,`...)
	}
	return append(dst, '{')
}

// WriteOps writes history.jsonl.
func WriteOps(w io.Writer, ops []Op, c Codec) error {
	return write(w, len(ops), func(dst []byte, i int) ([]byte, error) { return AppendOp(dst, &ops[i], c) })
}

// WriteEvents writes events.jsonl.
func WriteEvents(w io.Writer, events []Event, c Codec) error {
	return write(w, len(events), func(dst []byte, i int) ([]byte, error) { return AppendEvent(dst, &events[i], i == 0, c) })
}

func write(w io.Writer, n int, line func(dst []byte, i int) ([]byte, error)) error {
	const full = 1 << 16
	var err error
	buf := make([]byte, 0, full+1<<12)
	for i := range n {
		if buf, err = line(buf, i); err != nil {
			return err
		}
		if len(buf) >= full || i == n-1 {
			if _, err = w.Write(buf); err != nil {
				return err
			}
			buf = buf[:0]
		}
	}
	return nil
}

// ReadOps reads the output of WriteOps. Malformed text, including a truncated last line, yields a *SyntaxError.
func ReadOps(r io.Reader, c Codec) ([]Op, error) {
	var ops []Op
	for op, err := range Ops(r, c) {
		if err != nil {
			return nil, err
		}
		ops = append(ops, op)
	}
	return ops, nil
}

// Ops reads history.jsonl as a stream, without retaining the operations. The sequence ends after an error.
func Ops(r io.Reader, c Codec) iter.Seq2[Op, error] {
	p := &parser{lines: newLines(r), codec: c, names: map[string]string{}}
	return p.ops()
}

// ops reads operations. p.at is the position of the operation that was yielded last.
func (p *parser) ops() iter.Seq2[Op, error] {
	return func(yield func(Op, error) bool) {
		var last time.Duration
		for i := 0; ; i++ {
			op, err := p.op(i, last)
			if err == io.EOF {
				return
			}
			if !yield(op, err) || err != nil {
				return
			}
			last = op.Call
		}
	}
}

// ReadEvents reads the output of WriteEvents. It reports errors as ReadOps does.
func ReadEvents(r io.Reader, c Codec) ([]Event, error) {
	p := parser{lines: newLines(r), codec: c, names: map[string]string{}}
	var events []Event
	for {
		e, err := p.event(len(events) == 0)
		if err == io.EOF {
			return events, nil
		}
		if err != nil {
			return nil, err
		}
		events = append(events, e)
	}
}

type parser struct {
	lines source
	codec Codec
	names map[string]string // one copy of each name
	last  [4]string         // the most recent names, by length; most names repeat immediately
	at    SyntaxError       // the position of the operation or event that was read last
	s     scanner
}

// object reads the next line as a JSON object, and invokes the callback for each field. The callback must consume the
// field's value.
func (p *parser) object(member func(name []byte) bool) error {
	line, err := p.lines.next()
	if err != nil {
		return err
	}
	p.at.Line, p.at.Column = p.lines.place()
	p.s = scanner{b: line, line: p.at.Line, column: p.at.Column - 1}
	if !p.s.object(member) || !p.s.end() {
		return p.s.err
	}
	return nil
}

// Bits for the required fields of a line.
const (
	hasIndex = 1 << iota
	hasClient
	hasCall
	hasReturn
	hasOutcome
	hasAt
	hasNode
	hasEvent
)

var memberNames = [...]string{"index", "client", "call", "return", "outcome", "at", "node", "event"}

// op reads the next line as the operation with the given index. last is the call time of the previous operation. It returns
// io.EOF after the last line.
func (p *parser) op(index int, last time.Duration) (op Op, err error) {
	s, has, callAt := &p.s, 0, 0
	var late LateReply
	err = p.object(func(name []byte) bool {
		s.space()
		// An error about a value points to its start.
		from := s.i
		switch string(name) {
		case "format":
			return p.format()
		case "index":
			// Results cite operations by index, so a missing, repeated or moved line is an error.
			has |= hasIndex
			n, ok := s.integer()
			if ok && n != int64(index) {
				return s.failAt(from, fmt.Sprintf("%d, the index of this operation in the history", index))
			}
			op.Index = index
			return ok
		case "client":
			has |= hasClient
			return p.name(&op.Client)
		case "node":
			return p.name(&op.Node)
		case "region":
			return p.name(&op.Region)
		case "in":
			return p.body(&op.In, "a request")
		case "out":
			return p.body(&op.Out, "a reply")
		case "client_fault":
			return p.name(&op.ClientFault)
		case "late_node":
			// The three late fields describe a reply that came after the timeout. They may be in any order, so op.Late is
			// set only after the whole line has been read.
			return p.name(&late.Node)
		case "late_at":
			return p.time(&late.At)
		case "late_out":
			return p.body(&late.Out, "a reply")
		case "call":
			has |= hasCall
			callAt = from
			return p.time(&op.Call)
		case "return":
			has |= hasReturn
			return p.time(&op.Return)
		case "outcome":
			has |= hasOutcome
			b, ok := s.text()
			if !ok {
				return false
			}
			for _, o := range [...]Outcome{OK, Failed, Unknown} {
				if string(b) == string(o) {
					op.Outcome = o
					return true
				}
			}
			return s.failAt(from, `"ok", "failed" or "unknown"`)
		case "phase":
			b, ok := s.text()
			if !ok {
				return false
			}
			// The phase is optional, and may be empty.
			for _, ph := range [...]Phase{Safety, Recovery, Final, WarmUp, ""} {
				if string(b) == string(ph) {
					op.Phase = ph
					return true
				}
			}
			return s.failAt(from, `"warm-up", "safety", "recovery" or "final"`)
		}
		// Skip an unknown field, which a later version may have added.
		_, ok := s.value()
		return ok
	})
	if err == nil {
		err = p.missing(has, hasIndex|hasClient|hasCall|hasReturn|hasOutcome)
	}
	// Checkers rely on the call order, for example in binary searches.
	if err == nil && op.Call < last {
		s.failAt(callAt, "a call no earlier than that of the previous line, since operations are sorted by call time")
		err = s.err
	}
	if late.Out != nil {
		op.Late = new(late)
	}
	// No reply can precede its request, whether it was late or not.
	if err == nil && (op.Return < op.Call || op.Late != nil && late.At < op.Call) {
		s.failAt(callAt, "a call no later than the return")
		err = s.err
	}
	return op, err
}

func (p *parser) event(first bool) (e Event, err error) {
	s, has := &p.s, 0
	err = p.object(func(name []byte) bool {
		switch string(name) {
		case "format":
			return p.format()
		case "at":
			has |= hasAt
			return p.time(&e.At)
		case "node":
			has |= hasNode
			return p.name(&e.Node)
		case "event":
			has |= hasEvent
			return p.body(&e.Event, "an event")
		}
		_, ok := s.value()
		return ok
	})
	if err == nil {
		err = p.missing(has, hasAt|hasNode|hasEvent)
	}
	return e, err
}

// missing returns an error if a line lacks a required field.
func (p *parser) missing(has, want int) error {
	for i, name := range memberNames {
		if bit := 1 << i; want&bit != 0 && has&bit == 0 {
			return &SyntaxError{Line: p.at.Line, Column: p.at.Column, Want: strconv.Quote(name) + " among the fields"}
		}
	}
	return nil
}

func (p *parser) format() bool {
	p.s.space()
	from := p.s.i
	n, ok := p.s.integer()
	return ok && (n == Format || p.s.failAt(from, fmt.Sprintf("format %d, the only one that this version reads", Format)))
}

func (p *parser) name(to *string) bool {
	b, ok := p.s.text()
	if !ok {
		return false
	}
	if last := p.last[len(b)%len(p.last)]; last == string(b) {
		*to = last
		return true
	}
	name, known := p.names[string(b)]
	if !known {
		name = string(b)
		if !utf8.ValidString(name) { // such a name could not be written back to a file
			name = strings.ToValidUTF8(name, "\ufffd")
		}
		p.names[string(b)] = name
	}
	*to, p.last[len(b)%len(p.last)] = name, name
	return true
}

func (p *parser) time(to *time.Duration) bool {
	n, ok := p.s.integer()
	*to = time.Duration(n)
	return ok
}

func (p *parser) body(to *any, what string) bool {
	p.s.space()
	from := p.s.i
	if plain, ok := p.codec.(*Plain); ok { // this avoids scanning its values twice
		v, ok := plain.values.json(&p.s, depthMax)
		if v.Kind != Nil {
			*to = v
		}
		return ok
	}
	raw, ok := p.s.value()
	if !ok {
		return false
	}
	if string(raw) == "null" {
		return true
	}
	body, err := p.codec.Decode(raw)
	if err != nil {
		return p.s.failAt(from+offset(err), fmt.Sprintf("%s that this lab can decode: %s", what, err))
	}
	*to = body
	return true
}

// offset returns the offset of an error within a value, or 0 if the error has none.
func offset(err error) int {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Offset > 0 {
		return int(wrong.Offset) - 1
	}
	return 0
}
