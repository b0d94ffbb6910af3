package starmeter

import (
	"fmt"
	"slices"
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// Work is counted in bytes. An element of a collection counts as elementSize bytes.
const (
	elementSize     = 16
	maxCallElements = 8_000_000
	maxCallWork     = maxCallElements * elementSize
	tooMuch         = maxCallWork + 1
	maxNesting      = 10_000
)

// callSteps is the number of steps that the interpreter counts when a call returns.
const callSteps = 10

// ErrTooMuchWork ends a thread that exceeds the limit.
var ErrTooMuchWork = fmt.Errorf("built-ins and operators handled more than the limit of %d elements", maxCallElements)

// A meter counts the work of the built-ins and operators of one thread, before that work is done.
type meter struct{ work int }

const meterKey = "meter"

func meterOf(thread *starlark.Thread) *meter { return thread.Local(meterKey).(*meter) }

func (m *meter) charge(work int) error {
	m.work += work
	if m.work > maxCallWork {
		return ErrTooMuchWork
	}
	return nil
}

// meterFunctions returns the functions that [instrument] inserts.
func meterFunctions() starlark.StringDict {
	all := starlark.StringDict{}
	define := func(name string, f func(*meter, starlark.Tuple) (starlark.Value, error)) {
		all[name] = starlark.NewBuiltin(name, func(
			thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, _ []starlark.Tuple,
		) (_ starlark.Value, err error) {
			defer recoverAs(&err, name)
			v, err := f(meterOf(thread), args)
			if err == nil {
				thread.Steps -= callSteps // the program does not pay for an inserted call
			}
			return v, err
		})
	}
	define(meterCall, func(_ *meter, args starlark.Tuple) (starlark.Value, error) { return metered(args[0]), nil })
	define(meterValue, func(m *meter, args starlark.Tuple) (starlark.Value, error) {
		return args[0], m.charge(deepSize(args[0]))
	})
	define(meterCopy, func(m *meter, args starlark.Tuple) (starlark.Value, error) {
		return args[0], m.charge(ownSize(args[0]))
	})
	for _, op := range operators {
		define(meterOperator(op), func(m *meter, args starlark.Tuple) (starlark.Value, error) {
			if err := m.charge(operatorWork(op, args[0], args[1])); err != nil {
				return nil, err
			}
			if isComparison(op) {
				result, err := starlark.Compare(op, args[0], args[1])
				return starlark.Bool(result), err
			}
			return starlark.Binary(op, args[0], args[1])
		})
	}
	// In x += y, the interpreter applies the operator, because it may change x in place. These functions return y.
	for op := syntax.PLUS_EQ; op <= syntax.GTGT_EQ; op++ {
		define(meterOperator(op), func(m *meter, args starlark.Tuple) (starlark.Value, error) {
			switch x := args[0].Type(); {
			case x == "list" && op == syntax.PLUS_EQ:
				return args[1], m.charge(ownSize(args[1]))
			case x == "dict" && op == syntax.PIPE_EQ:
				return args[1], m.charge(deepSize(args[1]))
			}
			return args[1], m.charge(operatorWork(op-syntax.PLUS_EQ+syntax.PLUS, args[0], args[1]))
		})
	}
	return all
}

func isComparison(op syntax.Token) bool { return syntax.LT <= op && op <= syntax.NEQ }

// operatorWork estimates the work of x op y.
func operatorWork(op syntax.Token, x, y starlark.Value) int {
	a, xIsInt := x.(starlark.Int)
	b, yIsInt := y.(starlark.Int)
	switch {
	case xIsInt && yIsInt:
		return ownSize(x) + ownSize(y) + product(ownSize(x)/8, ownSize(y)/8)
	case op == syntax.STAR && xIsInt:
		return product(repeats(a), ownSize(y))
	case op == syntax.STAR && yIsInt:
		return product(repeats(b), ownSize(x))
	case op == syntax.PLUS:
		return ownSize(x) + ownSize(y)
	case op == syntax.PERCENT:
		format, _ := starlark.AsString(x)
		return len(format) + product(1+strings.Count(format, "%("), deepSize(y))
	case op == syntax.IN || op == syntax.NOT_IN:
		if isHashed(y) || y.Type() == "range" {
			return deepSize(x)
		}
		return product(ownSize(y), 1+deepSize(x)/(4*elementSize))
	case (op == syntax.EQL || op == syntax.NEQ) && starlark.Len(x) != starlark.Len(y):
		return 0
	}
	return deepSize(x) + deepSize(y)
}

// repeats returns how often the operator * repeats a sequence.
func repeats(n starlark.Int) int {
	if small, ok := n.Int64(); ok {
		return int(min(max(small, 0), tooMuch))
	}
	return tooMuch
}

// metered returns a built-in with its work counted, and any other value as it is.
func metered(f starlark.Value) starlark.Value {
	b, ok := f.(*starlark.Builtin)
	if !ok {
		return f
	}
	switch b.Name() {
	case "len", "type", "bool", "range", "append", "hasattr", "getattr", "choice":
		return f // these take constant time
	}
	return starlark.NewBuiltin(b.Name(), func(
		thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, named []starlark.Tuple,
	) (_ starlark.Value, err error) {
		defer recoverAs(&err, b.Name())
		if err := meterOf(thread).charge(builtinWork(b, args, named)); err != nil {
			return nil, err
		}
		for _, pair := range named {
			if pair[0] == starlark.String("key") && b.Receiver() == nil && b.Name() != "dict" {
				pair[1] = meteredKey(pair[1])
			}
		}
		return b.CallInternal(thread, args, named)
	})
}

// meteredKey returns the key function of sorted, min or max, with the comparison of its results counted.
func meteredKey(key starlark.Value) starlark.Value {
	if _, ok := key.(starlark.Callable); !ok {
		return key
	}
	return starlark.NewBuiltin("key", func(
		thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, _ []starlark.Tuple,
	) (starlark.Value, error) {
		v, err := starlark.Call(thread, metered(key), args, nil)
		if err != nil {
			return nil, err
		}
		return v, meterOf(thread).charge(deepSize(v))
	})
}

// builtinWork estimates the work of a call of a built-in function or method.
func builtinWork(b *starlark.Builtin, args starlark.Tuple, named []starlark.Tuple) int {
	name, receiver := b.Name(), b.Receiver()
	if (name == "get" || name == "setdefault") && len(args) > 0 {
		return deepSize(args[0])
	}
	size := deepSize(args)
	for _, pair := range named {
		size = min(size+deepSize(pair[1]), tooMuch)
	}
	if text, ok := receiver.(starlark.String); ok {
		return size + len(text) + stringMethodWork(name, string(text), args, size)
	}
	switch name {
	case "add", "discard", "update", "extend", "popitem", "clear":
		return size
	case "pop", "insert", "remove":
		if isHashed(receiver) || len(args) == 0 {
			return size
		}
		if name != "remove" {
			return size + ownSize(receiver)/elementSize // the elements move in one copy
		}
	case "items", "keys", "values":
		return ownSize(receiver)
	case "int":
		return size + product(size/16, size/16)
	case "json.decode":
		return product(size, elementSize/2)
	case "json.indent", "json.encode_indent":
		return product(size, size/elementSize) // each line repeats the indentation
	}
	return size + deepSize(receiver)
}

// stringMethodWork estimates the size of a result that can be larger than the text and the arguments together.
func stringMethodWork(name, text string, args starlark.Tuple, argsSize int) int {
	switch {
	case name == "join" && len(args) == 1:
		return product(len(text), ownSize(args[0])/elementSize)
	case name == "replace" && len(args) >= 2:
		old, _ := starlark.AsString(args[0])
		return product(strings.Count(text, old), ownSize(args[1]))
	case name == "format":
		return product(strings.Count(text, "{"), argsSize)
	case name == "split" || name == "rsplit" || name == "splitlines":
		return product(len(text), elementSize)
	}
	return 0
}

func isHashed(v starlark.Value) bool {
	switch v.(type) {
	case *starlark.Dict, *starlark.Set:
		return true
	}
	return false
}

// product returns a*b, or tooMuch if that is less.
func product(a, b int) int { return int(min(int64(min(a, tooMuch))*int64(min(b, tooMuch)), tooMuch)) }

// ownSize returns the size of a value without the values that it contains, or tooMuch if that is less.
func ownSize(v starlark.Value) int {
	switch v := v.(type) {
	case starlark.String, starlark.Bytes:
		return starlark.Len(v)
	case starlark.Int:
		if _, small := v.Int64(); !small {
			return v.BigInt().BitLen() / 8
		}
	case starlark.Sequence:
		if v.Len() < 0 { // the length of a range can overflow
			return tooMuch
		}
		return product(v.Len(), elementSize)
	case starlark.Iterable:
		size := 0
		for range starlark.Elements(v) {
			size += elementSize
			if size > maxCallWork {
				break
			}
		}
		return size
	}
	return 0
}

// freezable reports whether Freeze can visit all that a value refers to within the limit. Freeze visits a list or a
// dict once, but a tuple or a function each time that it occurs. *left is the number of visits that remain.
func freezable(v starlark.Value, seen map[starlark.Value]bool, left *int, depth int) bool {
	*left--
	if *left < 0 || depth > maxNesting {
		return false
	}
	var parts []starlark.Value
	switch v := v.(type) {
	case starlark.Tuple:
		parts = v
	case tupleWrapper:
		parts = v.Unwrap()
	case *starlark.Builtin:
		parts = append(parts, v.Receiver())
	case *starlark.Function:
		for i := range v.NumParams() {
			parts = append(parts, v.ParamDefault(i))
		}
		for i := range v.NumFreeVars() {
			_, value := v.FreeVar(i)
			parts = append(parts, value)
		}
	case *starlark.Dict:
		if !seen[v] {
			parts = slices.Concat(v.Items()...)
		}
		seen[v] = true
	case *starlark.List, *starlark.Set:
		if !seen[v] {
			parts = slices.Collect(starlark.Elements(v.(starlark.Iterable)))
		}
		seen[v] = true
	}
	return !slices.ContainsFunc(parts, func(part starlark.Value) bool { return !freezable(part, seen, left, depth+1) })
}

// deepSize returns the size of a value, or tooMuch if that is less. A value that occurs twice counts twice.
func deepSize(v starlark.Value) int { return min(addSize(0, v, 0), tooMuch) }

func addSize(size int, v starlark.Value, depth int) int {
	own := ownSize(v)
	size += own
	if size > maxCallWork || depth > maxNesting {
		return tooMuch
	}
	var items starlark.Indexable
	switch v := v.(type) {
	case starlark.Int:
		return size + product(own/64, own/64) // conversion to text is not linear
	case *starlark.List:
		items = v
	case starlark.Tuple:
		items = v
	case tupleWrapper:
		items = v.Unwrap()
	case *starlark.Dict:
		for key, value := range v.Entries() {
			size = addSize(addSize(size, key, depth+1), value, depth+1)
			if size > maxCallWork {
				break
			}
		}
	case *starlark.Set:
		for item := range v.Elements() {
			size = addSize(size, item, depth+1)
			if size > maxCallWork {
				break
			}
		}
	}
	for i := 0; items != nil && i < items.Len() && size <= maxCallWork; i++ {
		size = addSize(size, items.Index(i), depth+1)
	}
	return size
}
