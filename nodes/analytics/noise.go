package analytics

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
)

// Noise is discrete Laplace: k comes with a chance in proportion to exp(-ε|k|). It is drawn from tables of whole numbers, since
// noise made of fractions tells what it was added to (Mironov, CCS 2012). Each table is read whole for each draw, so that the time
// it takes does not tell what was drawn (arXiv 2112.05307).

const (
	forFloor  = 0.5 // of the ε of each answer
	floorMost = 25  // the noise of the number of people is clamped to this, which costs δ = 2.4×10⁻⁶ per answer
	floor     = 45  // people, noise included, that a region must have for an answer
	cheapest  = 1   // ε: what is left of it is that of the floor
)

// A table has at k-1 the chance, in units of 2⁻⁶⁴, that noise is k or more away from 0.
type table []uint64

// newTable makes the table for a decay of exp(-ε), given that and the first chance, 2·decay/(1+decay).
func newTable(decay, first uint64) (t table) {
	for p := first; p > 0; p, _ = bits.Mul64(p, decay) {
		t = append(t, p)
	}
	return t
}

// Noise of what is left of ε 1, 2 and 4, and that of the floor.
var tables = map[int]func() table{
	1: func() table { return newTable(0x9b4597e37cb04ff3, 0xc14d02b2cbc6f41d) }, // 0.5
	2: func() table { return newTable(0x391f0ee496b83ac8, 0x5d66e0d5686ebec6) }, // 1.5
	4: func() table { return newTable(0x07bb0406393fd97d, 0x0f020340e656c9f8) }, // 3.5
}

// A source draws noise for one question. Who does not know the secret learns nothing from other draws; the same secret and question
// give the same noise, so that nobody can ask until it averages out.
type source struct {
	*rand.ChaCha8
	bug string
}

func newSource(bug string, secret []byte, question string) source {
	return source{rand.NewChaCha8([32]byte(keyed(secret, "noise "+question))), bug}
}

// noise draws for what is left of ε, from its table.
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

// enough says whether a region has enough people for an answer, as far as noise lets anybody know.
func (s source) enough(people int) bool {
	n := s.noise(cheapest, tables[cheapest]())
	return people+max(-floorMost, min(n, floorMost)) >= floor
}

// counts adds noise to each count.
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

// number is what a region makes of a name. Nobody else can.
func number(secret []byte, name string) uint64 {
	return binary.BigEndian.Uint64(keyed(secret, "name "+name))
}

// Local noise: a client draws the bucket of a health event itself, with ε 2. The true one comes e² times as often as each other.
const (
	truth = 7389
	lie   = 1000
	sum   = truth + (Buckets-1)*lie
)

// Draw returns what a client reports in place of its bucket.
func Draw(r *rand.Rand, bucket int) int {
	n := r.IntN(sum)
	if n < truth {
		return bucket
	}
	return (bucket + 1 + (n-truth)/lie) % Buckets
}

// Correct estimates how many people are in each bucket, given how many reported it.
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
