package checker

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Digests checks that replicas apply the log deterministically. All digests of a group's state at one log index must be
// equal, on every node and after every restart.
type Digests struct {
	View    func(e *history.Event) (d Digest, ok bool)
	AtLeast int // indices that two nodes must have reported for a pass; 0: 20
}

// A Digest summarizes the state of a replication group's state machine at one log index.
type Digest struct {
	Group string
	Index uint64
	Sum   string // equal only if the states are equal
}

// Check judges all events, and reports the first log index at which the digests of a group differ.
func (c Digests) Check(h *history.History) history.Result {
	type report struct {
		Digest
		event int
	}
	var reports []*report
	for i := range h.Events {
		if d, ok := c.View(&h.Events[i]); ok {
			reports = append(reports, &report{d, i})
		}
	}
	slices.SortFunc(reports, func(a, b *report) int {
		if a.Index != b.Index {
			return cmp.Compare(a.Index, b.Index)
		}
		return cmp.Or(strings.Compare(a.Group, b.Group), cmp.Compare(a.event, b.event))
	})
	compared := 0
	for i := 0; i < len(reports); {
		j := i
		several, differ := false, false
		for ; j < len(reports) && reports[j].Index == reports[i].Index && reports[j].Group == reports[i].Group; j++ {
			several = several || h.Events[reports[j].event].Node != h.Events[reports[i].event].Node
			differ = differ || reports[j].Sum != reports[i].Sum
		}
		if differ {
			var said []string
			var phrases []history.Phrase
			other := 0 // the first report that differs from reports[i]
			for k, r := range reports[i:j] {
				e := &h.Events[r.event]
				phrases = append(phrases, history.Phrasef("%s (%s) has %s", e.Node, seconds(e.At), r.Sum))
				said = append(said, phrases[k].Text)
				if other == 0 && r.Sum != reports[i].Sum {
					other = k
				}
			}
			r := history.Refuted(nil, "the state of %s after log index %d differs: %s, %s", reports[i].Group, reports[i].Index, phrases[0], phrases[other])
			r.Evidence = map[string]any{"group": reports[i].Group, "index": reports[i].Index, "said": said}
			return r
		}
		if several {
			compared++
		}
		i = j
	}
	r := history.Passed("all replicas had the same state at %s", plural.Count(compared, "log index")).
		Summarized("same state at %s", plural.Count(compared, "log index"))
	if len(reports) == 0 {
		r = history.Skipped("no node reported its state")
	}
	r.Evidence = map[string]any{"reports": len(reports), "compared": compared}
	return sampled(r, compared, or(c.AtLeast, 20), "log indices were compared between replicas")
}
