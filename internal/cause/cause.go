// Package cause has the table that maps the cause of each undecided result to its verdict. A result is undecided if it is
// neither a pass nor a failure. docs/reference/results.md explains each row.
package cause

// A Cause says why a check, a run or a test has neither passed nor failed. Of several results with one verdict, the one
// with the highest cause describes them all.
type Cause int

const (
	None Cause = iota // a pass or a failure

	Unexercised // the run has nothing for the check to judge
	Optional    // the check lacks samples, and a pass does not need it
	Prevented   // the run's faults prevented the samples
	NoClaim     // the guarantee claims nothing about such a run

	FewSamples // the check lacks samples
	Unserved   // the requests that would have been samples did not succeed
	Unmet      // the run left out something that the user asked for, but another seed may not

	MostlyUnserved // the check lacks samples, and most requests did not succeed
	Ambiguous      // the history fits a correct and a broken system, or a search gave up
	Untested       // the test could not have shown a violation
	Incomplete     // the run did not end as planned

	Interference // a gap in the simulator, a failed fault or a person may have caused the violation
	Stalled      // a busy machine may have caused the violation
)

// A Row is the meaning of a cause.
type Row struct {
	Name    string
	Unknown bool // the verdict is unknown; otherwise it is not-judged

	ByChance     bool // another run of a set can make up for it
	Doubted      bool // the result describes a violation, which can be shrunk and explained
	Inapplicable bool // a set does not expect a verdict from such a run
}

var table = [...]Row{
	Unexercised: {Name: "unexercised"},
	Optional:    {Name: "optional", ByChance: true},
	Prevented:   {Name: "prevented"},
	NoClaim:     {Name: "no claim", Inapplicable: true},

	FewSamples: {Name: "few samples", Unknown: true, ByChance: true},
	Unserved:   {Name: "unserved", Unknown: true, ByChance: true},
	Unmet:      {Name: "unmet", Unknown: true, ByChance: true},

	MostlyUnserved: {Name: "mostly unserved", Unknown: true},
	Ambiguous:      {Name: "ambiguous", Unknown: true},
	Untested:       {Name: "untested", Unknown: true},
	Incomplete:     {Name: "incomplete", Unknown: true},

	Interference: {Name: "interference", Unknown: true, Doubted: true},
	Stalled:      {Name: "stalled", Unknown: true, Doubted: true},
}

// Row returns the cause's row of the table.
func (c Cause) Row() Row { return table[c] }

// All returns the causes of undecided results.
func All() (all []Cause) {
	for c := None + 1; int(c) < len(table); c++ {
		all = append(all, c)
	}
	return all
}
