package starmeter

import (
	"errors"
	"strings"
	"testing"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// A brokenValue panics when the interpreter tests its truth.
type brokenValue struct{ starlark.NoneType }

func (brokenValue) Truth() starlark.Bool { panic("no truth") }

// run runs the top level of a program, and returns its steps.
func run(t *testing.T, text string) (steps uint64, err error) {
	t.Helper()
	file, err := new(syntax.FileOptions).Parse("m.star", text, 0)
	if err != nil {
		t.Fatal(err)
	}
	predeclared := starlark.StringDict{"broken": brokenValue{}}
	program, err := Compile(file, predeclared)
	if err != nil {
		t.Fatal(err)
	}
	thread := new(starlark.Thread)
	Reset(thread)
	_, err = Init(thread, program, predeclared)
	return thread.Steps, err
}

func TestPanicInABuiltinIsAnErrorWithItsLine(t *testing.T) {
	_, err := run(t, "x = 1\ny = any([broken])\n")
	if e, ok := errors.AsType[*starlark.EvalError](err); !ok || !strings.Contains(e.Backtrace(), "m.star:2:") {
		t.Errorf("got the error %v, want one on line 2", err)
	}
}

func TestPanicInTheInterpreterIsAnError(t *testing.T) {
	if _, err := run(t, "x = not broken\n"); err == nil || !strings.Contains(err.Error(), "no truth") {
		t.Errorf("got the error %v, want the text of the panic", err)
	}
}

func TestInsertedCallsTakeNoSteps(t *testing.T) {
	plain, _ := run(t, "x = 1\n")
	if steps, err := run(t, "x = [1 + 2, 3][1:][1 - 1] * 4\n"); err != nil || steps != plain {
		t.Errorf("got %d steps and the error %v, want %d steps", steps, err, plain)
	}
}
