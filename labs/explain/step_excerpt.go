package explain

import (
	"regexp"
	"slices"
	"strings"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file chooses the part of a long message or write that a step quotes.

// maxExcerpt is the usual limit on the length of an excerpt, in bytes. A step then takes two lines of a terminal.
const maxExcerpt = 96

var (
	// compactJSON removes quotation marks, and separates elements by spaces so that a line can be wrapped.
	compactJSON  = strings.NewReplacer(", ", ", ", ",", " ", `""`, `""`, `\"`, "", `"`, "")
	recordHeader = regexp.MustCompile(`^(\d+ bytes at offset \d+: )?([0-9a-f]{8} )?`) // the position and a checksum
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
func (s *slice) excerpt(e *trace.Event) string { return s.shortened(compactJSON.Replace(textOf(e))) }

// shortened returns about maxExcerpt bytes of a text. They include the first name of the slice that the text has, and
// the start of its entry, which says what the entry does.
func (s *slice) shortened(text string) string {
	i := slices.IndexFunc(s.names, func(name string) bool { return mentions(text, name) })
	if len(text) <= maxExcerpt || i < 0 {
		return clip(text, maxExcerpt)
	}
	name := s.names[i]
	if start := strings.LastIndex(text[:position(text, name)], nodes.BatchSeparator); start >= 0 {
		text = "… " + text[start+len(nodes.BatchSeparator):]
	}
	if short := clip(text, maxExcerpt); mentions(short, name) {
		return short
	}
	const third = maxExcerpt / 3
	if at := position(text, name); at > 2*third {
		head := strings.LastIndexByte(text[:third], ' ') + 1
		from := at - third + strings.IndexByte(text[at-third:at], ' ') + 1
		text = text[:head] + "… " + text[from:]
	}
	if len(text) > maxExcerpt {
		text = text[:maxExcerpt] + "…"
	}
	return strings.ToValidUTF8(text, "")
}
