//go:build linux

package native

import (
	"debug/elf"
)

// This file finds the revealing instructions of an ELF file; see cpu_arm64.go. All instructions are aligned words, so
// it needs no decoder. Executable segments also have constants, so it searches only the sections of code. That misses
// generated code, and a file without a table of sections.

// maxMatches bounds the time and the memory that a hostile file costs. Code beyond it stays unpatched.
const maxMatches = 1 << 16

// findRevealing returns the offsets of the revealing instructions in a file.
func findRevealing(data []byte) (offsets []uint64) {
	const systemRegister, readSystemRegister = 0xfff0_0000, 0xd530_0000
	o, err := parseObject(data)
	if err != nil {
		return nil
	}
	budget := len(data) // the sections of a hostile file may overlap
	for _, section := range o.sections() {
		code := within(data, section.Off, section.Size)
		isCode := elf.SectionType(section.Type) == elf.SHT_PROGBITS && elf.SectionFlag(section.Flags)&elf.SHF_EXECINSTR != 0
		if !isCode || section.Off%4 != 0 || len(code) > budget {
			continue
		}
		budget -= len(code)
		for at := 0; at+4 <= len(code) && len(offsets) < maxMatches; at += 4 {
			if le.Uint32(code[at:])&systemRegister == readSystemRegister && replacement(code[at:]) != nil {
				offsets = append(offsets, section.Off+uint64(at))
			}
		}
	}
	return offsets
}

// replacement returns the bytes that overwrite an instruction, or nil if it reveals nothing.
func replacement(code []byte) []byte {
	const forbidZeroing = 0xd2800280 // mov x0,0x14
	instruction, target := le.Uint32(code)&^targetBits, le.Uint32(code)&targetBits
	if instruction == readZeroingBlock { // memset reads it too often for a trap
		return pack(forbidZeroing | target)
	}
	for i, original := range trapped() {
		if instruction == original {
			return pack(trapFor(i) | target)
		}
	}
	return nil
}
