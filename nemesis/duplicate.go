package nemesis

import (
	"errors"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

const (
	formLate   = "late"
	nameWithin = "within"
)

var duplicate = Kind{
	Name:  "duplicate",
	Code:  "N1",
	About: "messages between nodes arrive twice; with the form late, the copy arrives 1 to 30 s later, even after a restart",
	Works: messages,
	Refuses: func(cluster any, f Fault) string {
		if f.Quality != nil && f.Quality.LatePerMille > 0 && !has[LateCopies](cluster) {
			return "this runtime cannot deliver late duplicates: use the simulator or the process runtime"
		}
		return ""
	},
	Check: func(f Fault) error {
		switch q := f.Quality; {
		case f.Form == formLate && (q == nil || q.LatePerMille == 0):
			return errors.New(`the fault sends no late duplicates: set "late_per_mille" in "quality"`)
		case q == nil || q.DuplicatePerMille == 0 && q.LatePerMille == 0:
			return errors.New(`the fault duplicates nothing: set "duplicate_per_mille" in "quality"`)
		}
		return needLinks(f)
	},
	Options: []Option{
		perMille("per-mille", func(q *nodes.Quality) *int {
			if q.LatePerMille > 0 {
				return &q.LatePerMille
			}
			return &q.DuplicatePerMille
		}),
		durationOption(nameWithin, "a duration of 1s or more", nodes.LateLeast,
			func(f *Fault) *time.Duration { return &f.quality().LateWithin }),
	},
	implies: func(set settings) (string, bool) {
		if set.has(nameWithin) {
			return formLate, true
		}
		return "", false
	},
	Links: func(g Ground, f Fault) []nodes.Link {
		if f.Form == formLate && f.Role == "" {
			return append(inside(g, f.Nodes), around(g, f.Nodes)...)
		}
		return defaultLinks(g, f)
	},
	Inject: degrade,
}.with(
	form{"one", linkFault(one, around, doubled)},
	form{"region", linkFault(region, around, doubled)},
	form{"all", linkFault(allNodes, inside, doubled)},
).named(
	form{formLate, linkFault(allNodes, inside, doubledLate)},
)

func doubled(r *rand.Rand) *nodes.Quality {
	return &nodes.Quality{DuplicatePerMille: within(r, 100, 900)}
}

func doubledLate(r *rand.Rand) *nodes.Quality {
	return &nodes.Quality{LatePerMille: within(r, 20, 200), LateWithin: uniform(r, 5*time.Second, nodes.LateUsual).Round(time.Second)}
}
