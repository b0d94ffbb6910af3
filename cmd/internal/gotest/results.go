package gotest

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
)

// Results are the results of all packages, as --format json prints them.
type Results struct {
	Format   int             `json:"format"`
	Verdict  history.Verdict `json:"verdict"`
	Reason   string          `json:"reason,omitempty"` // why the set is incomplete or judges nothing
	Seed     uint64          `json:"seed"`
	Seeds    int             `json:"seeds"` // the number of seeds that were started
	Packages []*Package      `json:"packages"`
}

// A Package is the results of one package.
type Package struct {
	ImportPath string          `json:"package"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`       // why no test ran
	BuildError string          `json:"build_output,omitempty"` // the messages of the compiler
	Date       time.Time       `json:"date,omitzero"`          // of its simulated machines
	Tests      []*Test         `json:"tests,omitempty"`

	Dir string `json:"-"`
}

// A Test is the results of one top-level test, fuzz target or example.
type Test struct {
	Name    string          `json:"name"`
	Verdict history.Verdict `json:"verdict"`          // not-judged if it skipped itself, or did not run
	Reason  string          `json:"reason,omitempty"` // why it skipped itself, or has not run with all seeds
	Known   string          `json:"known,omitempty"`  // the open regression that expects its failures

	Runs    int `json:"runs"`
	Failed  int `json:"failed"`
	Unknown int `json:"unknown"`
	Skipped int `json:"skipped"`

	Groups  []*Group      `json:"groups,omitempty"` // the failures first, each kind by its first seed
	Elapsed time.Duration `json:"virtual_ns"`       // of all runs

	Lines []Line `json:"-"` // the output of its first run
}

// A Group is the runs of a test that failed in the same way, or are unknown for the same reason. It describes the first.
type Group struct {
	Verdict history.Verdict `json:"verdict"`
	Reason  string          `json:"reason"`
	Seeds   []uint64        `json:"seeds"`
	Command string          `json:"command"`
	Excerpt string          `json:"excerpt,omitempty"` // the errors, the panic, or all goroutines after a hang

	Lines []Line   `json:"-"` // the whole output
	Args  []string `json:"-"` // the flags of Command, without the package and the seed
	cause string
}

// maxGroups limits the groups of one test and verdict. The last group also counts all further causes.
const maxGroups = 5

// add counts a run. repeat returns the command that repeats it, and the flags for Group.Args.
func (t *Test) add(seed uint64, o outcome, repeat func() (command string, args []string)) {
	if t.Runs++; t.Runs == 1 {
		t.Lines = o.lines
	}
	t.Verdict = max(t.Verdict, o.verdict)
	t.Elapsed += o.exit.Elapsed
	switch o.verdict {
	case history.NotJudged:
		t.Skipped++
	case history.Undetermined:
		t.Unknown++
	case history.Fail:
		t.Failed++
	}
	if t.Reason = ""; t.Verdict == history.NotJudged {
		t.Reason = o.reason
	}
	if o.verdict <= history.Pass {
		return
	}
	alike := slices.DeleteFunc(slices.Clone(t.Groups), func(g *Group) bool { return g.Verdict != o.verdict })
	i := slices.IndexFunc(alike, func(g *Group) bool { return g.cause == o.cause })
	switch {
	case i >= 0:
		alike[i].Seeds = append(alike[i].Seeds, seed)
	case len(alike) == maxGroups:
		last := alike[maxGroups-1]
		last.Reason = strings.TrimSuffix(last.Reason, otherCauses) + otherCauses
		last.Seeds = append(last.Seeds, seed)
	default:
		command, args := repeat()
		t.Groups = append(t.Groups, &Group{o.verdict, o.reason, []uint64{seed}, command, o.excerpt, o.lines, args, o.cause})
		slices.SortStableFunc(t.Groups, func(a, b *Group) int { return int(b.Verdict - a.Verdict) })
	}
}

const otherCauses = "; later seeds also have other causes"

// Counted returns the test's verdict, except that a known failure passes.
func (t *Test) Counted() history.Verdict {
	switch {
	case t.Known == "" || t.Verdict != history.Fail:
		return t.Verdict
	case t.Unknown > 0:
		return history.Undetermined
	}
	return history.Pass
}

// Rate returns the test's results in words, as in "failed with 3 of 200 seeds (1.5%)".
func (t *Test) Rate() string {
	of := phrase.Count(t.Runs, "seed")
	var parts []string
	add := func(n int, text string) {
		if n > 0 {
			parts = append(parts, text)
		}
	}
	add(t.Failed, fmt.Sprintf("failed with %d of %s (%.3g%%)", t.Failed, of, 100*float64(t.Failed)/float64(t.Runs)))
	add(t.Unknown, fmt.Sprintf("unknown with %d of %s", t.Unknown, of))
	add(t.Skipped, fmt.Sprintf("skipped with %d of %s", t.Skipped, of))
	if parts == nil {
		add(t.Runs, "passed with "+of)
	}
	add(len(t.Reason), t.Reason)
	if t.Failed > 0 {
		add(len(t.Known), "known from "+t.Known)
	}
	return strings.Join(parts, "; ")
}

// Output returns the output of the test's first failed or unknown run, or else that of its first run.
func (t *Test) Output() []Line {
	if len(t.Groups) > 0 {
		return t.Groups[0].Lines
	}
	return t.Lines
}

// All yields each test with its package.
func (r *Results) All() iter.Seq2[*Package, *Test] {
	return func(yield func(*Package, *Test) bool) {
		for _, p := range r.Packages {
			for _, t := range p.Tests {
				if !yield(p, t) {
					return
				}
			}
		}
	}
}

// Tally counts the tests of packages by verdict, as in "12 tests: 1 failed, 11 passed".
func Tally(packages ...*Package) string {
	counts, all := map[string]int{}, 0
	for _, t := range (&Results{Packages: packages}).All() {
		word := [...]string{"skipped", "passed", "unknown", "failed"}[t.Verdict]
		if t.Runs == 0 {
			word = "not run"
		} else if t.Counted() != t.Verdict {
			word = "known to fail"
		}
		counts[word]++
		all++
	}
	var words []string
	for _, word := range []string{"failed", "unknown", "known to fail", "passed", "skipped", "not run"} {
		if counts[word] > 0 {
			words = append(words, fmt.Sprintf("%d %s", counts[word], word))
		}
	}
	return phrase.Count(all, "test") + phrase.Colon(strings.Join(words, ", "))
}

// conclude sets the verdicts of the packages and of the whole set.
func (r *Results) conclude(interrupted bool) {
	for p, t := range r.All() {
		if t.Runs == 0 {
			t.Reason = "it did not run"
		}
		p.Verdict = max(p.Verdict, t.Counted())
	}
	for _, p := range r.Packages {
		r.Verdict = max(r.Verdict, p.Verdict)
	}
	switch {
	case interrupted:
		r.Verdict, r.Reason = max(r.Verdict, history.Undetermined), "interrupted"
	case r.Verdict == history.NotJudged:
		r.Verdict, r.Reason = history.Undetermined, "nothing was tested"
	}
}
