package labs

// A Tier says what a [Guarantee] describes, and so how it is shown and when it counts.
type Tier int

const (
	// TierGuarantee is a claim of the design, which every correct implementation keeps.
	TierGuarantee Tier = iota
	// TierImplementation is a check of the lab's own nodes: a latency or message budget, housekeeping, or something that
	// nodes report about themselves.
	TierImplementation
	// TierAdvisory is an implementation check that correct nodes sometimes fail. A failure is printed as a note and does
	// not change the verdict of the run.
	TierAdvisory
)
