package recommender

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Side holds the statistics of one variant of an experiment. Each user counts as one sample, not each exposure,
// because one user's clicks are correlated.
type Side struct {
	Users     int `json:"users"`
	Exposures int `json:"exposures"`
	Clicks    int `json:"clicks"`

	// These are sums over all users of products of a weight W and a rate R. A user's rate is the number of clicks per
	// 1,000 exposures. The weight is the number of exposures, capped at heaviest, so that no very active user decides
	// the result.
	W    int `json:"w"`
	WR   int `json:"wr"`
	WW   int `json:"ww"`
	WWR  int `json:"wwr"`
	WWRR int `json:"wwrr"`
}

// tally computes the statistics of an experiment's variants from the region's log.
func (s *region) tally(b Tally) Tallied {
	type counts struct{ exposures, clicks int }
	t := Tallied{Position: len(s.Entries), Sides: make([]Side, len(b.Variants))}
	clicks := map[int]int{} // the number of clicked items, by the exposure's position
	for x := range s.clicked(len(s.Entries)) {
		clicks[x[0]]++
	}
	for i, v := range b.Variants {
		users, side := map[string]counts{}, &t.Sides[i]
		for at := range s.Entries {
			if e := s.Entries[at].Seen; e != nil && e.Variant == b.Experiment+"/"+v {
				c := users[e.User]
				users[e.User] = counts{c.exposures + 1, c.clicks + clicks[at+1]}
			}
		}
		for _, c := range users {
			side.Add(Of(c.exposures, c.clicks))
		}
	}
	return t
}

// Of returns the statistics of a single user with the given numbers of exposures and clicks.
func Of(exposures, clicks int) Side {
	w, r := min(exposures, heaviest), 1000*clicks/exposures
	return Side{1, exposures, clicks, w, w * r, w * w, w * w * r, w * w * r * r}
}

// Add adds the statistics of o to s.
func (s *Side) Add(o Side) {
	s.Users += o.Users
	s.Exposures += o.Exposures
	s.Clicks += o.Clicks
	s.W += o.W
	s.WR += o.WR
	s.WW += o.WW
	s.WWR += o.WWR
	s.WWRR += o.WWRR
}

// report collects an experiment's statistics from all regions, and replies to the client. It replies NotNow if this node
// does not know the experiment.
func (s *server) report(env nodes.Env, client nodes.ID, b Report) {
	for _, r := range slices.Concat(s.Running, s.Past) {
		if r.Name == b.Experiment {
			s.gather(env, client, r)
			return
		}
	}
	env.Send(client, replicated.NotNow{Why: "no experiment of that name is known"})
}

func (s *server) gather(env nodes.Env, client nodes.ID, r Running) {
	regions, got := env.Topology().Regions(), map[string]Tallied{}
	for _, region := range regions {
		s.n.Ask(env, region, Tally{r.Name, []string{r.Variants[0].Name, r.Variants[1].Name}}, func(env nodes.Env, answer any) {
			b, ok := answer.(Tallied)
			if !ok {
				return // the client will retry
			}
			if got[region] = b; len(got) < len(regions) {
				return
			}
			sides, out := make([]Side, 2), Reported{}
			for _, region := range regions {
				out.AsOf = append(out.AsOf, got[region].Position)
				for i := range sides {
					sides[i].Add(got[region].Sides[i])
				}
			}
			for _, x := range sides {
				out.Users, out.Exposures, out.Clicks = append(out.Users, x.Users), append(out.Exposures, x.Exposures), append(out.Clicks, x.Clicks)
			}
			out.Verdict = Verdict(r.Variants, sides)
			env.Send(client, out)
		})
	}
}

const (
	// Sure is the significance threshold for a squared z-score. Two equal variants exceed it with a probability of
	// 0.01%.
	Sure = 15.14
	few  = 30 // the minimum number of users in each variant for a winner to be named

	heaviest = 6
)

// The verdicts that name no variant.
const (
	draw    = "draw"
	unsound = "unsound"
)

// Verdict returns the name of the variant with the significantly higher click rate. It returns "draw" if there is none,
// or if a variant has fewer than 30 users. It returns "unsound" if the split of users differs significantly from the
// split of buckets (a sample ratio mismatch).
func Verdict(v []Variant, sides []Side) string {
	a, b := sides[0], sides[1]
	all := float64(a.Users + b.Users)
	wrong := float64(a.Users*v[1].Buckets - b.Users*v[0].Buckets)
	if float64(wrong*wrong) > float64(float64(Sure*all)*float64(v[0].Buckets*v[1].Buckets)) {
		return unsound
	}
	if a.Users < few || b.Users < few {
		return draw
	}
	x, y := a.mean(), b.mean()
	switch apart := x - y; {
	case float64(apart*apart) <= float64(Sure*(a.spread()+b.spread())):
		return draw
	case apart > 0:
		return v[0].Name
	}
	return v[1].Name
}

// mean returns the weighted mean of the users' rates, in clicks per 1,000 exposures.
func (s Side) mean() float64 { return float64(s.WR) / float64(s.W) }

// spread returns the variance of the mean, with each user as one sample.
func (s Side) spread() float64 {
	m := s.mean()
	off := float64(s.WWRR) - float64(2*m*float64(s.WWR)) + float64(float64(m*m)*float64(s.WW))
	return off / float64(s.W*s.W)
}
