package multicloud

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/replicated"
)

// nobodys are the names of resources that never exist.
var nobodys = []string{"r999999", "r0", "7", "moon"}

// valid reports whether a request is well-formed, that is, whether it could succeed in at least one state of the
// system.
func valid(in any) bool {
	size := func(n int) bool { return 1 <= n && n <= 4 }
	switch b := in.(type) {
	case p.Get:
		return !slices.Contains(nobodys, b.Resource)
	case p.Create:
		where := b.Where == "any" || slices.Contains(p.Clouds, b.Where)
		id := 1 <= len(b.ID) && len(b.ID) <= 64
		return size(b.Size) && where && id && slices.Contains([]string{"machine", "bucket", "address"}, b.Kind)
	case p.Update:
		return size(b.Size) && !slices.Contains(nobodys, b.Resource)
	case p.Delete:
		return !slices.Contains(nobodys, b.Resource)
	}
	return true
}

func rejectsInvalid(h *history.History) history.Result {
	rejected := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		no, refused := op.Out.(replicated.Refused)
		forState := slices.Contains([]string{p.WhyChanged, p.WhyDeleted, p.WhyLimit, p.WhyQuota}, no.Why)
		switch ok := valid(op.In); {
		case !ok && op.Outcome == history.OK:
			return wrongReply(op, "is invalid, but was accepted")
		case refused && ok && !forState:
			return wrongReply(op, "is valid, but was rejected with %q", no.Why)
		case refused && !ok && forState:
			return wrongReply(op, "is invalid, but was rejected with %q, which applies only to valid requests", no.Why)
		case refused && !ok:
			rejected++
		}
	}
	r := history.Passed("%s were rejected, and no valid request was wrongly rejected",
		plural.Count(rejected, "invalid request"))
	return judging.Enough(r, rejected, 5, "invalid requests were answered")
}
