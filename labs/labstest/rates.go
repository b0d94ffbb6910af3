package labstest

import (
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/internal/binomial"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/nodes"
)

var measureHits = flag.Int("measure-hits", 0, "run each bug until it has this many hits, and store its hit rate")

const (
	storedRates   = "testdata/rates.txt" // optional; the share of seeds that catch each bug
	rateFormat    = "%d of %d"           // hits and runs
	maxRunsPerHit = 50
)

// A sample counts the random seeds that catch a bug.
type sample struct{ hits, runs int }

func (s sample) String() string { return fmt.Sprintf(rateFormat, s.hits, s.runs) }

// storedRate returns the stored sample of a bug, or an empty sample.
func storedRate(t *testing.T, bug nodes.Bug) (s sample) {
	rates, err := conviction.Read(storedRates)
	if text, stored := rates[bug.Name]; stored {
		_, err = fmt.Sscanf(text, rateFormat, &s.hits, &s.runs)
	}
	if err != nil {
		t.Fatalf("read the hit rate from %s: %v", storedRates, err)
	}
	return s
}

// sampleUntil runs a bug until the sample is sufficient. Each stream has other seeds. They are not consecutive, because
// the remainder of a seed selects the generator of its faults.
func (x Trial) sampleUntil(t *testing.T, bug nodes.Bug, stream int, sufficient func(sample) bool) (s sample) {
	seeds := rand.New(rand.NewPCG(uint64(stream), uint64(crc32.ChecksumIEEE([]byte(bug.Name)))))
	x.Lab.Replies.CheckLate = false // a failing run would be judged three times
	for !sufficient(s) {
		o := bugOptions(bug, 1+seeds.IntN(1e9))
		o.FailFast = true
		run := x.only(bug.Refutes).Do(t, o)
		if slices.ContainsFunc(run.Judged, func(j labs.Judged) bool { return exposes(j, bug) }) {
			s.hits++
		}
		s.runs++
	}
	return s
}

// measureRate stores the hit rate of a bug, from seeds that no rotation uses. It keeps a rate that has enough hits.
func (x Trial) measureRate(t *testing.T, bug nodes.Bug, hits int) {
	if storedRate(t, bug).hits >= hits {
		return
	}
	s := x.sampleUntil(t, bug, -1, func(s sample) bool { return s.hits == hits || s.runs == hits*maxRunsPerHit })
	if s.hits == 0 {
		t.Fatalf("not caught in %d seeds", s.runs)
	}
	if err := conviction.Store(storedRates, bug.Name, s.String()); err != nil {
		t.Fatal(err)
	}
}

// checkRate tests the lower bound of a bug's stored hit rate on fresh seeds, in a rotation in which the turn is due.
// A stored sample of 6 of 6 usually reveals a fall to 15%, and 20 of 20 a fall to 50%. The computed probability of a false
// alarm is below 0.1% per test.
func (x Trial) checkRate(t *testing.T, bug nodes.Bug, turn int) error {
	if rotation.Full() || !rotation.Due(turn, rotation.Cycle) {
		return nil
	}
	stored := storedRate(t, bug)
	if stored.hits == 0 {
		t.Logf("%s has no hit rate for the bug; -measure-hits 20 stores one", storedRates)
		return nil
	}
	var fell bool
	fresh := x.sampleUntil(t, bug, rotation.Seeds(), func(s sample) (decided bool) {
		fell, decided = binomial.Halved(binomial.Lower(stored.hits, stored.runs), min(4*stored.hits, 50), s.hits, s.runs)
		return decided
	})
	if fell {
		return fmt.Errorf("the hit rate fell from %s to %s", stored, fresh)
	}
	t.Logf("%s fresh seeds hit; the stored rate is %s", fresh, stored)
	return nil
}
