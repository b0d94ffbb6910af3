package history

import (
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// An ednReader reads EDN (https://github.com/edn-format/edn) form by form, through a buffer.
type ednReader struct {
	r      io.Reader
	buf    []byte
	i, n   int // the unread part of the buffer is buf[i:n]
	base   int // offset of buf[0] in the file
	line   int
	start  int // offset of the line's first byte
	mark   int // offset at which the current event started
	marked int // line of mark
	err    error
	values values
	token  []byte
	inside byte // the bracket that closes the list that holds all events, 0 if there is none
	begun  bool
	member string // the event field whose value is being read; "" if there is none
	typed  bool   // the input was typed by a user, so a, :a and "a" are the same text
}

func newEDN(r io.Reader) *ednReader { return &ednReader{r: r, buf: make([]byte, 1<<16), line: 1} }

// peek returns the next byte; ok is false at the end of the file or after an error of reading it.
func (d *ednReader) peek() (c byte, ok bool) {
	if d.i < d.n {
		return d.buf[d.i], true
	}
	return d.fill()
}

func (d *ednReader) fill() (byte, bool) {
	for d.err == nil {
		if d.base+d.n-d.mark > sizeMax {
			d.err = &SyntaxError{Line: max(d.marked, 1), Column: 1, Want: wantShortEvent}
			break
		}
		d.base += d.n
		d.i, d.n = 0, 0
		d.n, d.err = d.r.Read(d.buf)
		if d.n > 0 {
			return d.buf[0], true
		}
	}
	return 0, false
}

// take consumes the byte that peek returned.
func (d *ednReader) take() {
	if d.buf[d.i] == '\n' {
		d.line++
		d.start = d.base + d.i + 1
	}
	d.i++
}

// place returns the position of the next byte.
func (d *ednReader) place() SyntaxError {
	return SyntaxError{Line: d.line, Column: d.base + d.i - d.start + 1}
}

func (d *ednReader) fail(at SyntaxError, want string) error {
	if d.err != nil && d.err != io.EOF {
		return d.err
	}
	at.Want = want
	return &at
}

// ednSpace reports whether c is a comma, or white space as Java defines it.
func ednSpace(c byte) bool {
	return c == ' ' || c == ',' || c >= '\t' && c <= '\r' || c >= 0x1c && c <= 0x1f
}

// skip consumes white space, comments and discarded forms, and returns the first byte after them.
func (d *ednReader) skip(depth int) (byte, bool, error) {
	for {
		c, ok := d.peek()
		switch {
		case !ok:
			return 0, false, nil
		case ednSpace(c):
			d.take()
		case c == ';':
			for ok && c != '\n' {
				d.take()
				c, ok = d.peek()
			}
		case c == '#':
			d.take()
			if c, ok = d.peek(); !ok || c != '_' {
				return '#', true, nil
			}
			d.take()
			if _, err := d.form(depth); err != nil {
				return 0, false, err
			}
		default:
			return c, true, nil
		}
	}
}

const ednWant = "a value"

// form reads one value.
func (d *ednReader) form(depth int) (Value, error) {
	if depth == 0 {
		return Value{}, d.fail(d.place(), wantShallow)
	}
	c, ok, err := d.skip(depth - 1)
	if err != nil {
		return Value{}, err
	}
	at := d.place()
	if !ok {
		return Value{}, d.fail(at, ednWant)
	}
	switch c {
	case '(', '[', '{':
		d.take()
		return d.sequence(closing(c), c == '{', depth)
	case '#': // skip consumed it
		return d.dispatch(at, depth)
	case '"':
		d.take()
		return d.quoted(at)
	case '\\':
		return d.character(at)
	case ')', ']', '}':
		return Value{}, d.fail(at, ednWant)
	case '^': // metadata, followed by the value that it annotates
		d.take()
		if _, err := d.form(depth - 1); err != nil {
			return Value{}, err
		}
		return d.form(depth - 1)
	}
	return d.atom(at)
}

func closing(open byte) byte {
	switch open {
	case '(':
		return ')'
	case '[':
		return ']'
	}
	return '}'
}

func (d *ednReader) sequence(end byte, isMap bool, depth int) (Value, error) {
	from := len(d.values.stack)
	open := d.place()
	if end == ']' && d.i < d.n && d.buf[d.i]-'0' <= 9 {
		if list, size := d.values.numbers(d.buf[d.i:d.n], ' ', end); size > 0 {
			d.i += size + 1
			return list, nil
		}
	}
	for {
		c, ok, err := d.skip(depth - 1)
		if err != nil {
			return Value{}, err
		}
		if ok && c == end {
			d.take()
			break
		}
		if !ok || c == ')' || c == ']' || c == '}' {
			return Value{}, d.fail(d.place(), string(end)+" to close the collection opened in line "+strconv.Itoa(open.Line))
		}
		var v Value
		if c == '#' {
			v, err = d.dispatch(d.place(), depth-1)
		} else {
			v, err = d.form(depth - 1)
		}
		if err != nil {
			return Value{}, err
		}
		if len(d.values.stack) >= elementsMax {
			return Value{}, d.fail(open, wantFewElements)
		}
		d.values.stack = append(d.values.stack, v)
	}
	if !isMap {
		return Value{Kind: List, list: d.values.take(from)}, nil
	}
	if (len(d.values.stack)-from)%2 != 0 {
		return Value{}, d.fail(d.place(), "a value for every key")
	}
	if key, twice := repeated(d.values.stack[from:]); twice && wanted(d.member) {
		return Value{}, d.fail(open, "a map that has each key once, not "+key.String()+" twice")
	}
	return Value{Kind: Map, list: d.values.take(from)}, nil
}

// dispatch reads what follows a #: a set, a symbolic number or a tag with its value.
func (d *ednReader) dispatch(at SyntaxError, depth int) (Value, error) {
	if depth <= 0 {
		return Value{}, d.fail(at, wantShallow)
	}
	c, ok := d.peek()
	switch {
	case ok && c == '{':
		d.take()
		v, err := d.sequence('}', false, depth)
		v.n = formSet
		return v, err
	case ok && c == '#':
		d.take()
		v, err := d.form(depth - 1)
		if err != nil {
			return v, err
		}
		f := map[string]float64{"NaN": math.NaN(), "Inf": math.Inf(1), "-Inf": math.Inf(-1)}
		x, known := f[v.text]
		if !known {
			return v, d.fail(at, "NaN, Inf or -Inf")
		}
		return Value{Kind: Float, n: int64(math.Float64bits(x))}, nil
	case ok && c == '^': // the old syntax for metadata
		return d.form(depth)
	case !ok || ednEnd[c]:
		return Value{}, d.fail(d.place(), "a set or a tag after #")
	}
	tag := d.values.text(d.symbol())
	v, err := d.form(depth - 1)
	if err != nil {
		return v, err
	}
	return d.tagged(tag, v), nil
}

// tagged applies a tag to the value that follows it.
func (d *ednReader) tagged(tag string, v Value) Value {
	switch space, named := strings.CutPrefix(tag, ":"); {
	case tag == "jepsen.independent/tuple" && v.Kind == List && len(v.list) == 2:
		v.n = formTuple
	case named && v.Kind == Map: // #:a{:b 1} is {:a/b 1}
		v.list = slices.Clone(v.list)
		for i := 0; i < len(v.list); i += 2 {
			k := &v.list[i]
			if k.Kind != Text || k.n != formKeyword && k.n != formSymbol {
				continue
			}
			if name, none := strings.CutPrefix(k.text, "_/"); none {
				k.text = name
			} else if !strings.Contains(k.text, "/") {
				k.text = space + "/" + k.text
			}
		}
	case v.Kind == Text:
		switch tag {
		case "uuid":
			v.text = strings.ToLower(v.text)
		case "inst":
			v.text = timestamp(v.text)
		}
		v.n, v.list = formString, []Value{{Kind: Text, text: tag}}
	case v.Kind == List && v.n >= formNumbers:
		return Value{Kind: List, text: tag, list: v.items()}
	case v.Kind == List || v.Kind == Map:
		v.text = tag
	}
	return v
}

// timestamp returns a time in canonical form. Omitted parts default to the first month, day, hour and so on, and the zone
// defaults to UTC.
func timestamp(text string) string {
	for _, layout := range [...]string{time.RFC3339Nano, "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00", "2006-01-02T15:04", "2006-01-02T15", "2006-01-02", "2006-01", "2006"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC().Format(time.RFC3339Nano)
		}
	}
	return text
}

// ednEnd marks the bytes that cannot be part of a symbol or a number.
var ednEnd = func() (end [256]bool) {
	for c := range end {
		end[c] = ednSpace(byte(c)) || strings.IndexByte(`()[]{}";\`, byte(c)) >= 0
	}
	return end
}()

// symbol consumes and returns the bytes of a symbol. The result is valid until the next read.
func (d *ednReader) symbol() []byte {
	from := d.i
	for d.i < d.n && !ednEnd[d.buf[d.i]] {
		d.i++
	}
	if d.i < d.n { // the common case
		return d.buf[from:d.i]
	}
	d.token = append(d.token[:0], d.buf[from:d.i]...)
	for {
		if d.i >= d.n {
			if _, ok := d.fill(); !ok {
				return d.token
			}
		}
		from := d.i
		for d.i < d.n && !ednEnd[d.buf[d.i]] {
			d.i++
		}
		d.token = append(d.token, d.buf[from:d.i]...)
		if d.i < d.n {
			return d.token
		}
	}
}

// atom reads nil, a boolean, a number, a keyword or a symbol.
func (d *ednReader) atom(at SyntaxError) (Value, error) {
	t := d.symbol()
	switch string(t) {
	case "nil":
		return Value{}, nil
	case "true":
		return Value{Kind: Bool, n: 1}, nil
	case "false":
		return Value{Kind: Bool}, nil
	}
	if t[0] == ':' {
		if len(t) == 1 {
			return Value{}, d.fail(at, "the name of a keyword")
		}
		return d.word(formKeyword, t[1:]), nil
	}
	if t[0]-'0' <= 9 || len(t) > 1 && (t[0] == '-' || t[0] == '+') && t[1]-'0' <= 9 {
		return d.number(at, t)
	}
	return d.word(formSymbol, t), nil
}

func (d *ednReader) word(form int64, text []byte) Value {
	if d.typed {
		form = formPlain
	}
	return Value{Kind: Text, n: form, text: d.values.text(text)}
}

func (d *ednReader) number(at SyntaxError, t []byte) (Value, error) {
	digits := t
	if t[0] == '-' {
		digits = t[1:]
	}
	if len(digits) <= 18 && (digits[0] != '0' || len(digits) == 1) { // the common case
		n, i := int64(0), 0
		for ; i < len(digits) && digits[i]-'0' <= 9; i++ {
			n = n*10 + int64(digits[i]-'0')
		}
		if i == len(digits) {
			if t[0] == '-' {
				n = -n
			}
			return Value{Kind: Int, n: n}, nil
		}
	}
	v, want := ednNumber(t)
	if want != "" && wanted(d.member) {
		return Value{}, d.fail(at, want)
	}
	return v, nil
}

func (d *ednReader) quoted(at SyntaxError) (Value, error) {
	d.token = d.token[:0]
	for {
		c, ok := d.peek()
		if !ok {
			return Value{}, d.fail(d.place(), "the end of the string that started in line "+strconv.Itoa(at.Line))
		}
		d.take()
		switch c {
		case '"':
			return d.word(formString, d.token), nil
		case '\\':
			if err := d.escape(); err != nil {
				return Value{}, err
			}
		default:
			d.token = append(d.token, c)
		}
	}
}

// escape reads an escape sequence in a string, and appends its character to the token.
func (d *ednReader) escape() error {
	at := d.place()
	c, ok := d.peek()
	if !ok {
		return d.fail(at, "an escape sequence")
	}
	d.take()
	switch c {
	case 't':
		c = '\t'
	case 'r':
		c = '\r'
	case 'n':
		c = '\n'
	case 'b':
		c = '\b'
	case 'f':
		c = '\f'
	case '"', '\\':
	case 'u':
		unit := rune(0)
		for range 4 {
			c, ok := d.peek()
			if !ok || !hex(c) {
				return d.fail(at, "four hexadecimal digits")
			}
			d.take()
			unit = unit<<4 | hexDigit(c)
		}
		d.token = appendUnit(d.token, unit)
		return nil
	case '0', '1', '2', '3', '4', '5', '6', '7': // up to three octal digits
		r := rune(c - '0')
		for range 2 {
			if c, ok := d.peek(); ok && c-'0' <= 7 {
				d.take()
				r = r<<3 | rune(c-'0')
			}
		}
		if r > 0o377 {
			return d.fail(at, "an octal escape up to 377")
		}
		d.token = utf8.AppendRune(d.token, r)
		return nil
	default:
		return d.fail(at, "an escape sequence")
	}
	d.token = append(d.token, c)
	return nil
}

// character reads \a, \newline, \u0041 and the like.
func (d *ednReader) character(at SyntaxError) (Value, error) {
	d.take()
	c, ok := d.peek()
	if !ok {
		return Value{}, d.fail(at, "a character")
	}
	d.take()
	name := append([]byte{c}, d.symbol()...)
	if utf8.RuneCount(name) > 1 {
		switch r, known := namedCharacter(string(name)); {
		case known:
			name = appendUnit(nil, r)
		case wanted(d.member):
			return Value{}, d.fail(at, "a character")
		}
	}
	return d.word(formCharacter, name), nil
}

func namedCharacter(name string) (r rune, known bool) {
	switch name {
	case "newline":
		return '\n', true
	case "return":
		return '\r', true
	case "space":
		return ' ', true
	case "tab":
		return '\t', true
	case "backspace":
		return '\b', true
	case "formfeed":
		return '\f', true
	}
	radix, bits := 16, 16
	if name[0] == 'o' {
		radix, bits = 8, 8
	}
	n, err := strconv.ParseUint(name[1:], radix, bits)
	return rune(n), err == nil && (name[0] == 'o' || name[0] == 'u' && len(name) == 5)
}

// event returns the next event, or io.EOF after the last.
func (d *ednReader) event() (e jepsenEvent, err error) {
	d.mark, d.marked = d.base+d.i, d.line
	for {
		c, ok, err := d.skip(depthMax)
		at := d.place()
		switch {
		case err != nil:
			return e, err
		case !ok && d.err != io.EOF:
			return e, d.err
		case !ok && d.inside != 0:
			return e, d.fail(at, string(d.inside)+" after the last event")
		case !ok:
			return e, io.EOF
		case c == '#': // #jepsen.history.Op{...}
			d.symbol()
			continue
		case c == '{':
			d.begun, d.marked = true, d.line
			d.take()
			e, err := d.members(at)
			e.at = at
			return e, err
		case !d.begun && (c == '(' || c == '['):
			d.begun, d.inside = true, closing(c)
			d.take()
			continue
		case d.inside != 0 && c == d.inside:
			d.inside = 0
			d.take()
			continue
		}
		return e, d.fail(at, "an event, which is a map")
	}
}

// wanted reports whether the reader uses the values in the named field of an event. Values outside any field are used
// too. In an unused field, an invalid number is not an error.
func wanted(member string) bool {
	switch member {
	case "", "type", "f", "key", "value", "process", "time", "index", "rebalance-log", "seek-to-beginning?":
		return true
	}
	return false
}

// members reads the fields of an event, up to its closing brace.
func (d *ednReader) members(at SyntaxError) (e jepsenEvent, err error) {
	for {
		c, ok, err := d.skip(depthMax)
		switch {
		case err != nil:
			return e, err
		case !ok || c == ')' || c == ']':
			return e, d.fail(d.place(), "} to close the collection opened in line "+strconv.Itoa(at.Line))
		case c == '}':
			d.take()
			if e.kind = jepsenKind(e.kind); e.kind == "" {
				return e, d.fail(at, "an event with "+wantKind)
			}
			return e, nil
		case c != ':':
			return e, d.fail(d.place(), "a keyword as the name of a field")
		}
		name, err := d.form(depthMax)
		if err != nil {
			return e, err
		}
		d.member = name.text
		m, err := d.form(depthMax)
		d.member = ""
		if err != nil {
			return e, err
		}
		if !e.once(name.text) {
			return e, d.fail(at, wantOnce+`, not :`+name.text+` twice`)
		}
		switch name.text {
		case "type":
			e.kind = m.text
		case "f":
			e.f = m.text
		case "value":
			e.value = m
		case "key":
			e.key = m
		case "process":
			e.process = m
		case "time":
			e.time = stampOf(m)
		case "index":
			e.index, e.indexed = m.Int()
		case "rebalance-log", "seek-to-beginning?":
			e.keep(name.text, m)
		}
	}
}
