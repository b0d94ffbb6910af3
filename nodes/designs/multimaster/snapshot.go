package multimaster

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A snapshot is the serialized form of a group. Its order depends only on the content.
type snapshot struct {
	Ranges []savedRange // the ranges by name, and then the arrivals
}

// A savedRange is the serialized form of a machine.
type savedRange struct {
	Name, From, To string
	Epoch          uint64
	Stage          stage
	Target         string
	Children       []Place
	Mark           uint64

	Cells    []savedCell    `cbor:",omitempty"`
	Sessions []savedSession `cbor:",omitempty"`
	Prepared []part
	Queue    []*command
	Records  []*record
	Usage    []usage `cbor:",omitempty"` // by position in Sessions; earlier releases did not store it

	Arriving *progress `cbor:",omitempty"` // set for an arrival
}

type savedCell struct {
	_     struct{} `cbor:",toarray"`
	Key   string
	List  []int64
	Value int64
	Mark  uint64
	N     uint64
}

type savedSession struct {
	_                         struct{} `cbor:",toarray"`
	Name                      string
	Number, Prepared, Attempt uint64
	Reply                     *Reply
}

func (c *cell) saved(key string) savedCell {
	return savedCell{Key: key, List: c.values(), Value: c.value, Mark: c.mark, N: c.n}
}

func (s *session) saved(name string) savedSession {
	a := &s.Answer
	return savedSession{Name: name, Number: s.Number, Prepared: a.prepared, Attempt: a.attempt, Reply: a.reply}
}

// Save returns the whole state. It ignores its argument, because each range stores its own sessions.
func (g *group) Save([]replicated.Session) []byte {
	var out bytes.Buffer
	g.Freeze(nil)(&out)
	return out.Bytes()
}

// These bytes of CBOR (RFC 8949) let a snapshot be written item by item.
const (
	mapOfOne   = 0xa1
	arrayStart = 0x9f
	arrayEnd   = 0xff
)

// Freeze returns a function that writes the current state, and that may run while the state changes.
func (g *group) Freeze([]replicated.Session) func(io.Writer) {
	var all []frozenRange
	for _, name := range g.order {
		g.ranges[name].checkSaved()
		all = append(all, g.ranges[name].freeze())
	}
	for _, a := range g.arrivals {
		f := a.data.freeze()
		f.rest.Arriving = new(a.stored)
		all = append(all, f)
	}
	checked := g.n.bug == "" && !g.flipped
	return func(w io.Writer) {
		out := bufio.NewWriter(w) // w records errors
		out.WriteByte(mapOfOne)
		writeArray(out, "Ranges", func() {
			for _, f := range all {
				if checked && !small(&f.store, &f.sessions) {
					checkData(f.rest, &f.store, &f.sessions)
				}
				f.write(out)
			}
		})
		out.Flush()
	}
}

// A frozenRange shares nothing mutable with its machine.
type frozenRange struct {
	rest     savedRange // without keys and sessions
	store    store
	sessions sessionTable
}

func (m *machine) freeze() frozenRange {
	f := frozenRange{m.header(), m.store.clone(), m.sessions.clone()}
	m.cutTxns(&progress{}, &budget{limit: math.MaxInt}, &f.rest)
	return f
}

// write encodes the range as a savedRange.
func (f *frozenRange) write(out *bufio.Writer) {
	rest, items := marshal(f.rest), cbor.NewEncoder(out)
	rest[0] += 3 // the first byte of a short map counts its fields
	out.Write(rest)
	writeArray(out, "Cells", func() {
		var saved savedCell
		for key, c := range f.store.all() {
			saved = c.saved(key)
			items.Encode(&saved)
		}
	})
	writeArray(out, "Sessions", func() {
		for name, s := range f.sessions.from("") {
			items.Encode(s.saved(name))
		}
	})
	writeArray(out, "Usage", func() {
		for _, s := range f.sessions.from("") {
			items.Encode(&s.Answer.usage)
		}
	})
}

func writeArray(out *bufio.Writer, field string, writeItems func()) {
	out.Write(marshal(field))
	out.WriteByte(arrayStart)
	writeItems()
	out.WriteByte(arrayEnd)
}

// Load replaces the state by a snapshot's.
func (g *group) Load(_ nodes.Env, data []byte) []replicated.Session {
	var s snapshot
	unmarshal(data, &s)
	g.ranges, g.order, g.arrivals = map[string]*machine{}, nil, nil
	for _, saved := range s.Ranges {
		m := newMachine(g.n.bug, g.n.layout, saved.Name)
		m.fill(&saved, g.index)
		if saved.Arriving != nil {
			g.arrivals = append(g.arrivals, &arrival{data: m, stored: *saved.Arriving})
		} else {
			g.put(m)
		}
	}
	return nil
}

// state encodes a small range for a handover.
func (m *machine) state() []byte { return marshal(m.save()) }

// load is like fill, for an encoded savedRange.
func (m *machine) load(data []byte, index uint64) {
	var s savedRange
	unmarshal(data, &s)
	m.fill(&s, index)
}

func marshal(v any) []byte {
	data, err := cbor.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("multimaster: encode snapshot: %v", err)) // structs of plain fields
	}
	return data
}

// decoding accepts any number of keys and sessions. The default mode stops at 131,072.
var decoding, _ = cbor.DecOptions{MaxArrayElements: math.MaxInt32}.DecMode() // the option is valid

func unmarshal(data []byte, v any) {
	if err := decoding.Unmarshal(data, v); err != nil {
		panic(fmt.Sprintf("multimaster: decode the snapshot in the log: %v", err)) // lower layers verify checksums
	}
}

// header returns a savedRange without keys, sessions and transactions.
func (m *machine) header() savedRange {
	return savedRange{
		Name: m.name, From: m.from, To: m.to, Epoch: m.epoch, Stage: m.stage, Target: m.target,
		Children: m.children, Mark: m.mark,
	}
}

// save returns the whole range as one part.
func (m *machine) save() savedRange {
	return m.cut(&progress{Phase: copyingKeys, Final: true}, math.MaxInt)
}

// fill adds a saved range, or a part of one, at the given log index.
func (m *machine) fill(s *savedRange, index uint64) {
	m.from, m.to, m.epoch, m.stage, m.target, m.children = s.From, s.To, s.Epoch, s.Stage, s.Target, s.Children
	m.store.epoch = s.Epoch
	m.raise(s.Mark) // a part from a deposed leader may have a lower mark than earlier parts
	for _, saved := range s.Cells {
		c := &cell{list: slices.Clip(saved.List), value: saved.Value, mark: saved.Mark, n: saved.N, at: index}
		for _, v := range saved.List {
			c.chain = pack.Mix(c.chain ^ uint64(v))
		}
		m.store.put(saved.Key, c)
	}
	for i, v := range s.Sessions {
		last := m.sessions.edit(v.Name, index)
		last.Number, last.Answer = v.Number, memory{reply: v.Reply, prepared: v.Prepared, attempt: v.Attempt}
		if i < len(s.Usage) {
			last.Answer.usage = s.Usage[i]
		}
	}
	m.sessions.close()
	for i := range s.Prepared {
		p := &s.Prepared[i]
		p.keys = keys(p.Ops, m.holds)
		m.hold(p)
	}
	for _, c := range s.Queue {
		m.queue = append(m.queue, waiter{c, keys(c.Ops, m.holds)})
	}
	for _, r := range s.Records {
		m.records[r.ID] = r
	}
}

// parts and sortedRecords return the prepared parts and the records, sorted by id.
func (m *machine) parts() []*part {
	return slices.SortedFunc(maps.Values(m.prepared), func(a, b *part) int { return compareIDs(a.ID, b.ID) })
}

func (m *machine) sortedRecords() []*record {
	return slices.SortedFunc(maps.Values(m.records), func(a, b *record) int { return compareIDs(a.ID, b.ID) })
}
