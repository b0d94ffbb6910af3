package wasm

import "encoding/binary"

// The Go compiler wraps each function in one loop, with a block for every jump target (a "place"). A jump writes the number of
// its target to local 0 and branches to the head of the loop, where br_table dispatches on it:
//
//	loop  block block block  local.get 0  br_table 0 1 2  end  ...  i32.const 2  local.set 0  br 1  end  ...  end  ...  end
//
// A forward jump can branch directly to the end of the block that br_table would choose. The program then behaves the same with
// fewer steps. Its native code is also faster, because it need not assume that any target can follow any other.

// jumps tracks the current position among the blocks of the Go compiler's dispatch loop, while one function is read.
type jumps struct {
	state  int
	blocks int   // of the loop
	places []int // by target number: the block that ends at the target, counted from the innermost
	open   int   // the nesting depth inside the loop
	least  int   // the minimum of open so far: the loop's own blocks that have not ended
	number int   // that the last instructions wrote into local 0; -1: none
	wrote  bool

	long  map[int]bool // target numbers that still need br_table
	other bool         // some other branch goes to the head of the loop
}

// States of [jumps], which say how much of the dispatch loop has been read.
const (
	nothing = iota
	theLoop
	theGet
	theTable
	otherCode // the function has no such loop, or the loop has ended
)

// short returns a more direct label for a br, if there is one. It must be called for every instruction of the function, in
// order.
func (j *jumps) short(op byte, text []byte) (label int, ok bool) {
	rest := reader(text[1:])
	switch j.state {
	case nothing:
		switch {
		case op == loop:
			j.state = theLoop
		case op <= lastBranch && op != block:
			j.state = otherCode
		}
	case theLoop:
		switch {
		case op == block:
			j.blocks++
		case op == localGet && rest.number() == 0:
			j.state = theGet
		default:
			j.state = otherCode
		}
	case theGet:
		j.state = otherCode
		if op == brTable {
			j.state, j.open, j.least, j.number = theTable, j.blocks, j.blocks, -1
			for range rest.number() + 1 {
				j.places = append(j.places, int(rest.number()))
			}
		}
	case theTable:
		return j.follow(op, rest)
	}
	return 0, false
}

func (j *jumps) follow(op byte, rest reader) (label int, ok bool) {
	number, wrote := j.number, j.wrote
	j.number, j.wrote = -1, false
	switch op {
	case block, loop, ifBlock:
		j.open++
	case end:
		if j.open--; j.open < 0 {
			j.state = otherCode
		}
		j.least = min(j.least, j.open)
	case i32Const:
		if n := rest.number(); n < 1<<16 {
			j.number = int(n)
		}
	case localSet:
		if number >= 0 && rest.number() == 0 {
			j.number, j.wrote = number, true
		}
	case br:
		if int(rest.number()) != j.open {
			break
		}
		if !wrote {
			j.other = true
			break
		}
		to := j.places[min(number, len(j.places)-1)]
		if here := j.blocks - j.least; here <= to && to < j.blocks {
			return j.open - j.least + to - here, true
		}
		if j.long != nil {
			j.long[number] = true
		}
	case brIf:
		j.other = j.other || int(rest.number()) == j.open
	case brTable:
		for range rest.number() + 1 {
			j.other = j.other || int(rest.number()) == j.open
		}
	}
	return 0, false
}

// br_table must also keep the targets at which a function continues after a call, because a goroutine resumes there. The
// compiler numbers many more targets than these. Each entry in br_table is one more path to its target, which keeps the native
// code from reusing earlier checks and loads.
//
// Before a call, the program writes the return address to the goroutine's stack: the function's number, counted from
// functionsFrom, followed by 16 bits for the target. Two kinds of target are entered at the preceding number: the calls of
// runtime.deferreturn, after a panic, and the call in runtime.goexit. Both calls come first at their target.
const (
	functionsFrom = 0x1000
	returnWritten = 10 // the most instructions from such a target to the write of the return address
)

// entered reports for each number in a function's br_table whether it can be dispatched to. It returns nil if that is not
// known. i is the index of the function among those that are not imported.
func entered(i int, code reader) []bool {
	j := jumps{long: map[int]bool{0: true}}
	address, calls, returns := uint64(0), 0, 0
	for since := 0; len(code) > 0; since++ {
		before, least := code, j.least
		op, _, err := code.instruction()
		if err != nil {
			return nil
		}
		text := before[:len(before)-len(code)]
		if j.short(op, text); j.least != least {
			since = 0
		}
		written := op == i64Store && text[len(text)-1] == 0 && address>>16 == uint64(functionsFrom+i)
		switch {
		case written:
			returns++
			number := int(address & (1<<16 - 1))
			j.long[number] = true
			if since <= returnWritten {
				j.long[max(number-1, 0)] = true
			}
		case op == call:
			calls++
		}
		if address = 0; op == i64Const {
			address, _ = binary.Uvarint(text[1:])
		}
	}
	if j.places == nil || j.other || calls > 0 && returns == 0 {
		return nil
	}
	looked := make([]bool, len(j.places))
	for number := range j.long {
		looked[min(number, len(looked)-1)] = true
	}
	return looked
}

// enter returns the code that replaces local.get 0 and the br_table. Numbers that are never dispatched to lead to a trap.
func enter(places []int, looked []bool) []byte {
	code := []byte{block, 0x40, localGet, 0, 0x45, brIf} // target 0, the function's entry, needs no table
	code = binary.AppendUvarint(code, uint64(places[0]+1))
	code = append(code, localGet, 0, brTable)
	code = binary.AppendUvarint(code, uint64(len(places)-1))
	for number, place := range places {
		if !looked[number] || number == 0 && len(places) > 1 {
			place = -1
		}
		code = binary.AppendUvarint(code, uint64(place+1))
	}
	return append(code, end, 0x00) // unreachable
}
