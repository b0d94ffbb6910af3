package queue

import "slices"

// Read implements replicated.State. It handles no request: all requests go to the leader, which may know more than the state.
func (m *machine) Read(any) (answer any, reads bool) { return nil, false }

// records returns the records after an offset, up to limit records and about maxBytes bytes.
func (s *shard) records(after uint64, limit, maxBytes int) Records {
	r := Records{Shard: s.Shard, End: s.end(), Sealed: s.Sealed}
	if after >= s.end() {
		return r
	}
	from := s.index(after + 1)
	to := from
	for ; to < min(from+limit, s.Lines.len); to++ {
		l := s.Lines.at(to)
		maxBytes -= len(l.Key) + len(l.Value)
		if maxBytes < 0 && to > from {
			break
		}
	}
	r.Records = s.Lines.records(from, to)
	return r
}

// limited returns the number of records that a reply may hold if ask were requested. 0 requests the maximum.
func (m *machine) limited(ask int) int {
	if ask <= 0 {
		return m.tuning.ReplyRecords
	}
	return min(ask, m.tuning.ReplyRecords)
}

// read returns records of a shard, Gone if retention has dropped them, or Elsewhere if the shard is not here.
func (m *machine) read(b Read) any {
	s := m.shards[b.Shard]
	switch {
	case s == nil:
		return m.towards(b.Shard)
	case b.After < s.First-1:
		return Gone{b.Shard, s.First}
	}
	return s.records(b.After, m.limited(b.Max), m.tuning.ReplyBytes)
}

// describe returns the state of the shards that this group holds of a keyspace.
func (m *machine) describe(home string) Described {
	r := m.regime(home)
	d := Described{Region: m.Region, Generation: r.Generation, Served: r.Region, Shards: make([]State, 0, len(m.list)/2)}
	for _, s := range m.list {
		if s.home != home {
			continue
		}
		st := State{Shard: s.Shard, Group: m.Name, End: s.end(), First: s.First, Sealed: s.Sealed, Sum: s.sum(), Cursors: slices.Grow([]Reading(nil), len(s.groups))}
		if s.Lines.len > 0 {
			st.AgeMs = m.clock - s.Lines.at(0).At
		}
		for _, p := range s.Parents {
			st.Parents = append(st.Parents, p.Shard)
		}
		for _, c := range s.groups {
			st.Cursors = append(st.Cursors, Reading{c.Group, c.Seq})
		}
		d.Shards = append(d.Shards, st)
	}
	return d
}
