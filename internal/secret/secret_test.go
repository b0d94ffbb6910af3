package secret

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"

	"faultlab/internal/excerpt"
)

var values = New(map[string]string{
	"PASSWORD": "hunter2", "LONGER": "hunter2000", "MODE": "sync", "N": "3", "EMPTY": "", "KEY": "first-line\nsecond-line",
})

func TestHideReplacesValuesByNames(t *testing.T) {
	for text, want := range map[string]string{
		"postgres://app:hunter2@db -phunter2": "postgres://app:${PASSWORD}@db -p${PASSWORD}",
		"hunter2000":                          "${LONGER}",
		"sync, not fsync, 3 times":            "${MODE}, not fsync, 3 times",
		`write(2, "app:hunte"...)`:            `write(2, "app:${LONGER}"...)`,
		`"first-line\nsecond-line"`:           `"${KEY}"`,
		"second-line":                         "${KEY}",
		"a hunt":                              "a hunt",
	} {
		if got := values.Hide(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	if got := values.Command([]string{"server", "--pin=3", "n3"}); got != "server --pin=${N} n3" {
		t.Errorf("the command is %q", got)
	}
}

func TestErrorHidesValuesInItsWholeChain(t *testing.T) {
	inner := &fs.PathError{Op: "exec", Path: "/bin/hunter2", Err: fs.ErrNotExist}
	err := values.Error(fmt.Errorf("start: %w", errors.Join(inner)))
	if err.Error() != "start: exec /bin/${PASSWORD}: file does not exist" || inner.Path != "/bin/${PASSWORD}" {
		t.Errorf("got %q, with the path %q", err, inner.Path)
	}
	if !errors.Is(err, fs.ErrNotExist) || values.Error(fs.ErrClosed) != fs.ErrClosed {
		t.Error("an error has lost its identity")
	}
}

func TestHideFindsAValueInTheGistOfAMessage(t *testing.T) {
	gist := excerpt.Gist("login failed for OpenSesame!", 8)
	if got := New(map[string]string{"PASSWORD": "OpenSesame!"}).Hide(gist); got != "login failed for ${PASSWORD}" {
		t.Errorf("%q became %q", gist, got)
	}
}

type logError struct{ Log []string }

func (*logError) Error() string { return "the service exited" }

func TestErrorDoesNotWriteToAFieldWithoutAValue(t *testing.T) {
	lines := []string{"listening"}
	shared := &logError{lines}
	if values.Error(shared) != shared || &shared.Log[0] != &lines[0] {
		t.Error("the error was changed")
	}
}
