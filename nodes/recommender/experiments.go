package recommender

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Side is what a variant of an experiment comes to. Users are compared, and not exposures, since what one user clicks is alike.
type Side struct {
	Users     int `json:"users"`
	Exposures int `json:"exposures"`
	Clicks    int `json:"clicks"`

	// Sums over users of their weights, which are their exposures but no more than a few, and of their rates, which are clicks for
	// 1000 exposures: so nobody who comes often decides alone.
	W    int `json:"w"`
	WR   int `json:"wr"`
	WW   int `json:"ww"`
	WWR  int `json:"wwr"`
	WWRR int `json:"wwrr"`
}

// tally adds up what the log has of an experiment.
func (s *region) tally(b Tally) Tallied {
	type counts struct{ exposures, clicks int }
	t := Tallied{Position: len(s.Entries), Sides: make([]Side, len(b.Variants))}
	clicks := map[int]int{} // by exposure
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

// Of is what one user comes to.
func Of(exposures, clicks int) Side {
	w, r := min(exposures, heaviest), 1000*clicks/exposures
	return Side{1, exposures, clicks, w, w * r, w * w, w * w * r, w * w * r * r}
}

// Add adds another side, or a user.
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

// report asks all regions what an experiment comes to there.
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
				return // the client asks again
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
	// Sure is the square of how many deviations apart two sides are, of which one in ten thousand pairs of equals is.
	Sure = 15.14
	few  = 30 // users, with whom no side wins

	heaviest = 6
)

// The verdicts that name no variant.
const (
	draw    = "draw"
	unsound = "unsound"
)

// Verdict names the variant whose users click more. They are unsound to compare if there are too many of one side for chance.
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

// mean is the rate of a side.
func (s Side) mean() float64 { return float64(s.WR) / float64(s.W) }

// spread is the variance of the mean, where users are drawn and not exposures.
func (s Side) spread() float64 {
	m := s.mean()
	off := float64(s.WWRR) - float64(2*m*float64(s.WWR)) + float64(float64(m*m)*float64(s.WW))
	return off / float64(s.W*s.W)
}
