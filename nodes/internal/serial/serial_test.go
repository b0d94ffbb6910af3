package serial

import (
	"math/rand/v2"
	"testing"
)

func TestOnlyTheNewestMessageOfEachBootIsFresh(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var before, after Counter
	first, second, rebooted := before.Next(r), before.Next(r), after.Next(r)
	var f Filter[string]
	for i, c := range []struct {
		from   string
		number uint64
		fresh  bool
	}{
		{"a", second, true}, {"a", second, false}, {"a", first, false}, {"b", first, true},
		{"a", rebooted, true}, {"a", second, false},
	} {
		if f.Fresh(c.from, c.number) != c.fresh {
			t.Errorf("message %d: fresh is %t", i, !c.fresh)
		}
	}
}
