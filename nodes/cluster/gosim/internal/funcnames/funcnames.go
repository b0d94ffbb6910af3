// Package funcnames reads the names of functions from a Go executable, which may be stripped. Unlike debug/gosym, it
// also finds inlined calls.
package funcnames

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"sort"
	"strings"
)

// A Table has the function table of an executable for amd64 or arm64. The zero value knows no function.
type Table struct {
	data           []byte // the section .gopclntab
	text, funcdata uint64 // the address of the code, and the offset of the functions' extra data in the section
}

// Read returns the table of an executable. The table is empty if the file has an unknown format.
func Read(name string) Table {
	f, err := elf.Open(name)
	if err != nil {
		return Table{}
	}
	defer f.Close()
	table, module := f.Section(".gopclntab"), f.Section(".go.module")
	if table == nil || module == nil {
		return Table{}
	}
	var fields [48]uint64 // of runtime.moduledata
	if binary.Read(module.Open(), binary.LittleEndian, &fields) != nil {
		return Table{}
	}
	const textField = 22
	t := Table{text: fields[textField]}
	t.data, _ = table.Data() // a table without data knows no function
	// The index of the field gofunc depends on the release. It is the last field that points into the section.
	for _, address := range fields {
		if offset := address - table.Addr; offset < table.Size {
			t.funcdata = offset
		}
	}
	return t
}

// The offsets of fields in the runtime's types pcHeader, _func and inlinedCall.
const (
	headerQuantum, headerCount, headerNames, headerValues, headerFunctions = 6, 8, 32, 56, 64

	funcName, funcTableCount, funcTables = 4, 28, 44
	callName, callParent, callSize       = 4, 8, 16
)

// At returns the functions that are active at an address: the inlined ones, innermost first, and then their caller.
func (t Table) At(address uint64) (names []string) {
	const inlineIndexTable, inlineTreeData, maxDepth = 2, 3, 100
	functions, offset := t.word(headerFunctions), address-t.text
	next := sort.Search(int(t.word(headerCount)), func(i int) bool { return t.word(functions+8*uint64(i)) > offset })
	if next == 0 {
		return nil
	}
	f := functions + t.word(functions+8*uint64(next)-4)
	offset -= t.word(f)
	if tables := t.word(f + funcTableCount); tables > inlineIndexTable {
		indexes := t.word(f + funcTables + 4*inlineIndexTable)
		tree := t.funcdata + t.word(f+funcTables+4*(tables+inlineTreeData))
		for i := t.valueAt(indexes, offset); i >= 0 && len(names) < maxDepth; {
			call := tree + callSize*uint64(i)
			names = append(names, t.name(call+callName))
			i = t.valueAt(indexes, t.word(call+callParent))
		}
	}
	return append(names, t.name(f+funcName))
}

// from returns the data from an offset on, which is empty if the offset is out of range.
func (t Table) from(offset uint64) []byte { return t.data[min(offset, uint64(len(t.data))):] }

// word returns the 32 bits at an offset, or 0.
func (t Table) word(offset uint64) uint64 {
	if data := t.from(offset); len(data) >= 4 {
		return uint64(binary.LittleEndian.Uint32(data))
	}
	return 0
}

// name returns the name that the field at an offset refers to.
func (t Table) name(field uint64) string {
	name, _, _ := bytes.Cut(t.from(t.word(headerNames)+t.word(field)), []byte{0})
	return string(name)
}

// valueAt returns the value that a table assigns to an offset in its function, or -1. A table is a list of changes of the
// value, each with the length of the code that has the new value. The table 0 is empty.
func (t Table) valueAt(table, offset uint64) int64 {
	r := bytes.NewReader(t.from(t.word(headerValues) + table))
	for value, end := int64(-1), uint64(0); table != 0; {
		change, _ := binary.ReadVarint(r) // the next read fails too
		length, err := binary.ReadUvarint(r)
		if err != nil || change == 0 && end > 0 {
			break
		}
		value += change
		end += length * (t.word(headerQuantum) & 0xff)
		if offset < end {
			return value
		}
	}
	return -1
}

// Short returns a name as Go's stack traces print it, with "[...]" in place of each list of type arguments. The name may
// have been cut.
func Short(name string) string {
	var short strings.Builder
	depth, inTag, escaped := 0, false, false
	for _, r := range name {
		switch {
		case escaped:
			escaped = false
		case inTag: // of a struct's field; it may have unbalanced brackets
			escaped, inTag = r == '\\', r != '"'
		case r == '[':
			depth++
			if depth == 1 {
				short.WriteString("[...]")
			}
		case depth == 0:
			short.WriteRune(r)
		case r == ']':
			depth--
		case r == '"':
			inTag = true
		}
	}
	return short.String()
}
