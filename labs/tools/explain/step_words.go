package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"faultlab/internal/spelling"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
)

// name formats the name of a node or client for use in a sentence.
func name(lane string) string {
	if client, ok := trace.Client(lane); ok && client == tracetext.Checks {
		return checkWord
	} else if ok {
		return spelling.Client(client)
	}
	return lane
}

// list returns "a1", "a1 and a2", "a1, a2 and a3" or "a1,a2,a3,a4".
func list(lanes []string) string {
	names := make([]string, len(lanes))
	for i, lane := range lanes {
		names[i] = name(lane)
	}
	if n := len(names); n > 3 {
		return strings.Join(names, ",")
	} else if n > 1 {
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

// list is like the function [list], but returns a text such as "all 9 nodes" for a long list that contains every node. It
// returns "node c3" or "nodes c1 and c2" if a client has the name of one of the nodes.
func (x *index) list(lanes []string) string {
	switch {
	case slices.ContainsFunc(lanes, isClient):
	case len(lanes) > 3 && len(lanes) == len(x.Nodes):
		return fmt.Sprintf("%s%d nodes", allWord, len(lanes))
	case slices.ContainsFunc(lanes, func(node string) bool { return slices.Contains(x.Clients, node) }):
		return verb(lanes, nodeWord, nodesWord) + list(lanes)
	}
	return list(lanes)
}

// name is [index.list] for one node or client.
func (x *index) name(lane string) string { return x.list([]string{lane}) }

// verb returns the singular form for one subject, and else the plural form.
func verb(subjects []string, singular, plural string) string {
	if len(subjects) == 1 {
		return singular
	}
	return plural
}

// lanesOf calls pick for each event, and returns the distinct node or client names that result.
func lanesOf(events []*trace.Event, pick func(*trace.Event) string) (lanes []string) {
	for _, e := range events {
		if lane := pick(e); lane != "" && !slices.Contains(lanes, lane) {
			lanes = append(lanes, lane)
		}
	}
	slices.Sort(lanes)
	return lanes
}

func nodeOf(e *trace.Event) string { return e.Node }
func peerOf(e *trace.Event) string { return e.Peer }

// moment formats a time since the start of the cluster, in seconds.
func moment(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }

// span formats the length of an interval.
func span(d time.Duration) string {
	if d < 100*time.Millisecond {
		return fmt.Sprintf("%.1f ms", d.Seconds()*1000)
	}
	return moment(d)
}

// clip returns at most n characters of a text. It leaves out whole words in the middle, because a list grows at its end.
func clip(text string, n int) string {
	runes := []rune(text)
	if len(runes) <= n {
		return text
	}
	tail := string(runes[len(runes)-n/3:])
	if i := strings.IndexByte(tail, ' '); i >= 0 {
		tail = tail[i:]
	} else {
		tail = ""
	}
	head := string(runes[:max(0, n-1-utf8.RuneCountInString(tail))])
	if i := strings.LastIndexByte(head, ' '); i >= 0 || tail != "" { // a text of one word keeps its start
		head = head[:i+1]
	}
	return head + "…" + tail
}

// maxContent is the number of characters of a body that a step quotes.
const maxContent = 200

// content returns the type and an excerpt of a message or an operation: "MsgApp: term 2, entry 57".
func (s *slice) content(e *trace.Event) string {
	text := s.excerpt(e)
	switch {
	case text == "":
		return e.Type
	case e.Type == "" || position(text, e.Type) == 0:
		return text
	case strings.HasPrefix(text, "{") && strings.HasPrefix(e.Type, "TCP"): // the port says less than the JSON
		return text
	}
	return e.Type + ": " + text
}

// The words with which a subject starts, unless it is the name of a node.
const clientWord, checkWord, nodeWord, nodesWord, allWord = "client ", "the check", "node ", "nodes ", "all "

// sentence starts a text with a capital letter, unless it starts with the name of a node.
func sentence(text string) string {
	for _, word := range []string{clientWord, checkWord, nodeWord, nodesWord, allWord} {
		if strings.HasPrefix(text, word) {
			return strings.ToUpper(text[:1]) + text[1:]
		}
	}
	return text
}

// fileName returns the last two elements of a path.
func fileName(path string) string {
	parts := strings.Split(strings.TrimPrefix(path, "/"), "/")
	return strings.Join(parts[max(0, len(parts)-2):], "/")
}

// spread returns a remark for a step whose nodes did the same at different times, and otherwise "".
func spread(first, last time.Duration) string {
	if last-first <= atOnce {
		return ""
	}
	return fmt.Sprintf(" (by %.3f)", last.Seconds())
}
