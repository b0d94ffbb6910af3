package history

import (
	"fmt"
	"io"
	"slices"
	"time"

	"faultlab/internal/cause"
)

// A Verdict is the judgement of one guarantee or of a run. When verdicts are combined, NotJudged is ignored and the worst of
// the others wins.
type Verdict int

const (
	NotJudged    Verdict = iota // this run could not exercise it: no statement is made
	Pass                        // it was exercised and held
	Undetermined                // it could have been exercised but was not, or a budget ran out ("unknown")
	Fail                        // it was violated, and there is evidence
)

func (v Verdict) String() string { return [...]string{"not-judged", "pass", "unknown", "fail"}[v] }

// MarshalText encodes the verdict as the word that [Verdict.String] returns.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (v *Verdict) UnmarshalText(text []byte) error {
	for w := NotJudged; w <= Fail; w++ {
		if w.String() == string(text) {
			*v = w
			return nil
		}
	}
	return fmt.Errorf("invalid verdict %q: want not-judged, pass, unknown or fail", text)
}

// A Result is a verdict with its reason and evidence.
type Result struct {
	Verdict  Verdict        `json:"verdict"`
	Reason   string         `json:"reason"`             // a sentence that a person can act on
	Ops      []int          `json:"ops,omitempty"`      // the operations that show it, by index
	Evidence map[string]any `json:"evidence,omitempty"` // machine-readable details; never nondeterministic floats

	// Summary gives the main figure of a pass in at most 40 characters, as in "91 of 91 served". It is optional, and is not
	// saved. Without it, a table of results shows the first count of Samples, or else Reason.
	Summary string `json:"-"`

	// The next fields describe a violation, so that no program has to read Reason. All are optional. They are not saved,
	// because checking the saved history gives them again.
	Anomaly  string          `json:"-"` // the kinds of violation, as in "G1c" or "stale,lost"; regressions store them
	Offender *int            `json:"-"` // the index of the operation whose result is impossible
	Keys     []string        `json:"-"` // the keys, ids and nodes that Reason names
	Times    []time.Duration `json:"-"` // the times that Reason names

	// Background lists those of Ops that only help to explain the violation. They do not count for the time at which it
	// was evident.
	Background []int `json:"-"`

	// Delay is set if a slow machine could make a correct system show this violation; see [Result.Late].
	Delay Delay `json:"-"`
	// Further lists more violations, which matter if stalls excuse this one; see [Result.Or].
	Further []Result `json:"-"`

	// Samples counts the cases that the checker examined; see [Result.Sampled].
	Samples []Samples `json:"samples,omitempty"`
	// Shares lists the proportions that the checker tested. One run has too few cases to show that a proportion is slightly
	// too low, so a grade tests the sum of several runs. Shares are not saved.
	Shares []Share `json:"-"`
	// Exempt counts the cases that the checker left out, by the name of the [Assumption] that did not hold for them.
	Exempt map[string]int `json:"exempt,omitempty"`
	// Inapplicable means that a result is NotJudged because the run's faults or options cannot exercise the guarantee. A
	// multi-seed run does not expect a verdict from such runs.
	Inapplicable bool `json:"inapplicable,omitempty"`

	// Chance means that an Undetermined verdict is due only to randomness: there were too few samples, or a fault came too
	// late, so another seed may reach a verdict. It is false if a budget ran out or if something was not examined. Ops
	// may cite unsuccessful requests that would have been samples. Chance stays set if the engine reports NotJudged instead.
	Chance bool `json:"by_chance,omitempty"`

	// Doubt means that an Undetermined result is a violation that the test itself could have caused, as by a stall or
	// a gap in the simulator. The other fields describe that violation.
	Doubt bool `json:"doubted,omitempty"`

	// Porcupine is what the second checker of linearizability confirmed. Whoever sets History.Confirm also sets this.
	Porcupine *Confirmation `json:"porcupine,omitempty"`

	Picture func(io.Writer) error `json:"-"` // writes a view of the failure as a page of its own; nil if there is none

	Brief bool `json:"-"` // some Evidence was left out, as History.Brief allows

	cause cause.Cause // see [Result.Cause]
}

// Undecided returns the verdict of a check, a run or a test that has neither passed nor failed.
func Undecided(c cause.Cause) Verdict {
	if c.Row().Unknown {
		return Undetermined
	}
	return NotJudged
}

// Because returns r as an undecided result with that cause. It sets Verdict, Chance, Doubt and Inapplicable.
func (r Result) Because(c cause.Cause) Result {
	row := c.Row()
	r.cause, r.Verdict = c, Undecided(c)
	r.Chance, r.Doubt, r.Inapplicable = row.ByChance, row.Doubted, row.Inapplicable
	return r
}

// Cause returns why r is neither a pass nor a failure, or cause.None. A result whose fields a user's checker has set gets
// the most general cause that fits them.
func (r Result) Cause() cause.Cause {
	row, unknown := r.cause.Row(), r.Verdict == Undetermined
	fits := row == cause.Row{Name: row.Name, Unknown: unknown, ByChance: r.Chance, Doubted: r.Doubt, Inapplicable: r.Inapplicable}
	switch {
	case r.Verdict == Pass || r.Verdict == Fail:
		return cause.None
	case r.cause != cause.None && fits:
		return r.cause
	case unknown && r.Doubt:
		return cause.Interference
	case unknown && r.Chance:
		return cause.FewSamples
	case unknown:
		return cause.Ambiguous
	case r.Inapplicable:
		return cause.NoClaim
	}
	return cause.Unexercised
}

// A Share is an observed proportion, Good of Total, for which a guarantee requires at least PerMille per 1,000.
type Share struct {
	What        string // follows "87 of 100" in a reason: "requests were served"
	Good, Total int
	PerMille    int
}

// An Assumption is a condition of a guarantee. A case for which it does not hold is exempt from the guarantee.
type Assumption struct {
	Name string `json:"name"`           // "quorum"
	Text string `json:"text"`           // the condition, in full sentences
	Unit string `json:"unit,omitempty"` // the kind of case, as a singular noun; "" for a request
}

// A Delay says that losing AtLeast of the time between From and To could have caused a violation.
type Delay struct{ From, To, AtLeast time.Duration }

// Late returns the violation r with the period in which a delay could have caused it, and the shortest such delay. For
// a time limit, that is the time by which the limit was missed. The engine compares the delay with the run's stalls.
func (r Result) Late(from, to, by time.Duration) Result {
	r.Delay = Delay{From: from, To: to, AtLeast: by}
	return r
}

// Or returns r if it is a violation, and otherwise next. A checker continues after a [Result.Late] violation, and
// collects its results with found = found.Or(next), so that an excused violation cannot hide another.
func (r Result) Or(next Result) Result {
	if r.Verdict != Fail {
		return next
	}
	if next.Verdict == Fail && r.Delay != (Delay{}) {
		further := next.Further
		next.Further = nil
		r.Further = append(append(r.Further, next), further...)
	}
	return r
}

// Samples counts one kind of case that could have violated a guarantee.
type Samples struct {
	What    string `json:"what"` // follows "too few" in a reason: "writes were acknowledged"
	Count   int    `json:"count"`
	Minimum int    `json:"minimum"` // the Count that a pass needs

	// During and After are the parts of Count from the first fault to the last heal, and after it. Both are 0 if the
	// checker does not know when its samples were taken.
	During int `json:"during_faults,omitempty"`
	After  int `json:"after_faults,omitempty"`

	// Optional means that the count depends on the run's faults. With too few, the verdict is not judged, not unknown.
	Optional bool `json:"optional,omitempty"`
}

// Add counts a sample that was taken at the given time.
func (s *Samples) Add(h *History, at time.Duration) {
	s.Count++
	switch {
	case len(h.Windows) == 0 || at < h.Windows[0].Start:
	case h.Healed > 0 && at >= h.Healed:
		s.After++
	default:
		s.During++
	}
}

// Sampled returns r with more counts of samples. The engine applies their minimums, and a multi-seed run adds them up.
func (r Result) Sampled(samples ...Samples) Result {
	r.Samples = slices.Concat(r.Samples, samples)
	return r
}

// Summarized returns r with a formatted Summary.
func (r Result) Summarized(format string, args ...any) Result {
	r.Summary = fmt.Sprintf(format, args...)
	return r
}

// Passed returns a result with the verdict Pass and a formatted reason.
func Passed(format string, args ...any) Result {
	return Result{Verdict: Pass, Reason: fmt.Sprintf(format, args...)}
}

// Doubted returns a plain result with the verdict Undetermined ("unknown"), as when the evidence is ambiguous or a budget
// has run out. Use [Scarce] if the only cause is a lack of samples.
//
// Despite its name, Doubted does not set Result.Doubt. That field marks a suspected violation, which the manual and
// labs.Run.Doubted call a doubted failure.
func Doubted(format string, args ...any) Result { return undecided(cause.Ambiguous, format, args) }

// Scarce returns a result that is Undetermined for lack of samples. See Result.Chance.
func Scarce(format string, args ...any) Result { return undecided(cause.FewSamples, format, args) }

// Refuted returns a result with the verdict Fail, and the operations that show the violation. It takes Keys and Times
// from the arguments, as [Phrasef] does.
func Refuted(ops []int, format string, args ...any) Result {
	p := Phrasef(format, args...)
	return Result{Verdict: Fail, Reason: p.Text, Ops: ops, Keys: p.Keys, Times: p.Times}
}

// As returns r with the given kind of anomaly.
func (r Result) As(anomaly string) Result {
	r.Anomaly = anomaly
	return r
}

// Skipped returns a result with the verdict NotJudged, for a run about which the guarantee makes no claim.
func Skipped(format string, args ...any) Result { return undecided(cause.Unexercised, format, args) }

func undecided(c cause.Cause, format string, args []any) Result {
	return Result{Reason: fmt.Sprintf(format, args...)}.Because(c)
}
