// Package turns has the table that says where the faults of each seed come from under the preset "all".
package turns

import "strings"

// Period is the number of turns in a row. The turn of a seed is its remainder.
const Period = 12

// A Row has one word for each turn. The capitals of a word are [Presets], of which the first that yields faults is used.
// The last resort is always "timed". The small letters apply only in a set of seeds.
type Row struct {
	Subject    string
	Turns      string
	TimedEvery uint64 // the planner takes its candidates from seed 1 and then at this distance
}

// Presets maps the capitals to the names of the presets.
var Presets = map[rune]string{'T': "timed", 'S': "steps", 'C': "scenarios", 'A': "adversary", 'W': "sweep"}

// The small letters.
const (
	Planner  = 'p' // the planner may choose the faults of this turn at once, and those of other turns only later
	Mutation = 'm' // guidance replaces the faults with a mutation of an earlier run
)

// The table. A design has timed faults in all odd turns, because its availability guarantees need them. The adversary
// leaves more turns if a compose file lists faults that it omits.
var (
	Design       = Row{"design", "S Tp S Tpm S Tp AS Tpm AS Tp AS Tpm", 2}
	PlainDesign  = Row{"design, no adversary", "S Tp S Tpm S Tp S Tpm S Tp S Tpm", 2}
	Compose      = Row{"compose file", "WACS Tp AS Cp WAS Ap ACS Ap WS Cp AS Ap", Period}
	SomeOmitted  = Row{"compose file, some faults omitted", "WCS Tp AS Cp WAS Tp CS Ap WS Cp AS Ap", Period}
	MostOmitted  = Row{"compose file, half or more omitted", "WCS Tp S Cp WAS Tp CS Tp WS Cp AS Ap", Period}
	PlainCompose = Row{"compose file, no adversary", "CS Tp S Cp S Tp CS Tpm S Cp S Tpm", Period}
	ComposeSteps = Row{"compose file, under `steps`", "S S S Sm S S S Sm S S S Sm", Period}
	Program      = Row{"`--bin` node of a workload or a stage", "A Tp A Ap A Ap WA Tp A Ap A Ap", Period}
	Other        = Row{"any other", "T Tp T Tpm T Tp T Tpm T Tp T Tpm", Period}

	Rows = []Row{Design, PlainDesign, Compose, SomeOmitted, MostOmitted, PlainCompose, ComposeSteps, Program, Other}
)

// Turn returns the word for a seed.
func (r Row) Turn(seed uint64) string { return strings.Fields(r.Turns)[seed%Period] }

// Has reports whether the turn of a seed has a letter.
func (r Row) Has(seed uint64, letter rune) bool { return strings.ContainsRune(r.Turn(seed), letter) }

// Mutates reports whether guidance replaces the faults of a seed.
func (r Row) Mutates(seed uint64) bool { return r.Has(seed, Mutation) }

// Drill returns the number of a design's step-triggered schedule. The seeds that prefer steps have consecutive
// numbers, because only those go through all combinations; see nemesis.Drill.
func (r Row) Drill(seed uint64) uint64 {
	return seed/Period*uint64(strings.Count(" "+r.Turns, " S")) + seed%Period/2
}
