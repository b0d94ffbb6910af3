// Package model implements a small language model that predicts the next letter of a text. Its functions compute the
// forward and backward passes of one rank (a shard of the model), and update the weights from the summed gradients.
// The package has only arithmetic: messaging and failure handling are in package training.
//
// Every function adds in a fixed order and avoids fused multiply-add, so results are bit-identical on all processors.
package model

const (
	Letters = 27 // a to z and the space
	Seen    = 3  // letters that a guess looks back on
	Hidden  = 16 // numbers between the two stages, of each letter that is guessed

	half    = 4                    // numbers that stand for a letter, in each half of the matrices
	enter   = Seen * half * Hidden // numbers in a half of the first matrix
	leave   = half * Hidden        // and of the second one
	embed   = Letters * half       // and of the letters' own, which the first stage reads with and the last one writes with
	first14 = 14 * half            // letters that the first stage keeps; the last one keeps the others
)

// A Part is what one rank computes with: a half of each matrix of a stage. Its weights are a vector: in the first stage the
// matrix and then the letters, in the last one the letters and then the matrix. So what it keeps is in one piece.
type Part int

// Parts are the halves of the first stage, and then those of the last one.
const Parts = 4

// Of is the part of a rank.
func Of(rank int) Part { return Part(rank % Parts) }

// Last says that a part is of the last stage, and not of the first one.
func (p Part) Last() bool { return p >= 2 }

// Half is 0 or 1.
func (p Part) Half() int { return int(p) % 2 }

// Tied is the part of the other stage that holds the same numbers for letters.
func (p Part) Tied() Part { return (p + 2) % Parts }

// Size is how many weights a part has.
func (p Part) Size() int {
	if p.Last() {
		return embed + leave
	}
	return enter + embed
}

// Kept is where the weights lie that a part keeps: those that it updates. The rest are letters that the tied part keeps.
func (p Part) Kept() (from, to int) {
	if p.Last() {
		return first14, embed + leave
	}
	return 0, enter + first14
}

// Keeps is how many those are.
func (p Part) Keeps() int {
	from, to := p.Kept()
	return to - from
}

// Rest is where the weights lie that the tied part keeps, and where that one has them among those that it keeps.
func (p Part) Rest() (from, to, there int) {
	if p.Last() {
		return 0, first14, enter
	}
	return enter + first14, enter + embed, 0
}

// Total is how many weights the model has, each counted once.
const Total = 2 * (enter + leave + embed)

// Initial are the weights that a training begins with, by the part that keeps them.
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

// Whole are all weights of a part, put together from what is kept.
func (p Part) Whole(kept [Parts][]float64) []float64 {
	w := make([]float64, p.Size())
	from, _ := p.Kept()
	copy(w[from:], kept[p])
	from, to, there := p.Rest()
	copy(w[from:to], kept[p.Tied()][there:])
	return w
}

// Read is the first stage on its way forward, in one half: the sums of both halves are what the hidden numbers are made of.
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

// A Guess is what the last stage has of some text between its ways forward and back.
type Guess struct {
	hidden []float64
	out    []float64 // of this half
	Scores []float64 // of each letter, as far as this half knows
}

// Write is the last stage on its way forward, in one half, with what both halves of the first one have sent.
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

// Learn is the last stage on its way back: it adds to the gradient, and returns what the first stage is to make of its own,
// with the loss in all. others are the scores of the other half; letters is how many there are in all of the step.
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

// Return is the first stage on its way back: it adds to the gradient, with what both halves of the last one have sent.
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

// Products is how many products a part makes for a letter, on the way forward and back.
func (p Part) Products() (forward, back int) {
	if p.Last() {
		return leave + embed, 2 * (leave + embed)
	}
	return enter, 2 * enter
}

// dot sums products four by four, so that the processor need not wait for each sum.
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

// Loss is how far the model is off on some texts, for each letter: the natural logarithm of the chance that it gave to what came.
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

// Next is the letter that the model takes for the most probable one after a text.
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
