package state

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Words are the parts of a key that consist of letters and digits. A text mentions the key if it has these words in a
// row, with any short separators. "c3/17" is mentioned in "(c3 #17)", but not in "c3/170".
//
// The words may be in several fields of a struct only if those fields form one name. That is so if they are the whole
// struct, as in "{Range:A Epoch:1}", or a name and its Number, as in "{Seq:5 Client:c3 Number:17 Key:k1}".
type Words []string

// WordsOf splits a key into its words.
func WordsOf(key string) Words {
	return strings.FieldsFunc(key, func(r rune) bool { return r < utf8.RuneSelf && !isWordByte(byte(r)) })
}

func isWordByte(b byte) bool {
	return b >= utf8.RuneSelf || '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z'
}

// In reports whether a text mentions the key. It returns true if there are no words.
func (w Words) In(text string) bool {
	for from := 0; len(w) > 0; {
		i := strings.Index(text[from:], w[0])
		if i < 0 {
			return false
		}
		from += i
		if (from == 0 || !isWordByte(text[from-1])) && w.startAt(text, from) {
			break
		}
		from++
	}
	return true
}

// startAt reports whether the words start at that index of a text.
func (w Words) startAt(text string, from int) bool {
	const longestSeparator = 2
	before, text := text[:from], text[from:]
	wholeStruct := false // the words must be a whole struct
	for i, word := range w {
		for n := 0; n < longestSeparator && text != "" && !isWordByte(text[0]) && text[0] != '}'; n++ {
			text = text[1:]
		}
		if name := text[:len(text)-len(strings.TrimLeftFunc(text, unicode.IsLetter))]; i > 0 && name != word {
			value, isField := strings.CutPrefix(text, name+":")
			text = value
			wholeStruct = wholeStruct || isField && name != "" && name != "Number"
		}
		rest, found := strings.CutPrefix(text, word)
		if !found || rest != "" && isWordByte(rest[0]) {
			return false
		}
		text = rest
	}
	if !wholeStruct {
		return true
	}
	inFirstField := strings.LastIndexByte(before, '{') > strings.LastIndexByte(before, ' ')
	return inFirstField && strings.HasPrefix(text, "}")
}
