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
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

// Expected describes the values that a flag of the given type accepts.
func Expected(kind string) string {
	switch kind {
	case "uint64":
		return "a whole number, 0 or more"
	case "uint64Slice":
		return "seeds, such as 5,12"
	case "intSlice":
		return "whole numbers, such as 2,4"
	case "int":
		return "a whole number"
	case "float64":
		return "a number"
	case "duration":
		return "a duration such as 90s or 2m"
	case "bool":
		return "true or false"
	case "size":
		return "a size such as 512MiB or 2GiB"
	}
	return "a " + kind
}
