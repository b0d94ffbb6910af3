package rollout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	r "faultlab/nodes/designs/rollout"
)

// This file generates versions. A good version changes the outputs for some inputs. A bad version has a real defect in
// its program or configuration. Some defects appear only with a flag on, so the shadow test misses them.

// inputs is the number of distinct inputs, which are k0, k1 and so on.
const inputs = 100

func input(n int) string { return fmt.Sprint("k", n) }

// A fault is the defect of a version.
type fault string

const (
	good    fault = ""
	divides fault = "divides by zero on a third of the inputs"
	loops   fault = "loops on 25% of the inputs"
	slow    fault = "takes twice as long"
	wrong   fault = "returns wrong output on 2% of the inputs"
	fields  fault = "has more flags than a server accepts"
	flagged fault = "divides by zero on a third of the inputs, with its flag on"
	spins   fault = "loops on 25% of the inputs, with its flag on"
)

// bad lists the defects of bad versions. Those that need a flag are listed twice, because only they get past the shadow
// test and then fail on users' requests.
var bad = []fault{divides, flagged, loops, spins, slow, flagged, wrong, fields, spins}

// version generates a program and a configuration for a new version with the defect f. The feature flags are random,
// and so is the program's output for some inputs.
func version(rand *rand.Rand, f fault) (program string, config r.Config) {
	config = r.Config{B: 10 * (1 + rand.IntN(9)), Flags: map[string]int{}}
	for _, name := range []string{"mode", "fast", "beta"} {
		if rand.IntN(2) == 0 {
			config.Flags[name] = 1 + rand.IntN(9)
		}
	}
	rounds, breaks := 5, ""
	switch f {
	case divides:
		breaks = "if n % 3 == 0:\n        sum //= n - n"
	case loops:
		breaks = "if n % 4 == 0:\n        for i in range(1000000):\n            sum += i"
	case slow:
		rounds *= 3
	case wrong:
		breaks = "if n % 50 == 17:\n        sum += 1"
	case fields:
		for i := range r.MaxFlags + 1 {
			config.Flags[fmt.Sprint("field", i)] = i
		}
	case flagged, spins:
		config.Flags["mode"] = 1
		breaks = "if n % 3 == 0 and flags.get(\"mode\"):\n        sum //= n - n"
		if f == spins {
			breaks = "if n % 4 == 0 and flags.get(\"mode\"):\n        for i in range(1000000):\n            sum += i"
		}
	}
	// A flag has a different effect in each version, so that running a program with another version's flags changes its
	// output.
	lines := []string{
		"def answer(input, variant, flags):",
		"    n = int(input[1:])",
		"    sum = 2",
		fmt.Sprintf("    for i in range(%d):", rounds),
		"        sum += n * i",
		fmt.Sprintf("    if n %% 10 == %d:", rand.IntN(3)),
		fmt.Sprintf("        sum += %d", 1+rand.IntN(1000)),
		fmt.Sprintf("    if n %% 10 == 4 and variant == \"b\":\n        sum += %d", 1+rand.IntN(1000)),
	}
	for i, name := range []string{"mode", "fast", "beta"} {
		lines = append(lines, fmt.Sprintf("    if n %% 10 == %d:\n        sum += %d * flags.get(%q, 0)", 5+i, 1+rand.IntN(1000), name))
	}
	if breaks != "" {
		lines = append(lines, "    "+breaks)
	}
	return strings.Join(append(lines, "    return sum", ""), "\n"), config
}

// meant reports whether a difference between a program's output and the stable version's output is intended for the
// given input. It returns false only if the program has the wrong-output defect and the input is k17 or k67. That
// defect affects no other input.
func meant(program, input string) bool {
	return !strings.Contains(program, "n % 50 == 17") || !slices.Contains([]string{"k17", "k67"}, input)
}
