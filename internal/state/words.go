package state

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Words are the parts of a key that consist of letters and digits. A text mentions the key if it has these words in a
// row, with any short separators or field names. "c3/17" is mentioned in "(c3 #17)" and in "{Client:c3 Number:17}", but
// not in "c3/170".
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
		if (from == 0 || !isWordByte(text[from-1])) && w.start(text[from:]) {
			break
		}
		from++
	}
	return true
}

// start reports whether a text starts with the words.
func (w Words) start(text string) bool {
	const longestSeparator = 2
	for i, word := range w {
		for n := 0; n < longestSeparator && text != "" && !isWordByte(text[0]); n++ {
			text = text[1:]
		}
		if name := text[:len(text)-len(strings.TrimLeftFunc(text, unicode.IsLetter))]; i > 0 && name != word {
			text = strings.TrimPrefix(text, name+":")
		}
		rest, found := strings.CutPrefix(text, word)
		if !found || rest != "" && isWordByte(rest[0]) {
			return false
		}
		text = rest
	}
	return true
}
