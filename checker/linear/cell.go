package linear

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/history"
)

// A CellDo is the kind of a CellStep.
type CellDo uint8

const (
	ReadList   CellDo = iota // its result is List
	ReadInt                  // its result is Int
	ReadBoth                 // its result is List and Int
	AppendList               // of Value
	WriteInt                 // of Value
	CompareInt               // compare-and-set from Old to Value; its result is OK
	AddInt                   // of Value; its result is Int, the new number
)

// A CellStep is one step of an atomic operation on a cell: see [CellIn] and [Cell].
type CellStep struct {
	Do         CellDo
	Value, Old int64

	// Guard aborts the whole program if CompareInt finds a different number, or if AddInt would make the number negative.
	Guard bool
}

func (step CellStep) readsList() bool { return step.Do == ReadList || step.Do == ReadBoth }

// A CellResult is the result of a step. The other fields are valid only if Known is set.
type CellResult struct {
	Known bool
	List  []int64 // the caller must not modify it
	Int   int64
	OK    bool
}

// A CellIn is an operation on the cell at Key: a program that runs atomically, such as a transaction's steps on one key. Its
// Out is a []CellResult with one result per step, or is empty if the operation took effect with unknown results.
type CellIn struct {
	Key   string
	Steps []CellStep
}

// A CellState is the content of a cell.
type CellState struct {
	List string // the values in order, with a space after each
	Int  int64
}

// Cell returns the model of one cell per key. A cell has an append-only list, initially empty, and an integer, initially 0.
// Each value may be appended at most once in a history. In is a CellIn.
//
// The order of a list is inferred from reads, as in Elle (Kingsbury and Alvaro, VLDB 2020). Every read must be a prefix of
// the longest read, so the longest read orders all observed values, and the state of a list is just its length. Unobserved
// values come afterwards, in any order. The remaining search covers only the length and the integer.
func Cell() Model[CellState] {
	return Model[CellState]{
		Name:  "a list and an integer",
		Key:   func(in any) string { return in.(CellIn).Key },
		Step:  cellStep,
		Say:   cellSay,
		Show:  func(s CellState) string { return fmt.Sprintf("[%s] and %d", strings.TrimSpace(s.List), s.Int) },
		Binds: cellBinds,
		Exact: []Exact{{"list order", checkCell}},
	}
}

// isText reports whether text is the form of list in a [CellState].
func isText(list []int64, text string) bool {
	var buffer [24]byte
	for _, v := range list {
		word := append(strconv.AppendInt(buffer[:0], v, 10), ' ')
		if len(text) < len(word) || text[:len(word)] != string(word) {
			return false
		}
		text = text[len(word):]
	}
	return text == ""
}

func cellStep(s CellState, in, out any) (CellState, error) {
	results, _ := out.([]CellResult)
	for i, step := range in.(CellIn).Steps {
		var r CellResult
		if i < len(results) {
			r = results[i]
		}
		if step.readsList() {
			if r.Known && !isText(r.List, s.List) {
				return s, wrongList{r.List, s.List}
			}
		}
		if step.Do == AppendList {
			s.List += strconv.FormatInt(step.Value, 10) + " "
		}
		n, err := intStep(s.Int, step, r)
		if err != nil {
			return s, err
		}
		s.Int = n
	}
	return s, nil
}

// wrongList is the error for an impossible read of the list. It reports only the first difference, since both lists may be
// long.
type wrongList struct {
	read []int64
	is   string
}

func (w wrongList) Error() string {
	is := strings.Fields(w.is)
	for i, v := range w.read {
		switch {
		case i >= len(is):
			return fmt.Sprintf("%d is not in the list", v)
		case is[i] != strconv.FormatInt(v, 10):
			return fmt.Sprintf("element %d of the list is %s, not %d", i+1, is[i], v)
		}
	}
	return fmt.Sprintf("the list also has %s", is[len(w.read)])
}

// brief formats a list, and omits the beginning of a long one. Lists only grow, so differences are at the end.
func brief(list []int64) string {
	const most, last = 8, 3
	if len(list) <= most {
		return fmt.Sprint(list)
	}
	return fmt.Sprintf("[%d values … %s]", len(list), strings.Trim(fmt.Sprint(list[len(list)-last:]), "[]"))
}

// wrongInt is the error for an impossible step on the integer.
type wrongInt struct{ holds int64 }

func (w wrongInt) Error() string { return fmt.Sprintf("the integer is %d", w.holds) }

// intStep applies a step to the integer.
func intStep(n int64, step CellStep, r CellResult) (int64, error) {
	switch step.Do {
	case ReadInt, ReadBoth:
		if r.Known && r.Int != n {
			return n, wrongInt{n}
		}
	case WriteInt:
		return step.Value, nil
	case CompareInt:
		same := n == step.Old
		if (r.Known && r.OK != same) || (step.Guard && !same) {
			return n, wrongInt{n}
		}
		if same {
			return step.Value, nil
		}
	case AddInt:
		sum := n + step.Value
		if (r.Known && r.Int != sum) || (step.Guard && sum < 0) {
			return n, wrongInt{n}
		}
		return sum, nil
	}
	return n, nil
}

func cellSay(in, out any) string {
	results, _ := out.([]CellResult)
	var words []string
	for i, step := range in.(CellIn).Steps {
		var r CellResult
		if i < len(results) {
			r = results[i]
		}
		words = append(words, step.say(r))
	}
	return strings.Join(words, ", ")
}

func (step CellStep) say(r CellResult) string {
	word := [...]string{"read the list", "read the integer", "read", "append %d", "write %d", "compare-and-set", "add %d"}[step.Do]
	switch step.Do {
	case AppendList, WriteInt, AddInt:
		word = fmt.Sprintf(word, step.Value)
	case CompareInt:
		word = fmt.Sprintf("%s %d to %d", word, step.Old, step.Value)
	}
	if !r.Known {
		return word
	}
	switch step.Do {
	case ReadList:
		return word + " " + brief(r.List)
	case ReadBoth:
		return fmt.Sprintf("%s %s and %d", word, brief(r.List), r.Int)
	case ReadInt, AddInt:
		return fmt.Sprintf("%s = %d", word, r.Int)
	case CompareInt:
		return fmt.Sprintf("%s = %t", word, r.OK)
	}
	return word
}

func cellBinds(in, out any) (gives, needs []string) {
	const integer = "the integer"
	results, _ := out.([]CellResult)
	for i, step := range in.(CellIn).Steps {
		known := i < len(results) && results[i].Known
		switch step.Do {
		case AppendList:
			gives = append(gives, strconv.FormatInt(step.Value, 10))
		case WriteInt:
			gives = append(gives, integer)
		case CompareInt, AddInt:
			gives = append(gives, integer)
			known = known || step.Guard
		}
		if !known {
			continue
		}
		if step.readsList() {
			for _, v := range results[i].List {
				needs = append(needs, strconv.FormatInt(v, 10))
			}
		}
		if step.Do != ReadList && step.Do != AppendList && step.Do != WriteInt {
			needs = append(needs, integer)
		}
	}
	return gives, needs
}

// A shortCell is a cell whose list is represented by its length.
type shortCell struct {
	length int // the longest read's length plus 1 stands for any greater length
	n      int64
}

// A shortStep is a [CellStep] in which lists are represented by their lengths.
type shortStep struct {
	CellStep
	result CellResult // without List
	at     int        // AppendList: the value's index in the order, or the order's length if it was never read
	length int        // for a read: the length of the list; -1 if unknown
}

// checkCell infers the order of the list from the reads, and then searches over only the list's length and the integer.
// It returns false, without a verdict, if a value is appended twice.
func checkCell(ops []Op, b Budget) (Finding, bool) {
	var longest []int64
	longestBy := -1
	by := map[int64]int{} // the operation that appended each value
	n := 0                // steps
	for i := range ops {
		n += len(ops[i].In.(CellIn).Steps)
		results, _ := ops[i].Out.([]CellResult)
		for j, step := range ops[i].In.(CellIn).Steps {
			if step.Do == AppendList {
				if _, again := by[step.Value]; again {
					return Finding{}, false
				}
				by[step.Value] = i
			}
			if step.readsList() && j < len(results) && results[j].Known && len(results[j].List) > len(longest) {
				longest, longestBy = results[j].List, i
			}
		}
	}
	place := make(map[int64]int, len(longest))
	for p, v := range longest {
		o := &ops[max(longestBy, 0)]
		a, ok := by[v]
		switch {
		case !ok:
			return Finding{Verdict: history.Fail, Ops: []int{longestBy}, Reason: fmt.Sprintf("%s (%s) has %d, which no client appended",
				cellSay(o.In, o.Out), who(o), v), anomaly: phantom}, true
		case place[v] > 0:
			return Finding{Verdict: history.Fail, Ops: []int{longestBy}, Reason: fmt.Sprintf("%s (%s) has %d twice, but it was appended once (%s)",
				cellSay(o.In, o.Out), who(o), v, who(&ops[a])), anomaly: duplicate}, true
		}
		place[v] = p + 1
	}

	short := make([]Op, len(ops))
	all := make([]shortStep, 0, n)
	programs := make([][]shortStep, len(ops))
	for i := range ops {
		results, _ := ops[i].Out.([]CellResult)
		in := ops[i].In.(CellIn)
		from := len(all)
		for j, step := range in.Steps {
			s := shortStep{CellStep: step, length: -1}
			known := j < len(results) && results[j].Known && ops[i].Outcome == history.OK
			if known {
				s.result = results[j]
				s.result.List = nil
			}
			switch {
			case step.Do == AppendList:
				s.at = len(longest)
				if p := place[step.Value]; p > 0 {
					s.at = p - 1
				}
			case known && step.readsList():
				s.length = len(results[j].List)
				if !slices.Equal(results[j].List, longest[:s.length]) {
					return disorder(ops, i, longestBy, results[j].List, longest), true
				}
			}
			all = append(all, s)
		}
		short[i] = ops[i]
		programs[i] = all[from:]
		short[i].In = &programs[i]
	}
	if f, all := listOrder(ops, short, longest); all || f.Verdict == history.Fail {
		return f, true
	}
	m := Model[shortCell]{distinct: true, Binds: shortCellBinds, Step: func(s shortCell, in, _ any) (shortCell, error) {
		return shortCellStep(s, *in.(*[]shortStep), len(longest))
	}}
	return m.search(short, b).Finding, true
}

// listOrder checks the order of the list against real time: a read of n elements must lie between append n and append
// n+1. The second result reports whether this decides the history, which is so if each operation only reads the list or
// appends once.
func listOrder(ops, short []Op, longest []int64) (f Finding, all bool) {
	var o order
	all = true
	for i := range short {
		const mixed = -2
		group, appends := -1, false
		for _, s := range *short[i].In.(*[]shortStep) {
			switch {
			case s.Do == AppendList && group < 0:
				group, appends = 2*s.at+1, true
			case s.length >= 0 && (group < 0 || group == 2*s.length):
				group = 2 * s.length
			case s.Do == AppendList, s.length >= 0:
				group, all = mixed, false
			}
			all = all && (s.Do == ReadList || s.Do == AppendList)
			if group == mixed {
				break
			}
		}
		if group >= 0 && !(appends && group == 2*len(longest)+1 && ops[i].Outcome == history.Unknown) {
			o.put(i, group)
		}
	}
	say := func(i int) string { return cellSay(ops[i].In, ops[i].Out) + " (" + who(&ops[i]) + ")" }
	return o.judge(ops, func(early, late int) string {
		if steps := *short[early].In.(*[]shortStep); steps[0].length >= 0 {
			var lacks int64
			if n := steps[0].length; n < len(longest) {
				lacks = longest[n]
			}
			if i := slices.IndexFunc(ops[late].In.(CellIn).Steps, func(s CellStep) bool { return s.Do == AppendList }); i >= 0 {
				lacks = ops[late].In.(CellIn).Steps[i].Value
			}
			return fmt.Sprintf("%s is not linearizable: it lacks %[3]d, although %[2]s had completed before it started", say(early), say(late), lacks)
		}
		return say(late) + " completed before " + say(early) + " started, but the reads show the opposite order"
	}), all
}

// errNot is the error for a rejected step in a search whose failures need no explanation.
var errNot = errors.New("not possible")

func shortCellStep(s shortCell, steps []shortStep, longest int) (shortCell, error) {
	for k := range steps {
		step := &steps[k]
		switch {
		case step.Do == AppendList && step.at == longest:
			s.length = longest + 1
		case step.Do == AppendList && step.at == s.length:
			s.length++
		case step.Do == AppendList, step.length >= 0 && step.length != s.length:
			return s, errNot
		}
		n, err := intStep(s.n, step.CellStep, step.result)
		if err != nil {
			return s, errNot
		}
		s.n = n
	}
	return s, nil
}

var shortCellGives = []string{""}

// shortCellBinds tells the search which operations are read-only.
func shortCellBinds(in, out any) (gives, needs []string) {
	for _, s := range *in.(*[]shortStep) {
		if s.Do > ReadBoth {
			return shortCellGives, shortCellGives
		}
	}
	return nil, shortCellGives
}

// disorder returns the failure for two reads of which neither is a prefix of the other.
func disorder(ops []Op, one, other int, a, b []int64) Finding {
	p := 0
	for p < len(a) && p < len(b) && a[p] == b[p] {
		p++
	}
	f := bad([]int{one, other},
		"two reads disagree about order: element %d of the list is %d in one (%s) and %d in the other (%s)",
		p+1, a[p], who(&ops[one]), b[p], who(&ops[other]))
	f.keys = []string{fmt.Sprint(a[p]), fmt.Sprint(b[p])}
	return f
}
