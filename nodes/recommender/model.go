package recommender

import (
	"math"
	"math/rand/v2"
	"strconv"

	"faultlab/nodes/pack"
)

// How much a model knows.
const (
	Items  = 200
	Width  = 8  // factors of an item
	Steps  = 8  // in which it is counted how often an item was clicked
	Recent = 10 // clicks of a user that count, the last ones

	biases  = Items * Width // where the biases stand among the weights
	steps   = biases + Items
	weights = steps + Steps

	rate = 0.08 // by which one click changes a weight
	held = 1e-3 // by which a weight shrinks meanwhile
)

// A Model foretells who clicks what: by the factors of items, a bias for each item, and a weight for each step. A user is the mean
// of the factors of what they clicked last. Nobody changes one that has a hash.
//
// The same rows make the same model on every processor: each product is converted, so that none is fused with a sum, and the
// exponential is our own.
type Model []float64

// begin is a model that knows nothing yet.
func begin(seed uint64) Model {
	m, r := make(Model, weights), rand.New(rand.NewPCG(seed, 1))
	for i := range biases {
		m[i] = 0.6 * (r.Float64() - 0.5)
	}
	for i := range Steps {
		m[steps+i] = -2
	}
	return m
}

// Hash names a model by what it is.
func (m Model) Hash() string {
	b := make([]byte, 0, 8*len(m))
	for _, w := range m {
		for bits, i := math.Float64bits(w), 0; i < 8; i++ {
			b = append(b, byte(bits>>(8*i)))
		}
	}
	return strconv.FormatUint(pack.Hash(string(b)), 16)
}

func (m Model) item(i int) []float64 { return m[i*Width : i*Width+Width : i*Width+Width] }

// User is the mean of the factors of some items.
func (m Model) user(recent []int) (u [Width]float64) {
	for _, i := range recent {
		for k, f := range m.item(i) {
			u[k] += f
		}
	}
	for k := range u {
		u[k] /= float64(max(1, len(recent)))
	}
	return u
}

// score is higher the more probable a click is.
func (m Model) score(u *[Width]float64, item, step int) float64 {
	s := m[biases+item] + m[steps+step]
	for k, f := range m.item(item) {
		s += float64(u[k] * f)
	}
	return s
}

// chance makes a probability of a score.
func chance(score float64) float64 {
	x := 1 - max(-20, min(20, score))/1024
	for range 10 {
		x = float64(x * x)
	}
	return 1 / (1 + x)
}

// A row is an exposure as a model learns from it: with what was known of its user when it was served.
type row struct {
	recent  []int
	items   []int
	steps   []int
	clicked []bool
}

// learn goes over rows once, in their order.
func (m Model) learn(rows []row) {
	for i := range rows {
		r := &rows[i]
		u, back := m.user(r.recent), [Width]float64{}
		for j, item := range r.items {
			miss := -chance(m.score(&u, item, r.steps[j]))
			if r.clicked[j] {
				miss++
			}
			miss = float64(miss * rate)
			m[biases+item] += miss - float64(held*m[biases+item])
			m[steps+r.steps[j]] += float64(miss * 0.2)
			for k, f := range m.item(item) {
				back[k] += float64(miss * f)
				m[item*Width+k] += float64(miss*u[k]) - float64(held*f)
			}
		}
		for _, item := range r.recent {
			for k := range back {
				m[item*Width+k] += back[k] / float64(len(r.recent))
			}
		}
	}
}

// misses adds up by how much a model is wrong about rows, squared.
func (m Model) misses(rows []row) (sum float64) {
	for i := range rows {
		r := &rows[i]
		u := m.user(r.recent)
		for j, item := range r.items {
			miss := chance(m.score(&u, item, r.steps[j]))
			if r.clicked[j] {
				miss = 1 - miss
			}
			if math.IsNaN(miss) { // the weights of a model in an old log may overflow
				miss = 1
			}
			sum += float64(miss * miss)
		}
	}
	return sum
}

// mean is that of several models.
func mean(all []Model) Model {
	m := make(Model, weights)
	for _, o := range all {
		for i, w := range o {
			m[i] += w
		}
	}
	for i := range m {
		m[i] /= float64(len(all))
	}
	return m
}
