package txn

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/plural"
)

// A doubt records why a model could not be judged.
type doubt struct {
	model     string // "" if only the anomaly is undecided
	anomaly   string // the anomaly that may or may not have occurred
	why       string // names no model, because the report names the one that was requested
	exhausted bool   // a search used up its steps
}

// leave notes that a model could not be judged, because the history does not show whether an anomaly occurred.
func (f *findings) leave(model, anomaly, why string) { f.doubt(doubt{model, anomaly, why, false}) }

// giveUp notes that a model could not be judged, because a search used up its steps.
func (f *findings) giveUp(model, anomaly, search string) {
	why := fmt.Sprintf("the search %s exceeded its budget of %s", search, plural.Count(f.opts.Steps, "step"))
	f.doubt(doubt{model, anomaly, why, true})
}

// leaveUnordered notes that a model has no search of its own and that no stronger model was proven. If the search for
// a stronger model used up its steps, that is the cause to report.
func (f *findings) leaveUnordered(model, anomaly, why string) {
	for _, d := range f.doubts {
		if d.exhausted && below(d.model)[model] && !f.breaks(d.model) {
			f.doubt(doubt{model, anomaly, d.why, true})
			return
		}
	}
	f.leave(model, anomaly, "no stronger model holds, and "+why)
}

func (f *findings) doubt(d doubt) {
	if d.model != "" {
		f.open = append(f.open, d.model)
	}
	f.doubts = append(f.doubts, d)
}

// undecided returns the requested model or anomaly that could not be judged and the doubt that explains it.
// It returns "" if there is none. open lists the models that are neither proven nor violated.
func (f *findings) undecided(open []string) (requested string, cause doubt) {
	if len(f.doubts) == 0 {
		return "", doubt{}
	}
	for _, m := range f.opts.models() {
		name := canonical(m)
		if !slices.Contains(open, name) {
			continue
		}
		i := slices.IndexFunc(f.doubts, func(d doubt) bool { return d.model == name })
		if i < 0 {
			i = slices.IndexFunc(f.doubts, func(d doubt) bool { return below(name)[d.model] })
		}
		return m, f.doubts[max(i, 0)]
	}
	wanted := f.opts.wanted()
	for _, d := range f.doubts {
		if i := slices.IndexFunc(f.opts.Anomalies, func(name string) bool { return implies(d.anomaly, name) }); i >= 0 {
			return f.opts.Anomalies[i], d
		}
		if wanted[d.anomaly] {
			return strings.Join(f.opts.models(), ", "), d
		}
	}
	return "", doubt{}
}

// unexplained returns an example of a read that no order of the recorded writes explains, or nil. Such a read adds no
// dependencies, so it can hide a requested anomaly.
func (f *findings) unexplained() *Anomaly {
	names := []string{"garbage-read", "duplicate-elements", "incompatible-order"}
	if len(f.opts.Anomalies) == 0 {
		names = names[:2] // the models that allow an incompatible order are left open where it matters
	}
	for _, name := range names {
		if examples := f.anomalies[name]; len(examples) > 0 {
			return &examples[0]
		}
	}
	return nil
}
