// Package model implements a small language model that predicts the next letter of a text. Its functions compute the
// forward and backward passes of one rank (a shard of the model), and update the weights from the summed gradients.
// The package has only arithmetic: messaging and failure handling are in package training.
//
// Every function adds in a fixed order and avoids fused multiply-add, so results are bit-identical on all processors.
package model

const (
	Letters = 27 // a to z and the space
	Seen    = 3  // the number of preceding letters from which a letter is predicted
	Hidden  = 16 // the number of hidden values between the two stages, per predicted letter

	half    = 4                    // the width of a letter's embedding in each half of the model
	enter   = Seen * half * Hidden // the weights in one half of the first stage's matrix
	leave   = half * Hidden        // the weights in one half of the last stage's matrix
	embed   = Letters * half       // the weights in one half of the embeddings, which both stages use
	first14 = 14 * half            // the embedding weights that the first stage owns; the last stage owns the rest
)

// A Part is the share of the model that one rank computes with: one half of each matrix of one stage. Its weights form
// one vector. In the first stage the matrix precedes the embeddings, and in the last stage it follows them. The weights
// that a part owns are therefore contiguous.
type Part int

// Parts is the number of parts. Parts 0 and 1 are the halves of the first stage, and 2 and 3 those of the last stage.
const Parts = 4

// Of returns the part of the model that the given rank computes.
func Of(rank int) Part { return Part(rank % Parts) }

// Last reports whether p belongs to the last stage rather than the first.
func (p Part) Last() bool { return p >= 2 }

// Half returns which half of its stage p is: 0 or 1.
func (p Part) Half() int { return int(p) % 2 }

// Tied returns the part of the other stage that uses the same embeddings.
func (p Part) Tied() Part { return (p + 2) % Parts }

// Size returns the number of weights in p.
func (p Part) Size() int {
	if p.Last() {
		return embed + leave
	}
	return enter + embed
}

// Kept returns the index range of the weights that p owns. Only the owner updates a weight. The remaining weights of p
// are shared embeddings, which p.Tied() owns.
func (p Part) Kept() (from, to int) {
	if p.Last() {
		return first14, embed + leave
	}
	return 0, enter + first14
}

// Keeps returns the number of weights that p owns.
func (p Part) Keeps() int {
	from, to := p.Kept()
	return to - from
}

// Rest returns the index range [from, to) of the shared embeddings that p uses but p.Tied() owns. The third result is
// the offset of those embeddings within the weights that p.Tied() owns.
func (p Part) Rest() (from, to, there int) {
	if p.Last() {
		return 0, first14, enter
	}
	return enter + first14, enter + embed, 0
}

// Total is the number of weights in the model. The tied embeddings count once.
const Total = 2 * (enter + leave + embed)

// Initial returns the random initial weights for a seed, grouped by the part that owns them.
func Initial(seed uint64) (kept [Parts][]float64) {
	for p := range kept {
		from, to := Part(p).Kept()
		kept[p] = make([]float64, to-from)
		for i := range kept[p] {
			x := mix(mix(seed) + uint64(p)<<32 + uint64(i))
			kept[p][i] = (float64(x>>11)/(1<<53) - 0.5) // between -1/2 and 1/2
		}
	}
	return kept
}

// Whole returns the full weight vector of p. It combines the weights that p owns with the shared embeddings that
// p.Tied() owns. The argument holds the weights that each part owns.
func (p Part) Whole(kept [Parts][]float64) []float64 {
	w := make([]float64, p.Size())
	from, _ := p.Kept()
	copy(w[from:], kept[p])
	from, to, there := p.Rest()
	copy(w[from:to], kept[p.Tied()][there:])
	return w
}

// Read computes the forward pass of one half of the first pipeline stage. The sum of the results of both halves is the
// hidden layer before the ReLU.
func Read(w []float64, t *Text) []float64 {
	matrix, letters := w[:enter], w[enter:]
	sums := make([]float64, len(t.Next)*Hidden)
	for i, seen := range t.Seen {
		y := sums[i*Hidden:][:Hidden]
		for k, c := range seen {
			for d, x := range letters[int(c)*half:][:half] {
				for j, a := range matrix[(k*half+d)*Hidden:][:Hidden] {
					y[j] += float64(a * x)
				}
			}
		}
	}
	return sums
}

// A Guess holds the last stage's activations for one text, between its forward and backward passes.
type Guess struct {
	hidden []float64
	out    []float64 // this half's output of the last stage's matrix
	Scores []float64 // this half's share of the score of each letter, at each position
}

// Write computes the forward pass of one half of the last pipeline stage. The slices a and b are the results of [Read]
// for the two halves of the first stage.
func Write(w, a, b []float64) *Guess {
	letters, matrix := w[:embed], w[embed:]
	n := len(a) / Hidden
	g := &Guess{make([]float64, len(a)), make([]float64, n*half), make([]float64, n*Letters)}
	for i := range a {
		if sum := a[i] + b[i]; sum > 0 {
			g.hidden[i] = sum
		}
	}
	for i := range n {
		h, z, s := g.hidden[i*Hidden:][:Hidden], g.out[i*half:][:half], g.Scores[i*Letters:][:Letters]
		for d := range z {
			z[d] = dot(matrix[d*Hidden:][:Hidden], h)
		}
		for c := range s {
			e := letters[c*half:][:half]
			s[c] = float64(e[0]*z[0]) + float64(e[1]*z[1]) + float64(e[2]*z[2]) + float64(e[3]*z[3])
		}
	}
	return g
}

// Learn computes the backward pass of one half of the last pipeline stage, and adds the result to the gradient slice.
// It returns this half's gradient for the hidden layer, and the text's total loss. The last three arguments are the
// scores of the other half, the correct letters, and the number of letters in the whole training step. The gradients
// are divided by that number.
func (g *Guess) Learn(w, gradient, others []float64, next []uint8, letters int) (back []float64, loss float64) {
	embedded, matrix := w[:embed], w[embed:]
	back = make([]float64, len(g.hidden))
	var p [Letters]float64
	for i, c := range next {
		loss += chances(&p, g.Scores[i*Letters:][:Letters], others[i*Letters:][:Letters], c)
		p[c]--
		h, z, b := g.hidden[i*Hidden:][:Hidden], g.out[i*half:][:half], back[i*Hidden:][:Hidden]
		var dz [half]float64
		for c, x := range p {
			x /= float64(letters)
			e, de := embedded[c*half:][:half], gradient[c*half:][:half]
			for d := range dz {
				dz[d] += float64(x * e[d])
				de[d] += float64(x * z[d])
			}
		}
		for d, x := range dz {
			row, dw := matrix[d*Hidden:][:Hidden], gradient[embed+d*Hidden:][:Hidden]
			for j, y := range h {
				dw[j] += float64(x * y)
				b[j] += float64(x * row[j])
			}
		}
		for j, y := range h {
			if y == 0 {
				b[j] = 0
			}
		}
	}
	return back, loss
}

// Return computes the backward pass of one half of the first pipeline stage, and adds the result to the gradient slice.
// The slices a and b are the results of [Guess.Learn] for the two halves of the last stage.
func Return(w, gradient []float64, t *Text, a, b []float64) {
	matrix, letters := w[:enter], w[enter:]
	var back [Hidden]float64
	for i, seen := range t.Seen {
		for j := range back {
			back[j] = a[i*Hidden+j] + b[i*Hidden+j]
		}
		for k, c := range seen {
			e, de := letters[int(c)*half:][:half], gradient[enter+int(c)*half:][:half]
			for d, x := range e {
				at := (k*half + d) * Hidden
				dw := gradient[at:][:Hidden]
				for j, y := range back {
					dw[j] += float64(x * y)
				}
				de[d] += dot(matrix[at:][:Hidden], back[:])
			}
		}
	}
}

// Products returns the number of multiplications per letter in p's forward pass and backward pass.
func (p Part) Products() (forward, back int) {
	if p.Last() {
		return leave + embed, 2 * (leave + embed)
	}
	return enter, 2 * enter
}

// dot returns the dot product of a and b, whose length must be a multiple of 4. It keeps four partial sums, so that the
// processor need not wait for each addition.
func dot(a, b []float64) float64 {
	var s [4]float64
	b = b[:len(a)]
	for i := 0; i+3 < len(a); i += 4 {
		s[0] += float64(a[i] * b[i])
		s[1] += float64(a[i+1] * b[i+1])
		s[2] += float64(a[i+2] * b[i+2])
		s[3] += float64(a[i+3] * b[i+3])
	}
	return (s[0] + s[1]) + (s[2] + s[3])
}

// Loss returns the model's mean cross-entropy per letter on texts: the negative natural logarithm of the probability
// that it gives to the correct letter.
func Loss(whole [Parts][]float64, texts []Text) float64 {
	sum, letters := 0.0, 0
	var p [Letters]float64
	for i := range texts {
		t := &texts[i]
		a, b := scores(whole, t)
		for i, c := range t.Next {
			sum += chances(&p, a[i*Letters:][:Letters], b[i*Letters:][:Letters], c)
		}
		letters += len(t.Next)
	}
	return sum / float64(letters)
}

// Next returns the letter that the model predicts after text.
func Next(whole [Parts][]float64, text string) (letter string) {
	t := NewText(text + " ")
	t.Seen, t.Next = t.Seen[len(t.Seen)-1:], t.Next[len(t.Next)-1:]
	a, b := scores(whole, &t)
	best := 0
	for c := range a {
		if a[c]+b[c] > a[best]+b[best] {
			best = c
		}
	}
	return string(alphabet[best])
}

func scores(whole [Parts][]float64, t *Text) (a, b []float64) {
	x, y := Read(whole[0], t), Read(whole[1], t)
	return Write(whole[2], x, y).Scores, Write(whole[3], x, y).Scores
}
