package explain

import (
	"regexp"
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

func (s *slice) shortened(text string) string {
	if len(text) <= maxExcerpt {
		return text
	}
	for _, name := range s.names {
		at := position(text, name)
		if at < 0 {
			continue
		}
		start := max(0, strings.LastIndex(text[:at], nodes.BatchSeparator))
		if at+len(name)-start > maxExcerpt {
			start = max(start, min(at-maxExcerpt/2, len(text)-maxExcerpt))
		}
		if start > 0 {
			start += strings.IndexAny(text[start:at], " ,") + 1
			text = "…" + strings.ToValidUTF8(text[start:], "")
			at += len("…") - start
		}
		if at > maxExcerpt/2 && len(text) > maxExcerpt+len("…") { // clip would remove the name
			return strings.ToValidUTF8(text[:maxExcerpt], "") + "…"
		}
		break
	}
	return clip(text, maxExcerpt)
}
