package cli

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// testFaults are the faults of lab test's --nemesis, with their forms.
var testFaults = map[string][]string{
	"partition": {"one-node", "minority", "halves", "majorities-ring"},
	"kill":      {"one", "minority", "all"},
	"pause":     {"one", "minority"},
}

// flipFlop returns a schedule like that of Jepsen's combined nemesis. Each kind of fault starts at once, and then
// alternates with healthy periods. Every period lasts between 0 and twice the interval. A partition needs at least two
// nodes.
func flipFlop(g nemesis.Ground, kinds []string, seed uint64, interval, limit time.Duration) (s nemesis.Schedule) {
	for _, name := range kinds {
		r := rand.New(nodes.Generator(seed, "nemesis "+name))
		period := func() time.Duration {
			return max(time.Millisecond, time.Duration(r.Int64N(2*int64(interval))).Round(time.Millisecond))
		}
		kind, _ := nemesis.Find(name)
		forms := testFaults[name]
		for at := time.Duration(0); at < limit && len(forms) > 0; {
			i := r.IntN(len(forms))
			f := kind.Draw(r, g, forms[i])
			if f.Kind == "" { // too few nodes for this form
				forms = slices.Concat(forms[:i], forms[i+1:])
				continue
			}
			f.At, f.For = at, min(period(), limit-at)
			f.SeeksTraffic = len(f.Links) > 0 && f.Role == ""
			s = append(s, f)
			at += f.For + period()
		}
	}
	slices.SortStableFunc(s, func(a, b nemesis.Fault) int { return cmp.Compare(a.At, b.At) })
	return s
}
