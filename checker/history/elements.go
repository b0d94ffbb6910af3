package history

import (
	"bufio"
	"bytes"
	"io"
)

// elements reads the objects of a JSON array one at a time. An object may span several lines. The brackets and the commas may
// be missing, as in the output of jq.
type elements struct {
	r            *bufio.Reader
	line, column int // of the byte read last
	from         SyntaxError
	last         SyntaxError // the position after the last byte that is not white space
	text         []byte
	state        byte // next: 0 the array, 'e' an element or the end, ',' a comma or the end, '.' nothing, 's' an object
}

func newElements(r io.Reader) *elements {
	return &elements{r: bufio.NewReaderSize(r, 1<<16), line: 1}
}

func (e *elements) place() (line, column int) { return e.from.Line, e.from.Column }

func (e *elements) read() (byte, error) {
	c, err := e.r.ReadByte()
	if err == nil {
		e.column++
	}
	return c, err
}

// next returns the next element, or io.EOF after the last. The bytes are valid until the next call.
func (e *elements) next() ([]byte, error) {
	for {
		c, err := e.read()
		if err == io.EOF && e.state == 0 {
			return nil, &SyntaxError{e.line, e.column + 1, "an array of events"}
		}
		if err == io.EOF && e.state != '.' && e.state != 's' {
			return nil, &SyntaxError{e.last.Line, e.last.Column, "] after the last event"}
		}
		if err != nil {
			return nil, err
		}
		switch c {
		case '\n':
			e.line, e.column = e.line+1, 0
			continue
		case ' ', '\t', '\r':
			continue
		}
		e.last = SyntaxError{Line: e.line, Column: e.column + 1}
		switch {
		case c == '[' && e.state == 0:
			e.state = 'e'
		case c == ']' && (e.state == 'e' || e.state == ','):
			e.state = '.'
		case c == ',' && e.state == ',':
			e.state = 'e'
		case c == '{' && (e.state == 'e' || e.state == 0 || e.state == 's'):
			if e.state == 'e' {
				e.state = ','
			} else {
				e.state = 's'
			}
			e.from = SyntaxError{Line: e.line, Column: e.column}
			text, err := e.object()
			e.last = SyntaxError{Line: e.line, Column: e.column + 1}
			return text, err
		default:
			want := map[byte]string{0: "an array of events", 'e': "an event, which is an object", ',': "a comma or ]", '.': "the end of the file", 's': "an event, which is an object"}[e.state]
			return nil, &SyntaxError{e.line, e.column, want}
		}
	}
}

// object returns the text of an object, whose first byte has been read, up to the matching brace. Other syntax errors are
// left to the parser.
func (e *elements) object() ([]byte, error) {
	e.text = append(e.text[:0], '{')
	depth, quoted, escaped := 1, false, false
	for depth > 0 {
		c, err := e.read()
		if err == io.EOF {
			return bytes.TrimRight(e.text, " \t\r\n"), nil
		}
		if err != nil {
			return nil, err
		}
		if len(e.text) >= sizeMax {
			return nil, &SyntaxError{e.from.Line, e.from.Column, wantShortEvent}
		}
		e.text = append(e.text, c)
		switch {
		case c == '\n':
			e.line, e.column = e.line+1, 0
		case escaped:
			escaped = false
		case quoted:
			quoted, escaped = c != '"', c == '\\'
		case c == '"':
			quoted = true
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
	}
	return e.text, nil
}
