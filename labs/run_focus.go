package labs

// A focus limits the judgement of a run to some guarantees.
type focus struct {
	id          string // "" for none, if only crashes matter
	counted     bool   // in place of id: all guarantees that count towards the verdict
	verdictOnly bool   // the evidence of a failure is not needed
	turns       bool   // the run records its turns
	confirms    bool   // Porcupine checks counterexamples
}

func (f *focus) recordsTurns() bool { return f != nil && f.turns }

// skips reports whether the focus excludes guarantee g from judging. A nil focus excludes nothing.
func (f *focus) skips(g Guarantee) bool {
	if f != nil && f.counted {
		return g.Tier == TierAdvisory
	}
	return f != nil && g.ID != f.id
}
