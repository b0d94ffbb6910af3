package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// An Answer pairs the system's result with the oracle's.
type Answer struct {
	About     string // "digest of A1 at 17", "fold of [0,99]"
	Op        int    // the operation's index; -1 if there is none, as for an event
	Got, Want string
}

// Oracle compares a system with a second, simple computation of the same results, such as a replay of its log or a fold of
// its entries.
type Oracle struct {
	// Answers returns all results that can be compared, or an error if the oracle could not compute them.
	Answers func(h *history.History) ([]Answer, error)
	AtLeast int // answers that a pass needs; 0: 1
}

// Check judges all of h, and names the first answer that differs.
func (c Oracle) Check(h *history.History) history.Result {
	answers, err := c.Answers(h)
	if err != nil {
		return history.Doubted("the expected values could not be computed: %s", err)
	}
	for _, a := range answers {
		if a.Got != a.Want {
			var ops []int
			if a.Op >= 0 {
				ops = []int{a.Op}
			}
			r := history.Refuted(ops, "%s is %s, but should be %s", a.About, a.Got, a.Want)
			r.Evidence = map[string]any{"answers": len(answers)}
			return r
		}
	}
	r := history.Passed("%s matched the expected values", plural.Count(len(answers), "answer")).
		Summarized("%s as expected", plural.Count(len(answers), "answer"))
	r.Evidence = map[string]any{"answers": len(answers)}
	return sampled(r, len(answers), or(c.AtLeast, 1), "answers were compared")
}
