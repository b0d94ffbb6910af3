package pack

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// So many names are added that some have the same hash.
func TestNameSetKeepsOrderAcrossSnapshots(t *testing.T) {
	chance := rand.New(rand.NewPCG(1, 2))
	var names Names
	var want []string
	has := map[string]bool{}
	for i := range 400_000 {
		name := strconv.Itoa(chance.IntN(400_000))
		if fresh := names.Add(name); fresh == has[name] {
			t.Fatalf("%s is said to be new: %t", name, fresh)
		} else if fresh {
			want, has[name] = append(want, name), true
		}
		if i%100_000 == 31 {
			Share(Bytes(names.Pack), names.Pack)
		}
	}
	if !slices.Equal(names.All(), want) {
		t.Errorf("%d names are not the %d that were added, in their order", len(names.All()), len(want))
	}
}
