package gotest

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/internal/cause"
	"faultlab/internal/coverage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// Results are the results of all packages, as --format json prints them.
type Results struct {
	Format   int             `json:"format"`
	Verdict  history.Verdict `json:"verdict"`
	Reason   string          `json:"reason,omitempty"` // why the set is incomplete or judges nothing
	Seed     uint64          `json:"seed"`
	Seeds    int             `json:"seeds"` // the number of seeds that were started
	Packages []*Package      `json:"packages"`

	Doubted        int  `json:"doubted,omitempty"`         // the number of runs with a doubted failure that is not known
	SeededMachines bool `json:"seeded_machines,omitempty"` // see Options.Fixed

	Schedule string `json:"schedule,omitempty"` // older files lack it, and mean RareSchedule
}

// A Package is the results of one package.
type Package struct {
	ImportPath string          `json:"package"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`       // why no test ran
	BuildError string          `json:"build_output,omitempty"` // the messages of the compiler
	Date       time.Time       `json:"date,omitzero"`          // the earliest start of its simulated machines
	Coverage   *coverage.Count `json:"coverage,omitempty"`     // of all runs, with -cover
	Tests      []*Test         `json:"tests,omitempty"`

	Dir string `json:"-"`

	dates   gosim.TestDates
	covered coverage.Profile
}

// A Test is the results of one top-level test, fuzz target or example.
type Test struct {
	Name    string          `json:"name"`
	Verdict history.Verdict `json:"verdict"`          // not-judged if it skipped itself, or did not run
	Reason  string          `json:"reason,omitempty"` // why it skipped itself, or has not run with all seeds
	Known   string          `json:"known,omitempty"`  // the open regression that expects some of its failures

	Runs    int `json:"runs"`
	Failed  int `json:"failed"`
	Unknown int `json:"unknown"`
	Skipped int `json:"skipped"`
	Doubted int `json:"doubted,omitempty"` // the part of Unknown that has a doubted failure

	Groups  []*Group      `json:"groups,omitempty"` // the new failures first, each kind by its first seed
	Notes   []*Group      `json:"notes,omitempty"`  // leaks and races that did not fail the test
	Elapsed time.Duration `json:"virtual_ns"`       // of all runs

	Lines []Line `json:"-"` // the output of its first run

	dir      string // of its package
	expected labs.Known
	hits     map[string]int  // the number of runs with each signature
	survived map[string]bool // the unsupported calls with which it has passed
}

// A Group is the runs of a test that failed in the same way, or are unknown for the same reason. It describes the first.
type Group struct {
	Verdict history.Verdict `json:"verdict"`
	Reason  string          `json:"reason"`
	Seeds   []uint64        `json:"seeds"`
	Command string          `json:"command"`
	Excerpt string          `json:"excerpt,omitempty"` // the errors, the panic, or all goroutines after a hang

	Signatures  []string `json:"signatures,omitempty"`  // of the runs that failed like the first, the main one first
	Known       string   `json:"known,omitempty"`       // the open regression that expects all signatures of the runs
	Doubted     bool     `json:"doubted,omitempty"`     // a gap in the simulator could have caused the failure
	Unsupported []string `json:"unsupported,omitempty"` // the calls and programs that the run used and the machine lacks
	Switches    []string `json:"switches,omitempty"`    // the last ones between goroutines, with --switches

	Lines []Line   `json:"-"` // the whole output
	Args  []string `json:"-"` // the flags of Command, without the package and the seed
	cause string
}

// Failed reports whether the runs have a failure, doubted or not.
func (g *Group) Failed() bool { return g.Verdict == history.Fail || g.Doubted }

// Leaked reports whether the runs failed with a leak. The excerpt is then no part of their output.
func (g *Group) Leaked() bool { return strings.HasPrefix(g.cause, "leak ") }

// rank orders the groups of a test: failures, doubted failures, other unknown runs, and then known failures.
func (g *Group) rank() (rank int) {
	if g.Known != "" {
		rank = 3
	}
	switch {
	case g.Verdict == history.Fail:
		return rank
	case g.Doubted:
		return rank + 1
	}
	return rank + 2
}

// maxGroups limits the groups of one test and rank. The last group also counts all further causes.
const maxGroups = 5

// add counts a run. repeat returns the command that repeats it, and the flags for Group.Args.
func (t *Test) add(seed uint64, o outcome, repeat func() (command string, args []string)) {
	if t.Runs++; t.Runs == 1 {
		t.Lines, t.hits, t.survived = o.lines, map[string]int{}, map[string]bool{}
	}
	g := t.newGroup(seed, o)
	t.Verdict = max(t.Verdict, g.Verdict)
	t.Elapsed += o.exit.Elapsed
	switch g.Verdict {
	case history.NotJudged:
		t.Skipped++
	case history.Pass:
		for _, call := range o.failedCalls {
			t.survived[call.What] = true
		}
	case history.Undetermined:
		t.Unknown++
	case history.Fail:
		t.Failed++
	}
	if g.Doubted {
		t.Doubted++
	}
	for _, signature := range g.Signatures {
		t.hits[signature]++
	}
	t.Known = cmp.Or(t.Known, g.Known)
	if t.Reason = ""; t.Verdict == history.NotJudged {
		t.Reason = o.reason
	}
	if g.Verdict > history.Pass {
		t.merge(g, repeat)
	}
}

// newGroup returns a group of one run. It decides whether the run's failure is doubted, and whether it is known.
func (t *Test) newGroup(seed uint64, o outcome) *Group {
	g := &Group{
		Verdict: o.verdict, Reason: o.reason, Seeds: []uint64{seed}, Excerpt: o.excerpt, Lines: o.lines,
		Unsupported: o.unsupported, cause: o.cause, Switches: describeSwitches(o.exit.Switches),
	}
	if o.verdict != history.Fail {
		return g
	}
	g.Signatures = signatures(o.symptoms, t.dir)
	if call := o.doubt(func(call string) bool { return t.survived[call] }); call != "" {
		g.Verdict, g.Doubted = history.Undecided(cause.Interference), true
		g.Reason += "; this failure is doubted, because the test used " + call + ", which the simulator does not support"
	}
	g.Known = source(t.expected, g.Signatures)
	return g
}

// source returns the regression that expects the first signature, or "" unless all signatures are known.
func source(known labs.Known, signatures []string) string {
	if !known.Covers(signatures) {
		return ""
	}
	covers := func(f labs.KnownFailure) bool { return labs.Known{f}.Covers(signatures[:1]) }
	return known[slices.IndexFunc(known, covers)].Source
}

// merge adds the group of one run to the groups of the test.
func (t *Test) merge(run *Group, repeat func() (command string, args []string)) {
	alike := slices.DeleteFunc(slices.Clone(t.Groups), func(g *Group) bool { return g.rank() != run.rank() })
	i := slices.IndexFunc(alike, func(g *Group) bool { return g.cause == run.cause && g.Known == run.Known })
	switch {
	case i >= 0:
		alike[i].Seeds = append(alike[i].Seeds, run.Seeds...)
		alike[i].addSignatures(run.Signatures)
	case len(alike) == maxGroups:
		last := alike[maxGroups-1]
		last.Reason = strings.TrimSuffix(last.Reason, otherCauses) + otherCauses
		last.Seeds = append(last.Seeds, run.Seeds...)
	default:
		run.Command, run.Args = repeat()
		t.Groups = append(t.Groups, run)
		slices.SortStableFunc(t.Groups, func(a, b *Group) int { return a.rank() - b.rank() })
	}
}

const otherCauses = "; later seeds also have other causes"

// addSignatures adds the signatures of a further run. A message with random words would give each run its own.
func (g *Group) addSignatures(more []string) {
	const most = 100
	for _, signature := range more {
		if len(g.Signatures) < most && !slices.Contains(g.Signatures, signature) {
			g.Signatures = append(g.Signatures, signature)
		}
	}
}

// Hits returns the number of runs that had a signature.
func (t *Test) Hits(signature string) int { return t.hits[signature] }

// HasOpenRegression reports whether an open regression expects some failure of the test.
func (t *Test) HasOpenRegression() bool { return len(t.expected) > 0 }

// New returns the signatures of a group that no open regression expects.
func (t *Test) New(g *Group) []string { return t.expected.New(g.Signatures) }

// Counted returns the test's verdict, except that a known failure passes.
func (t *Test) Counted() history.Verdict {
	if len(t.Groups) == 0 {
		return t.Verdict
	}
	if first := t.Groups[0]; first.Known == "" {
		return first.Verdict
	}
	return history.Pass
}

// OnlyKnown reports whether the test passes only because its failures are known.
func (t *Test) OnlyKnown() bool { return len(t.Groups) > 0 && t.Counted() == history.Pass }

// HasNewFailure reports whether a run has a failure, doubted or not, that no open regression expects.
func (t *Test) HasNewFailure() bool {
	return len(t.Groups) > 0 && !t.OnlyKnown() && t.Groups[0].Failed()
}

// Rate returns the test's results in words, as in "failed with 3 of 200 seeds (1.5%)".
func (t *Test) Rate() string {
	of := plural.Count(t.Runs, "seed")
	var parts []string
	add := func(n int, text string) {
		if n > 0 {
			parts = append(parts, text)
		}
	}
	add(t.Failed, fmt.Sprintf("failed with %d of %s (%.3g%%)", t.Failed, of, 100*float64(t.Failed)/float64(t.Runs)))
	add(t.Doubted, fmt.Sprintf("has a doubted failure with %d of %s", t.Doubted, of))
	add(t.Unknown-t.Doubted, fmt.Sprintf("unknown with %d of %s", t.Unknown-t.Doubted, of))
	add(t.Skipped, fmt.Sprintf("skipped with %d of %s", t.Skipped, of))
	if parts == nil {
		add(t.Runs, "passed with "+of)
	}
	add(len(t.Reason), t.Reason)
	if t.OnlyKnown() {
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
		word := [...]string{"skipped", "passed", "unknown", "failed"}[t.Counted()]
		if t.Runs == 0 {
			word = "not run"
		} else if t.OnlyKnown() {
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
	return plural.Count(all, "test") + phrase.Colon(strings.Join(words, ", "))
}

// conclude sets the verdicts of the packages and of the whole set.
func (r *Results) conclude(interrupted bool) {
	for p, t := range r.All() {
		if t.Runs == 0 {
			t.Reason = "it did not run"
		}
		p.Verdict = max(p.Verdict, t.Counted())
		for _, g := range t.Groups {
			if g.Doubted && g.Known == "" {
				r.Doubted += len(g.Seeds)
			}
		}
	}
	for _, p := range r.Packages {
		r.Verdict = max(r.Verdict, p.Verdict)
		if count := p.covered.Count(); count.Statements > 0 {
			p.Coverage = &count
		}
	}
	switch {
	case interrupted:
		r.Verdict, r.Reason = max(r.Verdict, history.Undecided(cause.Incomplete)), "interrupted"
	case r.Verdict == history.NotJudged:
		r.Verdict, r.Reason = history.Undecided(cause.Untested), "nothing was tested"
	}
}
