package wasm

import "fmt"

// Instructions that Rewrite looks for.
const (
	block      = 0x02
	loop       = 0x03
	ifBlock    = 0x04 // if
	end        = 0x0b
	br         = 0x0c
	brIf       = 0x0d
	brTable    = 0x0e
	call       = 0x10
	localGet   = 0x20
	localSet   = 0x21
	globalGet  = 0x23
	globalSet  = 0x24
	i64Store   = 0x37
	i32Const   = 0x41
	i64Const   = 0x42
	lastBranch = 0x13 // no greater opcode ends a block, leaves one or calls
)

// instruction reads one instruction and its immediates. For a call, target is the index of the function.
func (r *reader) instruction() (op byte, target int, err error) {
	switch op = r.octet(); {
	case op == call:
		target = int(r.number())
	case op <= 0x01, op == 0x05, op == 0x0b, op == 0x0f, op == 0x1a, op == 0x1b, 0x45 <= op && op <= 0xc4, op == 0xd1:
	case op <= 0x04, // a block's type
		op == 0x0c, op == 0x0d, // a label
		op == 0x12, 0x20 <= op && op <= 0x26, op == 0x3f, op == 0x40, op == 0x41, op == 0x42, op == 0xd0, op == 0xd2:
		r.skip()
	case op == 0x0e: // labels
		for range r.number() + 1 {
			r.number()
		}
	case op == 0x11, op == 0x13:
		r.number()
		r.number()
	case op == 0x1c: // types
		r.take(int(r.number()))
	case 0x28 <= op && op <= 0x3e:
		r.place()
	case op == 0x43:
		r.take(4)
	case op == 0x44:
		r.take(8)
	case op == 0xfc:
		switch sub := r.number(); {
		case sub <= 7:
		case sub == 9, sub == 11, sub == 13, 15 <= sub && sub <= 17:
			r.number()
		case sub <= 14:
			r.number()
			r.number()
		default:
			err = fmt.Errorf("it has the unknown instruction fc %x", sub)
		}
	case op == 0xfd:
		r.vector()
	case op == 0xfe: // of threads
		if r.number() == 3 {
			r.octet()
		} else {
			r.place()
		}
	default:
		err = fmt.Errorf("it has the unknown instruction %x", op)
	}
	return op, target, err
}

// loops reports whether the code reaches a loop before it can branch, call or return.
func (r reader) loops() bool {
	for len(r) > 0 {
		switch op, _, err := r.instruction(); {
		case op == loop:
			return true
		case op <= lastBranch && op != block || err != nil:
			return false
		}
	}
	return false
}

// vector reads the sub-opcode and the immediates of a vector instruction.
func (r *reader) vector() {
	switch sub := r.number(); {
	case sub <= 11, sub == 92, sub == 93:
		r.place()
	case sub == 12, sub == 13:
		r.take(16)
	case 21 <= sub && sub <= 34:
		r.octet()
	case 84 <= sub && sub <= 91:
		r.place()
		r.octet()
	}
}

// place reads a memory argument: the alignment, an optional memory index, and the offset.
func (r *reader) place() {
	if r.number()&(1<<6) != 0 {
		r.number()
	}
	r.number()
}
