// Package words finds the numbers and ids in paths and log lines.
package words

import (
	"bytes"
	"strings"
)

// PathPattern returns a glob for the last two elements of a path, with a star for each word that has a digit. Saved
// plans depend on the result, because it defines the classes of files that a corruption picks from.
func PathPattern(file string) string {
	elements := strings.Split(strings.TrimPrefix(file, "/"), "/")
	rest := []byte(strings.Join(elements[max(0, len(elements)-2):], "/"))
	var glob strings.Builder
	for len(rest) > 0 {
		var word []byte
		switch word, rest = Next(rest, "/.-_"); {
		case Variable(word) || bytes.ContainsAny(word, `*?[\`):
			glob.WriteByte('*')
		default:
			glob.Write(word)
		}
	}
	return glob.String()
}

// Next splits a text that is not empty after its first word. Each delimiter is a word of its own.
func Next(text []byte, delimiters string) (word, rest []byte) {
	n := bytes.IndexAny(text, delimiters)
	if n < 0 {
		return text, nil
	}
	return text[:max(n, 1)], text[max(n, 1):]
}

// Variable reports whether a word is probably a number, an id or data.
func Variable(word []byte) bool {
	const longestWord = 32
	digitOrBinary := func(r rune) bool { return r < ' ' || r > '~' || '0' <= r && r <= '9' }
	return len(word) > longestWord || bytes.ContainsFunc(word, digitOrBinary)
}

// MessageType names the type of a message to a server, from the first bytes of the message. The name has the letters of
// the server's name, so that replicas such as db1 and db2 share their types. Up to three words of the message follow, as
// in "db.post.set". Numbers, ids and the headers of HTTP are left out, and a binary message may have no words.
func MessageType(server string, start []byte) string {
	const shortest, most = 3, 3
	isLetter := func(r rune) bool { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' }
	isSeparator := func(r rune) bool { return !isLetter(r) && (r < '0' || r > '9') }
	parts := []string{strings.Join(strings.FieldsFunc(server, func(r rune) bool { return !isLetter(r) }), "")}
	start, _, _ = bytes.Cut(start, []byte(" HTTP/"))
	for word := range bytes.FieldsFuncSeq(start, isSeparator) {
		if len(word) >= shortest && !Variable(word) && len(parts) <= most {
			parts = append(parts, string(word))
		}
	}
	return strings.ToLower(strings.Join(parts, "."))
}
