package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"

	"faultlab/internal/text"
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
// and decodes a file that has a byte order mark to UTF-8.
func Open(r io.Reader) (Dialect, io.Reader, error) {
	b := bufio.NewReaderSize(r, 1<<16)
	if magic, _ := b.Peek(2); bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		z, err := gzip.NewReader(b)
		if err != nil {
			return "", nil, err
		}
		b = bufio.NewReaderSize(z, 1<<16)
	}
	b = bufio.NewReaderSize(text.NewReader(b), 1<<16)
	head, err := b.Peek(1 << 14)
	if err != nil && err != io.EOF {
		return "", nil, err
	}
	d := dialect(head)
	if d == EDN && bytes.IndexByte(head[:min(2, len(head))], 0) >= 0 {
		return "", nil, text.ErrZeroByte
	}
	if d == Empty && err == nil { // more follows the comments, and only EDN has comments
		d = EDN
	}
	return d, b, nil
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
