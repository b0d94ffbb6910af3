package multimaster

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
)

// adminReplies judges the part of O25 that is about the admin requests of the operator and of the nemesis.
func (j *judge) adminReplies(h *history.History) history.Result {
	found := judging.GroupReplies{Groups: j.raftGroups(), Request: groupRequest}.Check(h)
	for op := range judging.AllOps(h) {
		if op.Outcome != history.Unknown {
			found = found.Or(j.falseReply(h, op))
		}
	}
	return found.Or(idleFence(withAdminFences(h)))
}

// groupRequest implements [judging.GroupReplies.Request].
func groupRequest(request any) any {
	switch in := request.(type) {
	case mm.Lead:
		return replicated.HandOver(in)
	case mm.Members:
		return replicated.Reseat(in)
	}
	return request
}

// concernsGroup reports whether [judging.GroupReplies] judges the reply to a request.
func concernsGroup(request any) bool {
	switch request.(type) {
	case mm.Lead, mm.Members:
		return true
	}
	return false
}

// falseReply returns a violation if a final reply was false during the whole request, and otherwise an empty result.
func (j *judge) falseReply(h *history.History, op *history.Op) (r history.Result) {
	violation := func(kind, format string, args ...any) history.Result {
		return history.Refuted(judging.Cite(op), "%s "+format, append([]any{describe(op)}, args...)...).As(kind)
	}
	_, fence := op.In.(mm.Fence)
	_, fenced := op.Out.(mm.Fenced)
	refusal, refused := op.Out.(replicated.Refused)
	valid, decidable := j.isValid(op)
	switch ok := op.Outcome == history.OK; {
	case ok && fence != fenced:
		return violation(anomaly.WrongReply, "got a reply of the wrong type from node %s", op.Node)
	case ok && decidable && !valid:
		return violation(anomaly.InvalidAccepted, "is invalid, but node %s acknowledged it", op.Node)
	case refused && decidable && valid:
		return violation(anomaly.FalseRejection, "is valid, but node %s refused it: %s", op.Node, refusal.Why)
	case ok && len(h.Events) > 0:
		if why := j.contradiction(h, op); why != "" {
			return judging.Unreported(h, op, violation(anomaly.NoEffect, "was acknowledged by node %s, but %s", op.Node, why))
		}
	}
	return r
}

// isValid reports whether a move or a compaction is possible. decidable is false for other requests.
func (j *judge) isValid(op *history.Op) (valid, decidable bool) {
	switch in := op.In.(type) {
	case mm.MoveRange:
		return j.layout.Group(in.To) != nil, true
	case mm.Compact:
		g := j.layout.Group(in.Group)
		return g != nil && slices.Contains(slices.Concat(g.Voters, spares(j.topology, g)), nodes.ID(op.Node)), true
	}
	return false, false
}

// contradiction returns a clause if the nodes' events contradict an acknowledged move or split, and "" otherwise.
func (j *judge) contradiction(h *history.History, op *history.Op) string {
	switch in := op.In.(type) {
	case mm.MoveRange:
		o := j.homes(h)
		adopted := func(t *tenure) bool { return t.group == in.To && op.Call <= t.at && t.at <= op.Return }
		owned := o.at(in.Range, op.Call-1) == j.layout.Group(in.To)
		if !owned && !slices.ContainsFunc(o.segment(in.Range).current, adopted) {
			return "that group did not own the range at any time during the request"
		}
	case mm.Split:
		starts := func(t tenure) bool { return t.from == in.At && t.at <= op.Return }
		if j.layout.Range(in.At) == nil && !slices.ContainsFunc(j.homes(h).list, starts) {
			return "no node reported a range that starts at that key"
		}
	}
	return ""
}
