package cdn

import (
	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

// What caches hold, in bytes.
const (
	EdgeMemory    = 128 << 10
	EdgeDisk      = 1 << 20
	ClusterMemory = 512 << 10
	ClusterDisk   = 4 << 20
)

// A store has two tiers: what memory drops sinks to disk. A node can read its disk only as a whole, at its start, so that parts
// on disk are at hand here too; none is synced, since a part that is lost is fetched again.
type store struct {
	memory, disk *fifo
	log          nodes.Log
	written      int    // bytes in the log since its last snapshot
	last         uint64 // its last record
	Holds               // since this cache last told
}

// open reads what lies on disk. What a cache shows of it is for the core to say.
func open(env nodes.Env, bug string, memory, disk int) *store {
	s := &store{memory: newFIFO(bug, memory), disk: newFIFO(bug, disk), log: env.Disk().Log("parts")}
	snapshot, first, records, err := s.log.Read()
	s.last = first - 1 + uint64(len(records))
	defer s.checkRead(snapshot, records, err)
	if err != nil {
		env.Logf("the chunks on disk are damaged and will be fetched again: %v", err)
		s.log.Snapshot(s.last, nil)
		return s
	}
	s.read(snapshot)
	for _, data := range records {
		s.written += len(data)
		s.read(data)
	}
	return s
}

// read takes in parts that were written one after another.
func (s *store) read(data []byte) {
	for len(data) > 0 {
		var p Part
		rest, err := cbor.UnmarshalFirst(data, &p)
		if err != nil {
			panic("cdn: decode a chunk on disk: " + err.Error()) // checksummed below us
		}
		s.disk.put(p.Want, &p)
		data = rest
	}
}

// get returns a part, nil if it is not there.
func (s *store) get(k Want) *Part {
	if p := s.memory.get(k); p != nil {
		return p
	}
	p := s.disk.get(k)
	if p != nil {
		s.put(k, p)
	}
	return p
}

// put takes a part in.
func (s *store) put(k Want, p *Part) {
	for _, e := range s.memory.put(k, p) {
		s.Evicted++
		s.sink(e)
	}
	s.peak()
}

// sink writes a part to disk that memory has dropped.
func (s *store) sink(e *entry) {
	if s.disk.entries[e.key] != nil && s.disk.entries[e.key].part == e.part {
		return
	}
	for _, o := range s.disk.put(e.key, e.part) {
		s.left(o)
	}
	data := marshal(e.part)
	s.written += len(data)
	s.last = s.log.Append(data)
	if s.written > 2*s.disk.limit {
		s.compact()
	}
}

func (s *store) left(e *entry) {
	s.Evicted++
	if s.memory.entries[e.key] == nil {
		s.Left++
	}
}

// compact writes anew what the disk is to hold.
func (s *store) compact() {
	all := make([]byte, 0, s.disk.size+s.disk.size/8)
	for _, queue := range [][]*entry{s.disk.small, s.disk.main} {
		for _, e := range queue {
			if !e.gone {
				all = append(all, marshal(e.part)...)
			}
		}
	}
	s.log.Snapshot(s.last, all)
	s.written = 0
}

func marshal(p *Part) []byte {
	data, err := cbor.Marshal(p)
	if err != nil {
		panic(err) // plain values
	}
	return data
}

// drop forgets the copies that are to go.
func (s *store) drop(goes func(*Part) bool) {
	for _, f := range []*fifo{s.memory, s.disk} {
		for k, e := range f.entries {
			if goes(e.part) {
				f.drop(k)
			}
		}
	}
}

// resize gives the disk another size.
func (s *store) resize(size int) {
	for _, e := range s.disk.resize(size) {
		s.left(e)
	}
	s.compact()
}

func (s *store) peak() {
	s.Memory, s.Disk = max(s.Memory, s.memory.size), max(s.Disk, s.disk.size)
}

// tell returns what this cache has held at most since it was last asked, and what it has done.
func (s *store) tell() Holds {
	told := s.Holds
	s.Memory, s.Disk = 0, 0
	return told
}
