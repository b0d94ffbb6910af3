package txn

// sessionRows holds the versions of each key that each session wrote and knows, for the session guarantees (Terry et al.,
// "Session Guarantees for Weakly Consistent Replicated Data", PDIS 1994). A session knows a version once it has read from the
// transaction that wrote it.
type sessionRows struct {
	*facts
	place          []int32 // by transaction: its index in its run
	written, known rows
}

// rows holds rows in the order of their creation.
type rows struct {
	at  map[[2]int32]*row // by run and key
	all []*row
}

func (rs *rows) of(run, key int32) *row { return rs.at[[2]int32{run, key}] }

// add appends a write to the row of a run and a key, and returns the row. It returns nil if the row already has that writer.
func (rs *rows) add(run, key, write, writer, at int32) *row {
	r := rs.of(run, key)
	if r == nil {
		r = &row{of: map[int32]int32{}}
		rs.at[[2]int32{run, key}] = r
		rs.all = append(rs.all, r)
	}
	if _, ok := r.of[writer]; ok {
		return nil
	}
	r.of[writer] = int32(len(r.writes))
	r.writes, r.at = append(r.writes, write), append(r.at, at)
	return r
}

func (x *facts) sessionRows() *sessionRows {
	s := &sessionRows{facts: x, place: make([]int32, len(x.txns)), written: rows{at: map[[2]int32]*row{}}, known: rows{at: map[[2]int32]*row{}}}
	next := make([]int32, x.runs())
	for _, t := range x.byCall() {
		r := x.run[t]
		if r < 0 || !x.in[t] {
			continue
		}
		s.place[t] = next[r]
		next[r]++
		for _, w := range x.lastWrites(t) {
			s.written.add(r, x.vs.key[w], w, t, s.place[t])
		}
		x.reads(t, func(_, _, from int32) {
			if from < 0 {
				return
			}
			for _, w := range x.lastWrites(x.writer[from]) {
				if row := s.known.add(r, x.vs.key[w], w, x.writer[from], s.place[t]); row != nil {
					row.via = append(row.via, t)
				}
			}
		})
	}
	return s
}

// lastWrites returns the last write of each key that a transaction wrote.
func (x *facts) lastWrites(t int32) []int32 { return x.writes[x.writeFirst[t]:x.writeFirst[t+1]] }

// author returns the transaction that wrote a version, -1 if none did.
func (x *facts) author(from int32) int32 {
	if from < 0 {
		return -1
	}
	return x.writer[from]
}

// ownWrites returns the ordering constraints of read-your-writes: a transaction sees the earlier writes of its session.
func (s *sessionRows) ownWrites() []demand {
	ds := demands{facts: s.facts}
	s.eachRead(func(t, k, from int32) {
		if r := s.written.of(s.run[t], k); r != nil {
			ds.addAll(r, r.upTo(s.place[t]-1), wants(-1, from, t), s.author(from))
		}
	})
	return ds.kept
}

// monotonicReads returns the ordering constraints of monotonic reads: a transaction sees the writes of all transactions
// that its session has read from.
func (s *sessionRows) monotonicReads() []demand {
	ds := demands{facts: s.facts}
	s.eachRead(func(t, k, from int32) {
		if r := s.known.of(s.run[t], k); r != nil {
			ds.addAll(r, r.upTo(s.place[t]-1), wants(-1, from, t), s.author(from), t)
		}
	})
	return ds.kept
}

// monotonicWrites demands that a session's writes to a key are in session order, and that a transaction which reads from a
// session sees that session's earlier writes.
func (s *sessionRows) monotonicWrites() []demand {
	ds := demands{facts: s.facts}
	for _, r := range s.written.all {
		for i := 1; i < len(r.writes); i++ {
			ds.add(wants(r.writes[i-1], r.writes[i], s.writer[r.writes[i]]))
		}
	}
	s.eachPair(&s.written, &ds, func(r *row, t, by, from int32) {
		i := r.upTo(s.place[by]-1) - 1
		if i >= 0 && s.writer[r.writes[i]] == t { // t read a later write of its own session
			i--
		}
		if i >= 0 && s.writer[r.writes[i]] != s.author(from) {
			d := wants(r.writes[i], from, t)
			d.by = by
			ds.add(d)
		}
	})
	return ds.kept
}

// writesFollowReads demands that a session's writes follow the writes that it had read, both in each key's version order and
// for every transaction that reads from the session.
func (s *sessionRows) writesFollowReads() []demand {
	ds := demands{facts: s.facts}
	for t := range int32(len(s.txns)) {
		if !s.in[t] {
			continue
		}
		for _, v := range s.lastWrites(t) {
			if r := s.known.of(s.run[t], s.vs.key[v]); r != nil {
				ds.addAll(r, r.upTo(s.place[t]), wants(-1, v, t), t)
			}
		}
	}
	s.eachPair(&s.known, &ds, func(r *row, t, by, from int32) {
		d := wants(-1, from, t)
		d.by = by
		ds.addAll(r, r.upTo(s.place[by]), d, s.author(from), t, by)
	})
	return ds.kept
}

// eachPair considers each transaction t and each writer that t read from. For each read of t, it calls the function do
// with the writer (as "by") and the row that the writer's session has for the read's key. It skips t if the known
// version order satisfies every possible ordering constraint, and stops when ds is settled.
func (s *sessionRows) eachPair(rows *rows, ds *demands, do func(r *row, t, by, from int32)) {
	reach := make([]int32, s.runs()) // by session: 1 + the index of its last transaction that t read from
	for t := range int32(len(s.txns)) {
		if ds.settled() {
			return
		}
		if !s.in[t] || s.rank != nil && !s.doubtful(t, rows, reach) {
			continue
		}
		s.reads(t, func(_, _, seen int32) {
			if by := s.author(seen); by >= 0 && by != t && s.in[by] {
				s.reads(t, func(_, k, from int32) {
					if r := rows.of(s.run[by], k); r != nil {
						do(r, t, by, from)
					}
				})
			}
		})
	}
}

// doubtful reports whether t saw an older version of a key than rows has for a session that t read from. reach is scratch
// space, and is all zeros before and after the call.
func (s *sessionRows) doubtful(t int32, rows *rows, reach []int32) (found bool) {
	var sessions []int32
	s.reads(t, func(_, _, seen int32) {
		if by := s.author(seen); by >= 0 && by != t && s.in[by] && s.run[by] >= 0 {
			r := s.run[by]
			if reach[r] == 0 {
				sessions = append(sessions, r)
			}
			reach[r] = max(reach[r], s.place[by]+1)
		}
	})
	s.reads(t, func(_, k, from int32) {
		for _, run := range sessions {
			if found {
				return
			}
			if r := rows.of(run, k); r != nil {
				found = s.late(r, r.upTo(reach[run]-1), from)
			}
		}
	})
	for _, run := range sessions {
		reach[run] = 0
	}
	return found
}
