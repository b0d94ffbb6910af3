package explain

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file chooses the part of a long message or write that a step quotes.

// maxExcerpt is the usual limit on the length of an excerpt, in bytes. A step then takes two lines of a terminal.
const maxExcerpt = 90

// maxWhole is the length up to which the text of a design is not cut, because a design words only the fields that matter.
const maxWhole = 160

var (
	// compactJSON removes quotation marks, and separates elements by spaces so that a line can be wrapped.
	compactJSON = strings.NewReplacer(", ", ", ", ",", " ", `""`, `""`, `\"`, "", `"`, "")
	// plainJSON turns a flat object into words.
	plainJSON    = strings.NewReplacer(", ", ", ", ",", " ", ":", " ", `"`, "", "{", "", "}", "")
	recordHeader = regexp.MustCompile(`^(\d+ bytes at offset \d+: )?([0-9a-f]{8} )?`) // the position and a checksum
	nextRecord   = regexp.MustCompile(`\s[0-9a-f]{8} \{`)
	randomID     = regexp.MustCompile(`\b\w+:[\w-]*-[0-9a-f]{10}[\w-]* `) // a field with its value
	listGap      = regexp.MustCompile(`…\d+ more…`)                       // in a design's description
	abridgedList = regexp.MustCompile(`\[((?:-?\d+ )+)…(\d+) more…((?: -?\d+)+)\]`)
	numberArray  = regexp.MustCompile(`\[[-\d,]+\]`)
)

// textOf returns the text of an event, without the time of a log line or the header of a record.
func textOf(e *trace.Event) string {
	switch e.Kind {
	case trace.Log:
		return logMessage(e)
	case nodes.ActionWrite:
		return e.Text[len(recordHeader.FindString(e.Text)):]
	}
	return e.Text
}

// excerpt returns the text of an event. Of a batch or a long text, it returns the part with a name of the slice.
func (s *slice) excerpt(e *trace.Event) string {
	text := textOf(e)
	if len(e.Text) > trace.MaxText-utf8.UTFMax && strings.HasSuffix(text, "…") { // the trace has cut its last value
		text = withoutLastValue(text)
	}
	text = s.withNamedElements(s.withoutRequests(compactJSON.Replace(text)), e.Body)
	if gap := listGap.FindString(text); gap != "" && slices.Contains(e.Keys, s.key) && !mentions(text, s.key) {
		items := regexp.MustCompile(`\{[^{}]*`+regexp.QuoteMeta(strconv.Quote(s.key))+`[^{}]*\}`).FindAllString(e.Body, 2)
		text = strings.Replace(text, gap, "…, "+plainJSON.Replace(strings.Join(append(items, "…"), ", ")), 1)
	}
	if e.Kind == trace.Invoke && s.exactCauses() && s.leads(s.byIndex[e.Op]) && strings.Contains(text, ", ") {
		text = s.bestClauses(text, maxWhole) // any clause may be the one that the violation is about
		if utf8.RuneCountInString(text) <= maxWhole {
			return text
		}
	}
	return s.shortened(text)
}

// withNamedElements restores the elements that the violation names to the abridged lists of a text, each with its
// neighbors. It takes them from the JSON body. A list stays as it is if the violation names more than a few.
func (s *slice) withNamedElements(text, body string) string {
	const most = 4
	return abridgedList.ReplaceAllStringFunc(text, func(short string) string {
		parts := abridgedList.FindStringSubmatch(short)
		head, tail := strings.Fields(parts[1]), strings.Fields(parts[3])
		omitted, _ := strconv.Atoi(parts[2])
		for _, array := range numberArray.FindAllString(body, -1) {
			all := strings.Split(strings.Trim(array, "[]"), ",")
			end := len(head) + omitted
			if len(all) != end+len(tail) || !slices.Equal(all[:len(head)], head) || !slices.Equal(all[end:], tail) {
				continue
			}
			isNamed := func(element string) bool { return slices.Contains(s.numbers, element) }
			shown, named := head, 0
			for i := len(head); i < end; i++ {
				if isNamed(all[i]) {
					named++
				}
				if slices.ContainsFunc(all[i-1:i+2], isNamed) {
					shown = append(shown, all[i])
				} else if shown[len(shown)-1] != "…" {
					shown = append(shown, "…")
				}
			}
			if named > 0 && named <= most {
				return "[" + strings.Join(append(shown, tail...), " ") + "]"
			}
		}
		return short
	})
}

// noteHiddenDifference adds the fields that differ to the steps of the first two cited requests, if their texts are equal.
func (s *slice) noteHiddenDifference() {
	if len(s.ops) < 2 || !s.ops[1].cited {
		return
	}
	pair := []*trace.Event{s.ops[0].invoke, s.ops[1].invoke}
	slices.SortFunc(pair, byID)
	if pair[0].Type != pair[1].Type || s.excerpt(pair[0]) != s.excerpt(pair[1]) {
		return
	}
	for i, e := range pair {
		others := slices.Concat(objects(pair[1-i].Body)...)
		var own []string
		for _, f := range slices.Concat(objects(e.Body)...) {
			if !slices.Contains(others, f) {
				own = append(own, f.name+"="+f.value)
			}
		}
		if own != nil && s.exactCauses() {
			s.remarks[e.ID] += ", with " + abridged(strings.Join(own, " "))
		}
	}
}

// withoutLastValue replaces the last clause of a text with an ellipsis. Of a long clause, it replaces only the last word.
func withoutLastValue(text string) string {
	end := strings.LastIndexByte(text, ',') + 1
	if len(text)-end > maxExcerpt {
		end = max(end, strings.LastIndexByte(text, ' ')+1)
	}
	if end == 0 {
		return text
	}
	return strings.TrimSpace(text[:end]) + " …"
}

// withoutRequests removes the cited requests from a text that also has their ids. Such a request has the form
// "content (id)".
func (s *slice) withoutRequests(text string) string {
	for _, op := range s.ops {
		content, id, _ := strings.Cut(strings.TrimSuffix(op.invoke.Text, ")"), " (")
		if before, after, found := strings.Cut(text, ": "+content); found && !op.related && mentions(before, id) {
			text = before + after
		}
	}
	return text
}

// relevance counts the names of the slice in a part of a text. A name that the violation gives counts with its length,
// because a longer one is less likely to occur by chance.
func (s *slice) relevance(part string) (n int) {
	has := func(name string) bool {
		return mentions(part, name) && (!isNumber(name) || slices.Contains(words(part), name))
	}
	for _, name := range s.keys {
		if has(name) {
			n += len(name)
		}
	}
	if has(s.key) {
		n += len(s.key)
	}
	isValue := func(number string) bool { return len(number) > 1 && has(number) }
	if slices.ContainsFunc(s.names, has) || slices.ContainsFunc(s.numbers, isValue) {
		n++
	}
	return n
}

// bestClauses leaves out clauses of a long enumeration. It keeps the first, the last and the most relevant clause, and
// further relevant ones that fit into limit characters.
func (s *slice) bestClauses(text string, limit int) string {
	start := strings.Index(text[:min(len(text), maxLabel)], ": ") + 1 // "term 2, entry 6:" belongs to the first clause
	clauses := strings.Split(text[start:], ", ")
	clauses[0] = text[:start] + clauses[0]
	if len(text) <= limit || len(clauses) < 4 {
		return text
	}
	kept := map[int]bool{0: true, len(clauses) - 1: true}
	joined := func() string {
		var parts []string
		for i, clause := range clauses {
			if kept[i] {
				parts = append(parts, clause)
			} else if kept[i-1] {
				parts = append(parts, "…")
			}
		}
		return strings.Join(parts, ", ")
	}
	var order []int
	for i := 1; i < len(clauses)-1; i++ {
		order = append(order, i)
	}
	slices.SortStableFunc(order, func(a, b int) int { return s.relevance(clauses[b]) - s.relevance(clauses[a]) })
	most := s.relevance(clauses[order[0]])
	for n, i := range order {
		kept[i] = most == 0 || s.relevance(clauses[i]) > 0
		if utf8.RuneCountInString(joined()) > limit && (n > 0 || most == 0) {
			kept[i] = false
		}
	}
	return joined()
}

// entryHead returns the start of the entry to which the last of the parts belongs, as in "term 2, entry 7: copied ". It
// returns "" if that part starts an entry, or if no part does.
func entryHead(parts []string) string {
	for i, part := range slices.Backward(parts) {
		if index, command, found := strings.Cut(part, ": "); found && isPosition(index) {
			if i == len(parts)-1 {
				break
			}
			kind, _, _ := strings.Cut(command, " ")
			return index + ": " + kind + " "
		}
	}
	return ""
}

// shortened returns about maxExcerpt characters of a text. They include the first name of the slice that the text
// has, and the start of its entry, which says what the entry does.
func (s *slice) shortened(text string) string {
	if short := randomID.ReplaceAllString(text, "… "); len(text) > 80 && mentions(short, s.key) == mentions(text, s.key) {
		text = short
	}
	text = nextRecord.ReplaceAllString(text, nodes.BatchSeparator+"{")
	if parts := strings.Split(text, nodes.BatchSeparator); len(parts) > 1 && len(text) > maxExcerpt {
		text = slices.MaxFunc(parts, func(a, b string) int { return s.relevance(a) - s.relevance(b) })
		if text == parts[0] {
			text += " …"
		} else {
			text = entryHead(parts[:slices.Index(parts, text)+1]) + "… " + text
		}
	}
	text = s.bestClauses(text, maxExcerpt)
	if utf8.RuneCountInString(text) <= maxWhole && s.index != nil && s.exactCauses() {
		return text
	}
	text = listGap.ReplaceAllString(text, "…") // a further cut would make its count wrong
	name := ""
	if i := slices.IndexFunc(s.names, func(name string) bool { return mentions(text, name) }); i >= 0 {
		name = s.names[i]
	}
	const headBytes, lead = maxExcerpt / 2, 15 // lead is the context before the name
	at := position(text, name)
	if short := clip(text, maxExcerpt); at <= headBytes || mentions(short, name) {
		return short
	}
	head := text[:strings.LastIndexAny(text[:headBytes], " {")+1]
	from := max(len(head), at-lead+strings.IndexAny(text[at-lead:at], " {")+1)
	if from > len(head) {
		head = strings.TrimSuffix(head, "… ") + "… "
	}
	head += strings.ToValidUTF8(text[from:at], "") + name
	return head + clip(text[at+len(name):], max(lead, maxExcerpt-utf8.RuneCountInString(head)))
}
