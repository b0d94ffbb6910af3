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

func TestListOfNumbersHasTheLimitOfOtherCollections(t *testing.T) {
	read := func(n int) error {
		event := `{"type":"ok","process":0,"f":"read","value":[` + strings.Repeat("1,", n-1) + "1]}\n"
		_, err := history.Collect(history.ReadAny(strings.NewReader(event)))
		return err
	}
	if err := read(4_000_000); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	err := read(4_000_001)
	if at := (*history.SyntaxError)(nil); !errors.As(err, &at) || !strings.Contains(at.Want, "4,000,000 elements") {
		t.Errorf("above the limit: %v", err)
	}
}
