package recommender

import (
	"cmp"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"

	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/pack"
)

// This file is the oracle: a second, simple implementation of the nodes' features, training rows, models, rankings and
// experiment verdicts. It shares none of that code with the nodes. It adds floating-point numbers in the same order as
// they do, so that the results are bit-identical.

// A mind is the oracle's representation of a model.
type mind struct {
	items [r.Items][8]float64
	bias  [r.Items]float64
	steps [8]float64
}

func mindOf(m []float64) *mind {
	a := &mind{}
	for i := range a.items {
		copy(a.items[i][:], m[i*8:])
	}
	copy(a.bias[:], m[r.Items*8:])
	copy(a.steps[:], m[r.Items*9:])
	return a
}

func newborn(seed uint64) *mind {
	a, g := &mind{}, rand.New(rand.NewPCG(seed, 1))
	for i := range a.items {
		for k := range a.items[i] {
			a.items[i][k] = 0.6 * (g.Float64() - 0.5)
		}
	}
	for i := range a.steps {
		a.steps[i] = -2
	}
	return a
}

func (a *mind) hash() string {
	var text []byte
	add := func(f float64) {
		for b := math.Float64bits(f); len(text)%8 != 7; b >>= 8 {
			text = append(text, byte(b))
		}
		text = append(text, byte(math.Float64bits(f)>>56))
	}
	for _, v := range a.items {
		for _, f := range v {
			add(f)
		}
	}
	for _, f := range a.bias {
		add(f)
	}
	for _, f := range a.steps {
		add(f)
	}
	return strconv.FormatUint(pack.Hash(string(text)), 16)
}

func (a *mind) taste(clicked []int) (u [8]float64) {
	for k := range u {
		for _, item := range clicked {
			u[k] += a.items[item][k]
		}
		if len(clicked) > 0 {
			u[k] /= float64(len(clicked))
		}
	}
	return u
}

func (a *mind) score(u [8]float64, item, step int) float64 {
	sum := a.bias[item] + a.steps[step]
	for k := range u {
		product := float64(u[k] * a.items[item][k])
		sum += product
	}
	return sum
}

// likely returns 1/(1+e^-score), with e^x approximated as (1+x/1024)^1024.
func likely(score float64) float64 {
	power := 1 + -max(-20, min(20, score))/1024
	for n := 1; n < 1024; n *= 2 {
		power = float64(power * power)
	}
	return 1 / (1 + power)
}

// A lesson is a training row, as the oracle computes it. It holds the items that were shown, their popularity levels,
// and which of them were clicked. It also holds the user's recent clicks at the time of the recommendation.
type lesson struct {
	before []int
	items  []int
	steps  []int
	hits   []bool
}

func (a *mind) learn(l *lesson) {
	u := a.taste(l.before)
	var pull [8]float64
	for j, item := range l.items {
		wrong := 0 - likely(a.score(u, item, l.steps[j]))
		if l.hits[j] {
			wrong = 1 + wrong
		}
		push := float64(0.08 * wrong)
		v := a.items[item]
		for k := range v {
			pull[k] += float64(push * v[k])
			a.items[item][k] = v[k] + (float64(push*u[k]) - float64(0.001*v[k]))
		}
		a.bias[item] += push - float64(0.001*a.bias[item])
		a.steps[l.steps[j]] += float64(0.2 * push)
	}
	for _, item := range l.before {
		for k := range pull {
			a.items[item][k] += pull[k] / float64(len(l.before))
		}
	}
}

func (a *mind) errs(all []lesson) (sum float64) {
	for i := range all {
		l := &all[i]
		u := a.taste(l.before)
		for j, item := range l.items {
			wrong := likely(a.score(u, item, l.steps[j]))
			if l.hits[j] {
				wrong = 1 - wrong
			}
			sum += float64(wrong * wrong)
		}
	}
	return sum
}

// average returns the element-wise mean of three models.
func average(x, y, z *mind) *mind {
	a := &mind{}
	for i := range a.items {
		for k := range a.items[i] {
			a.items[i][k] = (x.items[i][k] + y.items[i][k] + z.items[i][k]) / 3
		}
		a.bias[i] = (x.bias[i] + y.bias[i] + z.bias[i]) / 3
	}
	for i := range a.steps {
		a.steps[i] = (x.steps[i] + y.steps[i] + z.steps[i]) / 3
	}
	return a
}

// A diary is the event log of one region.
type diary struct {
	entries []r.Entry
	clicks  map[string][]r.Entry // each user's clicks, in log order
}

// known returns a user's features as of a log position: the most recently clicked items, ordered by event time.
func (d *diary) known(user string, position int) (items []int) {
	var all []r.Entry
	for _, e := range d.clicks[user] {
		if e.Position <= position {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b r.Entry) int {
		return cmp.Or(cmp.Compare(a.Click.AtMs, b.Click.AtMs), cmp.Compare(a.Position, b.Position))
	})
	for _, e := range all[max(0, len(all)-r.Recent):] {
		items = append(items, e.Click.Item)
	}
	return items
}

// lessons returns the training rows for the events at log positions <= last.
func (d *diary) lessons(last int, tables [][r.Items]int) (all []lesson) {
	at := make([]int, last+1) // by log position, the index of the exposure's row plus 1, or 0
	for _, e := range d.entries[:last] {
		if e.Seen != nil && e.Seen.Table < len(tables) {
			l := lesson{before: d.known(e.Seen.User, e.Seen.AsOf), items: e.Seen.Items, hits: make([]bool, len(e.Seen.Items))}
			for _, item := range l.items {
				l.steps = append(l.steps, step(tables[e.Seen.Table][item]))
			}
			all = append(all, l)
			at[e.Position] = len(all)
		}
		if e.Click != nil && at[e.Click.Seen] > 0 {
			l := &all[at[e.Click.Seen]-1]
			l.hits[slices.Index(l.items, e.Click.Item)] = true
		}
	}
	return all
}

// step returns the popularity level for a number of clicks: 0 for none, 1 for 1, 2 for up to 3, 3 for up to 7, and so
// on. The highest level is 7.
func step(clicks int) int { return min(7, bits.Len(uint(clicks))) }

// sum returns the checksum of training rows.
func sum(all []lesson) r.Sum {
	total := pack.Mix
	n := uint64(len(all))
	for _, l := range all {
		numbers := append([]int{len(l.before)}, l.before...)
		for j, item := range l.items {
			numbers = append(numbers, item, l.steps[j])
			if l.hits[j] {
				numbers = append(numbers, -1)
			}
		}
		for _, x := range numbers {
			n = total(n ^ uint64(x))
		}
	}
	return r.Sum(strconv.FormatUint(n, 16))
}

// four returns the 4 items with the highest scores, highest first. In a tie, the item with the lower number wins.
func four(score func(item int) float64) []int {
	var scores [r.Items]float64
	all := make([]int, 0, 4)
	for i := range scores {
		scores[i] = score(i)
	}
	for range 4 {
		top := -1
		for i, s := range scores {
			if !slices.Contains(all, i) && (top < 0 || s > scores[top]) {
				top = i
			}
		}
		all = append(all, top)
	}
	return all
}

// train returns the model that a training job must produce from a seed and the rows of the three regions.
func train(seed uint64, lessons [3][]lesson) *mind {
	a := newborn(seed)
	for range r.Rounds {
		var by [3]*mind
		for i, all := range lessons {
			b := *a
			for j := range all[:len(all)*9/10] {
				b.learn(&all[j])
			}
			by[i] = &b
		}
		a = average(by[0], by[1], by[2])
	}
	return a
}

// A viewer holds one user's numbers of exposures and clicks in one variant.
type viewer struct{ shown, clicked int }

// better returns the expected verdict of an experiment: the variant with the significantly higher click rate, or "draw".
// Each user is weighted by the number of exposures, up to 6. The verdict is "unsound" if the split of users differs
// significantly from the split of buckets. Both tests have a significance level of 0.01%.
func better(v []r.Variant, sides [2][]*viewer) string {
	const sure, most = 15.14, 6
	all, share := float64(len(sides[0])+len(sides[1])), float64(v[0].Buckets)/float64(v[0].Buckets+v[1].Buckets)
	if off := float64(len(sides[0])) - float64(all*share); float64(off*off) > float64(sure*all)*float64(share*(1-share)) {
		return "unsound"
	}
	if min(len(sides[0]), len(sides[1])) < 30 {
		return "draw"
	}
	var mean, spread [2]float64
	for i, side := range sides {
		weights := 0.0
		for _, x := range side {
			weights += float64(min(x.shown, most))
			mean[i] += float64(min(x.shown, most) * (1000 * x.clicked / x.shown))
		}
		mean[i] /= weights
		for _, x := range side {
			off := float64(min(x.shown, most)) * (float64(1000*x.clicked/x.shown) - mean[i]) / weights
			spread[i] += float64(off * off)
		}
	}
	switch apart := mean[0] - mean[1]; {
	case float64(apart*apart) <= float64(sure*(spread[0]+spread[1])):
		return "draw"
	case apart > 0:
		return v[0].Name
	}
	return v[1].Name
}
