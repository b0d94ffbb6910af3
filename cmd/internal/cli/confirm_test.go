package cli

import (
	"strings"
	"testing"

	"faultlab/labs/testdata/register"
)

func TestRealTimeFailureMovesToTheSimulator(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	edit := func(from, to string) {
		const path = "store/latest/run.json"
		put(t, path, strings.Replace(contents(t, path), from, to, 1))
	}
	expect(t, l, "run register --bug ack-before-sync --nemesis power-loss:all --time 20s --seeds 4", Failed)
	edit(`"on": "sim"`, `"on": "docker"`)
	expect(t, l, "explain", Failed, "next: ./lab replay", "--on sim")
	expect(t, l, "shrink --save r --budget 0", Failed, "saved without shrinking")
	expect(t, l, "regress r.yaml --on sim", Failed, "r.yaml --on sim")
	expect(t, l, "regress r.yaml --on sim --bug none", Unknown, "the hit rate is that of another runtime")
	put(t, "r.yaml", contents(t, "r.yaml")+"seeds_suffice: the plan hits with most seeds\n")
	expect(t, l, "regress r.yaml --on sim --bug none", Held, "did not recur in the simulator")
	expect(t, l, "replay --on sim --exact", Usage, "omit --on")
	expect(t, l, "replay --on sim", Failed, "confirmed in the simulator", "next: ./lab shrink")
	expect(t, l, "replay --exact", Failed, "the same bytes")

	edit(`"on": "sim"`, `"on": "process"`)
	edit(`"ack-before-sync"`, `""`)
	expect(t, l, "replay --on sim", Held, "did not recur in the simulator")
}

func TestComposeFailureDoesNotMoveToTheSimulator(t *testing.T) {
	shop(t)
	typeShop(t, Failed, losingRun)
	typeShop(t, Failed, "lab shrink --attempts 0 --budget 0 --save r")
	for _, command := range []string{"lab replay --on sim", "lab regress r.yaml --on sim"} {
		wantAll(t, typeShop(t, Usage, command), "only the nodes of a built-in design")
	}
}
