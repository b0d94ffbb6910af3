package history

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// A SyntaxError reports where a file is malformed and what was expected there. Lines and columns count from 1, and columns
// are in bytes. The caller prefixes the file name.
type SyntaxError struct {
	Line, Column int
	Want         string // what was expected there: "a comma or }"
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d, column %d: want %s", e.Line, e.Column, e.Want)
}

// lines reads a file line by line. A line has at most sizeMax bytes.
type lines struct {
	r    *bufio.Reader
	n    int // number of the line that next returned
	long []byte
}

func newLines(r io.Reader) *lines { return &lines{r: bufio.NewReaderSize(r, 1<<16)} }

// next returns the next non-blank line without its line break, or io.EOF after the last. The bytes are valid until the
// next call.
func (l *lines) next() ([]byte, error) {
	for {
		line, err := l.r.ReadSlice('\n')
		if err == bufio.ErrBufferFull {
			l.long = append(l.long[:0], line...)
			for err == bufio.ErrBufferFull {
				line, err = l.r.ReadSlice('\n')
				l.long = append(l.long, line...)
				if len(l.long) > sizeMax {
					return nil, &SyntaxError{Line: l.n + 1, Column: 1, Want: wantShortLine}
				}
			}
			line = l.long
		}
		if err != nil && err != io.EOF {
			return nil, err
		}
		if len(line) == 0 {
			return nil, io.EOF
		}
		l.n++
		if !blank(line) {
			return bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r")), nil
		}
	}
}

// place returns the position at which the last line starts.
func (l *lines) place() (line, column int) { return l.n, 1 }

func blank(b []byte) bool {
	for _, c := range b {
		if c != ' ' && c != '\t' && c != '\r' && c != '\n' {
			return false
		}
	}
	return true
}

// A scanner parses one line of JSON, and decodes only the values that are requested. Its methods return false at the first
// error, which is stored in err.
type scanner struct {
	b      []byte
	i      int
	line   int // the line on which b starts; b may span several lines
	column int // bytes before b in that line
	err    *SyntaxError
}

func (s *scanner) fail(want string) bool { return s.failAt(s.i, want) }

func (s *scanner) failAt(i int, want string) bool {
	if s.err == nil {
		line, column := s.line, s.column+i+1
		before := s.b[:min(i, len(s.b))]
		if n := bytes.Count(before, []byte("\n")); n > 0 {
			line, column = line+n, i-bytes.LastIndexByte(before, '\n')
		}
		s.err = &SyntaxError{Line: line, Column: column, Want: want}
	}
	return false
}

func (s *scanner) space() {
	for s.i < len(s.b) {
		switch s.b[s.i] {
		case ' ', '\t', '\r', '\n':
			s.i++
		default:
			return
		}
	}
}

// peek returns the next byte that is not white space, 0 at the end of the line.
func (s *scanner) peek() byte {
	if s.i < len(s.b) && s.b[s.i] > ' ' {
		return s.b[s.i]
	}
	s.space()
	if s.i < len(s.b) {
		return s.b[s.i]
	}
	return 0
}

func (s *scanner) expect(c byte, want string) bool {
	if s.peek() != c {
		return s.fail(want)
	}
	s.i++
	return true
}

// object consumes an object, and invokes the callback with the name of each field. The callback must consume the
// field's value.
func (s *scanner) object(member func(name []byte) bool) bool {
	if !s.expect('{', "an object") {
		return false
	}
	if s.peek() == '}' {
		s.i++
		return true
	}
	for {
		if s.peek() != '"' {
			return s.fail("the name of a field")
		}
		name, _, ok := s.rawString()
		if !ok || !s.expect(':', "a colon") || !member(name[1:len(name)-1]) {
			return false
		}
		switch s.peek() {
		case ',':
			s.i++
		case '}':
			s.i++
			return true
		default:
			return s.fail("a comma or }")
		}
	}
}

// array consumes an array, and invokes the callback with the index of each element. The callback must consume the
// element.
func (s *scanner) array(element func(i int) bool) bool {
	if !s.expect('[', "an array") {
		return false
	}
	if s.peek() == ']' {
		s.i++
		return true
	}
	for i := 0; ; i++ {
		if !element(i) {
			return false
		}
		switch s.peek() {
		case ',':
			s.i++
		case ']':
			s.i++
			return true
		default:
			return s.fail("a comma or ]")
		}
	}
}

// end reports whether the line is finished, and records an error if it is not.
func (s *scanner) end() bool {
	if s.peek() != 0 || s.i < len(s.b) {
		return s.fail("the end of the line")
	}
	return true
}

// value consumes a value of any kind and returns its text.
func (s *scanner) value() ([]byte, bool) {
	s.space()
	from := s.i
	ok := s.skip(depthMax)
	return s.b[from:s.i], ok
}

func (s *scanner) skip(depth int) bool {
	if depth == 0 {
		return s.fail(wantShallow)
	}
	switch c := s.peek(); {
	case c == '{':
		return s.object(func([]byte) bool { return s.skip(depth - 1) })
	case c == '[':
		return s.array(func(int) bool { return s.skip(depth - 1) })
	case c == '"':
		_, _, ok := s.rawString()
		return ok
	case c == '-' || c >= '0' && c <= '9':
		return s.number()
	case c == 't':
		return s.word("true")
	case c == 'f':
		return s.word("false")
	case c == 'n':
		return s.word("null")
	}
	return s.fail("a value")
}

func (s *scanner) word(w string) bool {
	if s.i+len(w) > len(s.b) || string(s.b[s.i:s.i+len(w)]) != w {
		return s.fail(w)
	}
	s.i += len(w)
	return true
}

func (s *scanner) digits() bool {
	from := s.i
	for s.i < len(s.b) && s.b[s.i]-'0' <= 9 {
		s.i++
	}
	return s.i > from || s.fail("a digit")
}

func (s *scanner) number() bool {
	if s.b[s.i] == '-' {
		s.i++
	}
	if s.i < len(s.b) && s.b[s.i] == '0' {
		s.i++
	} else if !s.digits() {
		return false
	}
	if s.i < len(s.b) && s.b[s.i] == '.' {
		s.i++
		if !s.digits() {
			return false
		}
	}
	if s.i < len(s.b) && s.b[s.i]|0x20 == 'e' {
		s.i++
		if s.i < len(s.b) && (s.b[s.i] == '+' || s.b[s.i] == '-') {
			s.i++
		}
		return s.digits()
	}
	return true
}

// rawString consumes a string and returns its text with the quotes. plain means that the text between the quotes needs no
// decoding.
func (s *scanner) rawString() (raw []byte, plain, ok bool) {
	if s.peek() != '"' {
		return nil, false, s.fail("a string")
	}
	from := s.i
	for i, c := range s.b[from+1:] {
		if c == '"' {
			s.i = from + i + 2
			return s.b[from:s.i], true, true
		}
		if c == '\\' || c < ' ' || c >= utf8.RuneSelf {
			s.i = from + 1 + i
			break
		}
	}
	for s.i = max(s.i, from+1); s.i < len(s.b); s.i++ {
		switch c := s.b[s.i]; {
		case c == '"':
			s.i++
			return s.b[from:s.i], false, true
		case c == '\\':
			if !s.escape() {
				return nil, false, false
			}
		case c < ' ':
			return nil, false, s.fail("the end of the string that started at column " + strconv.Itoa(from+1))
		}
	}
	return nil, false, s.fail("the end of the string that started at column " + strconv.Itoa(from+1))
}

// escape consumes an escape sequence, except for its last byte.
func (s *scanner) escape() bool {
	s.i++
	if s.i >= len(s.b) {
		return s.fail("an escape sequence")
	}
	switch s.b[s.i] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return true
	case 'u':
		for range 4 {
			s.i++
			if s.i >= len(s.b) || !hex(s.b[s.i]) {
				return s.fail("a hexadecimal digit")
			}
		}
		return true
	}
	return s.fail("an escape sequence")
}

func hex(c byte) bool { return c-'0' <= 9 || (c|0x20)-'a' <= 5 }

// text consumes a string and returns its bytes, valid as long as the line.
func (s *scanner) text() ([]byte, bool) {
	raw, plain, ok := s.rawString()
	switch {
	case !ok:
		return nil, false
	case plain:
		return raw[1 : len(raw)-1], true
	}
	return unescaped(raw[1 : len(raw)-1]), true
}

// unescaped decodes the text between the quotes of a string that the scanner accepted. Different strings stay different:
// invalid UTF-8 is kept as it is, and a lone surrogate is encoded in three bytes as if it were a character.
func unescaped(raw []byte) []byte {
	at := bytes.IndexByte(raw, '\\')
	if at < 0 {
		return raw
	}
	t := append(make([]byte, 0, len(raw)), raw[:at]...)
	for i := at; i < len(raw); i++ {
		if raw[i] != '\\' {
			t = append(t, raw[i])
			continue
		}
		i++
		switch c := raw[i]; c {
		case 'b':
			t = append(t, '\b')
		case 'f':
			t = append(t, '\f')
		case 'n':
			t = append(t, '\n')
		case 'r':
			t = append(t, '\r')
		case 't':
			t = append(t, '\t')
		case 'u':
			unit := rune(0)
			for _, c := range raw[i+1 : i+5] {
				unit = unit<<4 | hexDigit(c)
			}
			t = appendUnit(t, unit)
			i += 4
		default:
			t = append(t, c)
		}
	}
	return t
}

func hexDigit(c byte) rune {
	if c > '9' {
		return rune(c|0x20-'a') + 10
	}
	return rune(c - '0')
}

// appendUnit appends a UTF-16 code unit. If t ends with a high surrogate and unit is a low one, they are combined into one
// character.
func appendUnit(t []byte, unit rune) []byte {
	if unit < 0xd800 || unit > 0xdfff {
		return utf8.AppendRune(t, unit)
	}
	if n := len(t); unit >= 0xdc00 && n >= 3 && t[n-3] == 0xed && t[n-2] >= 0xa0 && t[n-2] < 0xb0 {
		before := rune(0xd000) | rune(t[n-2]&0x3f)<<6 | rune(t[n-1]&0x3f)
		return utf8.AppendRune(t[:n-3], utf16.DecodeRune(before, unit))
	}
	return append(t, 0xe0|byte(unit>>12), 0x80|byte(unit>>6)&0x3f, 0x80|byte(unit)&0x3f)
}

// integer consumes a whole number that fits in 64 bits.
func (s *scanner) integer() (int64, bool) {
	s.space()
	if s.i < len(s.b) {
		if n, ok := s.short(); ok {
			return n, true
		}
	}
	from := s.i
	i, neg := from, false
	if i < len(s.b) && s.b[i] == '-' {
		neg = true
		i++
	}
	digits := i
	var n int64
	for ; i < len(s.b) && s.b[i]-'0' <= 9; i++ {
		d := int64(s.b[i] - '0')
		if n < (math.MinInt64+d)/10 {
			return 0, s.failAt(from, "a number below 2^63")
		}
		n = n*10 - d // accumulate as a negative number, which has the larger range
	}
	if i == digits || i < len(s.b) && (s.b[i] == '.' || s.b[i]|0x20 == 'e') || i > digits+1 && s.b[digits] == '0' {
		return 0, s.failAt(from, "a whole number")
	}
	if !neg && n == math.MinInt64 {
		return 0, s.failAt(from, "a number below 2^63")
	}
	s.i = i
	if !neg {
		n = -n
	}
	return n, true
}

const hexDigits = "0123456789abcdef"

// appendString appends s as a JSON string. Bytes that are not UTF-8 become the replacement character.
func appendString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	from := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= ' ' && c < utf8.RuneSelf && c != '"' && c != '\\' {
			i++
			continue
		}
		if c >= utf8.RuneSelf {
			r, n := utf8.DecodeRuneInString(s[i:])
			if r != utf8.RuneError || n > 1 {
				i += n
				continue
			}
			dst = append(dst, s[from:i]...)
			dst = append(dst, "\ufffd"...)
		} else {
			dst = append(dst, s[from:i]...)
			switch c {
			case '"', '\\':
				dst = append(dst, '\\', c)
			case '\n':
				dst = append(dst, '\\', 'n')
			case '\r':
				dst = append(dst, '\\', 'r')
			case '\t':
				dst = append(dst, '\\', 't')
			default:
				dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
			}
		}
		i++
		from = i
	}
	dst = append(dst, s[from:]...)
	return append(dst, '"')
}
