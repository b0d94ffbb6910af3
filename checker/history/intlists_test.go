package history

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// However the numbers of a list are set, it is the same value: as text, by its elements, as an answer and in a file.
func TestIntegerListsAreEqualInAnyNotation(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		numbers := make([]Value, rng.IntN(12))
		for i := range numbers {
			numbers[i] = Integer(rng.Int64N(1 << rng.IntN(63)))
			if rng.IntN(40) == 0 {
				numbers[i] = Integer(-numbers[i].n)
			}
		}
		want := Vector(numbers...)
		for _, apart := range []string{" ", ",", ", ", "  "} {
			text := make([]string, len(numbers))
			for i, n := range numbers {
				text[i] = strconv.FormatInt(n.n, 10)
			}
			line := "[" + strings.Join(text, apart) + "]"
			got, err := newEDN(strings.NewReader(line)).form(depthMax)
			if err != nil {
				t.Fatal(line, err)
			}
			if strings.Contains(apart, ",") {
				if got, err = Parse(line); err != nil {
					t.Fatal(line, err)
				}
			}
			same := slices.EqualFunc(got.List(), numbers, func(a, b Value) bool { return a.Kind == b.Kind && a.n == b.n })
			if !same || got.String() != want.String() || !got.completes(want) || !want.completes(got) {
				t.Fatalf("%s is %s with the elements %v", line, got, got.List())
			}
			for _, edn := range []bool{true, false} {
				if a, b := string(got.append(nil, edn)), string(want.append(nil, edn)); a != b {
					t.Fatalf("%s is written as %s, and not as %s", line, a, b)
				}
			}
			if digits, n, ok := got.Digits(); ok && (n != len(numbers) || !slices.Equal(slices.Collect(Numbers(digits)), integers(numbers))) {
				t.Fatalf("the digits of %s are %q, %d numbers", line, digits, n)
			}
		}
	}
}

func integers(list []Value) []int64 {
	numbers := make([]int64, len(list))
	for i, v := range list {
		numbers[i] = v.n
	}
	return numbers
}

func TestEqualListsAreTheSameKey(t *testing.T) {
	for _, text := range []string{"{[1 2 3 4] 1, [1  2 3 4] 2}", "{[1 2 3 4] 1, [1 2 3 4] 2}", "{(1 2 3 4) 1, [1 2 3 4] 2}"} {
		if v, err := Parse(text); err == nil {
			t.Errorf("%s was read as %s", text, v)
		}
	}
}
