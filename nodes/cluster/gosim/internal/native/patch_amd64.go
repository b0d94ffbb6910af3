//go:build linux

package native

import (
	"bytes"
	"debug/elf"
	"iter"
	"slices"
	"sort"
)

// This file finds the revealing instructions of an ELF file; see cpu_amd64.go. Their bytes also occur inside other
// instructions, and in the tables that assembly code keeps between its functions. So a match counts only if decoding
// from the start of a function leads to it. That misses generated code, and a function that has no unwind table, no
// symbol and no direct caller.

// reach is the longest distance in bytes from a match to the start of a function without an unwind table.
const reach = 8 << 10

// These limits bound the time and the memory that a hostile file costs. Code beyond them stays unpatched.
const (
	maxScannedSegments = 32      // of a file, of any kind
	maxMatches         = 1 << 16 // in a segment
)

// A codeScan examines one executable segment. Its positions are offsets in that segment.
type codeScan struct {
	*object
	code    []byte
	address uint64 // of the code

	unwindTable   []byte // pairs of a function and its description, relative to unwindAddress
	unwindAddress uint64
}

// findRevealing returns the offsets of the escape bytes of the revealing instructions in a file.
func findRevealing(data []byte) (offsets []uint64) {
	o, err := parseObject(data)
	if err != nil {
		return nil
	}
	o.segments = o.segments[:min(len(o.segments), maxScannedSegments)]
	budget := uint64(len(data)) // the segments of a hostile file may overlap
	for segment := range o.loaded() {
		if elf.ProgFlag(segment.Flags)&elf.PF_X == 0 || segment.Filesz == 0 || segment.Filesz > budget {
			continue
		}
		budget -= segment.Filesz
		s := &codeScan{object: o, code: data[segment.Off:][:segment.Filesz], address: segment.Vaddr}
		s.findUnwindTable()
		for _, at := range s.find() {
			offsets = append(offsets, segment.Off+uint64(at))
		}
	}
	return offsets
}

func (s *codeScan) findUnwindTable() {
	const headerSize, usualEncoding = 12, "\x01\x1b\x03\x3b" // all linkers use it
	segment, _ := s.segment(elf.PT_GNU_EH_FRAME)
	if table := within(s.data, segment.Off, segment.Filesz); len(table) >= headerSize && string(table[:4]) == usualEncoding {
		s.unwindTable, s.unwindAddress = table[headerSize:], segment.Vaddr
	}
}

// positions returns the positions of a byte that has at least two bytes after it.
func (s *codeScan) positions(b byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at := 0; ; at++ {
			skip := bytes.IndexByte(s.code[at:], b)
			if at += skip; skip < 0 || at+2 >= len(s.code) || !yield(at) {
				return
			}
		}
	}
}

// find returns the positions of the revealing instructions.
func (s *codeScan) find() (found []int) {
	var doubtful []int // sorted
	next := 0          // the start of an instruction, up to which a function has been decoded
	for at := range s.positions(escape) {
		if !revealing(s.code[at+1], s.code[at+2]) {
			continue
		}
		if len(found)+len(doubtful) == maxMatches {
			break
		}
		start, described := s.functionAt(at)
		if !described {
			doubtful = append(doubtful, at)
			continue
		}
		for next = max(next, start); next < at && next+countPrefixes(s.code[next:]) != at; {
			next += instructionLength(s.code[next:])
		}
		if next <= at {
			found = append(found, at)
		}
	}
	if len(doubtful) > 0 {
		found = append(found, s.reachable(doubtful)...)
	}
	return found
}

// functionAt returns the start of the function whose unwind table covers a position.
func (s *codeScan) functionAt(at int) (start int, found bool) {
	const entrySize, lengthOffset = 8, 12
	field := func(i, offset int) uint64 {
		return s.unwindAddress + uint64(int32(le.Uint32(s.unwindTable[entrySize*i+offset:])))
	}
	address := s.address + uint64(at)
	i := sort.Search(len(s.unwindTable)/entrySize, func(i int) bool { return field(i, 0) > address }) - 1
	if i < 0 || field(i, 0) < s.address {
		return 0, false
	}
	length := s.bytesAt(field(i, 4)+lengthOffset, 4)
	return int(field(i, 0) - s.address), length != nil && address-field(i, 0) < uint64(le.Uint32(length))
}

// reachable returns the matches to which the control flow leads from a nearby function without an unwind table.
func (s *codeScan) reachable(matches []int) (found []int) {
	var work []int
	seen := make([]bool, len(s.code))
	visit := func(at int) {
		i, _ := slices.BinarySearch(matches, at-reach)
		if at < 0 || at >= len(s.code) || i == len(matches) || matches[i] > at+reach || seen[at] {
			return
		}
		if _, described := s.functionAt(at); !described {
			seen[at] = true
			work = append(work, at)
		}
	}
	visit(int(s.Entry - s.address))
	for f := range s.functions() {
		visit(int(f.address - s.address))
	}
	for at := range s.positions(opCall) {
		// Other bytes can look like a call. Their distance is then either short, or leads out of the segment.
		if call := within(s.code, uint64(at), 5); call != nil {
			if target := at + len(call) + int(int32(le.Uint32(call[1:]))); s.looksLikeStart(target) {
				visit(target)
			}
		}
	}
	for len(work) > 0 {
		at := work[len(work)-1]
		work = work[:len(work)-1]
		end := at + instructionLength(s.code[at:])
		if end > len(s.code) {
			continue
		}
		opcode := at + countPrefixes(s.code[at:end])
		if _, is := slices.BinarySearch(matches, opcode); is {
			found = append(found, opcode)
		}
		continues, distance, jumps := flow(s.code[at:end])
		if continues {
			visit(end)
		}
		if jumps {
			visit(end + distance)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// looksLikeStart reports whether a position follows a return, a jump or padding, as the start of a function does.
func (s *codeScan) looksLikeStart(at int) bool {
	if at <= 0 || at >= len(s.code) {
		return at == 0
	}
	switch s.code[at-1] {
	case 0xc3, 0xcc, 0x90, 0x00: // ret, int3, nop, and the end of a long nop
		return true
	}
	return at >= 2 && s.code[at-2] == 0xeb || at >= 5 && s.code[at-5] == opJump
}

// replacement returns the bytes that overwrite the start of a revealing instruction.
func replacement([]byte) []byte { return []byte{hlt} }
