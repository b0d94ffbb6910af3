package labs

import (
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/excerpt"
	"faultlab/internal/soften"
	"faultlab/internal/spelling"
)

// A Class is the kind of property that a [Guarantee] claims. The zero Class is inferred: a Timed guarantee is a budget;
// one that sets Liveness or Recovery, or whose id starts with A, D or R, is about liveness; any other is about safety.
type Class int

const (
	// ClassSafety claims that something never happens. If the claim assumes a bound on delays, only the stalled time
	// itself can excuse a violation.
	ClassSafety Class = iota + 1
	// ClassLiveness claims availability or progress. A stall also excuses the time that the system needs to resume.
	ClassLiveness
	// ClassBudget limits a cost, such as latency or messages. Stalls count as for ClassLiveness.
	ClassBudget
)

// class returns the declared class, or else the inferred one.
func (g Guarantee) class() Class {
	switch {
	case g.Class != 0:
		return g.Class
	case g.Timed:
		return ClassBudget
	case g.Liveness || g.Recovery || strings.IndexAny(g.ID, "ADR") == 0:
		return ClassLiveness
	}
	return ClassSafety
}

// Safety reports whether the guarantee has [ClassSafety], declared or inferred.
func (g Guarantee) Safety() bool { return g.class() == ClassSafety }

// Judge runs the guarantee's checker, and applies the history's stalls and the minimums of samples to the result.
// Where the checker's reason says "client c14.8", the result says "client 14", because a node may be called c14 too.
func (g Guarantee) Judge(h *history.History) history.Result { return g.judge(h, h.Stalls) }

func (g Guarantee) judge(h *history.History, stalls []history.Stall) history.Result {
	r := soften.Scarce(soften.Judge(g.Checker.Check, h, stalls, !g.Safety()))
	r.Further = nil
	r.Reason = excerpt.Reword(r.Reason, spelling.NumberClients)
	return r
}
