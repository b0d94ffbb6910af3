package multimaster

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
)

// The assumptions of the store's guarantees and checks, beyond those of package standard.
var (
	fencesSupported = history.Assumption{Name: "fences-supported", Text: "A third-party node implements fences."}
	uncongested     = history.Assumption{
		Name: "uncongested",
		Text: fmt.Sprintf("Within %s of the call, clients send at most %d cross-region transactions per second, or no "+
			"multi-range transactions compete for the keys. A7 still requires some multi-range transactions of each kind to commit.",
			judging.Limit(loadWindow), crossRegionRate),
	}
	hasWork = history.Assumption{
		Name: "has-work", Text: "The transaction's own conditions hold, or the query's spans must contain data.",
	}
)

func (j *judge) withoutWork() exempt.Rule {
	return exempt.Rule{Assumption: hasWork, Broken: func(h *history.History, op *history.Op) bool { return j.explained(h)[op.Index] }}
}
