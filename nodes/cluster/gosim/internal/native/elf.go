//go:build linux && (amd64 || arm64)

package native

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"iter"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file reads ELF files. Their bytes may be hostile, so each offset is checked. Package debug/elf does not promise
// that, and refuses files with damaged sections, which Linux runs.

const (
	elfIdentity       = elf.ELFMAG + "\x02\x01\x01" // 64 bits, little-endian, version 1
	elfHeaderSize     = 64
	segmentHeaderSize = 56
	sectionHeaderSize = 64
)

// An object is an executable or a shared library for this architecture.
type object struct {
	elf.Header64
	data     []byte
	segments []elf.Prog64

	low, high uint64 // the pages of the segments that are loaded
}

// within returns a range of data, or nil if the range is not inside.
func within(data []byte, offset, size uint64) []byte {
	if offset > uint64(len(data)) || size > uint64(len(data))-offset {
		return nil
	}
	return data[offset : offset+size]
}

// parseObject returns ENOEXEC unless the file can be loaded.
func parseObject(data []byte) (*object, error) {
	const maxSegments = 64 << 10 / segmentHeaderSize // as in Linux
	o := &object{data: data, low: guestTop}
	if !bytes.HasPrefix(data, []byte(elfIdentity)) {
		return nil, unix.ENOEXEC
	}
	_, err := binary.Decode(data, le, &o.Header64)
	switch kind := elf.Type(o.Type); {
	case err != nil, kind != elf.ET_EXEC && kind != elf.ET_DYN, elf.Machine(o.Machine) != abi.ELFMachine:
		return nil, unix.ENOEXEC
	case o.Phentsize != segmentHeaderSize, o.Phnum > maxSegments:
		return nil, unix.ENOEXEC
	}
	o.segments = make([]elf.Prog64, o.Phnum)
	if _, err := binary.Decode(within(data, o.Phoff, uint64(o.Phnum)*segmentHeaderSize), le, o.segments); err != nil {
		return nil, unix.ENOEXEC
	}
	for s := range o.loaded() {
		switch {
		case s.Filesz > s.Memsz, s.Vaddr > guestTop, s.Memsz > guestTop-s.Vaddr:
			return nil, unix.ENOEXEC
		case s.Filesz > 0 && (s.Off%pageSize != s.Vaddr%pageSize || within(data, s.Off, s.Filesz) == nil):
			return nil, unix.ENOEXEC
		}
		o.low, o.high = min(o.low, s.Vaddr&^(pageSize-1)), max(o.high, roundUp(s.Vaddr+s.Memsz))
	}
	if o.low >= o.high {
		return nil, unix.ENOEXEC
	}
	return o, nil
}

// loaded returns the segments that take memory.
func (o *object) loaded() iter.Seq[elf.Prog64] {
	return func(yield func(elf.Prog64) bool) {
		for _, s := range o.segments {
			if elf.ProgType(s.Type) == elf.PT_LOAD && s.Memsz > 0 && !yield(s) {
				return
			}
		}
	}
}

// segment returns the first segment of a kind.
func (o *object) segment(kind elf.ProgType) (elf.Prog64, bool) {
	for _, s := range o.segments {
		if elf.ProgType(s.Type) == kind {
			return s, true
		}
	}
	return elf.Prog64{}, false
}

// addressOf returns the address at which an offset of the file is loaded, or 0.
func (o *object) addressOf(offset uint64) uint64 {
	for s := range o.loaded() {
		if offset-s.Off < s.Filesz {
			return s.Vaddr + offset - s.Off
		}
	}
	return 0
}

// bytesAt returns the data that is loaded at an address, or nil.
func (o *object) bytesAt(address, size uint64) []byte {
	for s := range o.loaded() {
		if address-s.Vaddr < s.Filesz {
			return within(o.data[s.Off:][:s.Filesz], address-s.Vaddr, size)
		}
	}
	return nil
}

// sections returns the table of sections, or nil if it is damaged.
func (o *object) sections() []elf.Section64 {
	sections := make([]elf.Section64, o.Shnum)
	if _, err := binary.Decode(within(o.data, o.Shoff, uint64(o.Shnum)*sectionHeaderSize), le, sections); err != nil {
		return nil
	}
	return sections
}

// A symbol is a function. Its name ends with a zero byte.
type symbol struct {
	address, size uint64
	name          []byte
}

// functions returns the functions of the symbol tables.
func (o *object) functions() iter.Seq[symbol] {
	return func(yield func(symbol) bool) {
		sections := o.sections()
		seen := map[elf.SectionType]bool{}
		for _, s := range sections {
			kind := elf.SectionType(s.Type)
			if kind != elf.SHT_SYMTAB && kind != elf.SHT_DYNSYM || seen[kind] || int(s.Link) >= len(sections) {
				continue
			}
			seen[kind] = true
			names := within(o.data, sections[s.Link].Off, sections[s.Link].Size)
			for b := within(o.data, s.Off, s.Size); len(b) >= elf.Sym64Size; b = b[elf.Sym64Size:] {
				name, info, section := int(le.Uint32(b)), b[4], le.Uint16(b[6:])
				if elf.ST_TYPE(info) != elf.STT_FUNC || section == 0 || name >= len(names) {
					continue
				}
				if !yield(symbol{le.Uint64(b[8:]), le.Uint64(b[16:]), names[name:]}) {
					return
				}
			}
		}
	}
}
