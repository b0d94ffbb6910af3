package model

import (
	"math"
	"slices"
)

// This file has its own exp and ln, because the inexact functions of package math differ between processors in their
// last bits.

// roots holds 2^(i/16) for i from 0 to 15, computed with the Taylor series.
var roots = func() (all [16]float64) {
	for i := range all {
		x, sum := math.Ln2*float64(i)/16, 1.0
		for n := 24.0; n > 0; n-- {
			sum = 1 + float64(x*sum)/n
		}
		all[i] = sum
	}
	return all
}()

// exp returns e^x, for x <= 0.
func exp(x float64) float64 {
	const high, low = 6.93147180369123816490e-01 / 16, 1.90821492927058770002e-10 / 16 // ln(2)/16, split in two for precision
	if x < -700 {
		return 0
	}
	k := math.Floor(float64(x*(16*math.Log2E)) + 0.5)
	r := x - float64(k*high) - float64(k*low)
	sum := 1.0/120 + float64(r*(1.0/720))
	sum = 1.0/24 + float64(r*sum)
	sum = 1.0/6 + float64(r*sum)
	sum = 0.5 + float64(r*sum)
	sum = 1 + float64(r*sum)
	sum = 1 + float64(r*sum)
	n := int64(k)
	return float64(sum*roots[n&15]) * math.Float64frombits(uint64(n>>4+1023)<<52)
}

// ln returns the natural logarithm of x. It splits x into a fraction f and a binary exponent, and computes ln f with the
// power series in (f-1)/(f+1).
func ln(x float64) float64 {
	f, e := math.Frexp(x)
	y := (f - 1) / (f + 1)
	square, sum := float64(y*y), 0.0
	for n := 41.0; n > 0; n -= 2 {
		sum = float64(sum*square) + 1/n
	}
	return float64(2*y*sum) + float64(float64(e)*math.Ln2)
}

// chances sets p to softmax(a+b), where a and b are the scores from the two halves of the last stage. It returns the
// cross-entropy loss. The last argument is the correct letter.
func chances(p *[Letters]float64, a, b []float64, came uint8) (loss float64) {
	top := math.Inf(-1)
	for c := range p {
		p[c] = a[c] + b[c]
		top = max(top, p[c])
	}
	sum, own := 0.0, p[came]-top
	for c, x := range p {
		p[c] = exp(x - top)
		sum += p[c]
	}
	for c := range p {
		p[c] /= sum
	}
	return ln(sum) - own
}

// Fixed adds a gradient to sums as fixed-point integers, in units of 2^-40. Integer sums do not depend on the order of
// the additions.
func Fixed(sums []int64, gradient []float64) {
	for i, x := range gradient {
		sums[i] += int64(x * (1 << 40))
	}
}

// Adam applies one step of the Adam optimizer to weights, and updates the first and second moments. sums is the total
// gradient in fixed point. Steps count from 1.
func Adam(step int, weights, first, second []float64, sums []int64) {
	const rate, a, b = 0.02, 0.9, 0.98
	c, d := 1-power(a, step), 1-power(b, step)
	for i, sum := range sums {
		g := float64(sum) / (1 << 40)
		first[i] = float64(a*first[i]) + float64((1-a)*g)
		second[i] = float64(b*second[i]) + float64(float64((1-b)*g)*g)
		weights[i] -= float64(rate * (first[i] / c) / (math.Sqrt(second[i]/d) + 1e-8))
	}
}

func power(x float64, n int) float64 {
	y := 1.0
	for ; n > 0; n /= 2 {
		if n%2 == 1 {
			y *= x
		}
		x *= x
	}
	return y
}

// Compress applies top-k compression with error feedback. It adds the residual in carried to sums, and keeps the 10% of
// the entries with the largest magnitude. It moves the other entries to carried, and sets them to 0 in sums.
func Compress(sums, carried []int64) {
	sizes := make([]int64, len(sums))
	for i, c := range carried {
		sums[i] += c
		sizes[i] = max(sums[i], -sums[i])
	}
	slices.Sort(sizes)
	least := max(1, sizes[len(sizes)-(len(sizes)+9)/10])
	for i, s := range sums {
		if carried[i] = 0; max(s, -s) < least {
			sums[i], carried[i] = 0, s
		}
	}
}

// Sum returns a checksum of weights, for testing whether two vectors are bit-identical.
func Sum(weights []float64) uint64 {
	h := uint64(len(weights))
	for _, w := range weights {
		h = (h ^ math.Float64bits(w)) * 0x9e3779b97f4a7c15
		h ^= h >> 29
	}
	return h
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
