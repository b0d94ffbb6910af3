package queue

import "slices"

// Read implements replicated.State. It handles no request: all requests go to the leader, which may know more than the state.
func (m *machine) Read(any) (answer any, reads bool) { return nil, false }

// records returns the records after an offset, up to limit records and about maxBytes bytes.
func (s *shard) records(after uint64, limit, maxBytes int) Records {
	r := Records{Shard: s.Shard, End: s.end(), Sealed: s.Sealed}
	lines := s.after(after, limit)
	bytes := 0
	for i := range lines {
		if bytes += len(lines[i].Key) + len(lines[i].Value); bytes > maxBytes && i > 0 {
			lines = lines[:i]
			break
		}
	}
	r.Records = recordsOf(lines)
	return r
}

// recordsOf returns the records of lines, nil if there are none.
func recordsOf(lines []line) []Record {
	all := slices.Grow([]Record(nil), len(lines))
	for i := range lines {
		all = append(all, lines[i].Record)
	}
	return all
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
		return Elsewhere{}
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
		if len(s.Lines) > 0 {
			st.AgeMs = m.clock - s.Lines[0].At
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
