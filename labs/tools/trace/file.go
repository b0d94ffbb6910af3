package trace

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
	"unicode/utf8"

	"faultlab/nodes"
)

// A trace file is gzip-compressed JSON lines: a header, and then one line for each event.
const (
	fileFormat   = 1
	maxFileBytes = 256 << 20      // after decompression
	maxFileTime  = 48 * time.Hour // as for the other times in a run folder
)

// A header is the first line of a trace file.
type header struct {
	Format int `json:"format"`
	Count  int `json:"events"`
	Trace
}

// Write writes the trace as a trace file. It shortens the texts of events if the file would be too large for [Read].
func (t *Trace) Write(w io.Writer) error { return t.write(w, maxFileBytes) }

func (t *Trace) write(w io.Writer, budget int) error {
	h := header{Format: fileFormat, Count: len(t.Events), Trace: *t}
	limit := t.textLimit(budget - budget/16) // the rest is for the header
	if limit < MaxBody {
		h.Notes = append(slices.Clip(t.Notes), fmt.Sprintf("Bodies are cut to %d bytes, to keep the trace file within %d MiB.",
			limit, budget>>20))
	}
	compressed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	lines := json.NewEncoder(compressed)
	lines.SetEscapeHTML(false)
	if err := lines.Encode(h); err != nil {
		return err
	}
	var e Event
	for i := range t.Events {
		e = t.Events[i].within(limit)
		if err := lines.Encode(&e); err != nil {
			return err
		}
	}
	return compressed.Close()
}

// textLimit returns the length to which texts must be cut for the events to fit in budget bytes.
func (t *Trace) textLimit(budget int) int {
	const fixed, shortest = 200, 16 // bytes of a line's field names and numbers; of a text
	for limit := MaxBody; ; limit /= 2 {
		size := 0
		for i := range t.Events {
			e := t.Events[i].within(limit)
			size += fixed + e.listSize() + quotedSize(e.Node, e.Peer, e.Name, e.Detail, e.Type, e.Text, e.Group, e.Body) +
				quotedSize(e.Keys...)
		}
		if size <= budget || limit <= shortest {
			return limit
		}
	}
}

// within returns a copy of the event whose texts have at most limit bytes each.
func (e Event) within(limit int) Event {
	if limit < MaxBody {
		e.Type, e.Text, e.Body = cut(e.Type, limit), cut(e.Text, limit), cut(e.Body, limit)
		if quotedSize(e.Keys...)+e.listSize() > limit {
			e.Keys, e.Site = nil, nil
		}
	}
	return e
}

// listSize returns the memory that the event's lists take besides their texts. It counts towards the size of a file, because
// an element may take far less room in JSON than in memory.
func (e *Event) listSize() int { return 16*len(e.Keys) + 40*len(e.Site) }

// quotedSize returns an upper bound of the size of texts as JSON strings.
func quotedSize(texts ...string) (size int) {
	for _, s := range texts {
		size += len(s) + len(`"",`)
		for i := range len(s) {
			if c := s[i]; c < ' ' {
				size += len(`u0000`)
			} else if c == '"' || c == '\\' || c >= utf8.RuneSelf {
				size++
			}
		}
	}
	return size
}

// Read reads a trace file. The parameter operations is the number of operations in the run's history. Read checks that
// all references to events, lanes and operations are valid, that each cause precedes its effect, and that times do not
// decrease.
func Read(r io.Reader, operations int) (*Trace, error) { return read(r, operations, maxFileBytes) }

func read(r io.Reader, operations, budget int) (*Trace, error) {
	plain, err := gzip.NewReader(r)
	if err != nil {
		return nil, fmt.Errorf("the trace is not a gzip file: %w", err)
	}
	lines := &lineReader{in: bufio.NewReaderSize(plain, 1<<16), budget: budget}
	var h header
	if err := lines.next(&h, budget/16); err == io.EOF {
		return nil, errors.New("the trace is empty")
	} else if err != nil {
		return nil, err
	}
	lanes, err := h.validate()
	if err != nil {
		return nil, fmt.Errorf("line 1: %w", err)
	}
	t := &h.Trace
	for {
		e := Event{Op: NoOp}
		if err := lines.next(&e, budget/16); err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
		lines.used += e.listSize()
		if err := h.validateNext(&e, lanes, operations); err != nil {
			return nil, fmt.Errorf("line %d: %w", lines.number, err)
		}
		t.Events = append(t.Events, e)
	}
	if len(t.Events) < h.Count {
		return nil, fmt.Errorf("the trace has %d events, but its first line announces %d; a part is missing",
			len(t.Events), h.Count)
	}
	return t, nil
}

// A lineReader decodes JSON lines up to a total size.
type lineReader struct {
	in           *bufio.Reader
	line         []byte
	number       int // of the last line
	used, budget int // bytes
}

// next decodes a line of at most limit bytes into v. It returns io.EOF after the last line.
func (l *lineReader) next(v any, limit int) error {
	l.line, l.number = l.line[:0], l.number+1
	for {
		part, err := l.in.ReadSlice('\n')
		l.line, l.used = append(l.line, part...), l.used+len(part)
		switch {
		case l.used > l.budget:
			return fmt.Errorf("the trace is too large: the limit is %d MiB after decompression", l.budget>>20)
		case len(l.line) > limit:
			return fmt.Errorf("line %d is too long: the limit is %d KiB", l.number, limit>>10)
		case err == bufio.ErrBufferFull:
			continue
		case err == io.EOF && len(l.line) == 0:
			return io.EOF
		case err != nil && err != io.EOF:
			return fmt.Errorf("the trace is damaged or incomplete at line %d: %w", l.number, err)
		}
		if err := json.Unmarshal(l.line, v); err != nil {
			return fmt.Errorf("line %d: %w", l.number, err)
		}
		return nil
	}
}

// validate checks the header, and returns the set of its lanes (the nodes and clients of the trace).
func (h *header) validate() (map[string]bool, error) {
	switch {
	case h.Format != fileFormat:
		return nil, fmt.Errorf("format %d; this version reads format %d", h.Format, fileFormat)
	case !slices.Contains([]Source{Simulator, GoPrograms, Processes, Containers}, h.Source):
		return nil, fmt.Errorf("unknown source %.40q", h.Source)
	case h.Count < 0 || h.Count > MaxEvents:
		return nil, fmt.Errorf("the trace announces %d events; the limit is %d", h.Count, MaxEvents)
	case h.End < 0 || h.End > maxFileTime:
		return nil, fmt.Errorf("end_ns %d is not between 0 and %v", h.End, maxFileTime)
	}
	for _, w := range h.Faults {
		if w.Start < 0 || w.End < w.Start || w.End > maxFileTime {
			return nil, fmt.Errorf("fault %.40q lasts from %v to %v", w.Kind, w.Start, w.End)
		}
	}
	all := slices.Clone(h.Nodes)
	for _, name := range h.Clients {
		all = append(all, Lane(name))
	}
	lanes := map[string]bool{}
	for i, lane := range all {
		if name, client := Client(lane); name == "" || lanes[lane] || client && i < len(h.Nodes) {
			return nil, fmt.Errorf("the name %.40q is invalid or occurs twice", lane)
		}
		lanes[lane] = true
	}
	return lanes, nil
}

var allKinds = []Kind{
	nodes.ActionSend, nodes.ActionReceive, nodes.ActionDrop, nodes.ActionConn,
	nodes.ActionWrite, nodes.ActionSync, nodes.ActionSynced, nodes.ActionLost, nodes.ActionFile,
	nodes.ActionTimer, nodes.ActionBoot, nodes.ActionCrash, nodes.ActionPause, nodes.ActionResume, nodes.ActionSkew, nodes.ActionClock,
	Invoke, Return, Log, Probe, Emit, Leader,
}

// validateNext checks the event that follows h.Events.
func (h *header) validateNext(e *Event, lanes map[string]bool, operations int) error {
	var earliest time.Duration
	if n := len(h.Events); n > 0 {
		earliest = h.Events[n-1].At
	}
	is := func(id ID, kind Kind) bool { return h.Event(id) != nil && h.Event(id).Kind == kind }
	arrival := e.Kind == nodes.ActionReceive || e.Kind == nodes.ActionDrop
	switch {
	case len(h.Events) == h.Count:
		return fmt.Errorf("there are more events than the %d that the first line announces", h.Count)
	case int(e.ID) != len(h.Events)+1:
		return fmt.Errorf("id %d; expected %d", e.ID, len(h.Events)+1)
	case !slices.Contains(allKinds, e.Kind):
		return fmt.Errorf("unknown kind %.40q", e.Kind)
	case e.At < earliest || e.At > h.End:
		return fmt.Errorf("at_ns %d is before the previous event or after the end of the trace", e.At)
	case e.Left != 0 && (e.Left < e.At || e.Left > h.End):
		return fmt.Errorf("left_ns %d is before the event or after the end of the trace", e.Left)
	case !lanes[e.Node]:
		return fmt.Errorf("node %.40q is not listed in the first line", e.Node)
	case !lanes[e.Peer] && (e.Peer != "" || arrival || e.Kind == nodes.ActionSend):
		return fmt.Errorf("peer %.40q is not listed in the first line", e.Peer)
	case e.Cause >= e.ID:
		return fmt.Errorf("cause %d is not an earlier event", e.Cause)
	case int64(e.Ref) > int64(h.Count) || e.Ref >= e.ID && e.Kind != nodes.ActionSend: // a send refers to a later fsync
		return fmt.Errorf("ref %d is not an earlier event", e.Ref)
	case arrival && !is(e.Cause, nodes.ActionSend):
		return fmt.Errorf("the cause of a %s must be a send", e.Kind)
	case e.Kind == nodes.ActionLost && e.Cause == 0:
		return errors.New("a lost write must have a cause")
	case e.Kind == Return && !is(e.Ref, Invoke):
		return errors.New("the ref of a return must be an invoke")
	case e.Op < NoOp || e.Op >= operations || e.Op == NoOp && (e.Kind == Invoke || e.Kind == Return):
		return fmt.Errorf("op %d is not among the %d operations of the history", e.Op, operations)
	case len(e.Type) > MaxText || len(e.Text) > MaxText || len(e.Body) > MaxBody:
		return fmt.Errorf("a text is too long: the limits are %d bytes for type and text, and %d for body", MaxText, MaxBody)
	}
	return nil
}
