package recommender

import (
	"math"
	"math/rand/v2"
	"strconv"

	"faultlab/nodes/pack"
)

// The dimensions of a model, and the parameters of training.
const (
	Items  = 200
	Width  = 8  // the number of latent factors per item
	Steps  = 8  // the number of popularity levels
	Recent = 10 // the number of recent clicks in a user's features

	biases  = Items * Width // the index of the first bias in a Model
	steps   = biases + Items
	weights = steps + Steps

	rate = 0.08 // the learning rate
	held = 1e-3 // the weight decay per update
)

// A Model predicts clicks. It holds the factors of each item, a bias for each item, and a weight for each popularity
// level. A user is represented by the mean of the factors of the recently clicked items. A model must not be modified
// once it is known by its hash.
//
// The same rows give the same model on every CPU. Each product is converted explicitly, so that the compiler cannot fuse
// it with an addition, and this package computes the exponential function itself.
type Model []float64

// begin returns an untrained model, with random factors that depend only on seed.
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

// Hash returns a hash of the model's weights, which serves as the model's name.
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

// user returns a user's vector: the mean of the factors of the recently clicked items.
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

// score returns the predicted log-odds that a user clicks an item. The arguments are the user's vector, the item, and
// the item's popularity level.
func (m Model) score(u *[Width]float64, item, step int) float64 {
	s := m[biases+item] + m[steps+step]
	for k, f := range m.item(item) {
		s += float64(u[k] * f)
	}
	return s
}

// chance converts a score to a probability. It approximates the logistic function.
func chance(score float64) float64 {
	x := 1 - max(-20, min(20, score))/1024
	for range 10 {
		x = float64(x * x)
	}
	return 1 / (1 + x)
}

// A row is one training example. It holds the items that were shown to a user, which of them were clicked, and the
// user's features at the time of the recommendation.
type row struct {
	recent  []int
	items   []int
	steps   []int
	clicked []bool
}

// learn makes one pass of stochastic gradient descent over rows, in order.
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

// misses returns the sum of the model's squared prediction errors on rows.
func (m Model) misses(rows []row) (sum float64) {
	for i := range rows {
		r := &rows[i]
		u := m.user(r.recent)
		for j, item := range r.items {
			miss := chance(m.score(&u, item, r.steps[j]))
			if r.clicked[j] {
				miss = 1 - miss
			}
			if math.IsNaN(miss) { // earlier versions accepted weights so large that a score overflows
				miss = 1
			}
			sum += float64(miss * miss)
		}
	}
	return sum
}

// mean returns the element-wise mean of the models.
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
