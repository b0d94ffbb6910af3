package report

import (
	"reflect"
	"slices"
	"strings"
	"unicode"

	"faultlab/checker/history"
	"faultlab/internal/excerpt"
)

// This file writes the labels of the bars of a timeline.

const (
	maxSamples = 300 // operations of one request type from which a shape is inferred
	maxList    = 44  // letters of a list of objects in a label
	maxWord    = 24  // letters of one string in a label
)

// A shape describes the replies to one type of request. It is inferred from the history.
type shape struct {
	// steps is true if each request has a list of steps, such as the reads and writes of a transaction, and its reply
	// has one result for each step.
	steps bool
	// lists maps the verb of a transaction step, such as "read", to the list-valued fields seen in its results. The key
	// is "" for requests without steps. A reply omits an empty list, so the field can only be inferred from other
	// replies.
	lists map[string][]string
	// numbers is like the lists field, but for the numeric fields of step results. A reply also omits the number 0.
	numbers map[string][]string
	// listed records, for each kind of transaction step (see [value.kind]), whether any such step returned a list. A
	// kind is absent if its steps returned neither a list nor a number.
	listed map[string]bool
}

// shapeOf returns the shape of the replies to requests of op's type.
func (n notation) shapeOf(op *history.Op) shape {
	kind := reflect.TypeOf(op.In)
	if s, ok := n.shapes[kind]; ok {
		return s
	}
	var same []*history.Op
	for i := range n.run.History.Ops {
		if o := &n.run.History.Ops[i]; o.Outcome == history.OK && reflect.TypeOf(o.In) == kind {
			same = append(same, o)
		}
	}
	s := shape{lists: map[string][]string{}, numbers: map[string][]string{}, listed: map[string]bool{}}
	var seen [][2]value // steps with their results
	note := func(verb string, result value) {
		for _, p := range result.parts {
			if p.open == '[' && p.field != "" && !slices.Contains(s.lists[verb], p.field) {
				s.lists[verb] = append(s.lists[verb], p.field)
			}
		}
	}
	paired := true
	for i := 0; i < len(same); i += 1 + len(same)/maxSamples {
		out := parse(full(n.reply(same[i])))
		note("", out)
		steps, results := parse(full(same[i].In)).objects(), out.objects()
		if paired = paired && len(steps) == len(results); paired {
			for k, step := range steps {
				s.steps = true
				note(step.verb(), results[k])
				seen = append(seen, [2]value{step, results[k]})
			}
		}
	}
	s.steps = s.steps && paired
	s.learnNumbers(seen)
	if typeName(op.In) == "" { // Untyped requests of all kinds share one Go type.
		s.lists, s.numbers = nil, nil
	}
	n.shapes[kind] = s
	return s
}

// learnNumbers fills in s.numbers and s.listed from pairs of a transaction step and its result. A numeric field is
// treated as an annotation, such as a version, and not as a result if several verbs return it, or if only steps that
// read lists return it.
func (s shape) learnNumbers(seen [][2]value) {
	for _, x := range seen {
		if slices.ContainsFunc(x[1].parts, value.list) {
			s.listed[x[0].kind()] = true
		}
	}
	verbs := map[string]string{} // by field; "" if there are several
	for _, x := range seen {
		for _, p := range x[1].parts {
			switch verb, known := verbs[p.field]; {
			case !p.number():
			case known && verb != x[0].verb():
				verbs[p.field] = ""
			default:
				verbs[p.field] = x[0].verb()
			}
		}
	}
	for _, x := range seen {
		for _, p := range x[1].parts {
			if verb := x[0].verb(); p.number() && verbs[p.field] == verb && !s.listed[x[0].kind()] {
				s.listed[x[0].kind()] = false
				if !slices.Contains(s.numbers[verb], p.field) {
					s.numbers[verb] = append(s.numbers[verb], p.field)
				}
			}
		}
	}
}

// complete returns the result of a transaction step with an omitted empty list or 0 restored. If steps with the same
// verb return both lists and numbers, it chooses between the two by looking at other steps of the same kind (see
// [value.kind]).
func (s shape) complete(step, result value) value {
	lists, numbers := s.lists[step.verb()], s.numbers[step.verb()]
	has := func(p value) bool { return slices.Contains(numbers, p.field) }
	listed, known := s.listed[step.kind()]
	switch {
	case len(numbers) == 0 || listed || slices.ContainsFunc(result.parts, value.list):
		return result.withLists(lists)
	case slices.ContainsFunc(result.parts, has):
	case known || len(lists) == 0:
		result.parts = append([]value{{field: numbers[0], text: "0"}}, result.parts...)
	default:
		result.parts = append([]value{{text: "empty"}}, result.parts...)
	}
	return result
}

// kind classifies a transaction step by its strings with the digits removed, so that reads of "a/list1" and "a/list2"
// are of the same kind.
func (v value) kind() string {
	var b strings.Builder
	for _, p := range v.parts {
		if p.word {
			b.WriteString(strings.Join(strings.FieldsFunc(p.text, unicode.IsDigit), "") + " ")
		}
	}
	return b.String()
}

func (v value) list() bool { return v.open == '[' }

func (v value) number() bool { return !v.word && strings.IndexAny(v.text, "-0123456789") == 0 }

// objects returns the elements of v's first list of objects.
func (v value) objects() []value {
	for _, p := range v.parts {
		if p.open == '[' && len(p.parts) > 0 && p.parts[0].open == '{' {
			return p.parts
		}
	}
	return nil
}

// verb returns the action of a transaction step, such as "read". That is the step's first field, if the field is a
// string.
func (v value) verb() string {
	if len(v.parts) > 0 && v.parts[0].word {
		return v.parts[0].text
	}
	return "step"
}

// withLists returns the object v with an empty list for each of the fields that it omits.
func (v value) withLists(fields []string) value {
	for _, field := range fields {
		if !slices.ContainsFunc(v.parts, func(p value) bool { return p.field == field && p.text != "nil" }) {
			empty := value{field: field, open: '['}
			if len(fields) > 1 {
				empty = value{text: field + "=[]"}
			}
			v.parts = append([]value{empty}, v.parts...)
		}
	}
	return v
}

// labels returns the labels for the request and the reply of an operation. It omits their least relevant parts to fit
// the width room, in characters.
func (n notation) labels(op *history.Op, room int) (in, out string) {
	s := n.shapeOf(op)
	request, reply := parse(full(op.In)), parse(full(n.reply(op)))
	steps, results := request.objects(), reply.objects()
	if s.steps && len(steps) > 0 {
		ins, ranks := make([]string, len(steps)), make([]int, len(steps))
		var outs []string
		for i, step := range steps {
			ins[i], ranks[i] = step.label(n.tell), step.relevance(n.tell)*len(steps)-i
			if op.Outcome == history.OK && len(results) == len(steps) {
				text := s.complete(step, results[i]).label(n.tell)
				if text == "" {
					text = noValue
				}
				outs = append(outs, text)
			}
		}
		kept := trim(ranks, ", ", room, ins, outs)
		if in = kept[0]; outs != nil {
			return in, kept[1]
		}
	} else {
		client, _, _ := strings.Cut(op.Client, ".")
		name := typeName(op.In)
		in = n.fields(request, room-len(name)-1, func(p value) bool { return p.word && (p.text == op.Client || p.text == client) })
		if in != name && !strings.HasPrefix(in, name+" ") {
			in = strings.TrimSpace(name + " " + in)
		}
		if op.Outcome == history.OK && reply.open == '{' {
			reply = reply.withLists(s.lists[""])
		}
	}
	out = n.fields(reply, room, func(p value) bool { // An object that repeats the request adds nothing.
		return p.open == '{' && slices.ContainsFunc(request.parts, func(q value) bool { return reflect.DeepEqual(p, q) })
	})
	switch {
	case op.Outcome == history.Unknown && op.Out == nil:
		out = "no answer"
	case op.Outcome != history.OK:
		out = strings.TrimSpace(string(op.Outcome) + " " + out)
	case out == "":
		out = noValue
	}
	return in, out
}

// fields returns the label of a message body, without the fields for which skip returns true. If the label is wider
// than room, in characters, it omits the first fields that the failure reason does not mention. Lists are omitted last.
func (n notation) fields(body value, room int, skip func(value) bool) string {
	if body.open != '{' {
		return body.label(n.tell)
	}
	var texts []string
	var ranks []int
	for i, p := range body.parts {
		if text := p.label(n.tell); text != "" && !skip(p) {
			rank := p.relevance(n.tell)
			if p.open == '[' || p.field == "type" {
				rank = 1000
			}
			texts, ranks = append(texts, text), append(ranks, rank*len(body.parts)+i)
		}
	}
	return trim(ranks, " ", room, texts)[0]
}

// trim joins each row of texts with sep. While a row is wider than room, in characters, it replaces the lowest-ranked
// column with "…" in all rows. One column always remains.
func trim(ranks []int, sep string, room int, rows ...[]string) []string {
	order := make([]int, len(ranks))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[a] - ranks[b] })
	for {
		var joined []string
		fits := true
		for _, row := range rows {
			text := strings.Join(slices.CompactFunc(slices.Clone(row), func(a, b string) bool { return a == "…" && b == a }), sep)
			joined, fits = append(joined, text), fits && runes(text) <= room
		}
		if fits || len(order) <= 1 {
			return joined
		}
		drop := max(1, len(order)-room) // No more than room columns can fit.
		for _, row := range rows {
			for _, i := range order[:drop] {
				if i < len(row) {
					row[i] = "…"
				}
			}
		}
		order = order[drop:]
	}
}

// relevance scores the values in v that the reason of the failure mentions: 3 for each string and 1 for each number.
func (v value) relevance(tell highlights) int {
	rank := 0
	for _, p := range v.parts {
		rank += p.relevance(tell)
	}
	switch {
	case !tell[v.text]:
		return rank
	case v.word:
		return 3
	}
	return 1
}

// label writes a value briefly. Numbers keep their field names, except for "value". Empty lists are written as "[]".
func (v value) label(tell highlights) string {
	switch {
	case v.word:
		return cut(excerpt.Printable(v.text), maxWord)
	case v.text == "true" && v.field != "":
		return v.field
	case (v.text == "false" || v.text == "nil") && v.field != "":
		return ""
	case v.open == 0 && v.field != "" && v.field != "value":
		return v.field + "=" + v.text
	case v.open == 0:
		return v.text
	}
	var texts []string
	var ranks []int
	for i, p := range v.shortened(1, 0, tell) {
		if text := p.label(tell); text != "" {
			texts, ranks = append(texts, text), append(ranks, p.relevance(tell)*len(v.parts)-i)
		}
	}
	switch {
	case v.open == '{':
		return strings.Join(texts, " ")
	case v.plain():
		return "[" + strings.Join(texts, " ") + "]"
	}
	return "[" + trim(ranks, ", ", maxList, texts)[0] + "]"
}
