package queue

// This file derives deduplication state from records: in a mirror, for dropped records, and after a truncation.

// recognize adds the lines from..to-1 to the deduplication state in producers.
func (s *shard) recognize(producers *producerTable, from, to int) {
	const many = 1024 // lines, which are worth grouping by producer
	if to-from > many {
		for _, h := range s.histories(from, to, nil) {
			s.enterHistory(s.activate(producers, h.producer), h)
		}
		return
	}
	for from < to {
		end := s.seriesEnd(from, to)
		p := s.activate(producers, s.Lines.at(from).Producer)
		s.enter(p, from, end)
		p.addFingerprints(s, from, end)
		from = end
	}
}

// A series is a range of lines that have one producer and consecutive numbers.
type series struct {
	from, to int32
	number   uint64 // of the first line
}

// seriesEnd returns the end of the series that starts at the index from, but at most to.
func (s *shard) seriesEnd(from, to int) int {
	first := s.Lines.at(from)
	for i := from + 1; i < to; i++ {
		if l := s.Lines.at(i); l.Number != first.Number+uint64(i-from) || l.Producer != first.Producer {
			return i
		}
	}
	return to
}

// enter adds a series to its producer's state, without fingerprints.
func (s *shard) enter(p *producer, from, to int) {
	p.At = max(p.At, s.Lines.at(to-1).At)
	step := to - from
	if s.Lines.at(from).Number <= p.Last { // any of the numbers may be in the window
		step = 1
	}
	for i := from; i < to; i += step {
		l := s.Lines.at(i)
		p.grow(run{Number: l.Number, Count: uint64(step), Shard: s.Shard, Seq: l.Seq})
		p.trim(s.window)
	}
}

// A history lists the series of one producer.
type history struct {
	producer  string
	series    []series
	last      uint64 // the number of the last line
	unordered bool   // the numbers do not always rise
}

// histories groups the lines from..to-1 by producer. If only is not nil, it omits all other producers.
func (s *shard) histories(from, to int, only map[string]bool) (all []*history) {
	byName := map[string]*history{}
	for from < to {
		first, end := s.Lines.at(from), s.seriesEnd(from, to)
		if only != nil && !only[first.Producer] {
			from = end
			continue
		}
		h := byName[first.Producer]
		if h == nil {
			h = &history{producer: first.Producer}
			byName[h.producer] = h
			all = append(all, h)
		}
		h.series = append(h.series, series{int32(from), int32(end), first.Number})
		h.unordered = h.unordered || first.Number <= h.last
		h.last = first.Number + uint64(end-from-1)
		from = end
	}
	return all
}

// enterHistory adds all series of a producer. It keeps a series out of the window if later ones would evict it, and
// would then raise p.Floor beyond it.
func (s *shard) enterHistory(p *producer, h *history) {
	for i, e := range h.series {
		if !h.unordered && e.number > p.Last && i < len(h.series)-s.window-1 {
			p.taken(run{Number: e.number, Count: uint64(e.to - e.from), Shard: s.Shard})
			continue
		}
		s.enter(p, int(e.from), int(e.to))
		p.addFingerprints(s, int(e.from), int(e.to))
	}
}
