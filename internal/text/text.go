// Package text reads the files that people write. A file is in UTF-8, unless a byte order mark says that it is in UTF-16.
package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrZeroByte is the error for a text with a zero byte.
var ErrZeroByte = errors.New("the text has a zero byte, as in UTF-16 without a byte order mark: save the file as UTF-8")

func decoder() transform.Transformer { return encoding.BOMOverride(transform.Nop) }

// NewReader returns a reader of r's text in UTF-8, without a byte order mark. Input without a mark passes unchanged.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, decoder()) }

// Decode is [NewReader] for data in memory.
func Decode(data []byte) []byte {
	data, _, _ = transform.Bytes(decoder(), data) // the decoder replaces invalid UTF-16, and never fails
	return data
}

// Read returns the whole text of a file of at most limitMiB, with LF line ends. It rejects invalid UTF-8, and control
// characters other than the tab. An error starts with name and, if it has one, the line.
func Read(name string, r io.Reader, limitMiB int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limitMiB<<20+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if int64(len(data)) > limitMiB<<20 {
		return nil, fmt.Errorf("%s: the file is larger than the limit of %d MiB", name, limitMiB)
	}
	whole := strings.TrimSuffix(string(Decode(data)), "\x1a") // some Windows tools append Ctrl-Z
	data = []byte(strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n").Replace(whole))
	number := 0
	for line := range bytes.Lines(data) {
		number++
		if err := checkLine(line); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, number, err)
		}
	}
	return data, nil
}

func checkLine(line []byte) error {
	if bytes.IndexByte(line, 0) >= 0 {
		return ErrZeroByte
	}
	if !utf8.Valid(line) {
		return errors.New("the line is not valid UTF-8: save the file as UTF-8")
	}
	for _, r := range string(line) {
		if unicode.IsControl(r) && r != '\t' && r != '\n' {
			return fmt.Errorf("the line has the control character %U: remove it", r)
		}
	}
	return nil
}
