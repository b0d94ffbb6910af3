package wasm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// This file rewrites a program before it is compiled, to add two things that WebAssembly lacks:
//
//   - A countdown: each call and each loop iteration takes one step, and the program stops when none is left. So an
//     endless loop ends after the same number of steps on every machine.
//   - For a program of the Go compiler, standard input that does not block. Its runtime reads that from fd_fdstat_get, which
//     wazero answers only for its own file types.
//
// Programs of the Go compiler also get shorter jumps (jumps.go).
//
// The format is that of the WebAssembly specification, version 2.

const (
	// StepsMost is the maximum number of steps (function calls and loop iterations) that a program may execute without
	// waiting. It corresponds to a few seconds of CPU time.
	StepsMost = 1 << 30
	// StepsName is the export name of the global that holds the remaining steps.
	StepsName = "lab steps left"
)

// Sections of a module, by their numbers.
const (
	customSection   = 0
	typeSection     = 1
	importSection   = 2
	functionSection = 3
	memorySection   = 5
	globalSection   = 6
	exportSection   = 7
	startSection    = 8
	codeSection     = 10
)

// order is the required order of sections. The data count and tag sections are out of numerical order.
var order = []byte{typeSection, importSection, functionSection, 4, 5, 13, globalSection, exportSection, startSection, 9, 12, codeSection, 11}

var errTruncated = errors.New("it ends in the middle")

// A section is a part of a module.
type section struct {
	id   byte
	body []byte
}

// A module holds the facts about a program that Rewrite needs.
type module struct {
	sections []section
	imported int  // functions
	globals  int  // imported and own
	own      int  // functions
	stat     int  // the function fd_fdstat_get; -1: it is not used
	statType uint // and its type
	golang   bool
}

// Rewrite returns the program with an added countdown that limits its function calls and loop iterations. The result
// polls is true if the program's reads of standard input do not block, so that it waits in poll_oneoff instead.
func Rewrite(program []byte) (out []byte, polls bool, err error) {
	defer func() {
		if what := recover(); what != nil {
			if err, _ = what.(error); err == nil || !errors.Is(err, errTruncated) {
				panic(what)
			}
		}
	}()
	m, err := parse(program)
	if err != nil {
		return nil, false, err
	}
	shim := -1 // the function that is called in place of fd_fdstat_get
	if m.golang && m.stat >= 0 {
		shim = m.imported + m.own
	}
	for i := range m.sections {
		s := &m.sections[i]
		switch s.id {
		case functionSection:
			if shim >= 0 {
				s.body = grow(s.body, binary.AppendUvarint(nil, uint64(m.statType)))
			}
		case globalSection:
			s.body = grow(s.body, []byte{0x7f, 1, 0x41, 0x80, 0x80, 0x80, 0x80, 0x04, 0x0b}) // (global (mut i32) (i32.const StepsMost))
		case exportSection:
			s.body = grow(s.body, binary.AppendUvarint(append(appendText(nil, StepsName), 3), uint64(m.globals)))
		case codeSection:
			if s.body, err = m.count(s.body, shim); err != nil {
				return nil, false, err
			}
		}
	}
	out = slices.Clone(program[:8])
	for _, s := range m.sections {
		out = append(out, s.id)
		out = binary.AppendUvarint(out, uint64(len(s.body)))
		out = append(out, s.body...)
	}
	return out, shim >= 0, nil
}

// parse reads the parts of a module that Rewrite needs. It adds the global and export sections if they are missing, and drops
// the debug sections, which the rewrite would invalidate.
func parse(program []byte) (*module, error) {
	if !IsModule(program) {
		return nil, errors.New("it does not begin as a WebAssembly module of version 1 does")
	}
	m := &module{stat: -1}
	in := reader(program[8:])
	have := map[byte]bool{}
	for len(in) > 0 {
		s := section{id: in.octet()}
		s.body = in.take(int(in.number()))
		body := reader(s.body)
		switch s.id {
		case customSection:
			switch name := string(body.take(int(body.number()))); {
			case name == "producers":
				m.golang = bytes.Contains(body, []byte("cmd/compile"))
			case len(name) > 6 && name[:6] == ".debug":
				continue
			}
		case importSection:
			if err := m.imports(&body); err != nil {
				return nil, err
			}
		case functionSection:
			m.own = int(body.number())
		case globalSection:
			m.globals += int(body.number())
		}
		have[s.id] = true
		m.sections = append(m.sections, s)
	}
	for _, id := range []byte{globalSection, exportSection} {
		if !have[id] {
			after := order[slices.Index(order, id)+1:]
			at := slices.IndexFunc(m.sections, func(s section) bool { return slices.Contains(after, s.id) })
			if at < 0 {
				at = len(m.sections)
			}
			m.sections = slices.Insert(m.sections, at, section{id, []byte{0}})
		}
	}
	return m, nil
}

func (m *module) imports(in *reader) error {
	for range in.number() {
		in.take(int(in.number())) // the module
		name := string(in.take(int(in.number())))
		switch kind := in.octet(); kind {
		case 0:
			t := uint(in.number())
			if name == "fd_fdstat_get" {
				m.stat, m.statType = m.imported, t
			}
			m.imported++
		case 1:
			in.octet()
			in.limits()
		case 2:
			in.limits()
		case 3:
			in.take(2)
			m.globals++
		case 4:
			in.octet()
			in.number()
		default:
			return fmt.Errorf("it imports something of the unknown kind %d", kind)
		}
	}
	return nil
}

// count adds the step countdown to all functions. Unless the parameter shim is negative, it also appends the function
// from [module.shim].
func (m *module) count(code []byte, shim int) ([]byte, error) {
	in := reader(code)
	n := in.number()
	all := n
	if shim >= 0 {
		all++
	}
	out := binary.AppendUvarint(make([]byte, 0, len(code)*5/4), all)
	step := m.step()
	var body []byte
	var places []int
	for i := range n {
		f := in.take(int(in.number()))
		rest := reader(f)
		for range rest.number() { // locals, by type
			rest.number()
			rest.octet()
		}
		body = append(body[:0], f[:len(f)-len(rest)]...)
		if !rest.loops() {
			body = append(body, step...)
		}
		jumps := jumps{places: places[:0]}
		var looked []bool
		if m.golang {
			looked = entered(int(i), rest)
		}
		for len(rest) > 0 {
			before := rest
			op, target, err := rest.instruction()
			if err != nil {
				return nil, fmt.Errorf("function %d: %w", m.imported+int(i), err)
			}
			text := before[:len(before)-len(rest)]
			if op == globalGet || op == globalSet {
				if named := reader(text[1:]); named.number() >= uint64(m.globals) {
					return nil, fmt.Errorf("function %d: it names a global that there is not", m.imported+int(i)) // or it could reach the countdown
				}
			}
			label, shorter, state := 0, false, jumps.state
			if m.golang {
				label, shorter = jumps.short(op, text)
			}
			switch {
			case looked != nil && state == theGet && jumps.state == theTable:
				body = append(body[:len(body)-2], enter(jumps.places, looked)...) // in place of local.get 0 too
			case shorter:
				body = binary.AppendUvarint(append(body, br), uint64(label))
			case op == call && shim >= 0 && target == m.stat:
				body = binary.AppendUvarint(append(body, call), uint64(shim))
			case op == loop:
				body = append(append(body, text...), step...)
			default:
				body = append(body, text...)
			}
		}
		out = append(binary.AppendUvarint(out, uint64(len(body))), body...)
		places = jumps.places
	}
	if shim >= 0 {
		s := m.shim()
		out = append(binary.AppendUvarint(out, uint64(len(s))), s...)
	}
	return out, nil
}

// step returns code that decrements the countdown, or traps if it is zero.
func (m *module) step() []byte {
	get := binary.AppendUvarint([]byte{0x23}, uint64(m.globals))
	code := append(slices.Clone(get), 0x45, 0x04, 0x40, 0x00, 0x0b) // if it is zero: unreachable
	code = append(append(code, get...), 0x41, 1, 0x6b)              // less one
	return binary.AppendUvarint(append(code, 0x24), uint64(m.globals))
}

// shim returns a function that calls fd_fdstat_get, and then marks descriptor 0 as non-blocking. It does not check whether the
// call failed.
func (m *module) shim() []byte {
	code := []byte{0, 0x20, 0, 0x20, 1, call} // no locals; both parameters
	code = binary.AppendUvarint(code, uint64(m.stat))
	return append(code,
		0x20, 0, 0x45, 0x04, 0x40, // if the first is 0
		0x20, 1, 0x20, 1, 0x2f, 1, 2, 0x41, 4, 0x72, 0x3b, 1, 2, // flags, at byte 2, |= 4
		0x0b, 0x0b)
}

// A reader holds the unread bytes. Reading past their end panics with errTruncated.
type reader []byte

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(*r) {
		panic(errTruncated)
	}
	b := (*r)[:n:n]
	*r = (*r)[n:]
	return b
}

func (r *reader) octet() byte { return r.take(1)[0] }

// skip passes over a number in LEB128, signed or not.
func (r *reader) skip() {
	for r.octet()&0x80 != 0 {
	}
}

// number reads an unsigned number in LEB128.
func (r *reader) number() uint64 {
	n, size := binary.Uvarint(*r)
	if size <= 0 {
		panic(errTruncated)
	}
	r.take(size)
	return n
}

func (r *reader) limits() {
	flags := r.octet()
	r.number()
	if flags&1 != 0 {
		r.number()
	}
}

// grow adds an item to a vector.
func grow(vector, item []byte) []byte {
	r := reader(vector)
	n := r.number()
	return append(append(binary.AppendUvarint(nil, n+1), r...), item...)
}

func appendText(to []byte, text string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}
