package report

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"faultlab/internal/excerpt"
	"faultlab/internal/spelling"
)

// This file renders requests and replies as short text. It uses only their JSON form.

// words returns a short text for a body: its type, then its fields. A string field is shown without its name, because the value
// usually explains itself. A number field keeps its name:
//
//	Txn{Number: 7, Steps: []Step{{Do: "append", Key: "k7", Value: 5}}}  is  txn number=7 [append k7 value=5]
//
// Of a long list, only the ends and the elements near a highlighted word (see highlights) are shown. Two different
// bodies may therefore give the same text; full returns the whole body.
func words(body any, tell highlights) string {
	if body == nil {
		return ""
	}
	said := parse(full(body)).words(true, tell)
	if name := typeName(body); name != "" && said != name && !strings.HasPrefix(said, name+" ") {
		said = strings.TrimSpace(name + " " + said)
	}
	return said
}

// full returns a body as JSON, or "" if it is nil.
func full(body any) string {
	if body == nil {
		return ""
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(body); err != nil {
		return strconv.Quote(typeName(body)) // the body cannot be encoded, so show at least its type
	}
	return strings.TrimSpace(b.String())
}

// typeName returns the name of a body's type in lower case, such as "txn". It returns "" for an unnamed, built-in or raw JSON
// type.
func typeName(body any) string {
	t := reflect.TypeOf(body)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.PkgPath() == "" || strings.HasPrefix(t.PkgPath(), "encoding/json") {
		return ""
	}
	return strings.ToLower(t.Name())
}

// A value is a JSON value that keeps its fields in their original order.
type value struct {
	field string
	text  string // of a scalar
	word  bool   // it was a string
	open  json.Delim
	parts []value
}

func parse(text string) value {
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	return next(dec, "")
}

func next(dec *json.Decoder, field string) value {
	v := value{field: field}
	token, err := dec.Token()
	if err != nil {
		return v
	}
	switch t := token.(type) {
	case string:
		v.text, v.word = t, true
		if t == "" {
			v.text = `""`
		}
	case json.Number:
		v.text = t.String()
	case bool:
		v.text = strconv.FormatBool(t)
	case nil:
		v.text = "nil"
	case json.Delim:
		v.open = t
		for dec.More() {
			name := ""
			if t == '{' {
				key, _ := dec.Token()
				name, _ = key.(string)
			}
			start := dec.InputOffset()
			part := next(dec, name)
			if dec.InputOffset() == start { // the text is invalid or cut short, and More would stay true
				break
			}
			v.parts = append(v.parts, part)
		}
		dec.Token()
	}
	return v
}

// words returns the text of a value. If top is true, it omits the outer brackets.
func (v value) words(top bool, tell highlights) string {
	if v.open == 0 || len(v.parts) == 0 {
		text := excerpt.Printable(v.text)
		switch {
		case v.open == '{':
			text = "{}"
		case v.open != 0:
			text = "[]"
		case v.word || v.field == "":
			return text
		case text == "true":
			return v.field
		case text == "false" || text == "nil":
			return ""
		}
		if v.field != "" {
			text = v.field + "=" + text
		}
		return text
	}
	by := " "
	if v.open == '[' {
		by = ", "
	}
	var said []string
	parts := v.shortened(3, 1, tell)
	if v.open == '[' && !v.plain() {
		parts = v.mostRelevant(tell)
	}
	for _, p := range parts {
		if w := p.words(v.open == '[', tell); w != "" {
			said = append(said, w)
		}
	}
	if top {
		return strings.Join(said, by)
	}
	return "[" + strings.Join(said, by) + "]"
}

// plain reports whether v is a list of scalars.
func (v value) plain() bool {
	return v.open == '[' && !slices.ContainsFunc(v.parts, func(p value) bool { return p.open != 0 })
}

// shortened returns the parts of v, and abbreviates a long list of scalars. The parameter ends is the number of
// elements to keep at each end of the list. The parameter near is the number to keep on each side of a highlighted
// word.
func (v value) shortened(ends, near int, tell highlights) []value {
	n := len(v.parts)
	if !v.plain() || n <= 2*ends+4 {
		return v.parts
	}
	var out []value
	for i, p := range v.parts {
		keep := i < ends || i >= n-ends
		for j := max(0, i-near); j <= min(n-1, i+near) && !keep; j++ {
			keep = tell[v.parts[j].text]
		}
		if keep {
			out = append(out, p)
		} else if len(out) > 0 && out[len(out)-1].text != "…" {
			out = append(out, value{text: "…", word: true})
		}
	}
	return out
}

// mostRelevant returns the elements of a list of objects. Of a long list it keeps the first, the last, and the few that
// the reason of the failure mentions most.
func (v value) mostRelevant(tell highlights) (kept []value) {
	const long, few = 12, 4
	if len(v.parts) <= long {
		return v.parts
	}
	order, ranks := make([]int, len(v.parts)), make([]int, len(v.parts))
	for i, p := range v.parts {
		order[i], ranks[i] = i, p.relevance(tell)
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[b] - ranks[a] })
	for i, p := range v.parts {
		if i == 0 || i == len(v.parts)-1 || ranks[i] > 0 && slices.Contains(order[:few], i) {
			kept = append(kept, p)
		} else if kept[len(kept)-1].text != "…" {
			kept = append(kept, value{text: "…", word: true})
		}
	}
	return kept
}

// highlights is the set of words to highlight: those in the reason of a failure that contain a digit. They are usually
// keys and values.
type highlights map[string]bool

// newHighlights returns the highlights of a failure. It omits one mention of each given index of an operation, and
// every index that is written as "#12".
func newHighlights(reason string, cited ...int) highlights {
	indices := map[string]bool{}
	for _, i := range cited {
		indices[strconv.Itoa(i)] = true
	}
	tell, before := highlights{}, ""
	for _, w := range pieces(spelling.WithoutClientNumbers(reason)) {
		w = strings.TrimRight(w, ".")
		if strings.ContainsAny(w, "0123456789") && !indices[w] && !strings.HasSuffix(before, "#") {
			tell[w] = true
		}
		delete(indices, w)
		before = w
	}
	return tell
}

// A piece is a fragment of text. Tell is true if it is highlighted.
type piece struct {
	Text string
	Tell bool
}

// mark splits text into fragments, and flags the fragments that are words to highlight.
func (tell highlights) mark(text string) []piece {
	var out []piece
	for _, w := range pieces(text) {
		told := tell[w]
		if n := len(out); n > 0 && !told && !out[n-1].Tell {
			out[n-1].Text += w
		} else {
			out = append(out, piece{w, told})
		}
	}
	return out
}

// pieces splits text into words and the separators between them.
func pieces(text string) []string {
	var out []string
	start, word := 0, false
	for i, r := range text {
		if in := inWord(r); i > 0 && in != word {
			out = append(out, text[start:i])
			start, word = i, in
		} else if i == 0 {
			word = in
		}
	}
	if start < len(text) {
		out = append(out, text[start:])
	}
	return out
}

func inWord(r rune) bool {
	return r == '.' || r == '/' || r == '_' || r == '-' || unicode.IsLetter(r) || unicode.IsDigit(r)
}

// tokens returns the distinct string values in a body, sorted. Field names are not included.
func tokens(body any) []string {
	if body == nil {
		return nil
	}
	var ws []string
	var walk func(value)
	walk = func(v value) {
		if v.word {
			ws = append(ws, v.text)
		}
		for _, p := range v.parts {
			walk(p)
		}
	}
	walk(parse(full(body)))
	slices.Sort(ws)
	return slices.Compact(ws)
}
