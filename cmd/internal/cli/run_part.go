package cli

import (
	"math"
	"os"
	"strconv"
	"strings"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// parsePart parses the value of --part, such as 3/40. With index/40, the number comes from Kubernetes'
// JOB_COMPLETION_INDEX.
func parsePart(part string) (n, of int, err error) {
	which, all, _ := strings.Cut(part, "/")
	of, _ = strconv.Atoi(strings.TrimSpace(all))
	if which = strings.TrimSpace(which); which == "index" {
		n, err = strconv.Atoi(os.Getenv("JOB_COMPLETION_INDEX"))
		n++
	} else {
		n, err = strconv.Atoi(which)
	}
	if err != nil || n < 1 || n > of {
		return 0, 0, usage.Errorf("--part %s: expected a part such as 3/40, the third of 40; "+
			"in an indexed Kubernetes job, index/40 takes the number from JOB_COMPLETION_INDEX", part)
	}
	return n, of, nil
}

// selectPart narrows the flags' seeds to the part that --part names.
func (f *runFlags) selectPart() error {
	n, of, err := parsePart(f.part)
	if err != nil {
		return err
	}
	if f.Seeds < of {
		return usage.Errorf("--part %s: cannot split %s into %d parts", f.part, plural.Count(f.Seeds, "seed"), of)
	}
	f.parsedPart = &labs.Share{Number: n, Of: of, Seed: f.Seed, Seeds: f.Seeds}
	from, to := portion(f.Seeds, n-1, of), portion(f.Seeds, n, of)
	f.Seed, f.Seeds = f.Seed+uint64(from), to-from
	return nil
}

// portion returns the number of seeds in the first n parts, when the parameter "of" is the total number of parts:
// seeds*n/of. If the product could overflow, it divides first.
func portion(seeds, n, of int) int {
	if seeds < math.MaxInt/of {
		return seeds * n / of
	}
	return seeds / of * n
}
