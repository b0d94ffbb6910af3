package edge

import (
	"encoding/binary"
	"slices"
)

// This file assembles the module that all tenants of the lab deploy, byte by byte, so that no compiler is needed.
// Comments give the meaning of the bytes in the WebAssembly text format.

// The first letter of a request's body selects the guest's behaviour.
const (
	shouts  = 'a' // returns the body in upper case, as does any letter without another meaning
	runs    = 's' // loops forever
	outruns = 'i' // exceeds the step limit, and calls an import at intervals
	reruns  = 'r' // computes and then calls an object; the run and its rerun together exceed the step limit
	hoards  = 'm' // grows its memory until that fails
	calls   = 'c' // "c o3 add 1" calls an object
	keeps   = 'v' // "v k3 text" writes a value, and returns the previous value
	fails   = 'x'
	tested  = 't' // a broken release traps on this letter, with which the test request starts
)

// Addresses in a guest's memory.
const (
	markAt  = 60000 // each run stores the start of its request here; a fresh instance finds zeros
	leakAt  = markAt - 5
	countAt = 2048
	roomAt  = 1024
	roomFor = 64
	otherAt = 3000
	deepAt  = 3100
)

const (
	other  = "o5 add 1"  // the call that spread and reruns make
	deeper = "o5 dive 0" // the call that dive makes
)

const leak = "leak:" // prefix of the output of a guest that finds another request's data, which follows it

const (
	empty = 0x40
	i32   = 0x7f
	i64   = 0x7e
)

// module returns the tenants' module. The module traps on a body that starts with the letter failsAt.
func module(failsAt byte) []byte {
	four := []byte{i32, i32, i32, i32}
	types := vector(
		join(0x60, vector(bytesOf(four)...), vector(one(i32))),   // 0: an import
		join(0x60, vector(one(i32), one(i32)), vector(one(i64))), // 1: handle
		join(0x60, vector(one(i64)), vector(one(i64))),           // 2: a method
	)
	var imports [][]byte
	for _, name := range []string{"kv_get", "kv_put", "call", "get", "set"} {
		imports = append(imports, join(text("edge"), text(name), 0, 0))
	}
	return join([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, types),
		section(2, vector(imports...)),
		section(3, vector(one(1), one(2), one(2), one(2), one(2))),
		section(5, vector(join(0, 1))), // (memory 1)
		section(7, vector(join(text("memory"), 2, 0), join(text("handle"), 0, 5), join(text("add"), 0, 6), join(text("read"), 0, 7), join(text("spread"), 0, 8), join(text("dive"), 0, 9))),
		section(10, vector(body(handle(failsAt), 2, i32), body(add()), body(read()), body(spread()), body(dive(), 1, i32))),
		section(11, vector(join(0, number(leakAt), 0x0b, text(leak)), join(0, number(otherAt), 0x0b, text(other)), join(0, number(deepAt), 0x0b, text(deeper)))), // (data (i32.const leakAt) "leak:") ...
	)
}

// handle returns the WebAssembly code of the module's request handler. The first letter of the request's body selects
// the handler's behaviour. The handler traps if that letter equals failsAt. Its signature is (func (param $p i32)
// (param $n i32) (result i64) (local $x i32) (local $y i32)).
func handle(failsAt byte) []byte {
	when := func(letter byte, then ...any) []byte { // (if (i32.eq (local.get $x) letter) (then ...))
		return join(0x20, 2, number(int(letter)), 0x46, 0x04, empty, join(then...), 0x0b)
	}
	answer := func(place, length []byte) []byte { // (return (i64.or (i64.shl place 32) length)), both unsigned
		return join(place, 0xad, 0x42, 32, 0x86, length, 0xad, 0x84, 0x0f)
	}
	p, n, x := []byte{0x20, 0}, []byte{0x20, 1}, []byte{0x20, 2}
	plus := func(v []byte, by int) []byte { return join(v, number(by), 0x6a) }
	orNone := join(0x22, 2, number(0), 0x48, 0x04, empty, number(0), 0x21, 2, 0x0b) // $x = max(the value on the stack, 0)
	return join(
		number(markAt), 0x2d, 0, 0, 0x04, empty, answer(number(leakAt), number(len(leak)+8)), 0x0b, // (if (i32.load8_u markAt) ...)
		number(markAt), p, 0x29, 0, 0, 0x37, 0, 0, // (i64.store markAt (i64.load $p))
		p, 0x2d, 0, 0, 0x21, 2, // $x = the first letter of the body
		when(failsAt, 0x00),
		when(runs, 0x03, empty, 0x0c, 0, 0x0b), // (loop (br 0))
		when(outruns,
			number(5), 0x21, 2,
			0x03, empty, // (loop
			p, number(0), p, number(0), 0x10, 0, 0x1a, // (drop (call $kv_get $p 0 $p 0))
			number(300_000), 0x21, 3,
			0x03, empty, 0x20, 3, number(1), 0x6b, 0x22, 3, 0x0d, 0, 0x0b, // (loop (br_if 0 (local.tee $y (i32.sub $y 1))))
			x, number(1), 0x6b, 0x22, 2, 0x0d, 0, 0x0b, // (br_if 0 (local.tee $x (i32.sub $x 1))))
			answer(p, n)),
		when(reruns,
			number(600_000), 0x21, 3,
			0x03, empty, 0x20, 3, number(1), 0x6b, 0x22, 3, 0x0d, 0, 0x0b, // counts $y down to 0, as in outruns
			number(otherAt), number(len(other)), number(roomAt), number(roomFor), 0x10, 2, orNone, answer(number(roomAt), x)),
		when(hoards, 0x03, empty, number(16), 0x40, 0, number(-1), 0x47, 0x0d, 0, 0x0b, 0x00), // (loop (br_if 0 (i32.ne (memory.grow 16) -1))) unreachable
		when(calls, plus(p, 2), plus(n, -2), number(roomAt), number(roomFor), 0x10, 2, orNone, answer(number(roomAt), x)),
		when(keeps,
			plus(p, 2), number(2), number(roomAt), number(roomFor), 0x10, 0, orNone, // kv_get
			plus(p, 2), number(2), plus(p, 5), plus(n, -5), 0x10, 1, x, 0x6a, 0x21, 2, // kv_put, which adds 0 to $x
			answer(number(roomAt), x)),
		number(0), 0x21, 2,
		0x03, empty, // (loop
		p, x, 0x6a, 0x22, 3, 0x2d, 0, 0, number('a'), 0x6b, number(26), 0x49, // $y = $p + $x; (if (i32.lt_u (i32.sub (i32.load8_u $y) 'a') 26)
		0x04, empty, 0x20, 3, 0x20, 3, 0x2d, 0, 0, number(32), 0x6b, 0x3a, 0, 0, 0x0b, // (i32.store8 $y (i32.sub (i32.load8_u $y) 32)))
		x, number(1), 0x6a, 0x22, 2, n, 0x49, 0x0d, 0, 0x0b, // (br_if 0 (i32.lt_u (local.tee $x (i32.add $x 1)) $n)))
		answer(p, n),
		0x00,
	)
}

// load returns WebAssembly code that reads an object's counter into memory at the address countAt. The code is (drop
// (call $get leakAt 1 countAt 8)). The counter's key is "l", which is the byte at the address leakAt.
func load() []byte {
	return join(number(leakAt), number(1), number(countAt), number(8), 0x10, 3, 0x1a)
}

// add returns the WebAssembly code of the object method "add". The method adds $by to the object's counter and returns
// the new value. Its signature is (func (param $by i64) (result i64)).
func add() []byte {
	return join(load(),
		number(countAt), number(countAt), 0x29, 0, 0, 0x20, 0, 0x7c, 0x37, 0, 0, // (i64.store countAt (i64.add (i64.load countAt) $by))
		number(leakAt), number(1), number(countAt), number(8), 0x10, 4, 0xac, // (i64.extend_i32_s (call $set ...)), which is 0
		number(countAt), 0x29, 0, 0, 0x7c)
}

// read returns the WebAssembly code of the object method "read". The method returns the object's counter. Its signature
// is (func (param i64) (result i64)).
func read() []byte { return join(load(), number(countAt), 0x29, 0, 0) }

// spread returns the WebAssembly code of the object method "spread". The method calls the object o5 and writes the key
// "o5" to the key-value store. It then adds $by to its own object's counter and returns the new value. Its signature is
// (func (param $by i64) (result i64)).
func spread() []byte {
	return join(
		number(otherAt), number(len(other)), number(roomAt), number(roomFor), 0x10, 2, 0x1a, // (drop (call $call ...))
		number(otherAt), number(2), number(roomAt), number(2), 0x10, 1, 0x1a, // (drop (call $kv_put otherAt 2 roomAt 2))
		add())
}

// dive returns the WebAssembly code of the recursive object method "dive". The method calls "dive" on the object o5,
// and writes a value to the key-value store. It returns the nested call's result plus 1, or 1 if the nested call was
// refused. Its signature is (func (param i64) (result i64) (local $x i32)).
func dive() []byte {
	return join(
		number(deepAt), number(len(deeper)), number(roomAt), number(roomFor), 0x10, 2, 0x21, 1, // $x = (call $call ...)
		number(otherAt), number(2), number(roomAt), number(2), 0x10, 1, 0x1a, // the same kv_put as in spread
		0x20, 1, number(0), 0x48, 0x04, empty, 0x42, 1, 0x0f, 0x0b, // (if (i32.lt_s $x 0) (return 1))
		number(roomAt), 0x2d, 0, 0, number('0'-1), 0x6b, 0xac) // the nested call's one-digit result, plus 1
}

// join concatenates its arguments. Each is a byte, an int that stands for a byte, or a byte slice.
func join(parts ...any) (all []byte) {
	for _, p := range parts {
		switch p := p.(type) {
		case int:
			all = append(all, byte(p))
		case byte:
			all = append(all, p)
		case []byte:
			all = append(all, p...)
		}
	}
	return all
}

func one(b byte) []byte { return []byte{b} }

func bytesOf(list []byte) (all [][]byte) {
	for _, b := range list {
		all = append(all, one(b))
	}
	return all
}

func vector(items ...[]byte) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(items))), slices.Concat(items...)...)
}

func text(s string) []byte { return append(binary.AppendUvarint(nil, uint64(len(s))), s...) }

func section(id byte, content []byte) []byte { return join(id, text(string(content))) }

// body encodes a function body. locals is empty, or holds the number and the type of the function's local variables.
func body(code []byte, locals ...byte) []byte {
	declared := vector()
	if len(locals) > 0 {
		declared = vector(locals)
	}
	return text(string(join(declared, code, 0x0b)))
}

// number encodes (i32.const v).
func number(v int) []byte {
	code := []byte{0x41}
	for {
		low := byte(v & 0x7f)
		if v >>= 7; v == 0 && low&0x40 == 0 || v == -1 && low&0x40 != 0 {
			return append(code, low)
		}
		code = append(code, low|0x80)
	}
}
