package payload

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// A part is a readable fragment of binary data: a quoted string, a named number, or a protobuf message.
type part struct {
	text    string
	record  bool
	strings []string // of a record
	shape   string
}

// carve returns the readable fragments of binary data, in order.
func carve(data []byte) (parts []part) {
	if p, ok := wholeRecord(data); ok {
		return []part{p}
	}
	for len(data) > 0 {
		p, n := packedField(data)
		if n == 0 {
			p, n = framedRecord(data)
		}
		if n == 0 {
			p, n = bareRecord(data)
		}
		if n > 0 {
			parts = append(parts, p)
		} else {
			parts, n = appendRun(parts, data)
		}
		data = data[max(n, 1):]
	}
	return parts
}

// packedField reads a MessagePack string that looks like a field name, and the boolean or small integer after it. It returns
// the number of bytes consumed, or 0 if there is no such pair.
func packedField(data []byte) (part, int) {
	const shortest, fixstr, isFalse, isTrue = 4, 0xa0, 0xc2, 0xc3
	end := 1 + int(data[0]&0x1f)
	if data[0]&0xe0 != fixstr || end <= shortest || end >= len(data) {
		return part{}, 0
	}
	other := func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsLetter(r) && r != '_' }
	if bytes.ContainsFunc(data[1:end], other) {
		return part{}, 0
	}
	name, tag, rest := string(data[1:end]), data[end], data[end+1:]
	size, number := 0, uint64(0)
	switch {
	case tag == isFalse || tag == isTrue:
		text := fmt.Sprintf("%s=%t", name, tag == isTrue)
		return part{text: text, shape: text}, end + 1
	case tag < 0x80:
		if ' ' <= tag && len(rest) > 0 && ' ' <= rest[0] && rest[0] <= '~' { // text that follows a byte of a checksum
			return part{}, 0
		}
		number = uint64(tag)
	case 0xcc <= tag && tag <= 0xce: // unsigned, in 1, 2 or 4 bytes
		size = 1 << (tag - 0xcc)
	case 0xd0 <= tag && tag <= 0xd2 && len(rest) > 0 && rest[0] < 0x80: // signed, and not negative
		size = 1 << (tag - 0xd0)
	default:
		return part{}, 0
	}
	if size > len(rest) {
		return part{}, 0
	}
	for _, b := range rest[:size] {
		number = number<<8 | uint64(b)
	}
	return part{text: fmt.Sprintf("%s=%d", name, number), shape: name}, end + 1 + size
}

// framedRecord reads a protobuf message with a length prefix of 4 or 8 bytes. It returns the number of bytes consumed,
// or 0 if there is no such message.
func framedRecord(data []byte) (part, int) {
	const shortest = 4
	if len(data) < 8 {
		return part{}, 0
	}
	frames := [...]struct{ size, length uint64 }{
		{4, uint64(binary.BigEndian.Uint32(data))}, // also the end of a length in 8 bytes
		{4, uint64(binary.LittleEndian.Uint32(data))},
		{8, binary.LittleEndian.Uint64(data) << 8 >> 8}, // the highest byte may have flags
	}
	for _, f := range frames {
		if end := f.size + f.length; f.length >= shortest && end <= uint64(len(data)) {
			if p, ok := wholeRecord(data[f.size:end]); ok {
				return p, int(end)
			}
		}
	}
	return part{}, 0
}

// appendRun appends the run of printable characters at the start of the data, if it looks like text. A name directly
// before a small number of 8 bytes becomes name=number, which is how key-value files store counters.
func appendRun(parts []part, data []byte) (_ []part, taken int) {
	const longest = maxBody
	for taken < min(len(data), longest) && ' ' <= data[taken] && data[taken] <= '~' {
		taken++
	}
	run, named := data[:taken], ""
	if rest := data[taken:]; taken > 0 && len(rest) >= 8 {
		start := bytes.LastIndexFunc(run, func(r rune) bool { return !unicode.IsLetter(r) && r != '_' }) + 1
		if n := binary.BigEndian.Uint64(rest); 0 < n && n < 1<<24 && plausible(run[start:]) {
			run, named, taken = run[:start], fmt.Sprintf("%s=%d", run[start:], n), taken+8
		}
	}
	if plausible(run) {
		text := strconv.Quote(string(run))
		parts = append(parts, part{text: text, shape: text})
	}
	if named != "" {
		parts = append(parts, part{text: named, shape: named})
	}
	return parts, taken
}

// plausible reports whether printable characters are more likely text than a part of a number or a checksum.
func plausible(run []byte) bool {
	const shortest, certain = 4, 8
	if len(run) < shortest || len(run) >= certain {
		return len(run) >= certain
	}
	lower, upper := false, false // after the first character
	for i, c := range run {
		switch {
		case 'a' <= c && c <= 'z':
			lower = true
		case 'A' <= c && c <= 'Z':
			upper = upper || i > 0
		case '0' <= c && c <= '9', bytes.IndexByte([]byte("/_-.:= "), c) >= 0:
		default:
			return false
		}
	}
	return !lower || !upper
}

// isText reports whether data is UTF-8 with no control characters other than tabs and line ends.
func isText(data []byte) bool {
	control := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\r' && r != '\t' }
	return !bytes.ContainsFunc(data, control) && utf8.Valid(data)
}
