package linear

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// Append adds a value at the end of the log at Key. Its output is the value's offset, an int64 from 0. Other outputs are
// ignored.
type Append struct{ Key, Value string }

// Entries reads the whole log at Key. Its output is a []string.
type Entries struct{ Key string }

// AppendLog returns the model of one append-only log per key, initially empty.
//
// If the appended values are unique, the check takes about as long as reading the history.
func AppendLog() Model[string] {
	return Model[string]{
		Name: "append-log",
		Key: func(in any) string {
			switch in := in.(type) {
			case Append:
				return in.Key
			case Entries:
				return in.Key
			}
			panic(unsupportedOp(in))
		},
		Step: func(s string, in, out any) (string, error) {
			switch in := in.(type) {
			case Append:
				if offset, ok := out.(int64); ok && offset != int64(strings.Count(s, stop)) {
					return s, fmt.Errorf("the log has length %d", strings.Count(s, stop))
				}
				return s + in.Value + stop, nil
			case Entries:
				if got, ok := out.([]string); ok && logText(got) != s {
					return s, fmt.Errorf("the log is %s", showValues(s))
				}
				return s, nil
			}
			return s, unsupportedOp(in)
		},
		Say:  saySimple,
		Show: showValues,
		Binds: func(in, out any) (gives, needs []string) {
			switch in := in.(type) {
			case Append:
				gives = []string{in.Value}
				if _, ok := out.(int64); ok {
					needs = []string{Everything}
				}
			case Entries:
				needs, _ = out.([]string)
			}
			return gives, needs
		},
		Exact: []Exact{{"log order", checkLog}},
	}
}

func logText(values []string) string {
	var b strings.Builder
	for _, v := range values {
		b.WriteString(v)
		b.WriteString(stop)
	}
	return b.String()
}

// checkLog checks a log of unique values. Every read must be a prefix of the longest read, which therefore orders all
// observed values (as in Elle: Kingsbury and Alvaro, VLDB 2020). Unobserved values come afterwards. Between two reads of
// different lengths lie exactly the appends of the additional values. This order is unique up to swaps that change no output,
// so the history is linearizable if and only if real time agrees with it. An unknown append has no end if its value was read,
// and is dropped otherwise.
//
// checkLog declines if a value is appended twice, or if a value that was never read has a known offset.
func checkLog(ops []Op, _ Budget) (Finding, bool) {
	appends := map[string]int{}
	longest := -1
	list := func(i int) []string { got, _ := ops[i].known().([]string); return got }
	for i := range ops {
		switch in := ops[i].In.(type) {
		case Append:
			if _, again := appends[in.Value]; again {
				return Finding{}, false
			}
			appends[in.Value] = i
		case Entries:
			if got, ok := ops[i].known().([]string); ok && (longest < 0 || len(got) > len(list(longest))) {
				longest = i
			}
		default:
			return Finding{}, false
		}
	}
	var all []string
	if longest >= 0 {
		all = list(longest)
	}
	say := func(i int) string { return saySimple(ops[i].In, ops[i].Out) + " (" + who(&ops[i]) + ")" }
	offset := make(map[string]int, len(all))
	for p, v := range all {
		if _, ok := appends[v]; !ok {
			return bad([]int{longest}, "%s has %s, which no client appended", say(longest), v), true
		}
		if _, twice := offset[v]; twice {
			return bad([]int{longest}, "%s has %s twice, which was appended once", say(longest), v), true
		}
		offset[v] = p
	}
	var o order
	for i := range ops {
		switch in := ops[i].In.(type) {
		case Append:
			p, seen := offset[in.Value]
			at, told := ops[i].known().(int64)
			switch {
			case seen && told && at != int64(p):
				return bad([]int{i, longest}, "%s returned one offset, but %s has the value at another",
					say(i), say(longest)), true
			case seen:
				o.put(i, 2*p+1)
			case told:
				return Finding{}, false
			case ops[i].Outcome != history.Unknown:
				o.put(i, 2*len(all)+1)
			}
		case Entries:
			got, ok := ops[i].known().([]string)
			if !ok {
				continue
			}
			if !slices.Equal(got, all[:len(got)]) {
				return bad([]int{i, longest}, "two reads disagree about order: neither of %s and %s is a prefix of the other", say(i), say(longest)), true
			}
			o.put(i, 2*len(got))
		}
	}
	return o.judge(ops, func(early, late int) string {
		return say(late) + " completed before " + say(early) + " started, but the reads show the opposite order"
	}), true
}
