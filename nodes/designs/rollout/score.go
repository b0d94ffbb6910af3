package rollout

import (
	"cmp"
	"slices"
)

// Thresholds for passing a rollout step. The new version needs enough answers, and its error rate and median running
// time must be close to those of the stable version on the same requests.
const (
	// Enough is the number of successful answers that a version needs in each step.
	Enough = 50
	// ErrorsWithin is the margin, in percentage points, by which a version's error rate may exceed the stable version's.
	ErrorsWithin = 2
	// TimeWithin is the margin, in percent, by which a version's median running time may exceed the stable version's.
	TimeWithin = 20
)

// A Verdict is the result of judging a version's Score.
type Verdict int

const (
	Open Verdict = iota // there are too few results to decide
	Healthy
	Sick
)

// Verdict compares the new version's results with those of the stable version. It returns Sick if the error rate or the
// median running time is too high, and Open if there are too few results.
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

// sum returns the totals over all servers, for the new version and for the stable version.
func (s Score) sum() (tried, proven Tally) {
	for _, t := range s.Tried {
		tried.merge(t.New)
		proven.merge(t.Proven)
	}
	return tried, proven
}

// good returns the percentage of the new version's requests that succeeded.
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

// count adds n answers with the given number of steps to the histogram.
func (t *Tally) count(steps, n int) {
	i, known := slices.BinarySearchFunc(t.Steps, steps, func(s [2]int, steps int) int { return cmp.Compare(s[0], steps) })
	if !known {
		t.Steps = slices.Insert(slices.Clone(t.Steps), i, [2]int{steps, 0})
	}
	t.Steps[i][1] += n
}

// median returns the median running time of the answers, in Starlark steps.
func (t *Tally) median() int {
	seen := 0
	for _, s := range t.Steps {
		if seen += s[1]; 2*seen >= t.Answers {
			return s[0]
		}
	}
	return 0
}
