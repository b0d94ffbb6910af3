//go:build linux

package native

// This file finds the lengths of amd64 instructions from the layout of the opcode maps, so it needs no list of
// instructions. golang.org/x/arch/x86/x86asm has such a list, and it lacks endbr64, rdseed, rdpid, ADX and SHA.

// maxPrefixes is the number of prefixes that a revealing instruction or a jump may have.
const maxPrefixes = 4

// The operands of each opcode: m is ModRM, 1 to 8 are immediate bytes, z is 2 or 4 and v is 2, 4 or 8 of them,
// B is m1, Z is mz, and p is a prefix.
const (
	oneByte = "mmmm1z..mmmm1z.." + "mmmm1z..mmmm1z.." + "mmmm1zp.mmmm1zp." + "mmmm1zp.mmmm1zp." +
		"pppppppppppppppp" + "................" + "...mppppzZ1B...." + "1111111111111111" +
		"BZ.Bmmmmmmmmmmmm" + "................" + "8888....1z......" + "11111111vvvvvvvv" +
		"BB2...BZ3.2..1.." + "mmmm....mmmmmmmm" + "1111111144.1...." + "p.pp..mm......mm"
	twoBytes = "mmmm.........m.B" + "mmmmmmmmmmmmmmmm" + "mmmm....mmmmmmmm" + "........m.B....." +
		"mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "BBBBmmm.mmmmmmmm" +
		"4444444444444444" + "mmmmmmmmmmmmmmmm" + "...mBmmm...mBmmm" + "mmmmmmmmmmBmmmmm" +
		"mmBmBBBm........" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm"
)

// countPrefixes returns the number of prefixes at the start of code, up to maxPrefixes.
func countPrefixes(code []byte) (n int) {
	for n < min(maxPrefixes, len(code)-1) && oneByte[code[n]] == 'p' {
		n++
	}
	return n
}

// instructionLength returns the length of the first instruction of code. It is at least 1, also for invalid bytes.
func instructionLength(code []byte) int {
	const longest = 15
	var b [2 * longest]byte
	copy(b[:longest], code)
	n, operand := 0, 4
	for ; oneByte[b[n]] == 'p'; n++ {
		if b[n] == 0x66 {
			operand = 2
		} else if b[n]&0xf8 == 0x48 { // REX.W
			operand = 8
		}
	}
	form, length := operandForm(b[n:])
	n += length
	if form == 'm' || form == 'B' || form == 'Z' {
		n += addressLength(b[n], b[n+1])
	}
	switch form {
	case '.', 'm':
		return n
	case 'B':
		return n + 1
	case 'z', 'Z':
		return n + min(operand, 4)
	case 'v':
		return n + operand
	}
	return n + int(form-'0')
}

// operandForm returns the operands of the opcode at the start of b, and the length of that opcode.
func operandForm(b []byte) (form byte, length int) {
	vector := func(opcodeMap byte, prefixLength int) (byte, int) {
		switch opcodeMap & 7 {
		case 1:
			return twoBytes[b[prefixLength]], prefixLength + 1
		case 3:
			return 'B', prefixLength + 1
		}
		return 'm', prefixLength + 1
	}
	switch opcode := b[0]; {
	case opcode == escape && (b[1] == 0x38 || b[1] == 0x3a):
		return twoBytes[b[1]], 3
	case opcode == escape:
		return twoBytes[b[1]], 2
	case opcode == 0xc5: // VEX
		return vector(1, 2)
	case opcode == 0xc4: // VEX
		return vector(b[1], 3)
	case opcode == 0x62: // EVEX
		return vector(b[1], 4)
	case opcode&^1 == 0xf6 && b[1]&0x30 == 0: // test is the only one of its group with an immediate
		return "BZ"[opcode&1], 1
	}
	return oneByte[b[0]], 1
}

// addressLength returns the length of a ModRM byte with its SIB byte and its displacement.
func addressLength(modRM, sib byte) int {
	n, mode, base := 1, modRM>>6, modRM&7
	if mode != 3 && base == 4 {
		n++
		base = sib & 7
	}
	switch {
	case mode == 1:
		return n + 1
	case mode == 2, mode == 0 && base == 5:
		return n + 4
	}
	return n
}

// rexOf returns the REX prefix among the prefixes of an instruction, or 0.
func rexOf(prefixes []byte) byte {
	if len(prefixes) == 0 || prefixes[len(prefixes)-1]&0xf0 != 0x40 {
		return 0
	}
	return prefixes[len(prefixes)-1]
}

// numbered returns the register that has a number in instructions.
func (r *registers) numbered(n byte) *uint64 {
	return [...]*uint64{
		&r.Rax, &r.Rcx, &r.Rdx, &r.Rbx, &r.Rsp, &r.Rbp, &r.Rsi, &r.Rdi,
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
	}[n]
}

// operandAddress returns the address of a memory operand, which starts with its ModRM byte. end is the address of the
// next instruction.
func (r *registers) operandAddress(rex byte, operand []byte, end uint64) (address uint64) {
	const hasSIB, noIndex, noBase = 4, 4, 5
	mode, base, displacement := operand[0]>>6, operand[0]&7, operand[1:]
	if base == hasSIB {
		sib := operand[1]
		base, displacement = sib&7, operand[2:]
		end = 0 // the address is never relative to the instruction
		index := rex&2<<2 | sib>>3&7
		if index != noIndex {
			address = *r.numbered(index) << (sib >> 6)
		}
	}
	long := uint64(int32(le.Uint32(displacement)))
	if mode == 0 && base == noBase {
		return address + end + long
	}
	return address + *r.numbered(rex&1<<3 | base) + [...]uint64{0, uint64(int8(displacement[0])), long}[mode]
}

// flow returns where execution can continue after an instruction: at the next one, and at a distance from its end.
func flow(instruction []byte) (continues bool, distance int, jumps bool) {
	b := instruction[countPrefixes(instruction):]
	switch opcode := b[0]; {
	case len(b) == 2 && (opcode&0xf0 == 0x70 || opcode&0xfc == 0xe0 || opcode == 0xeb):
		return opcode != 0xeb, int(int8(b[1])), true
	case len(b) == 5 && (opcode == opCall || opcode == opJump):
		return opcode == opCall, int(int32(le.Uint32(b[1:]))), true
	case len(b) == 6 && opcode == escape && b[1]&0xf0 == 0x80:
		return true, int(int32(le.Uint32(b[2:]))), true
	case opcode == 0xc3, opcode == 0xc2, opcode == 0xcc, opcode == hlt: // ret and int3
		return false, 0, false
	case len(b) > 1 && opcode == 0xff && b[1]&0x30 == 0x20: // an indirect jump
		return false, 0, false
	}
	return string(b) != "\x0f\x0b", 0, false // ud2
}

// The opcodes with a distance of 32 bits.
const opCall, opJump = 0xe8, 0xe9
