package serve

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// A set is the index's entry for a multi-seed run or a campaign.
type set struct {
	Path     string
	Campaign bool
	Began    time.Time
	Lab      string
	On       string
	Nemesis  string
	Bug      string
	Nodes    int
	Seed     uint64 // the first seed
	Seeds    int    // the number of planned runs

	State   string // as in campaign.Campaign
	Updated time.Time
	Command string // the command that repeats or resumes it
	Verdict history.Verdict
	Reason  string

	Done, Passed, Failed, Unknown, Excused int // numbers of runs; Excused is a part of Unknown

	Guarantees []labs.Count
	Groups     []group
	Workers    []campaign.Worker
	Unreached  []string
	Runs       []*run // in seed order; empty for a campaign
}

// SeedRange returns "seed 7" or "seeds 7 to 9".
func (s *set) SeedRange() string {
	if s.Seeds <= 1 {
		return fmt.Sprintf("seed %d", s.Seed)
	}
	return fmt.Sprintf("seeds %d to %d", s.Seed, s.Seed+uint64(s.Seeds)-1)
}

// going returns 1 if the multi-seed run is in progress, and otherwise 0.
func (s *set) going() int {
	if s.State == campaign.Running && time.Since(s.Updated) < silent {
		return 1
	}
	return 0
}

// Going reports whether the multi-seed run is in progress.
func (s *set) Going() bool { return s.going() == 1 }

// Why returns the reason for the unknown verdict of a multi-seed run, if no individual run explains that verdict.
// Otherwise it returns "".
func (s *set) Why() string {
	if s.Verdict == history.Undetermined && s.Failed == 0 && s.Unknown == s.Excused {
		return s.Reason
	}
	return ""
}

// Broke returns the first three groups of failed runs; see [labs.Group].
func (s *set) Broke() (some []group) {
	for _, g := range s.Groups {
		if g.Failed() && len(some) < 3 {
			some = append(some, g)
		}
	}
	return some
}

// A group is a labs.Group with those of its runs that were saved, the smallest first.
type group struct {
	labs.Group
	Kept []*run
}

// silent is how long a running campaign may go without an update before it is considered interrupted.
const silent = 30 * time.Second

// shared returns the index entry for a campaign.
func shared(at string, c *campaign.Campaign) *set {
	s := &set{
		Path: at, Campaign: true, Began: c.Started, Lab: c.Lab, On: c.On, Nemesis: c.Nemesis, Bug: c.Bug, Nodes: c.Nodes, Seed: c.Seed, Seeds: c.Seeds,
		State: c.State, Updated: c.Updated, Command: c.Command, Verdict: c.Verdict, Reason: c.Reason,
		Done: c.Runs, Passed: c.Passed, Failed: c.Failed, Unknown: c.Unknown, Excused: c.ByChance,
		Guarantees: c.Guarantees, Workers: c.Workers, Unreached: c.Unreached,
	}
	for _, g := range c.Groups {
		s.Groups = append(s.Groups, group{Group: g})
	}
	return s
}

// together returns the index entry for a multi-seed run, built from its summary.
func together(at string, s labs.Set) *set {
	out := &set{
		Path: at, Began: began(at), Lab: s.Lab, On: s.On, Nemesis: s.Nemesis, Bug: s.Bug, Nodes: s.Nodes, Seed: s.Seed, Seeds: s.Seeds,
		State: campaign.Finished, Verdict: s.Verdict, Reason: s.Reason, Done: len(s.Runs), Guarantees: s.Guarantees, Unreached: s.Unreached, Runs: make([]*run, len(s.Runs)),
	}
	if out.Done < s.Seeds {
		out.State = campaign.Interrupted
	}
	all := make([]run, len(s.Runs))
	for i, l := range s.Runs {
		r := &all[i]
		*r = run{
			Set: at, Lab: s.Lab, Seed: l.Seed, Began: out.Began, On: s.On, Nemesis: s.Nemesis, Bug: s.Bug, Image: s.Image,
			Verdict: l.Verdict, Reason: l.Reason, Findings: l.Findings, Asked: l.Operations.Asked, Excused: l.Excused,
		}
		if l.Folder != "" {
			r.Path = path.Dir(at) + "/" + path.Base(strings.ReplaceAll(l.Folder, `\`, "/"))
		}
		out.Runs[i] = r.ready()
		switch l.Verdict {
		case history.Pass:
			out.Passed++
		case history.Fail:
			out.Failed++
		default:
			out.Unknown++
			if l.Excused {
				out.Excused++
			}
		}
	}
	groups, of := s.Groups()
	for _, g := range groups {
		out.Groups = append(out.Groups, group{Group: g})
	}
	for i, r := range out.Runs {
		if of[i] >= 0 && r.Path != "" {
			g := &out.Groups[of[i]]
			g.Kept = append(g.Kept, r)
		}
	}
	for _, g := range out.Groups {
		slices.SortStableFunc(g.Kept, func(a, b *run) int { return cmp.Compare(a.Asked, b.Asked) })
	}
	return out
}

func (s *Server) setsPage(w http.ResponseWriter, r *http.Request) {
	v, reading := s.index.now()
	from, _ := strconv.Atoi(r.FormValue("from"))
	from = min(max(0, from), len(v.sets))
	to := min(from+perPage, len(v.sets))
	s.show(w, "sets", page{Title: "Sets and campaigns", Here: "sets", Body: struct {
		Sets                      []*set
		Reading, From, To, All, N int
	}{v.sets[from:to], reading, from, to, len(v.sets), perPage}})
}

// A setBody is the template data for the page of a multi-seed run.
type setBody struct {
	*set
	Failures  []shownGroup
	Undecided []shownGroup
	Promises  []labs.Count // the most often violated first
	Early     bool         // the set is still running
	Silent    time.Duration
	Left      string // the estimated remaining time
	Rest      int    // the number of groups that are not shown
}

// A shownGroup is a group with links to example runs.
type shownGroup struct {
	group
	Statement string
	Others    []string // the ids and names of Also
	Named     []string // Signatures, each with the name of its guarantee
	Page      string   // LAB/FOLDER of the best example
	Seed      uint64   // of that run
	More      []*run   // further examples
	Small     bool     // that run was shrunk
}

func (s *Server) setPage(w http.ResponseWriter, r *http.Request) {
	at := r.PathValue("lab") + "/" + r.PathValue("name")
	v, reading := s.index.now()
	if v.of[at] == nil {
		why := "There is no set or campaign " + at + " in this store."
		if reading > 0 {
			why = "The store is still being read. Load this page again in a moment."
		}
		s.refuse(w, http.StatusNotFound, why)
		return
	}
	title := "Set"
	if v.of[at].Campaign {
		title = "Campaign"
	}
	p := page{Title: fmt.Sprintf("%s of %s, %s", title, v.of[at].Lab, v.of[at].SeedRange()), Here: "sets"}
	s.live(w, r, "set", p, time.Second, []string{"head", "groups", "promises"}, func() (any, bool) {
		v, _ := s.index.now()
		if v.of[at] == nil { // it was deleted
			return setBody{set: &set{}}, false
		}
		b := s.describe(v, v.of[at])
		return b, b.Early
	})
}

const groupsMax = 40 // groups shown on a set's page

func (s *Server) describe(v *view, set *set) setBody {
	b := setBody{set: set, Promises: slices.Clone(set.Guarantees)}
	slices.SortStableFunc(b.Promises, func(a, b labs.Count) int {
		return cmp.Or(cmp.Compare(b.Fail, a.Fail), cmp.Compare(b.Unknown, a.Unknown))
	})
	switch {
	case set.Going():
		b.Early = true
		if spent := time.Since(set.Began); set.Done > 0 && set.Done < set.Seeds {
			b.Left = about(spent / time.Duration(set.Done) * time.Duration(set.Seeds-set.Done))
		}
	case set.State == campaign.Running:
		b.Silent = time.Since(set.Updated).Round(time.Second)
	}
	for i, g := range set.Groups {
		if i == groupsMax {
			b.Rest = len(set.Groups) - i
			break
		}
		shown := shownGroup{group: g, Named: slices.Clone(g.Signatures)}
		for _, c := range set.Guarantees {
			if c.ID == g.ID {
				shown.Statement = c.Statement
			}
			if slices.Contains(g.Also, c.ID) {
				shown.Others = append(shown.Others, c.ID+" "+c.Name)
			}
			for k, signature := range g.Signatures {
				if id, _, _ := strings.Cut(signature, "/"); id == c.ID {
					shown.Named[k] += " (" + c.Name + ")"
				}
			}
		}
		if r := v.at[g.Shrunk]; r != nil {
			shown.Page, shown.Seed, shown.Small = g.Shrunk, r.Seed, true
		}
		for _, r := range g.Kept {
			if v.at[r.Path] == nil { // it was deleted
				continue
			}
			if shown.Page == "" {
				shown.Page, shown.Seed = r.Path, r.Seed
				for _, f := range r.Findings {
					if f.ID == g.ID {
						shown.Reason = f.Reason
					}
				}
				if lab, name, ok := strings.Cut(r.Path, "/"); ok {
					if dir, run, _, err := s.saved(lab, name); err == nil {
						shown.Command = s.o.Again(run, dir)
					}
				}
			} else if len(shown.More) < 8 {
				shown.More = append(shown.More, r)
			}
		}
		if g.Failed() {
			b.Failures = append(b.Failures, shown)
		} else {
			b.Undecided = append(b.Undecided, shown)
		}
	}
	return b
}

// about formats an estimated duration.
func about(d time.Duration) string {
	switch {
	case d < time.Minute:
		return "less than a minute"
	case d < 2*time.Hour:
		return fmt.Sprintf("about %d min", (d+time.Minute/2)/time.Minute)
	}
	return fmt.Sprintf("about %d h", (d+time.Hour/2)/time.Hour)
}
