package linear

import (
	"fmt"
	"slices"
	"strings"
)

// Enqueue puts a value into the queue at Key. Its output is ignored.
type Enqueue struct{ Key, Value string }

// Dequeue takes a value from the queue at Key. Its output is the value as a string, or Empty.
type Dequeue struct{ Key string }

// Push puts a value onto the stack at Key. Its output is ignored.
type Push struct{ Key, Value string }

// Pop takes the value that was pushed last. Its output is the value as a string, or Empty.
type Pop struct{ Key string }

// Empty is the output of a Dequeue or a Pop that found no value.
type Empty struct{}

// stop terminates each value in the string that encodes the state of a queue or a stack. Values must not contain this
// byte.
const stop = "\x00"

// FIFOQueue returns the model of one first-in first-out queue per key.
//
// If the enqueued values are unique, it is checked by looking for bad patterns, in about O(n log n).
func FIFOQueue() Model[string] {
	return Model[string]{
		Name: "fifo-queue",
		Key:  queueKey,
		Step: func(s string, in, out any) (string, error) {
			switch in := in.(type) {
			case Enqueue:
				return s + in.Value + stop, nil
			case Dequeue:
				front, rest, some := strings.Cut(s, stop)
				return taken(s, front, rest, some, out, "next in the queue")
			}
			return s, unsupportedOp(in)
		},
		Say:   saySimple,
		Show:  showValues,
		Binds: queueBinds,
		Exact: []Exact{{"queue patterns", checkFIFO}},
	}
}

// taken returns the state after a dequeue or a pop from the state s. The flag some means that s is not empty; the
// parameters value and rest are then the next value and the state without that value.
func taken(s, value, rest string, some bool, out any, where string) (string, error) {
	switch want := out.(type) {
	case Empty:
		if some {
			return s, fmt.Errorf("%s is %s", value, where)
		}
		return s, nil
	case string:
		if !some {
			return s, errEmpty
		}
		if want != value {
			return s, fmt.Errorf("%s is %s", value, where)
		}
	}
	return rest, nil
}

var errEmpty = fmt.Errorf("the collection is empty")

// UnorderedQueue returns the model of a queue that may return its values in any order.
//
// If the enqueued values are unique, it is checked in O(n log n).
func UnorderedQueue() Model[string] {
	return Model[string]{
		Name: "unordered-queue",
		Key:  queueKey,
		Branch: func(s string, in, out any) ([]string, error) {
			values := strings.SplitAfter(s, stop)
			values = values[:len(values)-1]
			switch in := in.(type) {
			case Enqueue:
				at, _ := slices.BinarySearch(values, in.Value+stop)
				return []string{strings.Join(slices.Insert(values, at, in.Value+stop), "")}, nil
			case Dequeue:
				switch want := out.(type) {
				case Empty:
					if len(values) > 0 {
						return nil, fmt.Errorf("%s is in the queue", strings.TrimSuffix(values[0], stop))
					}
					return []string{s}, nil
				case string:
					at, ok := slices.BinarySearch(values, want+stop)
					if !ok {
						return nil, fmt.Errorf("%s is not in the queue", want)
					}
					return []string{strings.Join(slices.Delete(values, at, at+1), "")}, nil
				}
				if len(values) == 0 {
					return []string{s}, nil
				}
				var all []string
				for i := range values {
					all = append(all, strings.Join(values[:i], "")+strings.Join(values[i+1:], ""))
				}
				return all, nil
			}
			return nil, unsupportedOp(in)
		},
		Say:   saySimple,
		Show:  showValues,
		Binds: queueBinds,
		Exact: []Exact{{"bag", checkBag}},
	}
}

// Stack returns the model of one last-in first-out stack per key.
//
// If the pushed values are unique, the time to check it grows with the number of operations and the height of the stack.
func Stack() Model[string] {
	return Model[string]{
		Name: "stack",
		Key: func(in any) string {
			switch in := in.(type) {
			case Push:
				return in.Key
			case Pop:
				return in.Key
			}
			panic(unsupportedOp(in))
		},
		Step: func(s string, in, out any) (string, error) {
			switch in := in.(type) {
			case Push:
				return in.Value + stop + s, nil
			case Pop:
				top, rest, some := strings.Cut(s, stop)
				return taken(s, top, rest, some, out, "on top of the stack")
			}
			return s, unsupportedOp(in)
		},
		Say:   saySimple,
		Show:  showValues,
		Binds: queueBinds,
		Exact: []Exact{{"stack", checkStack}},
	}
}

func queueKey(in any) string {
	switch in := in.(type) {
	case Enqueue:
		return in.Key
	case Dequeue:
		return in.Key
	}
	panic(unsupportedOp(in))
}

func showValues(s string) string {
	return "[" + strings.ReplaceAll(strings.TrimSuffix(s, stop), stop, " ") + "]"
}

// queueBinds makes the insertion and the removal of a value depend on each other, because either one alone would be a
// different history. A removal with an unknown output may have taken any value.
func queueBinds(in, out any) (gives, needs []string) {
	switch in := in.(type) {
	case Enqueue:
		return []string{in.Value}, []string{stop + in.Value, stop}
	case Push:
		return []string{in.Value}, []string{stop + in.Value, stop}
	case Dequeue, Pop:
		switch v := out.(type) {
		case string:
			return []string{stop + v}, []string{v}
		case Empty:
			return nil, nil
		}
		return []string{stop}, nil
	}
	return nil, nil
}
