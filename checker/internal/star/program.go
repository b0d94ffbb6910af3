// Package star runs a model that a user wrote in Starlark: its generator of operations, and its sequential
// specification.
package star

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.starlark.net/lib/json"
	"go.starlark.net/lib/math"
	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"faultlab/internal/starmeter"
	"faultlab/internal/text"
)

const (
	maxSource    = 1 << 20    // bytes of a file
	maxCallSteps = 10_000_000 // of one call of a function, and of the top level; an iteration of a loop takes 10
)

// ErrBug is in the chain of every error that the model's own code causes.
var ErrBug = errors.New("bug in the model")

type bug string

func (b bug) Error() string { return string(b) }
func (b bug) Unwrap() error { return ErrBug }

// A Program is a loaded file. Its globals are frozen, so it is safe for concurrent use.
type Program struct {
	Name string
	// MentionsKey reports whether the source contains the string "key", in which case the model's step() may handle
	// several keys itself.
	MentionsKey bool

	init                       starlark.Value
	step, generate, key, final *starlark.Function // only step is never nil
	markedStep                 starlark.Value     // step after [marking.everything]; nil if that adds no mark, or fails
	rejects                    bool               // the source refers to fail()
}

// A marker is a value that equals only itself.
type marker string

const unknown marker = "UNKNOWN" // the result of an operation that has no reply

func (m marker) String() string        { return string(m) }
func (m marker) Type() string          { return string(m) }
func (m marker) Freeze()               {}
func (m marker) Truth() starlark.Bool  { return true }
func (m marker) Hash() (uint32, error) { return starlark.String(m).Hash() }

// An alternatives value lists the possible states of an object, which may be in any one of them.
type alternatives struct{ starlark.Tuple }

func (alternatives) Type() string { return "either" }

// Unwrap lets package starmeter measure the states.
func (a alternatives) Unwrap() starlark.Tuple { return a.Tuple }

// A rejection is the error that results when the Starlark model calls fail().
type rejection string

func (r rejection) Error() string { return string(r) }

func predeclared() starlark.StringDict {
	return starlark.StringDict{
		string(unknown): unknown, "json": json.Module, "math": math.Module,
		"fail": builtin("fail", func(args starlark.Tuple) (starlark.Value, error) {
			var words []string
			for _, arg := range args {
				text, ok := starlark.AsString(arg)
				if !ok {
					text = arg.String()
				}
				words = append(words, text)
			}
			return nil, rejection(brief(strings.Join(words, " ")))
		}),
		"either": builtin("either", func(args starlark.Tuple) (starlark.Value, error) {
			if len(args) == 0 {
				return nil, errors.New("either needs at least one state")
			}
			return alternatives{append(starlark.Tuple{}, args...)}, nil
		}),
	}
}

// builtin returns a function that takes only positional arguments.
func builtin(name string, f func(starlark.Tuple) (starlark.Value, error)) *starlark.Builtin {
	return starlark.NewBuiltin(name, func(
		_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, named []starlark.Tuple,
	) (starlark.Value, error) {
		if len(named) > 0 {
			return nil, fmt.Errorf("%s takes no named arguments", name)
		}
		return f(args)
	})
}

// Load runs the top level of a file, which may be UTF-8 or UTF-16. Errors start with name and a line.
func Load(name string, source []byte) (*Program, error) {
	p := &Program{Name: name}
	text, err := p.decode(source)
	if err != nil {
		return nil, err
	}
	few, all := &marking{builtins: predeclared()}, &marking{builtins: predeclared()}
	globals, err := p.execute(text, few.builtins, few.stateFunctions)
	if err != nil {
		return nil, err
	}
	if err := p.bind(globals); err != nil {
		return nil, err
	}
	if !p.rejects {
		return nil, p.bugIn(p.step, "the model never calls fail, so it would accept every history")
	}
	if marked, _ := p.execute(text, all.builtins, all.everything); all.marks > few.marks {
		p.markedStep = marked["step"]
	}
	return p, nil
}

func (p *Program) decode(source []byte) (string, error) {
	if len(source) > maxSource {
		return "", bug(fmt.Sprintf("%s: the file is larger than the limit of %d MiB", p.Name, maxSource>>20))
	}
	decoded := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text.Decode(source)))
	for i, line := range strings.Split(decoded, "\n") {
		if strings.ContainsRune(line, 0) {
			return "", p.bugAt(i+1, "%v", text.ErrZeroByte)
		}
		if !utf8.ValidString(line) {
			return "", p.bugAt(i+1, "the line is not valid UTF-8: save the file as UTF-8")
		}
	}
	return decoded, nil
}

// execute runs the top level of a file after mark has rewritten it, and returns its frozen globals.
func (p *Program) execute(text string, builtins starlark.StringDict, mark func(*syntax.File)) (starlark.StringDict, error) {
	options := syntax.FileOptions{Set: true, While: true, TopLevelControl: true, GlobalReassign: true, Recursion: true}
	file, err := options.Parse(p.Name, text, 0)
	if err != nil {
		return nil, p.syntaxError(text, err)
	}
	p.survey(file)
	mark(file)
	compiled, err := starmeter.Compile(file, builtins)
	if err != nil {
		return nil, p.syntaxError(text, err)
	}
	thread := newThread()
	globals, err := starmeter.Init(thread, compiled, builtins)
	if err != nil {
		return nil, p.explain(err, thread, 1, "")
	}
	if err := starmeter.Freeze(globals); err != nil {
		return nil, p.bugAt(1, "%v", err)
	}
	return globals, nil
}

// survey records whether the file mentions fail() and the string "key".
func (p *Program) survey(file *syntax.File) {
	syntax.Walk(file, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			p.rejects = p.rejects || n.Name == "fail"
		case *syntax.Literal:
			p.MentionsKey = p.MentionsKey || n.Value == "key"
		}
		return true
	})
}

// bind finds the globals that lab calls, and checks their parameters.
func (p *Program) bind(globals starlark.StringDict) error {
	if p.init = globals["init"]; p.init == nil {
		return p.bugAt(1, "the file does not define init, the first state: write init = 0, for example")
	}
	if globals["step"] == nil {
		return p.bugAt(1, "the file does not define step(state, op, result)")
	}
	var init *starlark.Function
	for _, want := range []struct {
		name, form  string
		least, most int
		into        **starlark.Function
	}{
		{"step", "step(state, op, result)", 3, 3, &p.step},
		{"generate", "generate(rand)", 1, 1, &p.generate},
		{"key", "key(op)", 1, 1, &p.key},
		{"final", "final() or final(key)", 0, 1, &p.final},
		{"init", "init() or init(key)", 0, 1, &init},
	} {
		f, ok := globals[want.name].(*starlark.Function)
		switch {
		case !ok && (globals[want.name] == nil || want.name == "init"):
		case !ok:
			return p.bugAt(1, "%s must be a function: %s", want.name, want.form)
		case f.NumParams() < want.least || f.NumParams() > want.most:
			return p.bugIn(f, "the function must have the form %s", want.form)
		case want.least == 0 && f.NumParams() == 1 && p.key == nil:
			return p.bugIn(f, "%s(key) needs the function key(op)", want.name)
		default:
			*want.into = f
		}
	}
	return nil
}

// pythonOnly matches a line that is Python but not Starlark.
var pythonOnly = regexp.MustCompile(`^\s*(import|from|assert|raise|try|class|global)\b|\bis\b|\bf["']|\*\*\s*\d`)

func (p *Program) syntaxError(text string, err error) error {
	line, message := 1, err.Error()
	if list, ok := errors.AsType[resolve.ErrorList](err); ok {
		line, message = int(list[0].Pos.Line), list[0].Msg
	} else if e, ok := errors.AsType[syntax.Error](err); ok {
		line, message = int(e.Pos.Line), e.Msg
		if lines := strings.Split(text, "\n"); line >= 1 && line <= len(lines) &&
			pythonOnly.MatchString(lines[line-1]) {
			message += " (Starlark has no import, assert, raise, try, class, global, is, ** or f-strings)"
		}
	}
	return p.bugAt(line, "%s", message)
}

func newThread() *starlark.Thread {
	thread := &starlark.Thread{Print: func(*starlark.Thread, string) {}}
	thread.SetMaxExecutionSteps(maxCallSteps)
	starmeter.Reset(thread)
	return thread
}

// call calls a function of the Starlark file. Any error is reported as a bug in the model.
func (p *Program) call(f *starlark.Function, args ...starlark.Value) (starlark.Value, error) {
	thread := newThread()
	v, err := starmeter.Call(thread, f, args)
	if err == nil && starmeter.TooLarge(v) {
		err = fmt.Errorf("its result is invalid: %w, or is too large", errTooDeep)
	}
	if err != nil {
		return nil, p.explain(err, thread, int(f.Position().Line), ", in "+f.Name()+arguments(args))
	}
	return v, nil
}

func arguments(args starlark.Tuple) string {
	var texts []string
	for _, arg := range args {
		texts = append(texts, brief(arg.String()))
	}
	return "(" + strings.Join(texts, ", ") + ")"
}

// explain reports an interpreter error as a bug in the model, located at the error's innermost line or else at the
// given line.
func (p *Program) explain(err error, thread *starlark.Thread, line int, context string) error {
	message := brief(err.Error())
	if thread.ExecutionSteps() >= maxCallSteps {
		message = fmt.Sprintf("the code ran for more than the limit of %d steps", maxCallSteps)
	} else if strings.Contains(message, "frozen") {
		message += " (global values cannot change)"
	}
	return p.bugAt(lineOf(err, line), "%s%s", message, context)
}

func lineOf(err error, line int) int {
	if e, ok := errors.AsType[*starlark.EvalError](err); ok {
		for _, frame := range e.CallStack {
			if frame.Pos.Line > 0 {
				line = int(frame.Pos.Line)
			}
		}
	}
	return line
}

func (p *Program) bugAt(line int, format string, args ...any) error {
	return bug(fmt.Sprintf("%s:%d: %s", p.Name, line, fmt.Sprintf(format, args...)))
}

func (p *Program) bugIn(f *starlark.Function, format string, args ...any) error {
	return p.bugAt(int(f.Position().Line), format, args...)
}

// brief returns text on one line of limited length.
func brief(text string) string {
	const most = 200 // bytes
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "..."
	}
	return strings.Join(strings.Fields(text), " ")
}
