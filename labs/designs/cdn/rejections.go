package cdn

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/replicated"
)

// rejections judges N9: a request is refused if and only if it is invalid or reads an object that does not exist.
// Clients publish only objects that exist at the start, so no other object ever exists.
func rejections(f *facts) history.Result {
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, moves := op.In.(replicated.HandOver); moves {
			continue // a handover is refused if its target is not a voter at that time
		}
		get, gets := op.In.(cdn.Get)
		due := invalid(op.In) || gets && cdn.Founded(get.Name).Version == 0
		no, isRefused := op.Out.(replicated.Refused)
		problem := ""
		switch {
		case isRefused && !due:
			problem = fmt.Sprintf("was valid, but was refused with %q", no.Why)
		case !due:
			continue
		case op.Outcome == history.OK:
			problem = "succeeded, but should have been refused"
		case op.Out == nil && !internal(op.In) && f.faultFree(op.Call, op.Return) && op.Return < f.h.End:
			problem = "should have been refused, but got no reply although no fault was active"
		}
		if problem != "" {
			return history.Refuted([]int{i}, "%s %s", describe(op), problem)
		}
		n++
	}
	return judging.Enough(history.Passed("no valid request was refused, and none of %d invalid ones succeeded", n), n, 10, "requests were invalid")
}

// describe names an operation in the reason of a verdict, such as "the read of object n7 that client c3 sent to node a1
// at 5.000 s".
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case cdn.Get:
		what = "read of object " + in.Name
	case cdn.Publish:
		what = "publish of object " + in.Name
	case cdn.Purge:
		what = "purge"
	}
	return fmt.Sprintf("the %s that client %s sent to node %s at %s", what, op.Client, op.Node, judging.Seconds(op.Call))
}
