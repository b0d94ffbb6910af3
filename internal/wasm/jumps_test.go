package wasm

import (
	"slices"
	"testing"
)

func TestForwardJumpIsDirectAndBackwardJumpUsesLoopHead(t *testing.T) {
	empty := byte(0x40) // the type of a block
	code := reader{
		block, empty, loop, empty, block, empty, block, empty, block, empty,
		localGet, 0, brTable, 3, 0, 1, 2, 2, end,
		i32Const, 2, localSet, 0, br, 2, end, // place 0, to place 2
		localGet, 1, ifBlock, empty, i32Const, 2, localSet, 0, br, 2, end, // place 1, to place 2
		i32Const, 0, localSet, 0, br, 1, end, // to place 0
		i32Const, 7, localSet, 1, br, 0, // local 1 says no place
		end, end, end,
	}
	j, labels := jumps{}, []int(nil)
	for len(code) > 0 {
		before := code
		op, _, err := code.instruction()
		if err != nil {
			t.Fatal(err)
		}
		label, shorter := j.short(op, before[:len(before)-len(code)])
		if op == br && !shorter {
			label = -1
		}
		if op == br {
			labels = append(labels, label)
		}
	}
	if want := []int{1, 1, -1, -1}; !slices.Equal(labels, want) {
		t.Errorf("labels are %v, and not %v", labels, want)
	}
}

func TestUnusedJumpTargetsAreOmitted(t *testing.T) {
	empty := byte(0x40)
	returns := func(number byte) []byte { // writes the address for function 1 onto the stack, and calls
		return []byte{localGet, 1, i64Const, 0x80 | number, 0x80, 0x80 | 0x04, 0x80, 0x01, i64Store, 3, 0, i32Const, 0, call, 0}
	}
	code := reader(slices.Concat([]byte{
		loop, empty, block, empty, block, empty, block, empty, block, empty, block, empty,
		localGet, 0, brTable, 5, 0, 1, 2, 3, 4, 4, end,
		i32Const, 2, localSet, 0, br, 4, end, // place 0, to place 2
	}, slices.Repeat([]byte{0x01}, returnWritten), returns(2), []byte{end, // place 1: a call that returns to place 2
		i32Const, 3, localSet, 0, br, 2, end, // place 2, to place 3
		i32Const, 2, localSet, 0, br, 1, end, // place 3, back to place 2
		end, end,
	}))
	if got, want := entered(1, code), []bool{true, false, true, false, false, false}; !slices.Equal(got, want) {
		t.Errorf("looked up are %v, and not %v", got, want)
	}
	if got := entered(2, code); got != nil {
		t.Errorf("of a function whose returns are unknown it says %v", got)
	}
}
