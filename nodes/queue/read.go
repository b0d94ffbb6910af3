package queue

import "slices"

// Read implements replicated.State. What is asked of a group goes to its leader, who may know more than the state.
func (m *machine) Read(any) (answer any, reads bool) { return nil, false }

// records shows a part of a shard.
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

// limited is how many of something an answer may hold, where so many are asked for; with 0 as many as it can.
func (m *machine) limited(ask int) int {
	if ask <= 0 {
		return m.tuning.ReplyRecords
	}
	return min(ask, m.tuning.ReplyRecords)
}

// read shows a part of a shard, or says that it is gone.
func (m *machine) read(b Read) any {
	s := m.shards[b.Shard]
	switch {
	case s == nil:
		return Elsewhere{}
	case b.After+1 < s.First:
		return Gone{b.Shard, s.First}
	}
	return s.records(b.After, m.limited(b.Max), m.tuning.ReplyBytes)
}

// describe says what is held here of a keyspace.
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
