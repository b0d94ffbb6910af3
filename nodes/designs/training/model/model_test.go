package model

import (
	"math"
	"strings"
	"testing"
)

// pass runs the forward and backward passes of one text on all parts. It returns the gradients, and the loss divided by
// letters.
func pass(whole [Parts][]float64, t *Text, letters int) (gradients [Parts][]float64, loss float64) {
	for p := range gradients {
		gradients[p] = make([]float64, Part(p).Size())
	}
	a, b := Read(whole[0], t), Read(whole[1], t)
	x, y := Write(whole[2], a, b), Write(whole[3], a, b)
	c, loss := x.Learn(whole[2], gradients[2], y.Scores, t.Next, letters)
	d, _ := y.Learn(whole[3], gradients[3], x.Scores, t.Next, letters)
	Return(whole[0], gradients[0], t, c, d)
	Return(whole[1], gradients[1], t, c, d)
	return gradients, loss / float64(letters)
}

func all(kept [Parts][]float64) (whole [Parts][]float64) {
	for p := range whole {
		whole[p] = Part(p).Whole(kept)
	}
	return whole
}

func TestGradientsMatchFiniteDifferences(t *testing.T) {
	text := NewText("otter swims ")
	kept := Initial(3)
	gradients, _ := pass(all(kept), &text, len(text.Next))
	const step = 1e-6
	for p := range kept {
		from, _ := Part(p).Kept()
		rest, end, there := Part(p).Tied().Rest()
		for i := range kept[p] {
			was := kept[p][i]
			kept[p][i] = was + step
			_, more := pass(all(kept), &text, len(text.Next))
			kept[p][i] = was - step
			_, less := pass(all(kept), &text, len(text.Next))
			kept[p][i] = was
			want, got := (more-less)/(2*step), gradients[p][from+i]
			if i >= there && i < there+end-rest {
				got += gradients[Part(p).Tied()][rest+i-there]
			}
			if math.Abs(want-got) > 1e-6 {
				t.Fatalf("gradient of weight %d of part %d: got %g, want %g by finite differences", i, p, got, want)
			}
		}
	}
}

func TestEachEpochHasEachSampleOnce(t *testing.T) {
	for seed := range uint64(40) {
		seen := map[int]bool{}
		for step := PerEpoch + 1; step <= 2*PerEpoch; step++ {
			for k := range PerStep {
				seen[Sample(seed, step, k)] = true
			}
		}
		if len(seen) != Samples {
			t.Fatalf("seed %d: got %d distinct samples in an epoch, want %d", seed, len(seen), Samples)
		}
	}
	phrases := map[string]bool{}
	for i := range Samples {
		phrases[Phrase(i)] = true
	}
	for i := range who {
		for j := range does {
			if phrases[phrase(i, j)] == ((i+j)%9 == 8) {
				t.Fatalf("phrase %s must be either a training sample or held out, but is both or neither", phrase(i, j))
			}
		}
	}
	if len(phrases) != Samples || len(Unseen()) != 81 {
		t.Errorf("got %d training phrases and %d held-out phrases, want 648 and 81", len(phrases), len(Unseen()))
	}
}

func TestExpAndLnMatchMathPackage(t *testing.T) {
	for x := -600.0; x <= 0; x += 0.37 {
		if want := math.Exp(x); math.Abs(exp(x)-want) > 1e-14*want {
			t.Fatalf("exp(%g) = %g, want %g", x, exp(x), want)
		}
		if want := math.Log(1 - x); math.Abs(ln(1-x)-want) > 1e-14*(1+want) {
			t.Fatalf("ln(%g) = %g, want %g", 1-x, ln(1-x), want)
		}
	}
}

func TestCompressionSendsTopTenPercentAndCarriesResidual(t *testing.T) {
	sums, carried := make([]int64, 20), make([]int64, 20)
	for i := range sums {
		sums[i], carried[i] = int64(i-10)*3, 1
	}
	Compress(sums, carried)
	for i := range sums {
		want := int64(i-10)*3 + 1
		if sum := sums[i] + carried[i]; sum != want || (sums[i] != 0) != (i < 1 || i == 19) {
			t.Errorf("entry %d: got %d sent and %d carried, want it sent if among the top two, else carried",
				want, sums[i], carried[i])
		}
	}
}

func TestModelBeatsUnigramBaseline(t *testing.T) {
	for _, seed := range []uint64{1, 2, 3} {
		kept := Initial(seed)
		var first, second [Parts][]float64
		for p := range kept {
			first[p], second[p] = make([]float64, len(kept[p])), make([]float64, len(kept[p]))
		}
		for step := 1; step <= 200; step++ {
			whole := all(kept)
			var sums [Parts][]int64
			for p := range sums {
				sums[p] = make([]int64, Part(p).Size())
			}
			letters := 0
			for k := range PerStep {
				letters += len(Phrase(Sample(seed, step, k)))
			}
			for k := range PerStep {
				text := NewText(Phrase(Sample(seed, step, k)))
				gradients, _ := pass(whole, &text, letters)
				for p := range sums {
					Fixed(sums[p], gradients[p])
				}
			}
			for p := range kept {
				from, to := Part(p).Kept()
				own := sums[p][from:to]
				rest, end, there := Part(p).Tied().Rest()
				for i, x := range sums[Part(p).Tied()][rest:end] {
					own[there+i] += x
				}
				Adam(step, kept[p], first[p], second[p], own)
			}
		}
		t.Logf("seed %d: loss %.3f on what it has not seen; letters alone %.3f; %s", seed, Loss(all(kept), Unseen()), Frequencies(), Next(all(kept), "otter swim"))
		if loss := Loss(all(kept), Unseen()); loss > Frequencies() {
			t.Errorf("seed %d: got loss %.3f, want at most the letter-frequency baseline %.3f", seed, loss, Frequencies())
		}
	}
}

func BenchmarkStep(b *testing.B) {
	text, whole := NewText(strings.Repeat("otter swims ", 12)), all(Initial(1))
	for b.Loop() {
		pass(whole, &text, 144)
	}
}
