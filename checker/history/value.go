package history

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A Kind is the type of a Value.
type Kind uint8

const (
	Nil Kind = iota
	Bool
	Int
	Float // any other number, also a ratio, a decimal (1.5M) and a whole number beyond 64 bits
	Text  // a string; in EDN also a keyword, without the colon, a symbol or a character
	List  // an array; in EDN a list, a vector or a set
	Map
)

// A Value is a piece of data from a third-party JSON or EDN file. Two values are equal if String returns the same text for
// them.
//
// EDN follows Clojure's equality: :a differs from "a", and 1 differs from 1.0. JSON numbers are compared numerically: 1
// equals 1.0. Lists equal vectors, and the order within maps and sets is irrelevant. A tag on a text, a map or a list (#uuid)
// makes it a different value. Other tags are dropped.
type Value struct {
	Kind Kind
	n    int64   // the number, or the form of a text or list
	text string  // the text; the digits of a Float that 64 bits cannot hold; the tag of a List or Map
	list []Value // the elements (use items for a List), or the tag of a text
}

// A form is a subtype of the kinds Text and List, stored in Value.n. Only EDN distinguishes the forms of a Text.
const (
	formPlain = iota // a JSON string, or a text that is not from a file
	formKeyword
	formString
	formSymbol
	formCharacter

	formSet   = 1
	formTuple = 2 // a pair of an object's key and a value of that object
)

// Int returns a whole number; ok is false for anything else, and for one that needs more than 64 bits.
func (v Value) Int() (n int64, ok bool) { return v.n, v.Kind == Int }

// Bool returns a boolean; ok is false for anything else.
func (v Value) Bool() (b, ok bool) { return v.n != 0, v.Kind == Bool }

// Float returns any number, rounded to a float64; ok is false for anything else.
func (v Value) Float() (f float64, ok bool) {
	if v.Kind == Int {
		return float64(v.n), true
	}
	return math.Float64frombits(uint64(v.n)), v.Kind == Float
}

// Text returns a string, keyword, symbol or character, and "" for anything else.
func (v Value) Text() string {
	if v.Kind != Text {
		return ""
	}
	return v.text
}

// List returns the elements of a list, or those of a map as key, value, key, value. The caller must not modify the result.
func (v Value) List() []Value {
	if v.Kind == Text {
		return nil
	}
	return v.items()
}

// Keyed splits a value that includes a key into the key and the rest. The value is either a pair that is marked as in
// jepsen.independent, or a map with the field "key", such as {"key":"x","value":1}. An event with a field "key" also
// has a marked pair as its value.
func (v Value) Keyed() (key, rest Value, ok bool) {
	if v.Kind == List && v.n == formTuple {
		return v.list[0], v.list[1], true
	}
	key, ok = v.lookup("key")
	if !ok || key.Kind == Nil {
		return Value{}, v, false
	}
	rest, members := argument(v)
	return key, rest, len(v.list) == 2*(1+members)
}

// Get returns the value at a key of a map, or Nil if there is none. A numeric key is given as its decimal text.
func (v Value) Get(key string) Value {
	at, _ := v.lookup(key)
	return at
}

// lookup is like Get, but also reports whether the key is present, since its value may be Nil.
func (v Value) lookup(key string) (at Value, there bool) {
	if v.Kind == Map {
		for i := 0; i+1 < len(v.list); i += 2 {
			if k := &v.list[i]; k.Kind == Text && k.text == key || k.Kind == Int && strconv.FormatInt(k.n, 10) == key {
				return v.list[i+1], true
			}
		}
	}
	return Value{}, false
}

// String formats the value as EDN. Text is printed like a keyword without the colon, or in quotes if it would be ambiguous:
// "nil", "1", "a b". Two values from the same file print alike exactly if they are equal.
func (v Value) String() string {
	switch v.Kind {
	case Nil:
		return "nil"
	case Bool:
		return strconv.FormatBool(v.n != 0)
	case Int:
		return strconv.FormatInt(v.n, 10)
	case Float:
		return v.float()
	case Text:
		return v.word()
	}
	if v.Kind == List && v.n >= formNumbers {
		return "[" + strings.ReplaceAll(v.text, ",", " ") + "]"
	}
	open, end := "[", "]"
	parts := make([]string, len(v.list))
	for i, e := range v.list {
		parts[i] = e.String()
	}
	switch {
	case v.Kind == Map:
		open, end = "{", "}"
		for i := 0; i+1 < len(parts); i += 2 {
			parts[i/2] = parts[i] + " " + parts[i+1]
		}
		parts = parts[:len(parts)/2]
		slices.Sort(parts)
	case v.n == formSet:
		open, end = "#{", "}"
		slices.Sort(parts)
		parts = slices.Compact(parts)
	}
	if v.text != "" {
		open = "#" + v.text + " " + open
	}
	return open + strings.Join(parts, " ") + end
}

func (v Value) float() string {
	if v.text != "" {
		return v.text
	}
	f, _ := v.Float()
	s := fmt.Sprint(f)
	if f == math.Trunc(f) && !strings.ContainsAny(s, "eIN") {
		s += ".0" // which is not the whole number
	}
	return s
}

// word formats a Text so that its forms, such as keyword and string, print differently. A JSON file has only the plain
// form, and an EDN file has only the other forms.
func (v Value) word() string {
	switch {
	case len(v.list) > 0:
		return "#" + v.list[0].text + " " + strconv.Quote(v.text)
	case v.n == formSymbol:
		return "'" + v.text
	case v.n == formCharacter:
		return "\\" + v.text
	case v.n == formKeyword && (!plainText(v.text) || strings.HasPrefix(v.text, ":") || strings.HasPrefix(v.text, "'")):
		return ":" + v.text
	case v.n == formString || !plainText(v.text):
		return strconv.Quote(v.text)
	}
	return v.text
}

// Spellings returns v, followed by the other forms that v may have in an EDN file. For example, a user who types x may
// mean :x or "x", and a user who types 1 may mean 1.0.
func (v Value) Spellings() []Value {
	list := []Value{v}
	switch f, number := v.Float(); {
	case v.Kind == Text && v.n == formPlain:
		for form := int64(formKeyword); form <= formCharacter; form++ {
			list = append(list, Value{Kind: Text, n: form, text: v.text})
		}
	case number && v.text == "":
		list = append(list, Value{Kind: Float, n: int64(math.Float64bits(f))})
		if d, ok := decimal(strconv.FormatFloat(f, 'e', -1, 64)); ok {
			list = append(list, d)
		}
	}
	return list
}

// plainText reports whether s can be printed without quotes, and not be mistaken for another value or for several values.
func plainText(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case c <= ' ', c == '"', c == '[', c == ']', c == '{', c == '}':
			return false
		}
	}
	switch s {
	case "", "nil", "true", "false", "NaN", "+Inf", "-Inf":
		return false
	}
	if c := s[0]; c-'0' > 9 && c != '-' && c != '+' && c != '.' {
		return true
	}
	_, err := strconv.ParseFloat(s, 64)
	return err != nil && !errors.Is(err, strconv.ErrRange)
}

// Integer returns the Value of an integer.
func Integer(n int64) Value { return Value{Kind: Int, n: n} }

// Word returns the Value of a text.
func Word(s string) Value { return Value{Kind: Text, text: s} }

// Vector returns the Value of a list.
func Vector(list ...Value) Value { return Value{Kind: List, list: list} }

// Members returns the Value of a map, given as key, value, key, value.
func Members(list ...Value) Value { return Value{Kind: Map, list: list} }

// The type values is an allocator for [Value]. It cuts lists from large arrays, because a history has millions of short
// lists, and it interns texts.
type values struct {
	stack  []Value
	slab   []Value
	texts  map[string]string
	recent [64]string       // a cache of texts, which is faster than the map for the few words of a history
	digits *strings.Builder // the texts of lists of numbers, one after another
}

// take pops the stack down to the given height, and returns the popped values as a list.
func (v *values) take(from int) []Value {
	n := len(v.stack) - from
	if n == 0 {
		return nil
	}
	if n > cap(v.slab)-len(v.slab) {
		v.slab = make([]Value, 0, max(n, 512))
	}
	at := len(v.slab)
	v.slab = append(v.slab, v.stack[from:]...)
	v.stack = v.stack[:from]
	return v.slab[at:len(v.slab):len(v.slab)]
}

func (v *values) text(b []byte) string {
	const many = 1 << 16 // interning does not pay if all texts differ
	if len(b) == 0 {
		return ""
	}
	recent := &v.recent[(int(b[0])+int(b[len(b)-1])+7*len(b))%len(v.recent)]
	if *recent == string(b) {
		return *recent
	}
	s, known := v.texts[string(b)]
	if !known {
		s = string(b)
		if v.texts == nil {
			v.texts = map[string]string{}
		}
		if len(v.texts) < many {
			v.texts[s] = s
		}
	}
	*recent = s
	return s
}

// json consumes one JSON value.
func (v *values) json(s *scanner, depth int) (Value, bool) {
	if depth == 0 {
		return Value{}, s.fail(wantShallow)
	}
	switch c := s.peek(); {
	case c == '[':
		if list, size := v.numbers(s.b[s.i+1:], ',', ']'); size > 0 {
			if list.n-formNumbers > elementsMax {
				return Value{}, s.fail(wantFewElements)
			}
			s.i += size + 2
			return list, true
		}
		from := len(v.stack)
		ok := s.array(func(int) bool {
			e, ok := v.json(s, depth-1)
			v.stack = append(v.stack, e)
			return ok && (len(v.stack) <= elementsMax || s.fail(wantFewElements))
		})
		return Value{Kind: List, list: v.take(from)}, ok
	case c == '{':
		from, at := len(v.stack), s.i
		ok := s.object(func(name []byte) bool {
			v.stack = append(v.stack, v.key(name))
			e, ok := v.json(s, depth-1)
			v.stack = append(v.stack, e)
			return ok && (len(v.stack) <= elementsMax || s.fail(wantFewElements))
		})
		if key, twice := repeated(v.stack[from:]); ok && twice {
			return Value{}, s.failAt(at, "an object that has each name once, not "+key.String()+" twice")
		}
		return Value{Kind: Map, list: v.take(from)}, ok
	case c == '"':
		b, ok := s.text()
		if !ok {
			return Value{}, false
		}
		return Value{Kind: Text, text: v.text(b)}, true
	case c == '-' || c-'0' <= 9:
		return s.numeral()
	case c == 't':
		return Value{Kind: Bool, n: 1}, s.word("true")
	case c == 'f':
		return Value{Kind: Bool}, s.word("false")
	case c == 'n':
		return Value{}, s.word("null")
	}
	return Value{}, s.fail("a value")
}

// key returns the name of a field as a Value. JSON has only string keys, so a key that spells an integer becomes an integer.
func (v *values) key(name []byte) Value {
	name = unescaped(name)
	if c := name; len(c) > 0 && (c[0]-'0' <= 9 || c[0] == '-') {
		if n, err := strconv.ParseInt(string(name), 10, 64); err == nil && strconv.FormatInt(n, 10) == string(name) {
			return Value{Kind: Int, n: n}
		}
	}
	return Value{Kind: Text, text: v.text(name)}
}

// repeated finds a duplicate key in a map. Parsers disagree on which of the duplicates counts.
func repeated(members []Value) (key Value, twice bool) {
	const short = 16
	if len(members) > 2*short {
		seen := make(map[string]bool, len(members)/2)
		for i := 0; i < len(members); i += 2 {
			name := members[i].String()
			if seen[name] {
				return members[i], true
			}
			seen[name] = true
		}
		return Value{}, false
	}
	for i := 2; i < len(members); i += 2 {
		a := &members[i]
		for j := 0; j < i; j += 2 {
			b := &members[j]
			if a.Kind == b.Kind && (a.Kind == List || a.n == b.n && a.text == b.text) && (a.Kind < Text || a.String() == b.String()) {
				return *a, true
			}
		}
	}
	return Value{}, false
}

// Parse reads one value, written as JSON or as EDN. Keywords, symbols and strings all become plain text.
func Parse(text string) (Value, error) {
	var v values
	s := scanner{b: []byte(text), line: 1}
	if value, ok := v.json(&s, depthMax); ok && s.end() {
		return value, nil
	}
	d := newEDN(strings.NewReader(text))
	d.typed = true
	value, err := d.form(depthMax)
	if err != nil {
		return Value{}, err
	}
	if _, more, err := d.skip(depthMax); more || err != nil {
		return Value{}, d.fail(d.place(), "nothing after the value")
	}
	return value, nil
}
