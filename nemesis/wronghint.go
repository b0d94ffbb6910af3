package nemesis

import (
	"context"
	"time"

	"faultlab/nodes"
)

// wrongHint is not among [Kinds], because only one type of subject has it.
var wrongHint = Kind{
	Name:  "wrong-hint",
	Code:  "N1",
	About: "the membership service reports reachable nodes as gone, and unreachable nodes as alive",
	Works: has[hintInverter],
	Lacks: func(g Ground) string {
		if g.Stdio || g.policy().Servers {
			return noHints
		}
		return ""
	},
	Check: needNodes,
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		ids, why := t.aim(f)
		heal, watched := t.Cluster.(hintInverter).InvertHints(ids)
		if !watched {
			ids, why = nil, noHints
		}
		return func(context.Context) error { heal(); return nil }, Strike{Nodes: ids, Took: len(ids) > 0, Why: why}, nil
	},
}.with(form{"one", one}, form{"leader", leader}, form{"region", region}, form{"all", allNodes})

const noHints = "only built-in nodes take membership hints"

// A hintInverter is a cluster with a membership service that can be wrong. Package sim documents the method.
type hintInverter interface {
	InvertHints(ids []nodes.ID) (heal func(), watched bool)
}

func (a *adversary) canMisinform() bool {
	return Fault{Kind: wrongHint.Name}.Refused(a.cluster, a.g) == ""
}

// misinform reports the leader, and perhaps more of its group, as gone. One node of the group may then really fail.
func (a *adversary) misinform() {
	a.assume(Leader)
	a.start(Fault{Kind: wrongHint.Name, Nodes: a.group[:within(a.r, 1, len(a.group))]})
	a.sleep(a.duration(200*time.Millisecond, 8*time.Second))
	if a.chance(50) {
		a.hit(a.row.kind, oneOf(a.r, a.group))
		a.sleep(a.duration(200*time.Millisecond, 4*time.Second))
	}
	a.recover(16)
}
