package escape

import (
	"bytes"
	"io"
	"iter"
	"math/rand/v2"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// mark precedes each trusted character. It is three random private-use characters. It is never written, so no input
// can contain it.
var mark = sync.OnceValue(func() string {
	private := func() rune { return 0xf0000 + rand.Int32N(0xfffe) }
	return string([]rune{private(), private(), private()})
})

// Trusted marks the characters of s so that a [Writer] writes them unchanged. It is for the program's own colours,
// progress line and annotations. The result must be written through a Writer, which removes the marks.
func Trusted(s string) string {
	var b strings.Builder
	for _, r := range s {
		b.WriteString(mark())
		b.WriteRune(r)
	}
	return b.String()
}

// runes yields the characters of s without marks, and whether each is trusted.
func runes(s string) iter.Seq2[rune, bool] {
	return func(yield func(rune, bool) bool) {
		for s != "" {
			rest, trusted := strings.CutPrefix(s, mark())
			r, size := utf8.DecodeRuneInString(rest)
			if size == 0 || !yield(r, trusted) {
				return
			}
			s = rest[size:]
		}
	}
}

// A Writer escapes what is written to it as [Text] does. It also defuses the commands that CI runners read from a log:
// "::" at the start of a line, and "##[" or "##vso[" anywhere. It does not buffer, so each Write must contain whole
// characters. It is safe for concurrent use.
type Writer struct {
	w io.Writer

	mu     sync.Mutex
	inLine bool // the line has a visible character
	colon  bool // the only visible character of the line is an untrusted colon
	hashes int  // the length of the last run of #, if only letters have followed it
	last   rune
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{w: w} }

// Write writes p, escaped, in one call of the underlying writer.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var b bytes.Buffer
	for r, trusted := range runes(strings.ReplaceAll(string(p), "\r\n", "\n")) {
		command := r == ':' && w.colon || r == '[' && w.hashes >= 2
		if !trusted && (command || Control(r) && r != '\n' && r != '\t') {
			b.WriteString(visible(r))
		} else {
			b.WriteRune(r)
		}
		w.advance(r, trusted)
	}
	if _, err := w.w.Write(b.Bytes()); err != nil {
		return 0, err
	}
	return len(p), nil
}

// advance records that r was written.
func (w *Writer) advance(r rune, trusted bool) {
	switch {
	case r == '#' && w.last == '#':
		w.hashes++
	case r == '#':
		w.hashes = 1
	case r < 'a' || r > 'z':
		w.hashes = 0
	}
	w.last = r
	switch {
	case r == '\n':
		w.inLine, w.colon = false, false
	case unicode.In(r, unicode.Cf, unicode.Mn): // a runner's string comparison may ignore these
	case unicode.IsSpace(r):
		w.colon = false
	default:
		w.inLine, w.colon = true, r == ':' && !w.inLine && !trusted
	}
}

// Raw returns the writer under w if w is a [Writer], and otherwise w. It is for output that must be byte-exact.
func Raw(w io.Writer) io.Writer {
	if escaping, ok := w.(*Writer); ok {
		return escaping.w
	}
	return w
}
