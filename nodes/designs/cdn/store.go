package cdn

import (
	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

// The capacities of the caches' tiers, in bytes.
const (
	EdgeMemory    = 128 << 10
	EdgeDisk      = 1 << 20
	ClusterMemory = 512 << 10
	ClusterDisk   = 4 << 20
)

// A store holds a cache's parts in two tiers. Parts that are evicted from memory move to disk. A node can read its disk
// only as a whole, at its start, so the parts of the disk tier are also kept in this struct. Writes are not synced,
// because a lost part can be fetched again.
type store struct {
	memory, disk *fifo
	log          nodes.Log
	written      int    // bytes in the log since its last snapshot
	last         uint64 // the index of the log's last record
	Holds               // the statistics for the next report
}

// open restores a store from the node's disk. The restored parts may be outdated, so the cache serves none of them
// until a poll of the origin has succeeded.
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

// read decodes a sequence of parts, and adds them to the disk tier.
func (s *store) read(data []byte) {
	for len(data) > 0 {
		var p Part
		rest, err := cbor.UnmarshalFirst(data, &p)
		if err != nil {
			panic("cdn: decode a chunk on disk: " + err.Error()) // the disk layer has verified the checksum
		}
		s.disk.put(p.Want, &p)
		data = rest
	}
}

// get returns a part, or nil if it is not stored. A part that is found on disk is copied to memory.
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

// put stores a part in memory, and moves the parts that it evicts to disk.
func (s *store) put(k Want, p *Part) {
	for _, e := range s.memory.put(k, p) {
		s.Evicted++
		s.sink(e)
	}
	s.peak()
}

// sink writes a part that was evicted from memory to disk, unless it is already there. It compacts the log once the
// records exceed twice the disk tier's capacity.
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

// compact replaces the log with a snapshot of the parts in the disk tier.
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
		panic(err) // a Part can always be encoded
	}
	return data
}

// drop removes from memory and from the disk tier every part that matches the given predicate.
func (s *store) drop(goes func(*Part) bool) {
	for _, f := range []*fifo{s.memory, s.disk} {
		for k, e := range f.entries {
			if goes(e.part) {
				f.drop(k)
			}
		}
	}
}

// resize sets the capacity of the disk tier, in bytes.
func (s *store) resize(size int) {
	for _, e := range s.disk.resize(size) {
		s.left(e)
	}
	s.compact()
}

func (s *store) peak() {
	s.Memory, s.Disk = max(s.Memory, s.memory.size), max(s.Disk, s.disk.size)
}

// tell returns the statistics for a report, and resets the peak sizes.
func (s *store) tell() Holds {
	told := s.Holds
	s.Memory, s.Disk = 0, 0
	return told
}
