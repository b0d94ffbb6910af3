// Package usage describes mistakes in arguments and input files. A command that returns an [Error] exits with the
// status for bad input.
package usage

import (
	"errors"
	"fmt"
	"io/fs"
)

// An Error is caused by bad arguments or input, which the user can correct.
type Error struct{ err error }

func (e *Error) Error() string { return e.err.Error() }
func (e *Error) Unwrap() error { return e.err }

// Errorf is like [fmt.Errorf], but returns an [*Error].
func Errorf(format string, args ...any) error { return &Error{fmt.Errorf(format, args...)} }

// Cause strips the path from a file error, for messages that already name the file.
func Cause(err error) error {
	if p := (*fs.PathError)(nil); errors.As(err, &p) {
		return p.Err
	}
	return err
}
