package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
)

// A report is the content of a JSON file.
type report struct {
	Lab     string   `json:"lab,omitempty"`
	Commit  string   `json:"commit,omitempty"`
	Nemesis string   `json:"nemesis"`
	Hits    int      `json:"hits_per_search,omitempty"` // 0 for a fixed budget
	Results []result `json:"results"`
}

// find returns the result of a bug, or nil.
func (rep *report) find(name string) *result {
	if i := slices.IndexFunc(rep.Results, func(r result) bool { return r.Name == name }); i >= 0 {
		return &rep.Results[i]
	}
	return nil
}

// A summary adds up the results of a group.
type summary struct {
	Group                      string
	Bugs, Found                int
	Hits, Runs, Unknown, Other int
	Budget                     float64 // the largest of a bug

	logSum float64
}

// mean returns the geometric mean of the CPU-seconds per hit. A bug without a hit counts as its budget.
func (s summary) mean() float64 { return math.Exp(s.logSum / float64(s.Bugs)) }

func (rep *report) summaries() (all []summary) {
	for _, r := range rep.Results {
		i := slices.IndexFunc(all, func(s summary) bool { return s.Group == r.Group })
		if i < 0 {
			i = len(all)
			all = append(all, summary{Group: r.Group})
		}
		s := &all[i]
		s.Bugs++
		s.Hits += r.Hits
		s.Runs += r.Runs
		s.Unknown += r.Unknown
		s.Other += r.Other
		s.Budget = max(s.Budget, r.Budget)
		cost := r.Budget
		if r.Hits > 0 {
			s.Found++
			cost = min(cost, r.CPU/float64(r.Hits))
		}
		s.logSum += math.Log(cost)
	}
	return all
}

// save writes the report as JSON, unless path is empty.
func (rep *report) save(path string) error {
	if path == "" {
		return nil
	}
	text, err := json.MarshalIndent(rep, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o666)
}

const rowFormat = "%-48s %5v %5v %8v %7v %16v  %s\n"

func printHeader(out io.Writer) {
	fmt.Fprintf(out, rowFormat, "bug", "hits", "runs", "unknown", "CPU-s", "per hit (95%)", "first hit")
}

func (r result) print(out io.Writer) {
	var notes []string
	if i := slices.IndexFunc(r.Failures, failure.isHit); i >= 0 {
		notes = append(notes, strings.Join(r.Failures[i].Hit, ","), r.Failures[i].flags())
	}
	if i := slices.IndexFunc(r.Failures, func(f failure) bool { return !f.isHit() }); i >= 0 {
		notes = append(notes, fmt.Sprintf("other failures: %d, such as %s", r.Other, r.Failures[i].flags()))
	}
	if r.Group == setAside {
		notes = append(notes, setAside)
	}
	if r.Error != "" {
		notes = append(notes, "error: "+r.Error)
	}
	cpu := fmt.Sprintf("%.1f", r.CPU)
	fmt.Fprintf(out, rowFormat, r.Name, r.Hits, r.Runs, r.Unknown, cpu, r.perHit(), strings.Join(notes, "; "))
}

func (f failure) flags() string {
	text := fmt.Sprint("--seed ", f.Seed)
	separator := " --vary "
	for _, seed := range f.Vary {
		text += fmt.Sprint(separator, seed)
		separator = ","
	}
	return text
}

func (rep *report) printSummaries(out io.Writer) {
	fmt.Fprintln(out)
	for _, s := range rep.summaries() {
		if s.Group == controls {
			fmt.Fprintf(out, "%s: %d runs, %d failed, %d unknown\n", s.Group, s.Runs, s.Hits, s.Unknown)
			continue
		}
		fmt.Fprintf(out, "%s: found %d of %d (%d%%) within %g CPU-s each; capped geometric mean %.1f CPU-s per hit\n",
			s.Group, s.Found, s.Bugs, 100*s.Found/s.Bugs, s.Budget, s.mean())
	}
}
