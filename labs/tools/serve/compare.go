package serve

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/report"
)

// A side is one of two runs that are compared.
type side struct {
	*run
	Command string
	results labs.Results
	saved   *labs.Run
}

// A row compares one property of two runs. A or B is empty if that run lacks the property.
type row struct {
	Name, Note string
	A, B       string
	Differ     bool
}

// A guaranteePair holds the results of one guarantee in two runs. A or B is nil if that run lacks the guarantee.
type guaranteePair struct {
	ID, Name, Statement string
	A, B                *labs.GuaranteeResult
}

type compareBody struct {
	A, B    *side
	Asked   []row // the options that differ
	Same    int   // the number of options that are equal
	Changed []guaranteePair
	Alike   []guaranteePair
	Figures []row
	Faults  []row
	Others  []*run // if only one run was named: candidates to compare it with
}

func (s *Server) comparePage(w http.ResponseWriter, r *http.Request) {
	v, _ := s.index.now()
	r.ParseForm()
	var sides []*side
	for _, at := range r.Form["run"] {
		lab, name, _ := strings.Cut(at, "/")
		dir, run, _, err := s.saved(lab, name)
		if err != nil || v.at[at] == nil {
			s.refuse(w, http.StatusNotFound, "There is no run "+at+" in this store that could be compared.")
			return
		}
		one := &side{run: v.at[at], Command: s.o.Again(run, dir), saved: run}
		if err := s.index.decode(at+"/"+labs.ResultsFile, &one.results, &one.results.Format); err != nil {
			s.refuse(w, http.StatusNotFound, sentence(err.Error()))
			return
		}
		sides = append(sides, one)
	}
	switch len(sides) {
	case 1:
		s.show(w, "compare", page{Title: "Choose a run to compare", Here: "runs",
			Body: compareBody{A: sides[0], Others: v.beside(sides[0].run)}})
	case 2:
		s.show(w, "compare", page{Title: "Two runs side by side", Here: "runs", Body: compared(sides[0], sides[1])})
	default:
		s.refuse(w, http.StatusBadRequest, "Select two runs in the list to compare them.")
	}
}

// beside returns the runs of the same lab that r could be compared with. Runs with the same seed come first, then those with
// another verdict. Within each group, the latest run comes first.
func (v *view) beside(r *run) (others []*run) {
	const most = 30
	for _, o := range v.runs {
		if o.Path != "" && o.Path != r.Path && o.Lab == r.Lab {
			others = append(others, o)
		}
	}
	rank := func(o *run) int {
		switch {
		case o.Seed == r.Seed:
			return 0
		case o.Verdict != r.Verdict:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(others, func(a, b *run) int { return rank(a) - rank(b) })
	return others[:min(most, len(others))]
}

func compared(a, b *side) compareBody {
	body := compareBody{A: a, B: b}
	add := func(to *[]row, name, x, y string) {
		if x != "" || y != "" {
			*to = append(*to, row{Name: name, A: x, B: y, Differ: x != y})
		}
	}
	of := func(s *side) []string {
		o := s.saved.Options
		bug := o.Bug
		if bug == "" {
			bug = "none"
		}
		return []string{s.Lab, strconv.FormatUint(o.Seed, 10), o.On, strings.Join(o.Nemesis, ", "), bug, o.Image, o.Time.String(),
			strconv.Itoa(o.Rate) + " requests/s", strconv.Itoa(o.Clients), strconv.Itoa(len(s.saved.Topology.Members)), strings.Join(o.Program, " ")}
	}
	x, y := of(a), of(b)
	for i, name := range []string{"lab", "seed", "runtime", "faults", "bug", "image", "fault phase", "rate", "clients",
		"nodes", "program"} {
		add(&body.Asked, name, x[i], y[i])
	}
	body.Asked = slices.DeleteFunc(body.Asked, func(r row) bool {
		if !r.Differ {
			body.Same++
		}
		return !r.Differ
	})
	for i := range a.results.Guarantees {
		g := &a.results.Guarantees[i]
		p := guaranteePair{ID: g.ID, Name: g.Name, Statement: g.Statement, A: g}
		for j := range b.results.Guarantees {
			if b.results.Guarantees[j].ID == g.ID {
				p.B = &b.results.Guarantees[j]
			}
		}
		body.place(p)
	}
	for i := range b.results.Guarantees {
		g := &b.results.Guarantees[i]
		if !slices.ContainsFunc(a.results.Guarantees, func(o labs.GuaranteeResult) bool { return o.ID == g.ID }) {
			body.place(guaranteePair{ID: g.ID, Name: g.Name, Statement: g.Statement, B: g})
		}
	}
	p, q := a.results.Operations, b.results.Operations
	add(&body.Figures, "operations", report.Number(p.Asked), report.Number(q.Asked))
	add(&body.Figures, "ok", report.Number(p.OK), report.Number(q.OK))
	add(&body.Figures, "failed", report.Number(p.Failed), report.Number(q.Failed))
	add(&body.Figures, "unknown", report.Number(p.Unknown), report.Number(q.Unknown))
	body.Faults = alongside(a.saved, b.saved)
	return body
}

// place adds a guarantee to b.Alike if it has the same verdict in both runs. Otherwise it adds the guarantee to
// b.Changed, where violations come first.
func (b *compareBody) place(p guaranteePair) {
	switch {
	case p.A != nil && p.B != nil && p.A.Verdict == p.B.Verdict:
		b.Alike = append(b.Alike, p)
	case p.A != nil && p.A.Verdict == history.Fail || p.B != nil && p.B.Verdict == history.Fail:
		i := 0
		for i < len(b.Changed) && b.Changed[i].broke() {
			i++
		}
		b.Changed = slices.Insert(b.Changed, i, p)
	default:
		b.Changed = append(b.Changed, p)
	}
}

func (p guaranteePair) broke() bool {
	return p.A != nil && p.A.Verdict == history.Fail || p.B != nil && p.B.Verdict == history.Fail
}

// alongside merges the faults of two runs in time order. A fault that both runs had gets one row.
func alongside(a, b *labs.Run) (rows []row) {
	i, j := 0, 0
	for i < len(a.Schedule) || j < len(b.Schedule) {
		switch {
		case i < len(a.Schedule) && j < len(b.Schedule) && a.Schedule[i].String() == b.Schedule[j].String():
			rows = append(rows, row{A: a.Schedule[i].String(), B: b.Schedule[j].String()})
			i, j = i+1, j+1
		case j == len(b.Schedule) || i < len(a.Schedule) && a.Schedule[i].At <= b.Schedule[j].At:
			rows = append(rows, row{A: a.Schedule[i].String(), Differ: true})
			i++
		default:
			rows = append(rows, row{B: b.Schedule[j].String(), Differ: true})
			j++
		}
	}
	return rows
}
