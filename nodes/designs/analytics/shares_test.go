package analytics

import (
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/nodes"
)

// ring generates a key for each of three nodes. It returns the public keys by node, and each node's private keys.
func ring(r *rand.Rand) (keys map[nodes.ID][]byte, own [][]key) {
	keys = map[nodes.ID][]byte{}
	for _, id := range []nodes.ID{"a1", "a2", "a3"} {
		seed := make([]byte, 32)
		fill(r, seed)
		k := newKey(seed)
		keys[id] = k.public
		own = append(own, []key{k})
	}
	return keys, own
}

func batch(r *rand.Rand, keys map[nodes.ID][]byte, buckets []int) reports {
	return reports{ID: "c1:4", Sealed: Split(r, "c1:4", keys, buckets)}
}

func TestNoncesAreRandomAndRequired(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	keys, _ := ring(r)
	first, second := batch(r, keys, []int{3, 3}), batch(r, keys, []int{3, 3})
	seen := map[string]bool{}
	for _, nonce := range slices.Concat(first.Nonces, second.Nonces) {
		seen[string(nonce)] = true
	}
	if len(seen) != 12 || !first.describes(2) {
		t.Errorf("two batches with one id have %d distinct nonces, want 12", len(seen))
	}
	first.Nonces, second.Nonces[5] = nil, second.Nonces[5][:8]
	if first.describes(2) || second.describes(2) {
		t.Error("a batch with a missing or short nonce is accepted")
	}
}

func TestAnyNodePairCountsValidReports(t *testing.T) {
	r, prio := rand.New(rand.NewPCG(1, 2)), newPrio()
	keys, own := ring(r)
	sealed := batch(r, keys, []int{3, -1, 7, 3})
	verify := make([]byte, 32)
	fill(r, verify)
	for _, x := range [][2]int{{0, 1}, {1, 0}, {1, 2}, {2, 1}, {2, 0}, {0, 2}} {
		var ready [2][]preparation
		var as [2]uint8
		for side, me := range x {
			var pair int
			pair, as[side] = pairOf(me, x[1-side])
			shares, fits := sealed.open(me, own[me])
			if !fits || len(shares) != 8 {
				t.Fatalf("node %d opened %d shares of 4 reports, want 8", me, len(shares))
			}
			for i := range 4 {
				ready[side] = append(ready[side], prepare(prio, verify, sealed.nonce(i, pair), as[side], sealed.Public[3*i+pair], shares[2*i+order(me, pair)]))
			}
		}
		var sums [2][]byte
		for side := range x {
			sum := prio.AggregateInit()
			valid := 0
			for i, mine := range ready[side] {
				if out := mine.finish(prio, as[side], ready[1-side][i].show()); out != nil {
					prio.AggregateUpdate(&sum, out)
					valid++
				}
			}
			if valid != 3 {
				t.Errorf("pair %v: got %d valid reports, want 3", x, valid)
			}
			data, err := sum.MarshalBinary()
			must(err)
			sums[side] = vector(data, []int{0, -2, 0, 0, 0, 0, 0, 1})
		}
		if got := join(sums[0], sums[1]); !slices.Equal(got, []int{0, -4, 0, 2, 0, 0, 0, 3}) {
			t.Errorf("pair %v: got the counts %v, want [0 -4 0 2 0 0 0 3]", x, got)
		}
	}
}

func TestSealedBoxOpensOnlyForItsNodeAndBatch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	keys, own := ring(r)
	sealed := batch(r, keys, []int{3})
	if _, fits := sealed.open(0, own[1]); fits {
		t.Error("the key of a2 fits a box that was sealed to a1")
	}
	replayed := reports{ID: "c2:9", Sealed: sealed.Sealed}
	if shares, _ := replayed.open(0, own[0]); shares != nil {
		t.Error("a box opened under the id of another batch")
	}
	sealed.Boxes[0][40] ^= 1
	if shares, fits := sealed.open(0, own[0]); !fits || shares != nil {
		t.Error("a corrupted box opened or did not fit its key, want a fitting key and no shares")
	}
}

// BenchmarkReport measures the cost of secret-shared reports: for a client to split a batch of 1 or of 10, and for a
// pair of nodes to verify one report.
func BenchmarkReport(b *testing.B) {
	r, prio := rand.New(rand.NewPCG(1, 2)), newPrio()
	keys, own := ring(r)
	one, ten := []int{3}, slices.Repeat([]int{3}, 10)
	b.Run("split", func(b *testing.B) {
		for b.Loop() {
			Split(r, "c1:4", keys, one)
		}
	})
	b.Run("split-10", func(b *testing.B) {
		for b.Loop() {
			Split(r, "c1:4", keys, ten)
		}
	})
	sealed := batch(r, keys, one)
	b.ReportMetric(float64(len(sealed.Boxes[0])+len(sealed.Boxes[1])+len(sealed.Boxes[2])+len(sealed.Public)*(len(sealed.Public[0])+nonceSize)), "B/report")
	verify := make([]byte, 32)
	b.Run("verify", func(b *testing.B) {
		for b.Loop() {
			var ready [2]preparation
			for me := range 2 {
				shares, _ := sealed.open(me, own[me])
				ready[me] = prepare(prio, verify, sealed.nonce(0, 0), uint8(me), sealed.Public[0], shares[0])
			}
			for me := range 2 {
				if ready[me].finish(prio, uint8(me), ready[1-me].show()) == nil {
					b.Fatal("a valid report failed verification")
				}
			}
		}
	})
}
