package analytics

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
)

// The noise has a discrete Laplace distribution: the probability of k is proportional to exp(-ε|k|). It is sampled from
// integer tables, because floating-point noise leaks the value to which it was added (Mironov, CCS 2012). Each sample
// scans the whole table, so that the running time does not reveal the noise (arXiv 2112.05307).

const (
	forFloor  = 0.5 // the part of each query's ε that is spent on the noisy number of people
	floorMost = 25  // the noise of the number of people is clamped to this, which costs δ = 2.4×10⁻⁶ per answer
	floor     = 45  // the minimum noisy number of people that a region needs for an answer
	cheapest  = 1   // the lowest ε of a query; its noise table is for ε = 0.5, which equals forFloor
)

// A table holds, at index k-1, the probability that the absolute value of the noise is at least k. The unit is 2⁻⁶⁴.
type table []uint64

// newTable returns the table for decay = exp(-ε), whose first element is first = 2·decay/(1+decay). Both arguments are
// in units of 2⁻⁶⁴.
func newTable(decay, first uint64) (t table) {
	for p := first; p > 0; p, _ = bits.Mul64(p, decay) {
		t = append(t, p)
	}
	return t
}

// tables maps the ε of a query to the noise table for ε - forFloor. The table for ε = 1 also provides the noise for the
// number of people.
var tables = map[int]func() table{
	1: func() table { return newTable(0x9b4597e37cb04ff3, 0xc14d02b2cbc6f41d) }, // ε = 0.5
	2: func() table { return newTable(0x391f0ee496b83ac8, 0x5d66e0d5686ebec6) }, // ε = 1.5
	4: func() table { return newTable(0x07bb0406393fd97d, 0x0f020340e656c9f8) }, // ε = 3.5
}

// A source generates the noise for one query. Without the secret, the noise of other queries reveals nothing about this
// noise. The same secret and query always give the same noise, so a consumer cannot average it out by repeating the
// query.
type source struct {
	*rand.ChaCha8
	bug string
}

func newSource(bug string, secret []byte, question string) source {
	return source{rand.NewChaCha8([32]byte(keyed(secret, "noise "+question))), bug}
}

// noise returns one sample of noise for a query that costs epsilon. t must be the table for that epsilon.
func (s source) noise(epsilon int, t table) (n int) {
	far, side := s.Uint64(), s.Uint64()
	if s.bug == floatNoise {
		left := float64(epsilon) - forFloor
		n = int(-math.Log((float64(far>>11)+0.5)/(1<<53)) / left)
	} else {
		for _, p := range t {
			_, less := bits.Sub64(far, p, 0)
			n += int(less)
		}
	}
	return n * (1 - 2*int(side&1))
}

// enough reports whether a region has enough people to answer a query. It adds noise, clamped to ±floorMost, to the
// given number of people. The result must be at least the constant floor.
func (s source) enough(people int) bool {
	n := s.noise(cheapest, tables[cheapest]())
	return people+max(-floorMost, min(n, floorMost)) >= floor
}

// counts returns a copy of all with noise added to each count.
func (s source) counts(all []int, epsilon int) []int {
	t, noisy := tables[epsilon](), make([]int, len(all))
	for i, n := range all {
		noisy[i] = n + s.noise(epsilon, t)
	}
	return noisy
}

func keyed(secret []byte, text string) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// number returns the pseudonym for a user name. It cannot be computed without the region's secret.
func number(secret []byte, name string) uint64 {
	return binary.BigEndian.Uint64(keyed(secret, "name "+name))
}

// Weights for randomized response with ε = 2, which clients apply to health events. A client reports the true bucket e²
// times as often as each other bucket.
const (
	truth = 7389
	lie   = 1000
	sum   = truth + (Buckets-1)*lie
)

// Draw applies randomized response: it returns the bucket that a client reports, given the true bucket.
func Draw(r *rand.Rand, bucket int) int {
	n := r.IntN(sum)
	if n < truth {
		return bucket
	}
	return (bucket + 1 + (n-truth)/lie) % Buckets
}

// Correct estimates the true number of people in each bucket from the counts that randomized response produced.
func Correct(reported []int) []int {
	people, estimate := 0, make([]int, len(reported))
	for _, n := range reported {
		people += n
	}
	for i, n := range reported {
		estimate[i] = int(math.Round(float64(sum*n-lie*people) / (truth - lie)))
	}
	return estimate
}
