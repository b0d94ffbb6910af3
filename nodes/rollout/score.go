package rollout

import (
	"cmp"
	"slices"
)

// On what a version passes a step: so many answers, no more errors than the proven version has on the same requests, but for
// two in a hundred, and no more than a fifth more time in the middle.
const (
	// Enough is how many answers it takes.
	Enough = 50
	// ErrorsWithin is by how many percentage points a version's error rate may exceed the proven version's.
	ErrorsWithin = 2
	// TimeWithin is by how many percent a version's median time may exceed the proven version's.
	TimeWithin = 20
)

// A Verdict is what a score says of a version.
type Verdict int

const (
	Open Verdict = iota // too little is known
	Healthy
	Sick
)

// Verdict judges a score.
func (s Score) Verdict() Verdict {
	tried, proven := s.sum()
	asked, before := tried.Answers+tried.Errors, proven.Answers+proven.Errors
	switch {
	case asked < Enough || before == 0:
		return Open
	case 100*tried.Errors*before > 100*proven.Errors*asked+ErrorsWithin*asked*before:
		return Sick
	case tried.Answers < Enough:
		return Open
	case 100*tried.median() > (100+TimeWithin)*proven.median():
		return Sick
	}
	return Healthy
}

// sum adds up what all servers have tried.
func (s Score) sum() (tried, proven Tally) {
	for _, t := range s.Tried {
		tried.merge(t.New)
		proven.merge(t.Proven)
	}
	return tried, proven
}

// good is how many of a hundred answers were no errors.
func (s Score) good() int {
	tried, _ := s.sum()
	return 100 * tried.Answers / max(1, tried.Answers+tried.Errors)
}

func (t *Tally) merge(other Tally) {
	t.Answers += other.Answers
	t.Errors += other.Errors
	for _, s := range other.Steps {
		t.count(s[0], s[1])
	}
}

// count notes that n answers took so many steps.
func (t *Tally) count(steps, n int) {
	i, known := slices.BinarySearchFunc(t.Steps, steps, func(s [2]int, steps int) int { return cmp.Compare(s[0], steps) })
	if !known {
		t.Steps = slices.Insert(slices.Clone(t.Steps), i, [2]int{steps, 0})
	}
	t.Steps[i][1] += n
}

// median is how many steps the answer in the middle took.
func (t *Tally) median() int {
	seen := 0
	for _, s := range t.Steps {
		if seen += s[1]; 2*seen >= t.Answers {
			return s[0]
		}
	}
	return 0
}
