package judging

import (
	"slices"

	"faultlab/checker/history"
)

// NoValidReply returns the unknown verdict for a history that has no replies other than errors.
func NoValidReply(h *history.History) history.Result {
	switch {
	case len(h.Ops) == 0:
		return history.Doubted("no request was sent")
	case !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Out != nil }):
		return history.Doubted("no request got a reply")
	}
	return history.Doubted("every reply was an error")
}
