// Package diagnose counts the messages of a user's node program, and finds the exceptions in its logs.
package diagnose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A MessageCount has the fields of labs.MessageCount.
type MessageCount struct {
	Type           string
	Sent, Received uint64
	UnhandledBy    nodes.ID
}

// An Exception has the fields of labs.Exception.
type Exception struct {
	Node  nodes.ID
	At    time.Duration
	Count int
	Lines []string
}

// Size limits of a [Collector]. They apply no matter how much a node program writes.
const (
	maxTypes          = 64 // further types are counted as otherTypes
	maxTypeLength     = 60
	maxRequests       = 4096 // recent requests whose type is remembered, per generation
	maxExceptions     = 3
	maxTracebackLines = 7
	maxTracebackWidth = 300
)

const otherTypes = "(other)"

// Log lines that are part of the interface with node programs.
const (
	unhandledPrefix = "unhandled message type: "           // from the starters
	tracebackHeader = "Traceback (most recent call last):" // from Python
	framePrefix     = `File "`                             // from Python
	failedPrefix    = "a handler failed: "                 // from earlier Python starters, which print no traceback
)

var exceptionLine = regexp.MustCompile(`^[\pL_][\pL\d_.<>]*(:|$)`)

// A Collector collects the Diagnostics of one run from the messages and the logs of its nodes.
type Collector struct {
	types          map[string]*MessageCount
	recent, older  map[requestKey]*MessageCount
	refused        map[nodes.ID]bool       // nodes that have received the error "not supported"
	open           map[nodes.ID]*traceback // tracebacks whose last line has not arrived
	exceptions     []Exception
	exceptionSites []string // by index in exceptions
}

// A requestKey identifies a request that a node has received. peer and id are JSON text.
type requestKey struct {
	node     nodes.ID
	peer, id string
}

type traceback struct {
	at       time.Duration
	lines    []string
	site     string // the innermost frame
	indented bool   // false in the simulator, which trims log lines
}

// New returns an empty Collector.
func New() *Collector {
	return &Collector{
		types: map[string]*MessageCount{}, recent: map[requestKey]*MessageCount{},
		refused: map[nodes.ID]bool{}, open: map[nodes.ID]*traceback{},
	}
}

// Tap returns a message observer that counts each message and then passes it to the observer next, which may be
// nil.
func (d *Collector) Tap(next nodes.Tap) nodes.Tap {
	return func(node nodes.ID, written bool, line []byte) {
		d.message(node, written, readHeader(line))
		if next != nil {
			next(node, written, line)
		}
	}
}

// count returns the counter of a message type.
func (d *Collector) count(kind string) *MessageCount {
	kind = truncated(cmp.Or(kind, "(none)"), maxTypeLength)
	if d.types[kind] == nil && len(d.types) >= maxTypes {
		kind = otherTypes
	}
	if d.types[kind] == nil {
		d.types[kind] = &MessageCount{Type: kind}
	}
	return d.types[kind]
}

var notSupported = fmt.Sprint(int(wire.NotSupported))

func (d *Collector) message(node nodes.ID, written bool, h header) {
	count := d.count(h.kind)
	refusal := h.kind == "error" && string(h.code) == notSupported
	key := func(peer, id []byte) requestKey {
		return requestKey{node, string(peer[:min(len(peer), maxTypeLength)]), string(id[:min(len(id), maxTypeLength)])}
	}
	if written {
		count.Sent++
		if refusal && !d.refused[node] { // otherwise the node may only be passing on the error of another node
			k := key(h.dest, h.inReplyTo)
			if request := cmp.Or(d.recent[k], d.older[k]); request != nil {
				request.UnhandledBy = cmp.Or(request.UnhandledBy, node)
			}
		}
		return
	}
	count.Received++
	if refusal {
		d.refused[node] = true
	}
	if h.id != nil {
		if len(d.recent) == maxRequests {
			d.older, d.recent = d.recent, map[requestKey]*MessageCount{}
		}
		d.recent[key(h.src, h.id)] = count
	}
}

// Log reads a line of a node's standard error.
func (d *Collector) Log(at time.Duration, node nodes.ID, line string) {
	text := strings.TrimSpace(line)
	indented := strings.HasPrefix(line, " ")
	t := d.open[node]
	switch {
	case strings.HasPrefix(text, unhandledPrefix):
		count := d.count(text[len(unhandledPrefix):])
		count.UnhandledBy = cmp.Or(count.UnhandledBy, node)
	case strings.HasSuffix(text, tracebackHeader):
		d.open[node] = &traceback{at: at}
	case strings.HasPrefix(text, failedPrefix):
		t = &traceback{at: at}
		t.add(text[len(failedPrefix):])
		d.raised(node, t)
	case t == nil || strings.Trim(text, "^~") == "": // not in a traceback, or the marks below a line of source
	case strings.HasPrefix(text, framePrefix):
		t.site, t.indented = t.add(text), indented
	case indented || !t.indented && len(t.lines) > 0 && t.lines[len(t.lines)-1] == t.site: // a line of source
		t.add("  " + text)
	case exceptionLine.MatchString(text):
		t.add(text)
		d.raised(node, t)
		delete(d.open, node)
	}
}

// add appends a line, drops the outermost frame if there are too many lines, and returns the line as it is kept.
func (t *traceback) add(line string) string {
	line = truncated(line, maxTracebackWidth)
	if t.lines = append(t.lines, line); len(t.lines) > maxTracebackLines {
		next := slices.IndexFunc(t.lines[1:], func(l string) bool { return strings.HasPrefix(l, framePrefix) })
		t.lines = slices.Delete(t.lines, 0, 1+max(next, 0))
	}
	return line
}

// raised records a complete traceback. Exceptions of one class from one line of source count as the same.
func (d *Collector) raised(node nodes.ID, t *traceback) {
	class := t.lines[len(t.lines)-1]
	if i := strings.IndexAny(class, ":("); i >= 0 {
		class = class[:i]
	}
	site := t.site + "\n" + class
	if i := slices.Index(d.exceptionSites, site); i >= 0 {
		d.exceptions[i].Count++
	} else if len(d.exceptions) < maxExceptions {
		d.exceptions = append(d.exceptions, Exception{Node: node, At: t.at, Count: 1, Lines: t.lines})
		d.exceptionSites = append(d.exceptionSites, site)
	}
}

// Results returns the counts of the message types, most sent first, and the first distinct exceptions.
func (d *Collector) Results() (counts []MessageCount, exceptions []Exception) {
	for _, count := range d.types {
		counts = append(counts, *count)
	}
	slices.SortFunc(counts, func(a, b MessageCount) int {
		return cmp.Or(cmp.Compare(b.Sent, a.Sent), cmp.Compare(b.Received, a.Received), cmp.Compare(a.Type, b.Type))
	})
	return counts, d.exceptions
}

// truncated returns text, cut to n bytes if it is longer.
func truncated(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return strings.ToValidUTF8(text[:n], "") + "..."
}
