// Package starmeter limits the time and memory that the built-ins and operators of a user's Starlark program may use.
// The interpreter itself limits only the number of steps.
package starmeter

import (
	"fmt"
	"maps"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// A tupleWrapper is a caller's own type of value that has the size of a tuple.
type tupleWrapper interface{ Unwrap() starlark.Tuple }

// Compile instruments and compiles a file. It adds the functions that the program needs to predeclared. The program
// runs only in a thread for which [Reset] was called.
func Compile(file *syntax.File, predeclared starlark.StringDict) (*starlark.Program, error) {
	instrument(file)
	maps.Copy(predeclared, meterFunctions())
	return starlark.FileProgram(file, predeclared.Has)
}

// Reset gives a thread its full budget of work.
func Reset(thread *starlark.Thread) { thread.SetLocal(meterKey, &meter{}) }

// Elements returns the work of a thread since [Reset], in elements of collections.
func Elements(thread *starlark.Thread) int { return meterOf(thread).work / elementSize }

// TooLarge reports whether a visit of everything in a value would exceed the limit.
func TooLarge(v starlark.Value) bool { return deepSize(v) > maxCallWork }

// Freeze freezes a program's globals, unless that would exceed the limit.
func Freeze(globals starlark.StringDict) error {
	seen, left := map[starlark.Value]bool{}, maxCallElements
	for _, name := range globals.Keys() {
		if !freezable(globals[name], seen, &left, 0) {
			return fmt.Errorf("%s: %w", name, ErrTooMuchWork)
		}
	}
	globals.Freeze()
	return nil
}
