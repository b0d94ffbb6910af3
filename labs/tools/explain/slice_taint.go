package explain

import (
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file follows a request through a system by its content. Causes alone cannot do that: a leader batches requests,
// and a timer sends them again.

// maxRetries is the number of operations with the same request that count as attempts of one request.
const maxRetries = 6

// A matcher finds the events that contain the request of an operation.
type matcher struct {
	raw      bool                   // bodies are bytes on a connection or in a file, so fields have no names
	requests map[field][]*operation // the operations whose request has the field
	keys     map[string]bool        // the keys of all requests, as the system describes them
}

func newMatcher(x *index) *matcher {
	m := &matcher{raw: x.Source == trace.GoPrograms, requests: map[field][]*operation{}, keys: map[string]bool{}}
	for _, op := range x.ops {
		for _, key := range op.invoke.Keys {
			m.keys[key] = true
		}
		for _, f := range m.fields(op) {
			m.requests[f] = append(m.requests[f], op)
		}
	}
	return m
}

// fields returns the distinct fields of an operation's request.
func (m *matcher) fields(op *operation) (all []field) {
	for _, f := range slices.Concat(objects(op.invoke.Body)...) {
		if m.raw {
			f = field{value: f.value}
		}
		if f.value != "" && !slices.Contains(all, f) {
			all = append(all, f)
		}
	}
	return all
}

// attempts returns the operations whose request has all these fields, or nil if there are many.
func (m *matcher) attempts(fields []field) (ops []*operation) {
	if len(fields) == 0 {
		return nil
	}
	rarest := slices.MinFunc(fields, func(a, b field) int { return len(m.requests[a]) - len(m.requests[b]) })
	for _, op := range m.requests[rarest] {
		has := func(f field) bool {
			_, found := slices.BinarySearchFunc(m.requests[f], op, func(a, b *operation) int { return a.invoke.Op - b.invoke.Op })
			return found
		}
		if !slices.ContainsFunc(fields, func(f field) bool { return !has(f) }) {
			if ops = append(ops, op); len(ops) > maxRetries {
				return nil
			}
		}
	}
	return ops
}

// A signature holds the data by which one request is recognized in trace events.
type signature struct {
	fields   []field
	attempts int // operations that have all the fields; 0 if the request is too common to be recognized
}

func (m *matcher) signature(op *operation) signature {
	fields := m.fields(op)
	return signature{fields, len(m.attempts(fields))}
}

// mayCarry reports whether an event is of a kind that can contain a request on its way through the nodes.
func mayCarry(e *trace.Event) bool {
	switch e.Kind {
	case nodes.ActionSend:
		return !e.Routine && !isClient(e.Node) && !isClient(e.Peer)
	case nodes.ActionWrite, trace.Emit, trace.Log:
		return !e.Routine && e.Type != tracetext.ClientCheck
	}
	return false
}

// carries reports whether an event contains the request: some object in it shares fields with the request, and no other
// request has all those fields.
func (m *matcher) carries(e *trace.Event, s signature) bool {
	if s.attempts == 0 {
		return false
	}
	text := e.Body
	if text == "" {
		text = e.Text
	}
	if m.inList(text, e, s) {
		return true
	}
	if m.raw { // outside strings, most numbers are lengths and positions
		if !slices.ContainsFunc(s.fields, func(f field) bool { return strings.Contains(text, f.value) }) {
			return false
		}
		if record := strings.Index(text, `{"`); record >= 0 {
			return m.inText(text[record:], s)
		}
		return m.inText(strings.Join(quotedString.FindAllString(text, -1), " "), s)
	}
	if e.Kind != trace.Log && strings.HasPrefix(text, "{") {
		return m.inJSON(text, s)
	}
	for line := range strings.Lines(text) { // a write may hold a record in each line, after its checksum
		record := line[max(0, strings.Index(line, `{"`)):]
		renamed := slices.DeleteFunc(slices.Clone(s.fields), func(f field) bool { return strings.Contains(record, `"`+f.name) })
		if m.inJSON(record, s) || 2*len(renamed) >= len(s.fields) && m.inText(line, s) && !m.hasOtherKey(record, s) {
			return true
		}
	}
	return false
}

// hasOtherKey reports whether a request and a JSON text both name keys, but no key is in both.
func (m *matcher) hasOtherKey(text string, s signature) bool {
	isOther := func(f field) bool { return f.name != "key" && !m.keys[f.value] }
	own, keys := slices.DeleteFunc(slices.Clone(s.fields), isOther), slices.DeleteFunc(slices.Concat(objects(text)...), isOther)
	isOwn := func(key field) bool {
		return slices.ContainsFunc(own, func(f field) bool { return f.value == key.value })
	}
	return len(own) > 0 && len(keys) > 0 && !slices.ContainsFunc(keys, isOwn)
}

var flatList = regexp.MustCompile(`: ?\[([^][{}]+)\]`)

// inList reports whether the text of an event has a batch of values with the only value of a request. A small number can be
// anything, so each element of the list must be the value of an earlier request of the same type.
func (m *matcher) inList(text string, e *trace.Event, s signature) bool {
	if len(s.fields) != 1 || e.Kind == trace.Emit || !strings.Contains(text, s.fields[0].value) {
		return false
	}
	own := s.fields[0]
	foreign := func(value string) bool {
		return !slices.ContainsFunc(m.requests[field{own.name, value, own.quoted}], func(op *operation) bool {
			return op.invoke.Type == m.requests[own][0].invoke.Type && op.invoke.ID < e.ID
		})
	}
	for _, list := range flatList.FindAllStringSubmatch(text, -1) {
		if values := words(list[1]); slices.Contains(values, own.value) && !slices.ContainsFunc(values, foreign) {
			return true
		}
	}
	return false
}

// inText reports whether a text has enough values of a request to identify that request.
func (m *matcher) inText(text string, s signature) bool {
	shared := slices.DeleteFunc(slices.Clone(s.fields), func(f field) bool { return !mentions(text, f.value) })
	enough := len(shared) == len(s.fields) && (m.raw || len(shared) > 1) || slices.ContainsFunc(shared, distinctive)
	return enough && len(m.attempts(shared)) == s.attempts
}

// inJSON reports whether an object in a JSON text has enough fields of a request to identify that request.
func (m *matcher) inJSON(text string, s signature) bool {
	if !slices.ContainsFunc(s.fields, func(f field) bool { return strings.Contains(text, f.value) }) {
		return false
	}
	for _, object := range objects(text) {
		shared, conflicts := compare(object, s.fields)
		enough := len(shared) > 1 && len(shared) > conflicts || len(shared) == 1 && conflicts == 0 && (shared[0].quoted || len(s.fields) == 1)
		if enough && len(m.attempts(shared)) == s.attempts {
			return true
		}
	}
	return false
}

var quotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// distinctive reports whether a value is unlikely to occur in unrelated bytes.
func distinctive(f field) bool { return len(f.value) >= 3 }

// compare returns the fields that an object shares with a request, and the number of names that both have with different
// values.
func compare(object, request []field) (shared []field, conflicts int) {
	for _, f := range object {
		if slices.Contains(request, f) && !slices.Contains(shared, f) {
			shared = append(shared, f)
		}
	}
	var names []string
	for _, f := range object {
		sameName := func(g field) bool { return g.name == f.name }
		if slices.ContainsFunc(request, sameName) && !slices.ContainsFunc(shared, sameName) && !slices.Contains(names, f.name) {
			names = append(names, f.name)
		}
	}
	return shared, len(names)
}
