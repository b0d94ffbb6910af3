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

// Init runs the top level of a compiled program. A panic becomes an error.
func Init(thread *starlark.Thread, program *starlark.Program, predeclared starlark.StringDict) (_ starlark.StringDict, err error) {
	defer recoverAs(&err, "the interpreter")
	return program.Init(thread, predeclared)
}

// Call calls a function of a compiled program. A panic becomes an error.
func Call(thread *starlark.Thread, f starlark.Value, args starlark.Tuple) (_ starlark.Value, err error) {
	defer recoverAs(&err, "the interpreter")
	return starlark.Call(thread, f, args, nil)
}

// recoverAs turns a panic into an error. Built-ins and operators defer it themselves, because only then does the
// interpreter add the program's line to the error.
func recoverAs(err *error, name string) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("%s failed: %v", name, cause)
	}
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
