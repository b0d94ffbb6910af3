package history

import (
	"bytes"
	"math"
	"math/big"
	"strconv"
	"strings"
)

const wantNumber = "a number"

// exact returns a Float that keeps its exact digits, because f only approximates them.
func exact(digits string, f float64) Value {
	return Value{Kind: Float, n: int64(math.Float64bits(f)), text: digits}
}

func integer(n *big.Int) Value {
	if n.IsInt64() {
		return Value{Kind: Int, n: n.Int64()}
	}
	f, _ := new(big.Float).SetInt(n).Float64()
	return exact(n.String(), f)
}

// whole parses an integer of any length in the given radix. On error, want says what was expected.
func whole(neg bool, digits []byte, radix int) (v Value, want string) {
	if len(digits) > digitsMax {
		return Value{}, wantDigits
	}
	if radix < 2 || radix > 36 || len(digits) == 0 || digits[0] == '-' || digits[0] == '+' {
		return Value{}, wantNumber
	}
	n, ok := new(big.Int).SetString(string(digits), radix)
	if !ok {
		return Value{}, wantNumber
	}
	if neg {
		n.Neg(n)
	}
	return integer(n), ""
}

// A figure is a decimal number: digits, without leading or trailing zeros, times a power of ten.
type figure struct {
	neg    bool
	digits string // "" for 0
	power  int
}

// parseFigure parses a number that the JSON scanner accepts, or an EDN number without its M. ok is false if the
// exponent's magnitude exceeds 1e9.
func parseFigure(text string) (f figure, ok bool) {
	text, f.neg = strings.CutPrefix(text, "-")
	text = strings.TrimPrefix(text, "+")
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		n, err := strconv.Atoi(text[at+1:])
		if err != nil || n > 1e9 || n < -1e9 {
			return f, false
		}
		f.power, text = n, text[:at]
	}
	before, after, _ := strings.Cut(text, ".")
	f.power -= len(after)
	digits := strings.TrimLeft(before+after, "0")
	f.digits = strings.TrimRight(digits, "0")
	f.power += len(digits) - len(f.digits)
	if f.digits == "" {
		return figure{}, true
	}
	return f, true
}

// whole returns the figure as an integer. ok is false if it is not an integer, or has more digits than a float64 can have.
func (f figure) whole() (v Value, ok bool) {
	const longest = 309
	if f.power < 0 || len(f.digits)+f.power > longest {
		return Value{}, false
	}
	v, want := whole(f.neg, []byte("0"+f.digits+strings.Repeat("0", f.power)), 10)
	return v, want == ""
}

// decimal parses a number that EDN marks with M. 1.50M equals 1.5M. A decimal never equals a float or an integer.
func decimal(text string) (v Value, ok bool) {
	f, ok := parseFigure(text)
	if !ok || len(f.digits) > digitsMax {
		return Value{}, false
	}
	s := f.digits
	switch n := len(s) + f.power; {
	case s == "":
		s = "0"
	case f.power < 0 && n > 0:
		s = s[:n] + "." + s[n:]
	case f.power < 0 && n > -6:
		s = "0." + strings.Repeat("0", -n) + s
	case f.power != 0:
		s += "e" + strconv.Itoa(f.power)
	}
	if f.neg {
		s = "-" + s
	}
	x, _ := strconv.ParseFloat(s, 64)
	return exact(s+"M", x), true
}

// floating parses a number that is not an integer, or that EDN writes as a float.
func floating(text string) (v Value, ok bool) {
	f, err := strconv.ParseFloat(text, 64)
	if f == 0 {
		f = 0 // normalize -0 to 0
	}
	return Value{Kind: Float, n: int64(math.Float64bits(f))}, err == nil
}

// numeral consumes a JSON number. A number with an integer value is an integer in any notation, such as 1.0 and 1e3.
func (s *scanner) numeral() (Value, bool) {
	if n, ok := s.short(); ok {
		return Value{Kind: Int, n: n}, true
	}
	from := s.i
	if !s.number() {
		return Value{}, false
	}
	text := string(s.b[from:s.i])
	f, reasonable := parseFigure(text)
	if len(f.digits) > digitsMax {
		return Value{}, s.failAt(from, wantDigits)
	}
	if v, ok := f.whole(); reasonable && ok {
		return v, true
	}
	v, ok := floating(text)
	if x, _ := v.Float(); ok && reasonable && !f.prints(x) {
		d, _ := decimal(text)
		v = exact(strings.TrimSuffix(d.text, "M"), x)
	}
	return v, ok || s.failAt(from, "a number below 1.8e308")
}

// prints reports whether f equals x printed in a usual way: with the fewest digits that identify x, or with 17 digits.
// If not, converting f to x lost digits.
func (f figure) prints(x float64) bool {
	for _, precision := range [...]int{-1, 16} {
		if printed, _ := parseFigure(strconv.FormatFloat(x, 'e', precision, 64)); printed == f {
			return true
		}
	}
	return false
}

// short consumes an integer of at most 18 digits, which is the common case. ok is false if the input starts with anything
// else.
func (s *scanner) short() (n int64, ok bool) {
	i, neg := s.i, s.b[s.i] == '-'
	if neg {
		i++
	}
	from := i
	for ; i < len(s.b) && s.b[i]-'0' <= 9; i++ {
		n = n*10 + int64(s.b[i]-'0')
	}
	if i == from || i > from+18 || i > from+1 && s.b[from] == '0' || i < len(s.b) && (s.b[i] == '.' || s.b[i]|0x20 == 'e') {
		return 0, false
	}
	s.i = i
	if neg {
		n = -n
	}
	return n, true
}

// ednNumber parses a number as Clojure does, including hexadecimal, octal, other radixes and ratios. If t is not a valid
// number, want says what was expected.
func ednNumber(t []byte) (v Value, want string) {
	neg := t[0] == '-'
	digits := t
	if neg || t[0] == '+' {
		digits = t[1:]
	}
	n := 0
	for n < len(digits) && digits[n]-'0' <= 9 {
		n++
	}
	rest := digits[n:]
	digits = digits[:n]
	switch {
	case len(rest) == 0 || string(rest) == "N":
		if digits[0] == '0' && n > 1 {
			return whole(neg, digits[1:], 8)
		}
		return whole(neg, digits, 10)
	case string(digits) == "0" && rest[0]|0x20 == 'x':
		return whole(neg, bytes.TrimSuffix(rest[1:], []byte("N")), 16)
	case rest[0]|0x20 == 'r' && n <= 2:
		radix, _ := strconv.Atoi(string(digits))
		return whole(neg, rest[1:], radix)
	case rest[0] == '/':
		return ratio(neg, digits, rest[1:])
	}
	rest, isDecimal := bytes.CutSuffix(rest, []byte("M"))
	if !fraction(rest) {
		return Value{}, wantNumber
	}
	read := floating
	if isDecimal {
		read = decimal
	}
	v, ok := read(string(bytes.TrimSuffix(t, []byte("M"))))
	if !ok {
		return Value{}, "a number below 1.8e308"
	}
	return v, ""
}

// fraction reports whether t may follow the leading digits of a float or a decimal, as "", ".5", "." and "e-3" may.
func fraction(t []byte) bool {
	digits := func() (n int) {
		for n < len(t) && t[n]-'0' <= 9 {
			n++
		}
		t = t[n:]
		return n
	}
	if len(t) > 0 && t[0] == '.' {
		t = t[1:]
		digits()
	}
	if len(t) > 0 && t[0]|0x20 == 'e' {
		t = t[1:]
		if len(t) > 0 && (t[0] == '-' || t[0] == '+') {
			t = t[1:]
		}
		if digits() == 0 {
			return false
		}
	}
	return len(t) == 0
}

// ratio returns a Clojure ratio, which is kept exact: 1/3 is not a float. A ratio that divides evenly is an integer.
func ratio(neg bool, over, under []byte) (v Value, want string) {
	if len(over)+len(under) > digitsMax {
		return Value{}, wantDigits
	}
	for _, c := range under {
		if c-'0' > 9 {
			return Value{}, wantNumber
		}
	}
	a, _ := new(big.Int).SetString(string(over), 10)
	b, ok := new(big.Int).SetString(string(under), 10)
	if !ok || b.Sign() == 0 {
		return Value{}, wantNumber
	}
	if neg {
		a.Neg(a)
	}
	r := new(big.Rat).SetFrac(a, b)
	if r.IsInt() {
		return integer(r.Num()), ""
	}
	f, _ := r.Float64()
	return exact(r.String(), f), ""
}
