package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Duplicates checks that a transaction is applied at most once: a value that was appended once appears at most once in any
// read. Values that clients tried to append more than once are ignored.
type Duplicates struct {
	Of      *Transactions
	AtLeast int // values read that a pass needs; 0: 50
}

// Check judges all of h.
func (c Duplicates) Check(h *history.History) history.Result {
	l := c.Of.index(h)
	values := 0
	for _, k := range l.keys {
		values += len(k.place)
		if len(k.place) == len(k.longest) && len(k.broken) == 0 {
			continue
		}
		for _, r := range k.reads {
			if r.prefix && len(k.place) == len(k.longest) {
				continue
			}
			at := make(map[int64]int, len(r.list))
			for i, v := range r.list {
				before, again := at[v]
				at[v] = i
				w, known := k.byValue[v]
				if !again || !known || k.writes[w].twice {
					continue
				}
				by := k.writes[w].by
				res := history.Refuted(l.ops(by, r.by), "%s appended %d to %s once, but %s read it twice, as elements %d and %d",
					l.name(by), v, k.name, l.name(r.by), before+1, i+1).As("duplicate")
				res.Evidence = map[string]any{"key": k.name, "value": v}
				return res
			}
		}
	}
	r := history.Passed("no list held a value twice (%s read)", plural.Count(values, "value")).
		Summarized("%s read, no duplicates", plural.Count(values, "value"))
	r.Evidence = map[string]any{"values": values}
	return sampled(r, values, or(c.AtLeast, 50), "values were read")
}
