package diagram

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs/tools/trace"
)

// This file writes the data that assets/data.js reads. All numbers are unsigned varints. The parts are:
//
//   - the length of the header, and the header as JSON;
//   - one column after another, each with a number for each row;
//   - the number of strings, their lengths, and their bytes.
//
// In a column of strings, 0 is the empty string, 1 is the next string of the table, and n+1 is the earlier string n.

// A header has the parts of the data that do not grow with the number of events.
type header struct {
	Rows   int           `json:"rows"`
	Source trace.Source  `json:"source"`
	End    time.Duration `json:"end"`
	Lanes  []lane        `json:"lanes"`
	Order  []int         `json:"order,omitempty"` // Options.Lanes
	Slice  []trace.ID    `json:"slice,omitempty"`
	Steps  []step        `json:"steps,omitempty"`
	Bands  []band        `json:"bands,omitempty"`
	Notes  []string      `json:"notes,omitempty"`
}

type lane struct {
	Name   string `json:"name"`
	Client bool   `json:"client,omitempty"`
	Title  string `json:"title,omitempty"` // of a client
}

type step struct {
	Text   string        `json:"text"`
	Label  string        `json:"label,omitempty"`
	Key    bool          `json:"key,omitempty"`
	Events []trace.ID    `json:"events"`
	At     time.Duration `json:"at"`
}

type band struct {
	Kind  trace.BandKind `json:"kind"`
	From  time.Duration  `json:"from"`
	To    time.Duration  `json:"to"`
	Lanes []int          `json:"lanes"`
	Label string         `json:"label"`
	Group string         `json:"group"`
	Cuts  []history.Link `json:"cuts,omitempty"`
}

// The bits of the column of flags.
const (
	routineFlag = 1 << iota
	bodyDroppedFlag
)

// keySeparator joins the keys of an event into one string.
const keySeparator = "\x1f"

// A packer numbers the lanes and strings of one diagram.
type packer struct {
	lanes   []lane
	laneOf  map[string]int
	strings []string
	numbers map[string]uint64 // of the strings, from 1
	sites   map[*trace.Frame]string
}

// pack returns the uncompressed data of a diagram.
func pack(t *trace.Trace, o Options, x extent) ([]byte, error) {
	p := &packer{lanes: []lane{}, laneOf: map[string]int{}, numbers: map[string]uint64{}, sites: map[*trace.Frame]string{}}
	for _, name := range t.Nodes {
		p.lane(name)
	}
	for _, name := range t.Clients {
		p.lane(trace.Lane(name))
	}
	rows := rowsOf(t, o, x)
	columns := p.columns(rows)
	h := header{Rows: len(rows), Source: t.Source, End: t.End, Slice: existing(t, o.Slice), Notes: slices.Concat(t.Notes, x.notes(t))}
	for _, s := range o.Steps {
		h.Steps = append(h.Steps, step{s.Text, s.Label, s.Key, existing(t, s.Events), s.At})
	}
	for _, b := range t.Bands() {
		h.Bands = append(h.Bands, band{b.Kind, b.From, b.To, p.known(b.Nodes), b.Label, b.Group, b.Cuts})
	}
	h.Order, h.Lanes = p.known(o.Lanes), p.lanes
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	data := slices.Concat(binary.AppendUvarint(nil, uint64(len(text))), text, columns)
	data = binary.AppendUvarint(data, uint64(len(p.strings)))
	size := 0
	for _, s := range p.strings {
		data, size = binary.AppendUvarint(data, uint64(len(s))), size+len(s)
	}
	data = slices.Grow(data, size)
	for _, s := range p.strings {
		data = append(data, s...)
	}
	return data, nil
}

// columns returns the columns in the order in which assets/data.js reads them.
func (p *packer) columns(rows []row) (data []byte) {
	var lastID trace.ID
	var lastAt time.Duration
	back := func(r row, id trace.ID) uint64 { // the distance to a related event in zigzag form; 0 means none
		if id == 0 {
			return 0
		}
		d := int64(r.ID) - int64(id)
		return uint64(d<<1 ^ d>>63)
	}
	for _, column := range []func(r row) uint64{
		func(r row) (step uint64) {
			if r.ID != 0 {
				step, lastID = uint64(r.ID-lastID), r.ID
			}
			return step
		},
		func(r row) uint64 { // the script searches by time, so time must not go back
			step := max(0, r.At-lastAt)
			lastAt += step
			return uint64(step)
		},
		func(r row) uint64 { return uint64(max(0, r.Left-r.At)) },
		func(r row) uint64 { return uint64(p.lane(r.Node) + 1) },
		func(r row) uint64 { return uint64(p.lane(r.Peer) + 1) },
		func(r row) uint64 { return back(r, r.Cause) },
		func(r row) uint64 { return back(r, r.Ref) },
		func(r row) uint64 { return uint64(max(0, r.Op+1)) },
		func(r row) (flags uint64) {
			if r.Routine {
				flags |= routineFlag
			}
			if r.bodyDropped {
				flags |= bodyDroppedFlag
			}
			return flags
		},
		func(r row) uint64 { return p.string(string(r.Kind)) },
		func(r row) uint64 { return p.string(r.Type) },
		func(r row) uint64 { return p.string(r.Group) },
		func(r row) uint64 { return p.string(r.Name) },
		func(r row) uint64 { return p.string(r.Detail) },
		func(r row) uint64 { return p.string(p.site(r.Site)) },
		func(r row) uint64 { return p.string(strings.Join(r.Keys, keySeparator)) },
		func(r row) uint64 { return p.string(r.Text) },
		func(r row) uint64 {
			if r.bodyDropped {
				return 0
			}
			return p.string(r.Body)
		},
	} {
		for _, r := range rows {
			data = binary.AppendUvarint(data, column(r))
		}
	}
	return data
}

// lane returns the index of a lane, which it adds if it is new. It returns -1 for "".
func (p *packer) lane(name string) int {
	if name == "" {
		return -1
	}
	i, known := p.laneOf[name]
	if !known {
		i = len(p.lanes)
		short, client := trace.Client(name)
		added := lane{Name: short, Client: client}
		if client {
			added.Title = spelling.Client(short)
		}
		p.laneOf[name], p.lanes = i, append(p.lanes, added)
	}
	return i
}

// known returns the lane index of each name, and skips names that have no lane in the diagram.
func (p *packer) known(names []string) []int {
	indexes := []int{}
	for _, name := range names {
		if i, ok := p.laneOf[name]; ok {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// string returns the code of s in a column of strings.
func (p *packer) string(s string) uint64 {
	if s == "" {
		return 0
	}
	if n, known := p.numbers[s]; known {
		return n + 1
	}
	p.strings = append(p.strings, s)
	p.numbers[s] = uint64(len(p.strings))
	return 1
}

// site returns a call stack with one frame on each line.
func (p *packer) site(frames []trace.Frame) string {
	if len(frames) == 0 {
		return ""
	}
	text, known := p.sites[&frames[0]]
	if !known {
		lines := make([]string, len(frames))
		for i, f := range frames {
			lines[i] = fmt.Sprintf("%s:%d  %s", f.File, f.Line, f.Function)
		}
		text = strings.Join(lines, "\n")
		p.sites[&frames[0]] = text
	}
	return text
}
