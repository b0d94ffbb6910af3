package explain

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file chooses the part of a long message or write that a step quotes.

// excerpt returns the text of a message or a write. For a batch, it returns only the parts that are relevant to the
// violation.
func (s *slice) excerpt(e *trace.Event) string {
	if record, later := s.findRecord(e); record != "" && len(e.Text) > maxContent {
		prefix := e.Text[:strings.IndexAny(e.Text, "[{")]
		if later || strings.HasPrefix(e.Body, "{") { // what follows the size is a part of the first record, such as its checksum
			prefix = prefix[:strings.LastIndex(prefix, ": ")+1] + " "
		}
		if later && !strings.HasPrefix(record, "…") {
			record = "… " + record
		}
		return strings.TrimSpace(clip(prefix, maxQuote) + record)
	}
	parts := strings.Split(e.Text, nodes.BatchSeparator)
	kept := slices.DeleteFunc(slices.Clone(parts), func(part string) bool {
		has := func(name string) bool { return mentions(part, name) }
		return !slices.ContainsFunc(s.names, has) && !slices.ContainsFunc(s.ops, func(op *operation) bool { return has(op.invoke.Text) })
	})
	if len(kept) == 0 || len(kept) == len(parts) || len(e.Text) <= maxContent {
		return cmp.Or(clip(e.Text, maxContent), e.Type)
	}
	return clip(strings.Join(kept, nodes.BatchSeparator), maxContent) + " (in a batch)"
}

var withoutQuotes = strings.NewReplacer(`\"`, "", `"`, "")

// record returns the surroundings of a request in a JSON text, without quotation marks. It returns "" if the event has
// no such text, or no request that is being explained.
func (s *slice) record(e *trace.Event) string {
	record, _ := s.findRecord(e)
	return record
}

// findRecord is like [slice.record], and also reports whether other records precede that one.
func (s *slice) findRecord(e *trace.Event) (record string, later bool) {
	if !strings.Contains(e.Text, "{") || e.Group != "" { // a design describes the events of its groups in words
		return "", false
	}
	for _, op := range s.ops {
		if !slices.Contains(op.carriers, e) {
			continue
		}
		signature, records := s.matcher.signature(op), 0
		for line := range strings.Lines(e.Body) {
			start := strings.IndexByte(line, '{')
			if start < 0 {
				continue
			}
			if records++; !s.matcher.carries(&trace.Event{Text: line, Body: line}, signature) {
				continue
			}
			text := withoutQuotes.Replace(strings.TrimSpace(line[start:]))
			if at := s.position(text, signature.fields); at >= 0 {
				return around(text, at), records > 1
			}
		}
	}
	return "", false
}

// position returns the index of the rarest of a request's fields in a JSON text without quotation marks, or -1.
func (s *slice) position(text string, fields []field) int {
	rarity := func(a, b field) int { return len(s.matcher.requests[a]) - len(s.matcher.requests[b]) }
	for _, f := range slices.SortedStableFunc(slices.Values(fields), rarity) {
		pair, err := regexp.Compile(`(?i)` + regexp.QuoteMeta(f.name) + `: ?` + regexp.QuoteMeta(f.value) + `\b`)
		if err != nil { // the value is not valid UTF-8
			continue
		}
		if at := pair.FindStringIndex(text); at != nil {
			return at[0]
		}
	}
	return -1
}

// stage returns the words that tell the writes for one request apart, such as "prepare" and "commit". It returns "" if the
// write has other requests too, so that their words cannot be told from these.
func (s *slice) stage(e *trace.Event) string {
	withoutNumbers := func(text string) []string {
		return slices.DeleteFunc(words(text), func(w string) bool { return strings.ContainsAny(w, digits) })
	}
	if record := s.record(e); record != "" && !strings.HasPrefix(record, "…") {
		return strings.Join(withoutNumbers(record[:strings.IndexByte(record+"}", '}')]), " ")
	}
	_, entry, _ := strings.Cut(e.Text, ": ") // after its position in the log
	if all := withoutNumbers(entry); e.Group != "" && len(all) > 0 && !strings.Contains(e.Text, nodes.BatchSeparator) {
		return all[0]
	}
	return ""
}

// around returns about maxContent bytes of a text, which surround a position and end at commas.
func around(text string, at int) string {
	start := max(0, min(at-maxContent*2/3, len(text)-maxContent))
	end, before, after := min(len(text), start+maxContent), "", ""
	if start > 0 {
		start, before = start+strings.IndexByte(text[start:at], ',')+1, "…"
	}
	if end < len(text) {
		after = "…"
		if i := strings.LastIndexByte(text[at:end], ','); i > 0 {
			end = at + i
		}
	}
	return before + strings.ToValidUTF8(text[start:end], "") + after
}
