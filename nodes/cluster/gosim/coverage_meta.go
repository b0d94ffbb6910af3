package gosim

import (
	"encoding/binary"

	"faultlab/internal/coverage"
)

// A coveredPackage is the decoded coverage metadata of a package.
type coveredPackage struct {
	coverage.Package
	starts []int // the index in Blocks of the first block of each function, and then len(Blocks)
}

// firstBlock returns the index of a function's first coverage block. exists is false unless the function has the given
// number of blocks. p may be nil.
func (p *coveredPackage) firstBlock(function, blocks int) (index int, exists bool) {
	if p == nil || function+1 >= len(p.starts) || p.starts[function+1]-p.starts[function] != blocks {
		return 0, false
	}
	return p.starts[function], true
}

// decodePackage decodes the metadata of a package: a header, the offsets of the functions, a table of strings, and the
// functions, one after another. It returns nil if the data is invalid.
func decodePackage(id string, data []byte) *coveredPackage {
	const pathAt, functionsAt, headerSize = 8, 40, 44
	if len(data) < headerSize {
		return nil
	}
	functions := int(binary.LittleEndian.Uint32(data[functionsAt:]))
	d := metaDecoder{rest: data[headerSize:]}
	d.take(4 * functions)
	for n := d.number(); n > 0 && !d.invalid; n-- {
		d.strings = append(d.strings, string(d.take(int(d.number()))))
	}
	p := &coveredPackage{starts: []int{0}}
	p.ID, p.Path = id, d.string(binary.LittleEndian.Uint32(data[pathAt:]))
	for ; functions > 0 && !d.invalid; functions-- {
		blocks, _, file := d.number(), d.number(), d.string(d.number()) // the second is the name of the function
		for ; blocks > 0 && !d.invalid; blocks-- {
			p.Blocks = append(p.Blocks, coverage.Block{
				File: file, StartLine: d.number(), StartColumn: d.number(), EndLine: d.number(), EndColumn: d.number(),
				Statements: d.number(),
			})
		}
		d.number() // whether it is a function literal
		p.starts = append(p.starts, len(p.Blocks))
	}
	if d.invalid {
		return nil
	}
	return p
}

// A metaDecoder reads the fields of metadata. Its methods return zero values for invalid fields.
type metaDecoder struct {
	rest    []byte
	strings []string
	invalid bool
}

func (d *metaDecoder) take(n int) (data []byte) {
	if n < 0 || n > len(d.rest) {
		d.invalid = true
		return nil
	}
	data, d.rest = d.rest[:n], d.rest[n:]
	return data
}

func (d *metaDecoder) number() uint32 {
	value, n := binary.Uvarint(d.rest)
	d.invalid = d.invalid || n <= 0
	d.take(n)
	return uint32(value)
}

func (d *metaDecoder) string(index uint32) string {
	if uint64(index) >= uint64(len(d.strings)) {
		d.invalid = true
		return ""
	}
	return d.strings[index]
}
