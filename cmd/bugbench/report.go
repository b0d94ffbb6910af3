package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
)

// A report is the content of the JSON file.
type report struct {
	Lab       string    `json:"lab,omitempty"`
	Commit    string    `json:"commit,omitempty"` // only with --record
	Nemesis   string    `json:"nemesis"`
	Seed      uint64    `json:"seed"`
	Budget    float64   `json:"budget_seconds"`
	Hits      int       `json:"hits_per_search"`
	Results   []result  `json:"results"`
	Summaries []summary `json:"summaries,omitempty"`

	width int // of the column of names
}

// A summary adds up the results of a group.
type summary struct {
	Group   string `json:"group"`
	Bugs    int    `json:"bugs"`
	Found   int    `json:"found"`
	Hits    int    `json:"hits"`
	Runs    int    `json:"runs"`
	Unknown int    `json:"unknown"`
	// Mean is the geometric mean of the CPU-seconds per hit. A bug without a hit counts as the budget.
	Mean float64 `json:"capped_geometric_mean,omitempty"`

	logSum float64
}

func (rep *report) add(r result) {
	rep.Results = append(rep.Results, r)
	i := slices.IndexFunc(rep.Summaries, func(s summary) bool { return s.Group == r.Group })
	if i < 0 {
		i = len(rep.Summaries)
		rep.Summaries = append(rep.Summaries, summary{Group: r.Group})
	}
	s := &rep.Summaries[i]
	s.Bugs++
	s.Hits += r.Hits
	s.Runs += r.Runs
	s.Unknown += r.Unknown
	if r.Group == controls {
		return
	}
	cost := rep.Budget
	if r.Hits > 0 {
		s.Found++
		cost = min(cost, r.PerHit)
	}
	s.logSum += math.Log(cost)
	s.Mean = math.Exp(s.logSum / float64(s.Bugs))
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

const rowFormat = "%-*s %5v %5v %8v %7v %8v  %s\n"

func (rep *report) printHeader(out io.Writer, bugs []bug) {
	for _, b := range bugs {
		rep.width = max(rep.width, len(b.name))
	}
	fmt.Fprintf(out, "%s, nemesis %s, from seed %d\n\n", rep.Lab, rep.Nemesis, rep.Seed)
	fmt.Fprintf(out, rowFormat, rep.width, "bug", "hits", "runs", "unknown", "CPU-s", "per hit", "violated; first hit")
}

func (rep *report) printRow(out io.Writer, r result) {
	perHit := "-"
	var notes []string
	if i := slices.IndexFunc(r.Failures, func(f failure) bool { return f.Hit }); i >= 0 {
		perHit = fmt.Sprintf("%.1f", r.PerHit)
		notes = append(notes, strings.Join(slices.Sorted(maps.Keys(r.Violated)), ","), r.Failures[i].flags())
	}
	if r.Other > 0 {
		notes = append(notes, fmt.Sprint("other failures: ", r.Other))
	}
	if r.Group == setAside {
		notes = append(notes, setAside)
	}
	if r.Error != "" {
		notes = append(notes, "error: "+r.Error)
	}
	cpu := fmt.Sprintf("%.1f", r.CPU)
	fmt.Fprintf(out, rowFormat, rep.width, r.Name, r.Hits, r.Runs, r.Unknown, cpu, perHit, strings.Join(notes, "; "))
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
	for _, s := range rep.Summaries {
		if s.Group == controls {
			fmt.Fprintf(out, "%s: %d runs, %d failed, %d unknown\n", s.Group, s.Runs, s.Hits, s.Unknown)
			continue
		}
		fmt.Fprintf(out, "%s: found %d of %d (%d%%) within %g CPU-s each; capped geometric mean %.1f CPU-s per hit\n",
			s.Group, s.Found, s.Bugs, 100*s.Found/s.Bugs, rep.Budget, s.Mean)
	}
}
