package checker

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// This file checks the key-value stores of Porcupine's examples and of MIT 6.5840. Their values are strings, a missing key
// reads as "", append extends a value, and a put may require a version.

// A textUpdate is an append, or a conditional put that succeeds only if the version field equals the number of writes
// to the key so far. An append outputs nil or the previous value. A put outputs whether it succeeded.
type textUpdate struct {
	key, value         string
	appends, versioned bool
	version            int64
}

// A versionedRead is the output of a read that also returned a version.
type versionedRead struct {
	value   string
	version int64
}

// updateText translates an append or a conditional put into the model's input and output.
func (o *objects) updateText(c call, u textUpdate) (in, out any, err error) {
	o.registers.texts = true
	u.key, u.value = c.key, shown(c.asked)
	switch {
	case c.asked.Kind != history.Text && u.appends && c.Outcome != history.Failed:
		return nil, nil, c.wrong("a string to append, not %s; --model append-log appends to lists", c.asked)
	case c.f == "get-and-append":
		return u, shown(c.answered), nil
	case u.appends:
		return u, nil, acknowledged(c)
	case !o.succeeded(c, "the key had another version"):
		return u, false, nil
	}
	return u, true, acknowledged(c)
}

// rawText converts a value that [shown] formatted back to the string that the value stands for. Nil becomes the empty
// string. Other non-string values get a prefix, so that they differ from strings.
func rawText(value string) string {
	if text, err := strconv.Unquote(value); err == nil && value[0] == '"' {
		return text
	}
	if value == nilValue {
		return ""
	}
	if shown(history.Word(value)) != value {
		return notText + value
	}
	return value
}

const notText = "\x00\xff"

// A textState represents a key's value as a prefix, of the stored length, of a value that a client observed. All values
// that are not such a prefix share one state, because no operation can tell them apart. That keeps concurrent appends
// from multiplying the states of the search.
type textState struct {
	observed int // index into textKey.observed, or unobservable
	length   int
	version  int64 // number of writes; stays 0 unless the key has versioned puts
}

const unobservable = -1

// A textKey holds the facts about one key's operations that the model of that key needs.
type textKey struct {
	first     string
	observed  []string        // values that were read or compared with, sorted
	written   map[string]bool // values that were put or appended
	lengths   []int           // of the written values
	versioned bool
}

// checkTexts judges a history of registers that includes appends or conditional puts. The map firsts has the initial
// value of each key.
func (o *objects) checkTexts(firsts map[string]string) linear.Report {
	if o.q.Initial == nil {
		o.notes.assume(`a missing key reads as "", and an append to it creates it`)
	}
	keys := map[string]*textKey{}
	for key, first := range firsts {
		keys[key] = &textKey{first: rawText(first), observed: []string{""}, written: map[string]bool{}}
	}
	for i := range o.ops {
		op := &o.ops[i]
		k := keys[keyOf(op.In)]
		if value, read := op.Out.(string); read {
			op.Out = rawText(value)
			k.observed = append(k.observed, op.Out.(string))
		}
		switch in := op.In.(type) {
		case linear.Write:
			in.Value = rawText(in.Value)
			op.In, k.written[in.Value] = in, true
		case linear.Delete:
			op.In, k.written[k.first] = linear.Write{Key: in.Key, Value: k.first}, true
		case linear.CAS:
			in.Old, in.New = rawText(in.Old), rawText(in.New)
			op.In, k.written[in.New], k.observed = in, true, append(k.observed, in.Old)
		case textUpdate:
			in.value = rawText(in.value)
			op.In, k.written[in.value], k.versioned = in, true, k.versioned || in.versioned
		}
	}
	for i := range o.ops {
		op := &o.ops[i]
		value, read := op.Out.(string)
		version, has := o.registers.versions[op.Index]
		shows := version != 0 || has && o.registers.numbered && value != ""
		if read && shows && keys[keyOf(op.In)].versioned {
			op.Out = versionedRead{value, version}
		}
	}
	for _, k := range keys {
		slices.Sort(k.observed)
		k.observed = slices.Compact(k.observed)
		lengths := map[int]bool{}
		for value := range k.written {
			lengths[len(value)] = true
		}
		k.lengths = slices.Sorted(maps.Keys(lengths))
	}
	model := func(key string) linear.Model[textState] {
		m := linear.Model[textState]{Name: "key-value", Key: keyOf, Say: sayText}
		if k := keys[key]; k != nil {
			m.Init, m.Step, m.Show, m.Binds = k.state(k.first, 0), k.step, k.show, k.binds
		}
		return m
	}
	o.blind = observesNothing(model, o.ops)
	return linear.CheckEach(model, o.ops, o.q.budget())
}

func (k *textKey) state(value string, version int64) textState {
	i, _ := slices.BinarySearch(k.observed, value)
	if i == len(k.observed) || !strings.HasPrefix(k.observed[i], value) {
		return textState{observed: unobservable, version: version}
	}
	return textState{i, len(value), version}
}

func (k *textKey) holds(s textState, value string) bool {
	return s.observed != unobservable && k.observed[s.observed][:s.length] == value
}

func (k *textKey) step(s textState, in, out any) (textState, error) {
	version := s.version
	if k.versioned {
		version++
	}
	next, consistent := s, true
	switch out := out.(type) {
	case string:
		consistent = k.holds(s, out)
	case versionedRead:
		consistent = k.holds(s, out.value) && s.version == out.version
	}
	conditional := func(applies bool, value string) {
		if consistent = out == nil || out == applies; applies {
			next = k.state(value, version)
		}
	}
	switch in := in.(type) {
	case linear.Write:
		next = k.state(in.Value, version)
	case linear.CAS:
		conditional(k.holds(s, in.Old), in.New)
	case textUpdate:
		switch {
		case in.versioned:
			conditional(s.version == in.version, in.value)
		case s.observed == unobservable:
			next.version = version
		case strings.HasPrefix(k.observed[s.observed][s.length:], in.value):
			next.length, next.version = s.length+len(in.value), version
		default:
			next = k.state(k.observed[s.observed][:s.length]+in.value, version)
		}
	}
	if !consistent {
		return s, textMismatch{k, s}
	}
	return next, nil
}

// A textMismatch explains why the model rejected an operation. Its message is formatted only when it is printed.
type textMismatch struct {
	key   *textKey
	state textState
}

func (m textMismatch) Error() string { return "the key holds " + m.key.show(m.state) }

func (k *textKey) show(s textState) string {
	text := "a value that no read returned"
	if s.observed != unobservable {
		text = quoteText(k.observed[s.observed][:s.length])
	}
	if k.versioned {
		text += fmt.Sprintf(" at version %d", s.version)
	}
	return text
}

// binds implements linear.Model.Binds. A read depends on every write whose value can be a part of the string that was
// read.
func (k *textKey) binds(in, out any) (gives, needs []string) {
	const prefix = "=" // so that no value is linear.Everything
	if value, read := out.(string); read {
		reached := make([]bool, len(value)+1)
		reached[0] = true
		if strings.HasPrefix(value, k.first) {
			reached[len(k.first)] = true
		}
		for at := range reached {
			for i := 0; reached[at] && i < len(k.lengths) && at+k.lengths[i] <= len(value); i++ {
				if part := value[at : at+k.lengths[i]]; k.written[part] {
					reached[at+len(part)], needs = true, append(needs, prefix+part)
				}
			}
		}
	}
	_, compares := in.(linear.CAS)
	if compares || k.versioned {
		needs = []string{linear.Everything}
	}
	switch in := in.(type) {
	case linear.Write:
		gives = []string{prefix + in.Value}
	case linear.CAS:
		gives = []string{prefix + in.New}
	case textUpdate:
		gives = []string{prefix + in.value}
	}
	if out == false {
		gives = nil
	}
	return gives, needs
}

// quoteText formats a value. If the value is long, only its end is kept, because appends change the end.
func quoteText(text string) string {
	const most = 120
	if other, is := strings.CutPrefix(text, notText); is {
		return abridged(other, most)
	}
	if len(text) > most {
		return "..." + strconv.Quote(strings.ToValidUTF8(text[len(text)-most:], ""))
	}
	return strconv.Quote(text)
}

func sayText(in, out any) string {
	words := "get"
	switch in := in.(type) {
	case linear.Write:
		words = "put " + quoteText(in.Value)
	case linear.CAS:
		words = "compare-and-set " + quoteText(in.Old) + " to " + quoteText(in.New)
	case textUpdate:
		if words = "append " + quoteText(in.value); in.versioned {
			words = fmt.Sprintf("put %s at version %d", quoteText(in.value), in.version)
		}
	}
	switch out := out.(type) {
	case string:
		return words + " = " + quoteText(out)
	case versionedRead:
		return fmt.Sprintf("%s = %s at version %d", words, quoteText(out.value), out.version)
	}
	if out == false {
		return words + " (refused)"
	}
	return words
}
