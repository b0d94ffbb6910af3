package lakehouse

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"math"
	"strconv"
)

// A Table is the schema of a table.
type Table struct {
	Name    string
	Columns []Column
}

// A Column has a name and an SQLite type: "integer", "real" or "text".
type Column struct{ Name, Type string }

// Tables returns the schemas of all tables.
func Tables() []Table {
	return []Table{
		{"sales", []Column{{"sale", "integer"}, {"day", "integer"}, {"city", "text"}, {"price", "real"}}},
		{"stock", []Column{{"sale", "integer"}, {"day", "integer"}, {"change", "integer"}}},
	}
}

// TableOf returns the table of that name.
func TableOf(name string) (t Table, ok bool) {
	for _, t := range Tables() {
		if t.Name == name {
			return t, true
		}
	}
	return t, false
}

func (t Table) column(name string) int {
	for i, c := range t.Columns {
		if c.Name == name {
			return i
		}
	}
	return -1
}

// A Value is the JSON text of a number, a string or null. In a column of type real, the string "NaN" stands for NaN.
type Value string

// Null is the SQL value NULL.
const Null Value = "null"

// Text returns the Value of a string.
func Text(s string) Value {
	data, err := json.Marshal(s)
	if err != nil {
		panic(err) // cannot fail for a string
	}
	return Value(data)
}

// MarshalJSON implements json.Marshaler.
func (v Value) MarshalJSON() ([]byte, error) {
	if v == "" {
		v = Null
	}
	return []byte(v), nil
}

// UnmarshalJSON implements json.Unmarshaler. It normalizes the escapes in a string, so that equal strings have equal
// Values.
func (v *Value) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '"':
		var s string
		if err := json.Unmarshal(data, &s); err != nil {
			return err
		}
		*v = Text(s)
		return nil
	case '{', '[', 't', 'f':
		return errors.New("a value is a number, a string or null")
	}
	*v = Value(data)
	return nil
}

const quoted = 40 // maximum bytes of a value that an error quotes

type kind uint8

const (
	null kind = iota
	whole
	float
	text
)

// A cell is a parsed Value.
type cell struct {
	kind kind
	n    int64
	f    float64
	s    string
}

// cell parses a value for this column. It returns an error if the value does not have the column's type.
func (c Column) cell(v Value) (x cell, err error) {
	if v == Null || v == "" {
		return x, nil
	}
	if v[0] == '"' {
		if err := json.Unmarshal([]byte(v), &x.s); err != nil {
			return x, err
		}
	}
	switch {
	case c.Type == "text" && v[0] == '"':
		x.kind = text
	case c.Type == "integer" && v[0] != '"':
		x.kind = whole
		x.n, err = strconv.ParseInt(string(v), 10, 64)
	case c.Type == "real" && x.s == "NaN":
		x = cell{kind: float, f: math.NaN()}
	case c.Type == "real" && v[0] != '"':
		x.kind = float
		x.f, err = strconv.ParseFloat(string(v), 64)
	default:
		err = errors.New("another type")
	}
	if err != nil {
		return x, errors.New(c.Name + " is " + c.Type + ", and cannot be " + string(v[:min(len(v), quoted)]))
	}
	return x, nil
}

// value encodes a cell as a Value.
func (x cell) value() Value {
	switch x.kind {
	case whole:
		return Value(strconv.FormatInt(x.n, 10))
	case text:
		return Text(x.s)
	case float:
		return Float(x.f)
	}
	return Null
}

// Float returns the Value of a floating-point number. The text always has a decimal point or an exponent, so that it
// differs from an integer. NaN and the infinities become strings.
func Float(f float64) Value {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return Text(strconv.FormatFloat(f, 'g', -1, 64))
	}
	s := strconv.FormatFloat(f, 'g', -1, 64)
	for _, c := range s {
		if c == '.' || c == 'e' {
			return Value(s)
		}
	}
	return Value(s + ".0")
}

func blob(b []byte) Value { return Text("x'" + hex.EncodeToString(b) + "'") }

// compare orders two cells as SQLite does. sure is false if the order may differ from SQLite's: for null or NaN, for a
// string and a number, and for an integer and a float if either is too large to convert exactly.
func (x cell) compare(y cell) (order int, sure bool) {
	const exact = 1 << 53
	switch {
	case x.kind == null || y.kind == null || (x.kind == text) != (y.kind == text):
		return 0, false
	case x.kind == text:
		return sign(x.s < y.s, x.s > y.s), true
	case x.kind == whole && y.kind == whole:
		return sign(x.n < y.n, x.n > y.n), true
	}
	a, b := x.f, y.f
	if x.kind == whole {
		a = float64(x.n)
	}
	if y.kind == whole {
		b = float64(y.n)
	}
	return sign(a < b, a > b), a == a && b == b && (x.kind == y.kind || math.Abs(a) < exact && math.Abs(b) < exact)
}

func sign(less, more bool) int {
	switch {
	case less:
		return -1
	case more:
		return 1
	}
	return 0
}
