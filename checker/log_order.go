package checker

import (
	"maps"
	"slices"

	"faultlab/checker/history"
)

// hole returns an offset that lies strictly between the two given offsets and is known to hold a record. In a dense
// log, whose offsets have no gaps, any offset in that range qualifies.
func (s *logState[V]) hole(l *oneLog[V], after, before int64) (offset int64, found bool) {
	if s.Dense && after+1 < before {
		return after + 1, true
	}
	i, _ := l.find(after + 1)
	if i < len(l.offsets) && l.offsets[i] < before {
		return l.offsets[i], true
	}
	return 0, false
}

// sequences checks the order of each client's polls and sends, and the real-time order of all sends.
func (s *logState[V]) sequences(ops []*LogOp[V]) {
	type who struct{ client, log string }
	type step struct {
		offset int64
		op     int
	}
	polls, sends := map[string]map[string]step{}, map[who]*step{} // polls by client, then by log
	here := map[string]step{}                                     // polls of one operation
	subscribed := map[string]bool{}                               // by client
	marks := newWatermarks(s.h)
	for i := range s.h.Ops {
		op := &s.h.Ops[i]
		if len(ops[i].Polls)+len(ops[i].Sends)+len(ops[i].Rebalanced) == 0 && !ops[i].Moved {
			continue
		}
		mine := polls[op.Client]
		if mine == nil {
			mine = map[string]step{}
			polls[op.Client] = mine
		}
		if ops[i].Moved && op.Outcome != history.Failed {
			maps.DeleteFunc(mine, func(log string, _ step) bool { return !slices.Contains(ops[i].Keeps, log) })
		}
		if ops[i].subscribes && op.Outcome != history.Failed {
			subscribed[op.Client] = true
		} else if ops[i].assigns && op.Outcome == history.OK && subscribed[op.Client] {
			subscribed[op.Client] = false
			clear(mine) // the broker may have moved the client since its last poll
		}
		for _, log := range ops[i].Rebalanced {
			delete(mine, log)
		}
		clear(here)
		for k, r := range ops[i].Polls {
			if rest := ops[i].Polls[k+1:]; len(rest) > 0 && rest[0].Log == r.Log && slices.Contains(ops[i].Rebalanced, r.Log) {
				continue // of these only the last one counts
			}
			last, known := here[r.Log]
			back, skip := PollBackIn, PollSkipIn
			if !known {
				last, known = mine[r.Log]
				back, skip = PollBack, PollSkip
			}
			here[r.Log] = step{r.Offset, i}
			if !known || slices.Contains(ops[i].Rebalanced, r.Log) {
				continue
			}
			at, skipped := s.hole(s.log(r.Log), last.offset, r.Offset)
			kind := back
			if skipped {
				kind = skip
			}
			switch {
			case r.Offset > last.offset && !skipped:
			case last.op != i && subscribed[op.Client] && !slices.Contains(s.Forbid, kind):
				s.regrouped = true
			case !skipped:
				s.note(back, indices(s.h, last.op, i), "%s polled offset %d of %s, after offset %d (%s)", name(op), r.Offset, r.Log, last.offset, name(&s.h.Ops[last.op]))
			default:
				s.note(skip, indices(s.h, last.op, i), "%s polled offset %d of %s directly after offset %d (%s), and skipped offset %d", name(op), r.Offset, r.Log, last.offset, name(&s.h.Ops[last.op]), at)
			}
		}
		// After a failed operation, the client returns to its previous position. After an unknown one, its position is
		// unknown.
		for log, last := range here {
			switch op.Outcome {
			case history.OK:
				mine[log] = last
			case history.Unknown:
				delete(mine, log)
			}
		}
		if !s.landed(i) {
			continue
		}
		var last *step // this client's previous send to w.log
		var w who
		for _, r := range ops[i].Sends {
			offset := s.offset(i, r)
			if offset < 0 {
				continue
			}
			if last == nil || r.Log != w.log {
				w = who{op.Client, r.Log}
				last = sends[w]
			}
			known := last != nil
			if known && offset <= last.offset {
				kind := SendBack
				if last.op == i {
					kind = SendBackIn
				}
				s.note(kind, indices(s.h, last.op, i), "%s sent %v to offset %d of %s, although the same client had earlier sent a value to offset %d (%s)",
					name(op), r.Value, offset, r.Log, last.offset, name(&s.h.Ops[last.op]))
			} else if high, known := marks.before(r.Log, op.Call); known && high.number >= offset {
				s.note(RealTimeSend, indices(s.h, high.op, i), "%s sent %v to offset %d of %s, below offset %d, which %s had been assigned earlier",
					name(op), r.Value, offset, r.Log, high.number, name(&s.h.Ops[high.op]))
			}
			if known && last.op == i {
				if at, skipped := s.hole(s.log(r.Log), last.offset, offset); skipped {
					s.note(SendSkipIn, indices(s.h, i), "%s sent to offset %d of %s directly after offset %d, and not to offset %d", name(op), offset, r.Log, last.offset, at)
				}
			}
			if !known {
				last = new(step)
				sends[w] = last
			}
			*last = step{offset, i}
		}
		if op.Outcome == history.OK {
			for _, r := range ops[i].Sends {
				if offset := s.offset(i, r); offset >= 0 {
					marks.add(r.Log, mark{offset, i})
				}
			}
		}
	}
}

// offset returns the offset of a sent record as reported to its sender or to a consumer. It is negative if unknown.
func (s *logState[V]) offset(i int, r Record[V]) int64 {
	if r.Offset >= 0 {
		return r.Offset
	}
	if v := s.values[r.Value]; v.op == i && v.log == r.Log {
		return v.offset
	}
	return r.Offset
}
