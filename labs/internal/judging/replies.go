package judging

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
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

// Unreceived reports whether the result of op is a late reply, which its client never saw. Such a result is not part of
// the client's session. See labs.Lab.Replies.CheckLate.
func Unreceived(op *history.Op) bool { return op.Late != nil && op.Late.Out == nil }

// Refused reports whether the reply to op is a definite error, or rejects the request as invalid.
func Refused(op *history.Op) bool {
	e, isError := op.Out.(wire.Error)
	_, refused := op.Out.(replicated.Refused)
	return refused || isError && e.Code.Definite()
}

// Transient reports whether the reply to op is an error that a fault can cause.
func Transient(op *history.Op) bool {
	e, isError := op.Out.(wire.Error)
	return isError && slices.Contains([]wire.Code{wire.Unavailable, wire.Abort, wire.Conflict}, e.Code)
}
