package nodes

import (
	"math/bits"
	"math/rand/v2"
	"time"
)

// A Spread is the probability distribution of a message delay with a given mean. Sampling uses only integer arithmetic, so
// the same generator gives the same delays on every processor.
type Spread string

const (
	Constant    Spread = ""            // always the mean
	Uniform     Spread = "uniform"     // from 0 to twice the mean
	Normal      Spread = "normal"      // the standard deviation is 25% of the mean
	Exponential Spread = "exponential" // memoryless: 37% exceed the mean, and p99 is 4.6 times the mean
	Pareto      Spread = "pareto"      // heavy tail: from 0.5 to 50 times the mean, and p99 is 5 times the mean
)

// Spreads lists all spreads except Constant.
var Spreads = []Spread{Uniform, Normal, Exponential, Pareto}

// Known reports whether s is a valid spread.
func (s Spread) Known() bool {
	switch s {
	case Constant, Uniform, Normal, Exponential, Pareto:
		return true
	}
	return false
}

// one is 1.0 in the fixed-point numbers below.
const one = 1 << 16

// Late returns a random extra delay for a message on a link with fault q: a sample from the distribution q.Spread with
// mean q.Delay, plus jitter.
func (q Quality) Late(g *rand.PCG) time.Duration {
	return q.Spread.draw(g, q.Delay) + time.Duration(below(g, int64(q.Jitter)))
}

func (s Spread) draw(g *rand.PCG, mean time.Duration) time.Duration {
	if mean <= 0 || s == Constant {
		return mean
	}
	switch m := int64(mean); s {
	case Uniform:
		return time.Duration(below(g, 2*m+1))
	case Normal: // the sum of 12 uniform numbers has mean 6 and standard deviation 1
		sum := int64(-6 * one)
		for range 12 {
			sum += below(g, one)
		}
		return time.Duration(max(0, m+scaled(m/4, sum)))
	case Exponential: // -ln(u), for a uniform u between 0 and 1
		return time.Duration(scaled(m, minusLn(g.Uint64())))
	case Pareto: // 1/(2*sqrt(u)), for a uniform u between 0 and 1
		u := max(g.Uint64()>>32, 1)
		return time.Duration(min(scaled(m/2, one*one/root(u)), 50*m))
	}
	panic("nodes: unknown delay distribution " + string(s))
}

// scaled returns m times a fixed-point number.
func scaled(m, fraction int64) int64 { return m/one*fraction + m%one*fraction/one }

// minusLn returns -ln(x/2^64) as a fixed-point number. It treats x = 0 as 1.
func minusLn(x uint64) int64 {
	const ln2 = 45426 // in fixed point
	zeros := bits.LeadingZeros64(x | 1)
	// Shift out the leading zeros, then compute log2(x/2^63), which is between 0 and 1, bit by bit. Squaring y doubles its
	// logarithm.
	y, log := (x|1)<<zeros>>32, int64(0) // y/2^31 is from 1 to 2
	for bit := int64(one / 2); bit > 0; bit /= 2 {
		if y = y * y >> 31; y >= 1<<32 {
			y >>= 1
			log += bit
		}
	}
	return (int64(zeros+1)*one - log) * ln2 / one
}

// root returns the integer part of the square root of x.
func root(x uint64) int64 {
	r := uint64(1) << ((bits.Len64(x) + 1) / 2)
	for {
		next := (r + x/r) / 2
		if next >= r {
			return int64(r)
		}
		r = next
	}
}

// below returns a uniform random number in [0, n), or 0 if n < 1. The bias of the multiplication is below n/2^64.
func below(g *rand.PCG, n int64) int64 {
	if n < 1 {
		return 0
	}
	hi, _ := bits.Mul64(g.Uint64(), uint64(n))
	return int64(hi)
}
