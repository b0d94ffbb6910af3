package serve

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"faultlab/checker/history"
)

const perPage = 50 // runs

// A listBody is the data of the start page.
type listBody struct {
	Query   query
	Labs    []string
	Sets    []*set // the latest sets, if there is no query
	More    int    // the number of other sets
	Jobs    []*job // the running jobs
	Hands   []*hand
	Of      *set // the set whose runs are listed
	Tabs    []tab
	Runs    []*run
	Total   int
	From    int
	Prev    string
	Next    string
	Reading int
	Bad     []string
	All     int
}

// A tab is a filter by verdict.
type tab struct {
	Verdict history.Verdict
	All     bool
	Count   int
	Link    string
	Here    bool
}

func (s *Server) listPage(w http.ResponseWriter, r *http.Request) {
	v, reading := s.index.now()
	q := query{Words: r.FormValue("q"), Lab: r.FormValue("lab"), Verdict: r.FormValue("verdict"), Set: r.FormValue("set")}
	from, _ := strconv.Atoi(r.FormValue("from"))
	from = max(0, from) / perPage * perPage
	f := v.find(q, from, perPage)
	link := func(verdict string, from int) string {
		to := url.Values{}
		for name, value := range map[string]string{"q": q.Words, "lab": q.Lab, "set": q.Set, "verdict": verdict} {
			if value != "" {
				to.Set(name, value)
			}
		}
		if from > 0 {
			to.Set("from", strconv.Itoa(from))
		}
		return "/?" + to.Encode() + "#runs"
	}
	b := listBody{Query: q, Of: v.of[q.Set], Runs: f.Runs, Total: f.Total, From: from, Reading: reading, Bad: v.bad, All: len(v.runs)}
	for _, l := range s.o.Labs {
		if l.Internal.Restore == nil {
			b.Labs = append(b.Labs, l.Name)
		}
	}
	sum := 0
	for _, n := range f.Counts {
		sum += n
	}
	b.Tabs = append(b.Tabs, tab{All: true, Count: sum, Link: link("", 0), Here: q.Verdict == ""})
	for _, verdict := range []history.Verdict{history.Fail, history.Undetermined, history.Pass, history.NotJudged} {
		if n := f.Counts[verdict]; n > 0 || q.Verdict == verdict.String() {
			b.Tabs = append(b.Tabs, tab{Verdict: verdict, Count: n, Link: link(verdict.String(), 0), Here: q.Verdict == verdict.String()})
		}
	}
	if from > 0 {
		b.Prev = link(q.Verdict, max(0, from-perPage))
	}
	if from+len(f.Runs) < f.Total {
		b.Next = link(q.Verdict, from+perPage)
	}
	if q == (query{}) && from == 0 {
		const latest = 4
		b.Sets = v.sets[:min(latest, len(v.sets))]
		b.More = len(v.sets) - len(b.Sets)
		b.Jobs, b.Hands = s.inProgress()
	}
	title := "Runs"
	if q.Words != "" {
		title = fmt.Sprintf("Runs with %s", q.Words)
	}
	s.show(w, "list", page{Title: title, Here: "runs", Body: b})
}
