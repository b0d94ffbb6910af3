package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/mutants/mutant"
	"faultlab/internal/pool"
)

// A subject is a lab, and the folders of the code whose mutants it should catch.
type subject struct {
	lab     string
	folders []string
}

// A measure holds the mutation testing settings, which apply to every [subject].
type measure struct {
	root       string // of the module
	program    string // the package to build; it must respond as mutant.Serve does
	scratch    string
	marks      string // glob pattern of the mark files, relative to root
	number     int    // of mutants for each subject
	trial      mutant.Trial
	at         []string // only places whose description begins with one of these
	list       bool     // list the places that no run reached
	assertions bool     // the nodes' assertions stay on
	shared     []string // further folders whose assertions are switched off
	processors int
	progress   func(string)
	out        io.Writer
}

// A mutantResult is a mutant and its results.
type mutantResult struct {
	*mutation.Site
	mark *mark
	done bool
	last mutant.Result // of the seed that caught it, or how the process ended
	same int           // seeds whose history is the same as without the mutation
	runs int
	// unknown lists the guarantees that are unknown with the mutation, but not without it.
	unknown []string
}

// A score is the mutation testing result of one [subject].
type score struct {
	lab           string
	caught, drawn int // not counting harmless mutants
	err           error
}

func (s score) percent() float64 { return 100 * float64(s.caught) / float64(max(s.drawn, 1)) }

// run measures all subjects. It returns an error only if the whole measurement cannot continue.
func (m *measure) run(ctx context.Context, subjects []subject) ([]score, error) {
	folders := slices.Clone(m.shared)
	for _, s := range subjects {
		folders = append(folders, s.folders...)
	}
	slices.Sort(folders)
	c, err := mutation.Load(ctx, m.root, slices.Compact(folders))
	if err != nil {
		return nil, err
	}
	if !m.assertions {
		disableAssertions(c)
	}
	marks, err := readMarks(m.root, m.marks)
	if err != nil {
		return nil, err
	}
	marked, stale := fit(marks, c.Sites)
	for _, s := range stale {
		if folder, _, _ := strings.Cut(s.place, " "); slices.Contains(folders, path.Dir(folder)) {
			fmt.Fprintf(m.out, "%s: this entry no longer matches any mutation site: %s\n", s.at, s.place)
		}
	}
	m.progress("building")
	coverage, err := markers(c)
	if err != nil {
		return nil, err
	}
	program, err := build(ctx, c, m.root, m.program, m.scratch, "reached", coverage)
	if err != nil {
		return nil, err
	}
	samples, scores := make([]sample, len(subjects)), make([]score, len(subjects))
	var all []*mutation.Site
	for i, s := range subjects {
		m.progress(s.lab + ": baseline runs without a mutant")
		samples[i], err = m.draw(ctx, c, program, s)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		scores[i] = score{lab: s.lab, err: err}
		samples[i].first = len(all) + 1
		all = append(all, samples[i].drawn...)
	}
	if len(all) > 0 {
		m.progress("building")
		if program, err = build(ctx, c, m.root, m.program, m.scratch, "mutants", mutants(c, all)); err != nil {
			return nil, err
		}
	}
	for i, s := range subjects {
		if scores[i].err != nil {
			fmt.Fprintf(m.out, "\n%s: %v\n", s.lab, scores[i].err)
			continue
		}
		tried, err := m.tryAll(ctx, program, s, samples[i], marked)
		if err != nil && ctx.Err() == nil {
			return nil, err
		}
		scores[i] = m.report(s, samples[i], tried)
		if ctx.Err() != nil {
			return scores, ctx.Err()
		}
	}
	return scores, nil
}

// A sample holds the mutants that were picked for a subject, and the results of its runs without a mutation.
type sample struct {
	drawn     []*mutation.Site
	first     int // the number of the first mutant
	usual     map[uint64]mutant.Result
	places    int
	unreached []*mutation.Site // places that no run reached
}

// draw runs the lab without a mutation, and picks mutations at random in the code that was executed.
func (m *measure) draw(ctx context.Context, c *mutation.Code, program string, s subject) (sample, error) {
	out := sample{usual: map[uint64]mutant.Result{}}
	t := m.trial
	t.Lab, t.Reached = s.lab, true
	results, err := try(ctx, program, m.processors, t)
	if err != nil {
		return out, err
	}
	reached := map[int]bool{}
	for _, r := range results {
		switch {
		case r.Lab != "":
			return out, errors.New(r.Lab)
		case r.Caught():
			return out, fmt.Errorf("seed %d fails without a mutant (%s), so it cannot detect mutants", r.Seed, why(r))
		case r.Seed > 0:
			out.usual[r.Seed] = r
		}
		for _, i := range r.Reached {
			reached[i] = true
		}
	}
	var able []*mutation.Site
	for _, p := range c.Sites {
		if !slices.Contains(s.folders, path.Dir(p.File.Name)) || !m.wants(p) {
			continue
		}
		out.places++
		if reached[p.Statement] {
			able = append(able, p)
		} else {
			out.unreached = append(out.unreached, p)
		}
	}
	for p := range c.Shuffled(able, fmt.Sprint(m.trial.Seed, " ", s.lab)) {
		out.drawn = append(out.drawn, p)
		if len(out.drawn) == m.number {
			break
		}
	}
	if out.places == 0 {
		return out, fmt.Errorf("no mutation site starts with %s", strings.Join(m.at, " or "))
	}
	if len(out.drawn) == 0 {
		return out, errors.New("no run reached a mutation site")
	}
	return out, nil
}

// wants reports whether --at selects the mutation p. If the flag holds a line that was printed for a surviving mutant,
// the line is matched by its text, like a [mark].
func (m *measure) wants(p *mutation.Site) bool {
	return len(m.at) == 0 || slices.ContainsFunc(m.at, func(at string) bool {
		said, _, _ := strings.Cut(at, note)
		return begins(p.At(), at) || strings.Contains(said, " -> ") && p.String() == lineNumber.ReplaceAllString(mutation.OneLine(said), "$1 ")
	})
}

// begins reports whether text has the prefix start, and the prefix does not end in the middle of a number.
func begins(text, start string) bool {
	rest, ok := strings.CutPrefix(text, start)
	digit := func(s string, i int) bool { return i >= 0 && i < len(s) && '0' <= s[i] && s[i] <= '9' }
	return ok && !(digit(rest, 0) && digit(start, len(start)-1))
}

// tryAll runs each mutant with successive seeds until one catches it, with one mutant per processor at a time. A mutant that is
// marked as harmless gets one seed, to check the mark.
func (m *measure) tryAll(ctx context.Context, program string, s subject, from sample, marked map[*mutation.Site][]*mark) ([]*mutantResult, error) {
	tried := make([]*mutantResult, len(from.drawn))
	for i, p := range from.drawn {
		tried[i] = &mutantResult{Site: p, mark: applicableMark(marked[p], s)}
	}
	do := func(ctx context.Context, one *mutantResult) (*mutantResult, error) {
		t := m.trial
		t.Lab, t.Mutant = s.lab, from.first+slices.Index(tried, one)
		if one.mark != nil {
			t.Seeds = 1
		}
		results, err := try(ctx, program, 1, t)
		if err == nil {
			one.sum(results, from.usual)
		}
		return one, err
	}
	var failed error
	done, survived := 0, 0
	for _, wait := range pool.Start(pool.WithJobs(ctx, m.processors), len(tried), slices.Values(tried), do) {
		one, err := wait()
		if err != nil {
			failed = err
			break
		}
		done++
		if !one.last.Caught() {
			survived++
		}
		m.progress(fmt.Sprintf("%s: %d of %d mutants, %d survived", s.lab, done, len(tried), survived))
	}
	slices.SortStableFunc(tried, func(a, b *mutantResult) int {
		return cmp.Or(strings.Compare(a.File.Name, b.File.Name), a.Line-b.Line)
	})
	return tried, cmp.Or(context.Cause(ctx), failed)
}

// sum records the results of the mutant's seeds.
func (t *mutantResult) sum(results []mutant.Result, usual map[uint64]mutant.Result) {
	t.done = true
	for _, r := range results {
		t.last = r
		if r.Seed == 0 || r.Caught() {
			continue
		}
		t.runs++
		was := usual[r.Seed]
		if r.History == was.History {
			t.same++
		}
		for _, id := range r.Unknown {
			if !slices.Contains(was.Unknown, id) && !slices.Contains(t.unknown, id) {
				t.unknown = append(t.unknown, id)
			}
		}
	}
}
