package labs

import (
	"fmt"
	"strings"
	"time"

	"faultlab/labs/internal/diagnose"
	"faultlab/nodes"
)

// Diagnostics holds the message counts and exceptions of a user's node program in one run, as a debugging aid.
// Diagnostics never change a verdict.
type Diagnostics struct {
	Messages   []MessageCount `json:"messages,omitempty"`   // by type, most sent first
	Exceptions []Exception    `json:"exceptions,omitempty"` // the first distinct ones
}

// A MessageCount counts the messages of one type.
type MessageCount struct {
	Type        string   `json:"type"`
	Sent        uint64   `json:"sent"`                   // by nodes
	Received    uint64   `json:"received"`               // by nodes
	UnhandledBy nodes.ID `json:"unhandled_by,omitempty"` // the first node that did not handle the type
}

// An Exception is a Python traceback that nodes wrote to standard error.
type Exception struct {
	Node  nodes.ID      `json:"node"`  // that wrote it first
	At    time.Duration `json:"at_ns"` // when it did
	Count int           `json:"count"` // in the logs of all nodes
	Lines []string      `json:"lines"` // the innermost frames, and then the exception
}

const (
	maxTypesShown     = 6
	maxUnhandledShown = 3
)

// diagnosticsOf returns the results of a collector, or nil if there are none. c may be nil.
func diagnosticsOf(c *diagnose.Collector) *Diagnostics {
	if c == nil {
		return nil
	}
	counts, exceptions := c.Results()
	if len(counts)+len(exceptions) == 0 {
		return nil
	}
	d := &Diagnostics{}
	for _, count := range counts {
		d.Messages = append(d.Messages, MessageCount(count))
	}
	for _, e := range exceptions {
		d.Exceptions = append(d.Exceptions, Exception(e))
	}
	return d
}

// Problems returns one paragraph for each unhandled message type and each exception. A paragraph may have several lines.
// d may be nil.
func (d *Diagnostics) Problems() (all []string) {
	if d == nil {
		return nil
	}
	for _, m := range d.Messages {
		if m.UnhandledBy != "" && len(all) < maxUnhandledShown {
			all = append(all, fmt.Sprintf("%s does not handle messages of type %q (the nodes received %d)",
				m.UnhandledBy, m.Type, m.Received))
		}
	}
	for _, e := range d.Exceptions {
		head := fmt.Sprintf("%s raised an exception at %.3f s", e.Node, e.At.Seconds())
		if e.Count > 1 {
			head += fmt.Sprintf(" (the nodes logged it %d times)", e.Count)
		}
		all = append(all, head+":\n"+strings.Join(e.Lines, "\n"))
	}
	return all
}

// Sent returns a line with the counts of the message types that the nodes sent most often, or "" if they sent nothing.
// d may be nil.
func (d *Diagnostics) Sent() string {
	if d == nil {
		return ""
	}
	var counts []string
	for _, m := range d.Messages {
		if m.Sent > 0 {
			counts = append(counts, fmt.Sprintf("%s %d", m.Type, m.Sent))
		}
	}
	if len(counts) == 0 {
		return ""
	}
	if more := len(counts) - maxTypesShown; more > 1 {
		counts = append(counts[:maxTypesShown], fmt.Sprintf("and %d more types", more))
	}
	return "messages sent by the nodes: " + strings.Join(counts, ", ")
}
