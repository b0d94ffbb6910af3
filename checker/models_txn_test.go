package checker

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// Reads that begin alike share their numbers, and none changes what another returned.
func TestReadsWithSharedPrefixKeepTheirValues(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		var x txns
		key := x.key(history.Integer(1))
		var lists, want [][]int64
		grown := []int64{}
		for range 30 {
			for range rng.IntN(4) {
				grown = append(grown, rng.Int64N(130))
			}
			list := slices.Clone(grown[:rng.IntN(len(grown)+1)])
			if len(list) > 0 && rng.IntN(5) == 0 {
				list[rng.IntN(len(list))] = rng.Int64N(130) // another one
			}
			text := make([]string, len(list))
			for i, n := range list {
				text[i] = strconv.FormatInt(n, 10)
			}
			v, err := history.Parse("[" + strings.Join(text, ",") + "]")
			if err != nil {
				t.Fatal(err)
			}
			lists, want = append(lists, x.list(key, v)), append(want, list)
		}
		for i := range lists {
			if !slices.Equal(lists[i], want[i]) {
				t.Fatalf("read %d returned %v, and now says %v", i, want[i], lists[i])
			}
		}
	}
}
