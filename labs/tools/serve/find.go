package serve

import (
	"strconv"
	"strings"
)

// A query is a search for runs.
type query struct {
	Words   string // a run must match every word; a number matches the seed
	Lab     string
	Verdict string
	Set     string
}

// A found is one page of search results, with the total number of matches.
type found struct {
	Runs   []*run
	Total  int
	Counts [4]int // by verdict, ignoring the query's verdict
}

// find returns one page of the runs that match q. The parameter from is the index of the page's first match, and atMost
// is the page size.
func (v *view) find(q query, from, atMost int) (f found) {
	words := strings.Fields(strings.ToLower(q.Words))
	seeds := make([]*uint64, len(words))
	for i, w := range words {
		if n, err := strconv.ParseUint(w, 10, 64); err == nil {
			seeds[i] = &n
		}
	}
	runs := v.runs
	if s := v.of[q.Set]; q.Set != "" {
		runs = nil
		if s != nil {
			runs = s.Runs
		}
	}
next:
	for _, r := range runs {
		if q.Lab != "" && r.Lab != q.Lab {
			continue
		}
		for i, w := range words {
			if seeds[i] != nil && *seeds[i] != r.Seed || seeds[i] == nil && !strings.Contains(r.text, w) {
				continue next
			}
		}
		f.Counts[min(int(r.Verdict), 3)]++
		if q.Verdict != "" && r.Verdict.String() != q.Verdict {
			continue
		}
		if f.Total >= from && len(f.Runs) < atMost {
			f.Runs = append(f.Runs, r)
		}
		f.Total++
	}
	return f
}
