package queue

import (
	"math"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	q "faultlab/nodes/queue"
)

// This file judges that each record takes effect once at the sink (Q15).

// once judges Q15 over single records, of which a send may hold several.
func (j *judge) once(h *history.History) history.Result {
	if home := j.mute(h); home != "" {
		return history.Refuted(nil, "after recovery, the sink of keyspace %s answered none of the requests for its effects", home)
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
					one.Outcome = history.Unknown // it may have been delivered where it stood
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
		if page := wrongPage(h, h.Ops[r.Ops[0]].In.(q.Send)); page != nil {
			r.Ops = append(r.Ops, page.Index)
			r.Reason += ", as " + cite(page) + " shows"
		}
	}
	return r
}

// wrongPage returns the last final page of the sink's effects that omits or repeats a record of a send, or nil.
func wrongPage(h *history.History, send q.Send) *history.Op {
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
				return op
			}
		}
	}
	return nil
}

// muteTimes is how often a sink is asked in vain before that is no chance.
const muteTimes = 5

// mute names a sink that was asked again and again at the end what took effect, and never said; "" if there is none.
func (j *judge) mute(h *history.History) string {
	vain := map[string]int{}
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(q.Effects); is && h.Ops[i].Phase == history.Final {
			if _, told := h.Ops[i].Out.(q.Effected); told {
				vain[in.Home] = math.MinInt
			}
			vain[in.Home]++
		}
	}
	for _, home := range j.regions {
		if vain[home] >= muteTimes {
			return home
		}
	}
	return ""
}

// effectsTold is how many times one effect is counted at most: twice is wrong already.
const effectsTold = 100

// effects are the names that took effect, as they were listed in the end, each as often as it did; ok is false if a list
// is not complete.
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
