package queue

import (
	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// requestKind names the kind of a successful request, or returns ""; see labs.Lab.Display.KindOf.
func requestKind(op *history.Op) string {
	out, _ := op.Out.(q.Records)
	switch in := op.In.(type) {
	case q.Send:
		if in.Home == op.Region {
			return "send within the client's region"
		}
		return "send to another region, " + min(in.Home, op.Region) + "–" + max(in.Home, op.Region)
	case q.Commit, q.Deliver:
		return "commit, or delivery to the sink"
	case q.Join:
		return "join of a consumer group"
	case q.Poll:
		if len(out.Records) > 0 {
			return "poll that returns records"
		}
	case q.Read:
		if out.Copy {
			return "read of a local mirror"
		}
	}
	return ""
}
