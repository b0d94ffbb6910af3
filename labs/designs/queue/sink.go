package queue

import (
	"math"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/soften"
	q "faultlab/nodes/designs/queue"
)

// This file judges that each record takes effect once at the sink (Q15).

// once judges Q15 over single records, of which a send may hold several.
func (j *judge) once(h *history.History) history.Result {
	if home := j.mute(h); home != "" {
		return history.Refuted(nil,
			"after recovery, the sink of keyspace %s answered none of the requests for its effects", home).
			As(anomaly.NoReply)
	}
	f := j.facts(h)
	each := &history.History{End: h.End, Ops: make([]history.Op, 0, len(f.names))}
	for i := range f.merged.Ops {
		op := &f.merged.Ops[i]
		if in, ok := op.In.(q.Send); ok && !f.passed[i] {
			for k := range in.Values {
				one := *op
				one.In = name(in.Producer, in.Number+uint64(k))
				if n := f.of(f.values[i][k]); n.tail && !n.placed {
					one.Outcome = history.Unknown // it may have been delivered before the promotion
				}
				each.Ops = append(each.Ops, one)
			}
		}
	}
	r := checker.Once[string]{
		Asked:   func(op *history.Op) (string, bool) { return op.In.(string), true },
		Effects: func(*history.History) ([]string, bool) { return j.effects(h) },
		Again: func(*history.History) int {
			delivered, again := make(map[string]bool, len(f.names)), 0
			for i := range h.Ops {
				if in, ok := h.Ops[i].In.(q.Deliver); ok {
					for _, n := range in.Names {
						if delivered[n] {
							again++
						}
						delivered[n] = true
					}
				}
			}
			return again
		},
		AtLeast: 50,
	}.Check(each)
	if r.Verdict == history.Fail && len(r.Ops) == 1 {
		send := h.Ops[r.Ops[0]].In.(q.Send)
		if page, record := wrongPage(h, send); page != nil {
			r = citing(r, append(deliveries(h, send.Home, record), page.Index)...)
			r.Reason += ", as " + cite(page) + " shows"
		}
	} else if r.Verdict == history.Fail {
		r = citing(r, unrequested(h, each)...)
	}
	return withClients(h, r)
}

// unrequested returns the first final page of effects that lists a record which no operation of asked sent, and the
// deliveries of that record.
func unrequested(h, asked *history.History) []int {
	sent := map[string]bool{}
	for i := range asked.Ops {
		sent[asked.Ops[i].In.(string)] = true
	}
	for i := range h.Ops {
		in, _ := h.Ops[i].In.(q.Effects)
		out, _ := h.Ops[i].Out.(q.Effected)
		if k := slices.IndexFunc(out.Names, func(n string) bool { return !sent[n] }); k >= 0 && h.Ops[i].Phase == history.Final {
			return append(deliveries(h, in.Home, out.Names[k]), i)
		}
	}
	return nil
}

// deliveries returns the first two operations that may have delivered a record to the sink of a keyspace.
func deliveries(h *history.History, home, record string) (ops []int) {
	for i := 0; i < len(h.Ops) && len(ops) < 2; i++ {
		in, ok := h.Ops[i].In.(q.Deliver)
		if ok && h.Ops[i].Outcome != history.Failed && in.Home == home && slices.Contains(in.Names, record) {
			ops = append(ops, i)
		}
	}
	return ops
}

// wrongPage returns the last final page of the sink's effects that omits or repeats a record of a send, and that record's
// name. The page is nil if there is none.
func wrongPage(h *history.History, send q.Send) (page *history.Op, record string) {
	for i := range slices.Backward(h.Ops) {
		op := &h.Ops[i]
		in, _ := op.In.(q.Effects)
		out, listed := op.Out.(q.Effected)
		if !listed || op.Phase != history.Final || in.Home != send.Home {
			continue
		}
		for k := range send.Values {
			n := name(send.Producer, send.Number+uint64(k))
			at, found := slices.BinarySearch(out.Names, n)
			covered := n > in.After && (at < len(out.Names) || !out.More)
			if found && out.Counts[at] > 1 || !found && covered {
				return op, n
			}
		}
	}
	return nil, ""
}

// muteTimes is the number of unanswered requests after which a missing reply counts as a failure.
const muteTimes = 5

// mute returns a keyspace whose sink failed at least muteTimes final requests for its effects and answered none, or "".
func (j *judge) mute(h *history.History) string {
	vain := map[string]int{}
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(q.Effects); is && h.Ops[i].Phase == history.Final {
			if _, told := h.Ops[i].Out.(q.Effected); told {
				vain[in.Home] = math.MinInt
			}
			if !soften.Delayed(h, &h.Ops[i]) {
				vain[in.Home]++
			}
		}
	}
	for _, home := range j.regions {
		if vain[home] >= muteTimes {
			return home
		}
	}
	return ""
}

// effectsTold caps how often one effect is counted. Twice is already a violation.
const effectsTold = 100

// effects returns the names that the final pages list, each repeated as often as it took effect. ok is false if the list of a
// keyspace is incomplete.
func (j *judge) effects(h *history.History) (names []string, ok bool) {
	whole, pageOf := map[string]bool{}, map[[2]string]int{} // by keyspace; by keyspace and name
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Effects)
		if !is || op.Phase != history.Final {
			continue
		}
		out, listed := op.Out.(q.Effected)
		for k, n := range out.Names {
			if page, repeated := pageOf[[2]string{in.Home, n}]; repeated && page != i {
				continue // overlapping pages violate Q18, but show no second effect
			}
			pageOf[[2]string{in.Home, n}] = i
			for range min(out.Counts[k], effectsTold) {
				names = append(names, n)
			}
		}
		if delete(whole, in.Home); listed && !out.More { // the last request decides
			whole[in.Home] = true
		}
	}
	return names, len(whole) == len(j.regions)
}
