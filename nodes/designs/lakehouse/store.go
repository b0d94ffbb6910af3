package lakehouse

import (
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

// A store is an object store. It serves all objects from memory, and persists them in a log that it reads only when it
// starts.
type store struct {
	bug     string
	objects map[string]object
	log     nodes.Log
	last    uint64 // index of the last record in the log
	live    int    // total bytes of the objects
	written int    // bytes appended since the log's last snapshot, or since the store started
	owes    bool   // the log has writes that are not synced
}

const slack = 64 << 10 // the log is compacted once written exceeds twice the live bytes plus slack

type object struct {
	commit string
	data   []byte
}

// A record is an entry of a store's log. It holds an object, or deletes the object if Data is empty.
type record struct {
	_      struct{} `cbor:",toarray"`
	Name   string
	Commit string
	Data   []byte
}

// Start loads the objects from disk. If the log is damaged, it keeps the readable objects, and a later sweep restores
// the others.
func (s *store) Start(env nodes.Env) {
	s.objects, s.log = map[string]object{}, env.Disk().Log("objects")
	snapshot, first, records, err := s.log.Read()
	s.last = first - 1 + uint64(len(records))
	for _, data := range append([][]byte{snapshot}, records...) {
		for len(data) > 0 {
			var r record
			rest, err := cbor.UnmarshalFirst(data, &r)
			if err != nil {
				panic("lakehouse: decode an object store's record from disk: " + err.Error()) // the log verifies checksums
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
		panic(err) // cannot fail for plain data
	}
	return data
}

// compact replaces the log's records with a snapshot of the current objects.
func (s *store) compact() {
	var all []byte
	for _, name := range sorted(s.objects) {
		all = append(all, marshal(record{Name: name, Commit: s.objects[name].commit, Data: s.objects[name].data})...)
	}
	s.log.Snapshot(s.last, all)
	s.written, s.owes = 0, true
}

// Receive handles a request. Clients may send only List; all other requests must come from a node.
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
	case Given: // the reply to the Fetch that a Copy caused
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

// Wake does nothing, because a store has no timers.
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

// plain returns the name under which a store keeps an object. It differs from name only with the bug sweep-by-spelling,
// in which compactions spell names in upper case.
func plain(bug, name string) string {
	if bug == bySpelling {
		return strings.ToLower(name)
	}
	return name
}
