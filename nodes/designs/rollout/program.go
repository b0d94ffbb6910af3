package rollout

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"faultlab/internal/starmeter"
)

const (
	// MaxSteps is the maximum number of Starlark steps that a program may take for one request. Steps are the measure
	// of running time, because they are the same on every machine. The interpreter counts 10 steps for an iteration of
	// a loop, for the start of a function and for the end of a call.
	//
	// Stored logs have programs that were accepted with at most 10,000 bytecode instructions. An instruction accounts
	// for fewer than 7 steps on average, so a lower limit could change the replay of such a log.
	MaxSteps = 70_000
	// MaxProgram is the maximum size of a program, in bytes.
	MaxProgram = 64 << 10
	// MaxFlags is the maximum number of flags of a version that a server can run.
	MaxFlags = 100

	textBytesMax = 64 << 10 // maximum size of an input or an output
)

// A Program is a loaded Starlark program. Its output depends only on the input, the variant and the flags.
type Program struct {
	answer starlark.Callable
	thread starlark.Thread
	known  map[request]answer // cache of results, with at most answersMax entries
}

// answersMax is the maximum number of results that a Program caches.
const answersMax = 1024

type request struct {
	input, variant string
	flags          *starlark.Dict
}

type answer struct {
	output string
	steps  int
	err    error
}

// Load compiles a Starlark program and runs its top-level statements. The program must define a function answer(input,
// variant, flags). The variant is "a" or "b", and flags is a dict of feature flags. The function must return a string
// or an integer.
func Load(text string) (*Program, error) { return load(text, execMetered) }

// execMetered runs the top-level statements of a Starlark program. It limits the amount of work that the program's
// built-in functions and operators may do.
func execMetered(thread *starlark.Thread, text string) (starlark.StringDict, error) {
	file, err := new(syntax.FileOptions).Parse("program", text, 0)
	if err != nil {
		return nil, err
	}
	predeclared := starlark.StringDict{}
	compiled, err := starmeter.Compile(file, predeclared)
	if err != nil {
		return nil, err
	}
	starmeter.Reset(thread)
	globals, err := starmeter.Init(thread, compiled, predeclared)
	if err != nil {
		return nil, err
	}
	return globals, starmeter.Freeze(globals)
}

// execLogged runs the top-level statements of a program when a Publish request is applied from the Raft log. Unlike
// execMetered, it does not limit the work of built-in functions and operators. That limit is checked only before the
// request is proposed, so a change to the limit cannot change the result of replaying a log.
func execLogged(thread *starlark.Thread, text string) (starlark.StringDict, error) {
	return starlark.ExecFileOptions(&syntax.FileOptions{}, thread, "program", text, nil)
}

func load(text string, exec func(*starlark.Thread, string) (starlark.StringDict, error)) (*Program, error) {
	if len(text) > MaxProgram {
		return nil, fmt.Errorf("%d bytes are more than %d", len(text), MaxProgram)
	}
	p := &Program{thread: starlark.Thread{Print: func(*starlark.Thread, string) {}}}
	p.thread.SetMaxExecutionSteps(MaxSteps)
	globals, err := exec(&p.thread, text)
	if err != nil {
		return nil, err
	}
	f, ok := globals["answer"].(*starlark.Function)
	if !ok || f.NumParams() != 3 {
		return nil, errors.New("it has no function answer(input, variant, flags)")
	}
	p.answer = f
	return p, nil
}

// Flags is a set of feature flags, in the form that is passed to a program.
type Flags struct{ dict *starlark.Dict }

// FlagsOf converts a map of feature flags to Flags.
func FlagsOf(flags map[string]int) Flags {
	d := starlark.NewDict(len(flags))
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		_ = d.SetKey(starlark.String(name), starlark.MakeInt(flags[name])) // cannot fail: strings are hashable
	}
	d.Freeze()
	return Flags{d}
}

// Answer runs the program on a request, and returns its output and the number of Starlark steps that it took. Results
// are cached, so a repeated request usually does not run the program again.
func (p *Program) Answer(input, variant string, flags Flags) (output string, steps int, err error) {
	r := request{input, variant, flags.dict}
	a, known := p.known[r]
	if !known {
		a.output, a.steps, a.err = p.run(input, variant, flags)
		if p.known == nil || len(p.known) >= answersMax {
			p.known = map[request]answer{}
		}
		p.known[r] = a
	}
	return a.output, a.steps, a.err
}

func (p *Program) run(input, variant string, flags Flags) (output string, steps int, err error) {
	p.thread.Uncancel()
	p.thread.Steps = 0
	starmeter.Reset(&p.thread)
	v, err := starmeter.Call(&p.thread, p.answer, starlark.Tuple{starlark.String(input), starlark.String(variant), flags.dict})
	steps = int(p.thread.Steps)
	if err != nil {
		return "", steps, failed("%.200s", err)
	}
	switch v := v.(type) {
	case starlark.String:
		output = string(v)
	case starlark.Int:
		output = v.String()
	default:
		return "", steps, failed("it returned a %s", v.Type())
	}
	if len(output) > textBytesMax {
		return "", steps, failed("its output exceeds %d bytes", textBytesMax)
	}
	return output, steps, nil
}

// A programError is the failure of a program on an input. Every server fails in the same way.
type programError struct{ error }

func failed(format string, args ...any) error { return programError{fmt.Errorf(format, args...)} }
