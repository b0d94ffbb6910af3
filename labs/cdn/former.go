package cdn

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/cdn"
)

// This file keeps the verdicts of N16 for runs stored before edition 2, whose origin served every duplicate of a fetch.

// backlogFor is how long the origin of a run before edition 2 may serve duplicate fetches after a pause, a delay, an
// election or the loss of its quorum.
const backlogFor = 2 * cdn.FollowEvery

// formerBacklog reports whether the origin may have had a backlog of fetches when the event e occurred. It applies only
// to histories whose Edition is below 2, and returns false for newer histories. The parameter elected is the time of
// the last election before e.
func (f *facts) formerBacklog(e *history.Event, elected time.Duration) bool {
	if f.h.Edition >= 2 {
		return false
	}
	undelayed := judging.FaultFree{Of: judging.Pauses | judging.Delays, Grace: backlogFor}
	return e.At < elected+backlogFor || !undelayed.Between(f.h, e.At, e.At) || f.lackedQuorum(e.Node, e.At)
}

// lackedQuorum reports whether faults separated the given node from a majority of the origin nodes. It considers all
// faults that were active in the interval [at-backlogFor, at].
func (f *facts) lackedQuorum(node string, at time.Duration) bool {
	voters, reached := cdn.Groups(f.t)[0].Voters, 0
	for _, id := range voters {
		peer := string(id)
		separates := func(w history.Window) bool {
			return slices.Contains(w.Down, peer) || slices.ContainsFunc(w.Cuts, func(l history.Link) bool {
				return l == history.Link{From: node, To: peer} || l == history.Link{From: peer, To: node}
			})
		}
		if (judging.FaultFree{Of: judging.Any, Only: separates, Grace: backlogFor}).Between(f.h, at, at) {
			reached++
		}
	}
	return 2*reached <= len(voters)
}
