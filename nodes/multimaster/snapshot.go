package multimaster

import (
	"fmt"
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
	Ranges []savedRange
}

// A savedRange is the serialized form of a machine.
type savedRange struct {
	Name, From, To string
	Epoch          uint64
	Stage          stage
	Target         string
	Children       []Place
	Mark           uint64

	Cells    []savedCell
	Sessions []savedSession
	Prepared []part
	Queue    []*command
	Records  []*record
	Usage    []usage `cbor:",omitempty"` // by position in Sessions; earlier releases did not store it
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

// Save returns the whole state. It ignores its argument, because each range stores its own sessions.
func (g *group) Save([]replicated.Session) []byte {
	var s snapshot
	for _, name := range g.order {
		saved := g.ranges[name].save()
		g.ranges[name].checkSaved(saved)
		s.Ranges = append(s.Ranges, saved)
	}
	return marshal(s)
}

// Load replaces the state by a snapshot's.
func (g *group) Load(_ nodes.Env, data []byte) []replicated.Session {
	var s snapshot
	unmarshal(data, &s)
	g.ranges, g.order = map[string]*machine{}, nil
	for i := range s.Ranges {
		m := newMachine(g.n.bug, g.n.layout, s.Ranges[i].Name)
		m.fill(&s.Ranges[i])
		g.put(m)
	}
	return nil
}

// state encodes a range for a handover, and load decodes it.
func (m *machine) state() []byte { return marshal(m.save()) }

func (m *machine) load(data []byte) {
	var s savedRange
	unmarshal(data, &s)
	m.fill(&s)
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

func (m *machine) save() savedRange {
	s := savedRange{
		Name: m.name, From: m.from, To: m.to, Epoch: m.epoch, Stage: m.stage, Target: m.target, Children: m.children, Mark: m.mark,
	}
	s.Cells = make([]savedCell, 0, len(m.store.cells))
	for _, key := range slices.Sorted(maps.Keys(m.store.cells)) {
		c := m.store.cells[key]
		s.Cells = append(s.Cells, savedCell{Key: key, List: c.values(), Value: c.value, Mark: c.mark, N: c.n})
	}
	for _, name := range slices.Sorted(maps.Keys(m.sessions)) {
		v := m.sessions[name]
		s.Sessions = append(s.Sessions, savedSession{Name: name, Number: v.Number, Prepared: v.Answer.prepared, Attempt: v.Answer.attempt, Reply: v.Answer.reply})
		s.Usage = append(s.Usage, v.Answer.usage)
	}
	for _, p := range m.parts() {
		s.Prepared = append(s.Prepared, *p)
	}
	for _, w := range m.queue {
		s.Queue = append(s.Queue, w.command)
	}
	s.Records = m.sortedRecords()
	return s
}

func (m *machine) fill(s *savedRange) {
	m.from, m.to, m.epoch, m.stage, m.target, m.children = s.From, s.To, s.Epoch, s.Stage, s.Target, s.Children
	m.mark = s.Mark
	m.clear()
	for _, saved := range s.Cells {
		c := cell{value: saved.Value, mark: saved.Mark, n: saved.N}
		for _, v := range saved.List {
			c.chain = pack.Mix(c.chain ^ uint64(v))
		}
		c.list = slices.Clip(saved.List)
		m.store.put(saved.Key, c)
	}
	m.store.index.flush()
	for i, v := range s.Sessions {
		last := &session{Number: v.Number, Answer: memory{reply: v.Reply, prepared: v.Prepared, attempt: v.Attempt}}
		if i < len(s.Usage) {
			last.Answer.usage = s.Usage[i]
		}
		m.sessions[v.Name] = last
	}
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
