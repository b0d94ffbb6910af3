// Command run is the smallest program that cmd/mutants can put mutants into.
package main

import (
	"fmt"
	"os"

	"faultlab/cmd/mutants/mutant"
	"faultlab/cmd/mutants/testdata/tiny"
)

func main() {
	os.Exit(mutant.Serve(os.Args[2], func(t mutant.Trial, say func(mutant.Result)) error {
		for seed := t.Seed; seed < t.Seed+uint64(t.Seeds); seed++ {
			sum, kept := tiny.Sum([]int{1, 2, 3, 4, 5, 6}, int(seed)), tiny.Keep(5)
			r := mutant.Result{Seed: seed, History: fmt.Sprint(sum, kept)}
			if want := int(seed * (seed + 1) / 2); sum > want {
				r.Guarantee = true
				r.Failed, r.Reason = []string{"T1"}, fmt.Sprintf("%d is more than %d", sum, want)
			}
			if kept == 0 {
				panic("nothing was kept")
			}
			say(r)
		}
		return nil
	}))
}
