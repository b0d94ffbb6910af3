package explain

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file chooses the part of a long message or write that a step quotes.

// maxExcerpt is the usual limit on the length of an excerpt, in bytes. A step then takes two lines of a terminal.
const maxExcerpt = 90

var (
	// compactJSON removes quotation marks, and separates elements by spaces so that a line can be wrapped.
	compactJSON  = strings.NewReplacer(", ", ", ", ",", " ", `""`, `""`, `\"`, "", `"`, "")
	recordHeader = regexp.MustCompile(`^(\d+ bytes at offset \d+: )?([0-9a-f]{8} )?`) // the position and a checksum
	nextRecord   = regexp.MustCompile(`\s[0-9a-f]{8} \{`)
	randomID     = regexp.MustCompile(`\b\w+:[\w-]*-[0-9a-f]{10}[\w-]* `) // a field with its value
	listGap      = regexp.MustCompile(`…\d+ more…`)                       // in a design's description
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
	text := s.withoutRequests(compactJSON.Replace(textOf(e)))
	if gap := listGap.FindString(text); gap != "" && slices.Contains(e.Keys, s.key) && !mentions(text, s.key) {
		items := regexp.MustCompile(`\{[^{}]*`+regexp.QuoteMeta(strconv.Quote(s.key))+`[^{}]*\}`).FindAllString(e.Body, 2)
		text = strings.Replace(text, gap, "… "+compactJSON.Replace(strings.Join(append(items, "…"), " ")), 1)
	}
	return s.shortened(text)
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

// shortened returns about maxExcerpt characters of a text. They include the first name of the slice that the text
// has, and the start of its entry, which says what the entry does.
func (s *slice) shortened(text string) string {
	if short := randomID.ReplaceAllString(text, "… "); len(text) > 80 && mentions(short, s.key) == mentions(text, s.key) {
		text = short
	}
	name := ""
	if i := slices.IndexFunc(s.names, func(name string) bool { return mentions(text, name) }); i >= 0 {
		name = s.names[i]
	}
	text = nextRecord.ReplaceAllString(text, nodes.BatchSeparator+"{")
	if start := strings.LastIndex(text[:max(0, position(text, name))], nodes.BatchSeparator); start >= 0 && len(text) > maxExcerpt {
		text = "… " + text[start+len(nodes.BatchSeparator):]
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
