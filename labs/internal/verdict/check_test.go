package verdict

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/cause"
)

func TestCircumstancesDecideTheCauseOfAResult(t *testing.T) {
	served := &history.History{Ops: []history.Op{{Outcome: history.OK}}}
	refused := &history.History{Ops: []history.Op{{Outcome: history.Failed}}}
	scarce, prevented := history.Scarce("few"), history.Skipped("none").Because(cause.Prevented)
	for name, c := range map[string]struct {
		Circumstances
		Check
		result history.Result
		want   cause.Cause
	}{
		"a pass":                  {Circumstances{Shrunk: true, LostNodes: true}, Check{NeedsAll: true}, history.Passed("yes"), cause.None},
		"a failure":               {Circumstances{Interrupted: true}, Check{}, history.Refuted(nil, "no"), cause.None},
		"a doubted failure":       {Circumstances{Shrunk: true}, Check{}, scarce.Because(cause.Stalled), cause.Stalled},
		"an optional check":       {Circumstances{}, Check{Claim: true}, scarce, cause.Optional},
		"a required check":        {Circumstances{}, Check{Required: true}, scarce, cause.FewSamples},
		"a check of the set":      {Circumstances{}, Check{Required: true, LeftOver: true}, scarce, cause.Unexercised},
		"most requests failed":    {Circumstances{History: refused}, Check{}, scarce, cause.MostlyUnserved},
		"a type never succeeded":  {Circumstances{Unserved: Unserved{AnyTime: "cas"}}, Check{Claim: true}, scarce, cause.Unserved},
		"faults prevented it":     {Circumstances{}, Check{Claim: true}, prevented, cause.Prevented},
		"unserved after the heal": {Circumstances{Unserved: Unserved{AfterFaults: "cas"}}, Check{Claim: true}, prevented, cause.Unserved},
		"lost nodes":              {Circumstances{LostNodes: true}, Check{NeedsAll: true}, history.Doubted("late"), cause.NoClaim},
		"a shrunk load":           {Circumstances{Shrunk: true}, Check{}, history.Doubted("unread"), cause.Unexercised},
		"an ambiguous history":    {Circumstances{}, Check{}, history.Doubted("unread"), cause.Ambiguous},
	} {
		if c.History == nil {
			c.History = served
		}
		got := c.Settle(c.result, c.Check)
		if got.Cause() != c.want || c.want != cause.None && got.Verdict != history.Undecided(c.want) {
			t.Errorf("%s: the result is %s with the cause %q, want %q", name, got.Verdict, got.Cause().Row().Name, c.want.Row().Name)
		}
	}
}
