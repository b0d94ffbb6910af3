package history_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// endless repeats a text forever.
type endless struct {
	text string
	at   int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.at:])
	e.at = (e.at + n) % len(e.text)
	return n, nil
}

func TestOversizedEventIsRejectedWithLimit(t *testing.T) {
	for _, c := range []struct{ start, repeated, want string }{
		{`{"type":"ok","value":"`, "x", "64 MiB"},
		{`[{"type":"ok","value":"`, "x", "64 MiB"},
		{`{:type :ok, :value `, "x", "64 MiB"},
		{`{:type :ok, :value `, "[", "1,000 levels"},
	} {
		text := io.MultiReader(strings.NewReader(c.start), &endless{text: strings.Repeat(c.repeated, 1<<16)})
		_, err := history.Collect(history.ReadAny(text))
		if at := (*history.SyntaxError)(nil); !errors.As(err, &at) || at.Line != 1 || !strings.Contains(at.Want, c.want) {
			t.Errorf("%s%s...: %v", c.start, c.repeated, err)
		}
	}
}
