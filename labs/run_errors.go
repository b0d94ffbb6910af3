package labs

import (
	"fmt"
	"runtime/debug"
)

// Unsupported is the error for a run that its runtime or this machine cannot perform.
type Unsupported struct{ Why string }

func (u *Unsupported) Error() string { return u.Why }

// Invalid is the error for options that are invalid on any runtime.
type Invalid struct{ Err error }

func (i *Invalid) Error() string { return i.Err.Error() }
func (i *Invalid) Unwrap() error { return i.Err }

// A Crash is a panic converted to an error. It indicates a bug in this program or in a lab.
type Crash struct {
	What  any
	Stack []byte
}

func (c *Crash) Error() string { return fmt.Sprint(c.What) }

// Recover converts a panic into a *Crash and stores it in *err. It must be called with defer.
func Recover(err *error) {
	if what := recover(); what != nil {
		*err = &Crash{what, debug.Stack()}
	}
}
