package recommender

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

const (
	nameMost   = intake.NameBytes
	weightMost = 1e100 // the maximum magnitude of a weight, so that no score overflows
)

// validate implements [replicated.Design.Validate].
func validate(_ *replicated.Node, t nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Seen:
		return cmp.Or(intake.Names("session", b.Session), intake.Names("user", b.User),
			intake.Names("model", b.Model), intake.Length("variant", 2*nameMost+1, b.Variant))
	case Click:
		return cmp.Or(intake.Names("session", b.Session), intake.Names("user", b.User))
	case Log:
		if groupOf(b) == "" {
			return intake.Malformed("region must be one of %v", t.Regions())
		}
	case Report:
		if b.Experiment == "" {
			return replicated.Refused{Why: "the request names no experiment"}
		}
	case Offer:
		if slices.ContainsFunc(b.Model, func(w float64) bool { return math.Abs(w) > weightMost }) {
			return intake.Malformed("model has a number whose magnitude is above %g", weightMost)
		}
	case Experiment:
		if !b.End && len(b.Variants) == 2 {
			if b.Variants[0].Name == b.Variants[1].Name {
				return intake.Malformed("the two variants have the same name")
			}
			return cmp.Or(intake.Names("name", b.Name), b.Variants[0].validate(), b.Variants[1].validate())
		}
	}
	return nil
}

// validate returns a rejection if the variant is invalid, and nil otherwise. A variant must not have more buckets than
// exist. Its name must not be too long, contain a slash, or equal one of the verdicts "draw" and "unsound".
func (v Variant) validate() (refusal any) {
	switch {
	case v.Buckets > buckets:
		return replicated.Refused{Why: fmt.Sprintf("there are only %d buckets", buckets)}
	case strings.Contains(v.Name, "/"), v.Name == draw, v.Name == unsound:
		return intake.Malformed("the name of a variant must not contain a slash, or be %q or %q", draw, unsound)
	}
	return intake.Names("variants.name", v.Name)
}
