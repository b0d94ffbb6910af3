package history

import (
	"iter"
	"strings"
)

// Lists of integers make up most of a list-append history, because each read returns the whole list again. Such a list is
// therefore stored as its text in the file.

const (
	// A List whose form (Value.n) is formNumbers or higher is a list of integers stored as text, such as "1 2 3" or
	// "1,2,3". The list's length is its form minus formNumbers.
	formNumbers = 3

	// few is the minimum length of an integer list that is stored as text. Shorter lists are stored element by element.
	few = 4
)

// items returns the elements of a list or map.
func (v Value) items() []Value {
	if v.Kind != List || v.n < formNumbers {
		return v.list
	}
	list := make([]Value, 0, v.n-formNumbers)
	for n := range Numbers(v.text) {
		list = append(list, Value{Kind: Int, n: n})
	}
	return list
}

// Numbers iterates over the numbers in a text from [Value.Digits]. text may also be a part of such a text that starts at the
// beginning of a number and ends at the end of one.
func Numbers(text string) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for i := 0; i < len(text); i++ {
			n := int64(0)
			for ; i < len(text) && text[i]-'0' <= 9; i++ {
				n = n*10 + int64(text[i]-'0')
			}
			if !yield(n) {
				return
			}
		}
	}
}

// Digits returns a list of integers as written in the file, separated by single spaces or commas, and its length. It is meant
// for long lists that are read repeatedly as they grow, because comparing two texts is fast. ok is false for other lists, and
// for integer lists that are written differently.
func (v Value) Digits() (text string, n int, ok bool) {
	if v.Kind != List || v.n < formNumbers {
		return "", 0, false
	}
	return v.text, int(v.n - formNumbers), true
}

// numbers parses a list of at least [few] integers at the start of b. The parameters comma and end are the separator
// and the closing byte. size is the number of bytes used, without the closing byte, or 0 if b needs the general parser.
func (v *values) numbers(b []byte, comma, end byte) (list Value, size int) {
	const longest = 18 // digits that always fit in 64 bits
	n := int64(0)
	for i, from := 0, 0; i < len(b); i++ {
		if b[i]-'0' <= 9 {
			continue
		}
		if i == from || i-from > longest || b[from] == '0' && i-from > 1 || b[i] != comma && b[i] != end {
			return Value{}, 0
		}
		n, from = n+1, i+1
		if b[i] == end {
			size = i
			break
		}
	}
	if size == 0 || n < few {
		return Value{}, 0
	}
	const full = 1 << 16
	if v.digits == nil || v.digits.Len()+size > v.digits.Cap() {
		v.digits = &strings.Builder{}
		v.digits.Grow(max(full, size))
	}
	at := v.digits.Len()
	v.digits.Write(b[:size])
	return Value{Kind: List, n: formNumbers + n, text: v.digits.String()[at:]}, size
}
