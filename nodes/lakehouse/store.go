package lakehouse

import (
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

// A store keeps objects: in memory, and in a log on disk, which it can read only as a whole, at its start.
type store struct {
	bug     string
	objects map[string]object
	log     nodes.Log
	last    uint64 // record
	live    int    // bytes of the objects
	written int    // bytes in the log since its last snapshot
	owes    bool   // something was written since the last sync
}

const slack = 64 << 10 // bytes that the log may have beside the objects, and as much again

type object struct {
	commit string
	data   []byte
}

// A record of the log is an object, or without data says that it is gone.
type record struct {
	_      struct{} `cbor:",toarray"`
	Name   string
	Commit string
	Data   []byte
}

// Start reads what lies on disk. What is damaged is copied from other stores, as what is missing.
func (s *store) Start(env nodes.Env) {
	s.objects, s.log = map[string]object{}, env.Disk().Log("objects")
	snapshot, first, records, err := s.log.Read()
	s.last = first - 1 + uint64(len(records))
	for _, data := range append([][]byte{snapshot}, records...) {
		for len(data) > 0 {
			var r record
			rest, err := cbor.UnmarshalFirst(data, &r)
			if err != nil {
				panic("lakehouse: decode an object store's record from disk: " + err.Error()) // checksummed below us
			}
			s.note(r)
			data = rest
		}
	}
	if err != nil {
		env.Logf("objects on disk are damaged, and come from other stores again: %v", err)
		env.Reached("lakehouse: a store had lost objects")
		s.compact()
		s.sync(env)
	}
	s.checkSize()
}

func (s *store) sync(env nodes.Env) {
	env.Disk().Sync()
	s.owes = false
}

func (s *store) note(r record) {
	s.live -= len(s.objects[r.Name].data)
	if s.live += len(r.Data); len(r.Data) == 0 {
		delete(s.objects, r.Name)
		return
	}
	s.objects[r.Name] = object{r.Commit, r.Data}
}

func (s *store) append(r record) {
	s.note(r)
	data := marshal(r)
	s.written += len(data)
	s.last, s.owes = s.log.Append(data), true
}

func marshal(r record) []byte {
	data, err := cbor.Marshal(r)
	if err != nil {
		panic(err) // plain values
	}
	return data
}

// compact writes anew what the log is to hold.
func (s *store) compact() {
	var all []byte
	for _, name := range sorted(s.objects) {
		all = append(all, marshal(record{Name: name, Commit: s.objects[name].commit, Data: s.objects[name].data})...)
	}
	s.log.Snapshot(s.last, all)
	s.written, s.owes = 0, true
}

// Receive handles a message. Clients can ask for a list alone.
func (s *store) Receive(env nodes.Env, m nodes.Message) {
	if _, asks := m.Body.(List); asks {
		env.Send(m.From, s.list(env))
		return
	}
	if _, member := env.Topology().Member(m.From); !member {
		return
	}
	switch b := m.Body.(type) {
	case Put:
		s.put(env, record{Name: b.Name, Commit: b.Commit, Data: b.Data})
		s.checkSaid(b.Name)
		env.Send(m.From, Stored{b.Name})
	case Fetch:
		x := s.objects[plain(s.bug, b.Name)]
		env.Send(m.From, Given{b.Name, x.commit, x.data})
	case Given: // a copy
		if NameOf(b.Data) == b.Name {
			s.put(env, record{Name: b.Name, Commit: b.Commit, Data: b.Data})
		}
	case Inventory:
		env.Send(m.From, s.list(env))
	case Copy:
		env.Send(b.From, Fetch{b.Name})
	case Drop:
		s.drop(env, b.Names)
	}
}

// Wake has nothing to do.
func (s *store) Wake(nodes.Env, string) {}

func (s *store) put(env nodes.Env, r record) {
	r.Name = plain(s.bug, r.Name)
	if _, has := s.objects[r.Name]; !has {
		s.append(r)
		s.sync(env)
	}
}

func (s *store) list(env nodes.Env) Listed {
	l := Listed{Store: env.ID(), Objects: make([]Item, 0, len(s.objects))}
	for _, name := range sorted(s.objects) {
		l.Objects = append(l.Objects, Item{name, s.objects[name].commit, len(s.objects[name].data)})
	}
	return l
}

func (s *store) drop(env nodes.Env, names []string) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return s.objects[name].data == nil })
	if len(names) == 0 {
		return
	}
	for _, name := range names {
		s.append(record{Name: name})
	}
	if s.written > 2*s.live+slack {
		s.compact()
	}
	s.sync(env)
	s.checkSize()
	env.Emit(Dropped{len(names)})
}

// plain is an object's name; by mistake there are two for each.
func plain(bug, name string) string {
	if bug == bySpelling {
		return strings.ToLower(name)
	}
	return name
}
