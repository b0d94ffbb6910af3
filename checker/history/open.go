package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode" // the encodings that Windows writes, with all their marks
)

// A Dialect is a file format for histories.
type Dialect string

const (
	Lines      Dialect = "jsonl"        // operations, as WriteOps writes them
	Array      Dialect = "json"         // the same in one JSON array, or on several lines each
	JepsenLine Dialect = "jepsen-jsonl" // events, as JepsenJSON reads them
	JepsenList Dialect = "jepsen-json"  // events, as JepsenArray reads them
	JepsenLog  Dialect = "jepsen-txt"   // events, as JepsenText reads them
	Porcupine  Dialect = "porcupine"    // Porcupine's operations or events, as encoding/json writes them
	EDN        Dialect = "edn"          // events, as JepsenEDN reads them
	Empty      Dialect = "empty"        // nothing but white space and comments
)

// Open detects the dialect of a file from its first bytes, and returns a reader of its text. The reader decompresses gzip,
// converts UTF-16 to UTF-8, and drops a byte order mark.
func Open(r io.Reader) (Dialect, io.Reader, error) {
	b := bufio.NewReaderSize(r, 1<<16)
	if magic, _ := b.Peek(2); bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		z, err := gzip.NewReader(b)
		if err != nil {
			return "", nil, err
		}
		b = bufio.NewReaderSize(z, 1<<16)
	}
	if start, _ := b.Peek(4); wide(start) != nil {
		b = bufio.NewReaderSize(wide(start).NewDecoder().Reader(b), 1<<16)
	}
	if mark, _ := b.Peek(3); bytes.Equal(mark, []byte("\ufeff")) {
		b.Discard(3)
	}
	head, err := b.Peek(1 << 14)
	if err != nil && err != io.EOF {
		return "", nil, err
	}
	d := dialect(head)
	if d == Empty && err == nil { // more follows the comments, and only EDN has comments
		d = EDN
	}
	return d, b, nil
}

// wide returns the UTF-16 encoding of a file that starts with these bytes, or nil if it is not UTF-16. It looks for a byte
// order mark, or for alternating zero bytes, since a history starts with ASCII.
func wide(start []byte) encoding.Encoding {
	if len(start) < 2 {
		return nil
	}
	little, big := start[1] == 0, start[0] == 0
	if len(start) == 4 {
		little, big = little && start[0] != 0 && start[3] == 0, big && start[1] != 0 && start[2] == 0
	}
	switch {
	case start[0] == 0xff && start[1] == 0xfe, little && !big:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case start[0] == 0xfe && start[1] == 0xff, big && !little:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	return nil
}

func dialect(head []byte) Dialect {
	rest := bytes.TrimLeft(head, " \t\r\n,")
	for bytes.HasPrefix(rest, []byte(";")) {
		_, rest, _ = bytes.Cut(rest, []byte("\n"))
		rest = bytes.TrimLeft(rest, " \t\r\n,")
	}
	if len(rest) == 0 {
		return Empty
	}
	inner, inArray := bytes.CutPrefix(rest, []byte("["))
	if inArray {
		inner = bytes.TrimLeft(inner, " \t\r\n")
	}
	text := inner
	inner, isMap := bytes.CutPrefix(inner, []byte("{"))
	line, _, broken := bytes.Cut(inner, []byte("\n"))
	spread := broken && len(bytes.TrimSpace(line)) == 0 || // the object spans several lines
		!broken && bytes.IndexByte(bytes.TrimSpace(line), '\r') >= 0 // or lines end with a bare carriage return
	inner = bytes.TrimLeft(inner, " \t\r\n")
	switch {
	case !isMap && (textEvent(firstLine(rest)) || isLog(rest)):
		return JepsenLog
	case !isMap || !bytes.HasPrefix(inner, []byte(`"`)) && (inArray || !bytes.HasPrefix(inner, []byte("}"))):
		return EDN
	case isPorcupineRecord(text):
		return Porcupine
	case inArray || spread:
		if isJepsenEvent(text) {
			return JepsenList
		}
		return Array
	case isJepsenEvent(firstLine(text)):
		return JepsenLine
	}
	return Lines
}

func firstLine(text []byte) []byte {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	return line
}

// isJepsenEvent reports whether a JSON object, which may be truncated or malformed, is a Jepsen event and not one of
// the lab's operations. The lab's operations have no top-level field "type" or "process".
func isJepsenEvent(text []byte) bool {
	s := scanner{b: text}
	found := false
	whole := s.object(func(name []byte) bool {
		found = found || string(name) == "type" || string(name) == "process"
		_, ok := s.value()
		return ok
	})
	return found || !whole && bytes.Contains(text, []byte(`"type"`)) && !bytes.Contains(text, []byte(`"client"`))
}
