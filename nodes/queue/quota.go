package queue

// A node beyond its quota refuses new sends. Every other request frees space, or completes the work on records that were
// acknowledged, and is served.

// Bytes returns the approximate size of the state's snapshot.
func (m *machine) Bytes() (bytes int) {
	for _, s := range m.list {
		bytes += s.Lines.bytes + s.base.settle().bytes + s.producers.settle().bytes
		if !s.Sealed { // a parent shares most of its archive with its children
			bytes += s.archive.bytes
		}
	}
	for i := range m.tails {
		bytes += m.tails[i].Lines.bytes
	}
	for _, part := range m.arriving {
		bytes += len(part.Data)
	}
	for _, r := range m.regimes {
		s := m.sinks[r.Home]
		bytes += s.names.bytes + s.recentBytes
	}
	return bytes
}

// isFresh reports whether a send to a live shard would add records.
func (m *machine) isFresh(b *Send) bool {
	how, _ := m.live(b.Home, HashOf(b.Key)).standing(b.Producer, b.Number, uint64(len(b.Values)))
	return how == fresh
}
