// Package requestfuzz is a property test for the inputs of a design. It derives unusual requests from the design's
// protocol and from recorded histories, and sends them to a simulated cluster without faults. It requires that:
//   - each request gets a reply, and a definite outcome if it is retried
//   - no node crashes, spins or diverges from its replicas
//   - ordinary requests still succeed, also after all nodes have restarted from their disks
//   - the replies agree with the design's [Model], if it has one
//   - lab can judge, save, load and render a history with such requests
package requestfuzz

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

const (
	budgetVariable = "LAB_REQUESTS"      // the CPU time of a search on fresh seeds, such as 2m
	seedVariable   = "LAB_REQUESTS_SEED" // the only seed to run; its requests are logged

	workloadEvery = 8  // one in this many seeds also sends its requests beside the lab's workload
	failuresMax   = 20 // a search ends after this many different failures
)

// Fuzz runs the property test as a fuzz target whose input is a seed. An ordinary go test runs a few fixed seeds. With
// LAB_REQUESTS=2m, it first searches fresh seeds for that CPU time. LAB_REQUESTS_SEED=n repeats one seed.
func Fuzz(f *testing.F, d Design) {
	c, err := record(d)
	if err != nil {
		f.Fatal(err)
	}
	if text := os.Getenv(budgetVariable); text != "" {
		budget, err := time.ParseDuration(text)
		if err != nil {
			f.Fatalf("%s: %v", budgetVariable, err)
		}
		c.search(f, budget)
	}
	only := os.Getenv(seedVariable)
	if only == "" {
		for seed := range uint64(workloadEvery) {
			f.Add(seed)
		}
	} else if seed, err := strconv.ParseUint(only, 10, 64); err == nil {
		f.Add(seed)
	} else {
		f.Fatalf("%s: %v", seedVariable, err)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		sent, err := c.try(seed)
		if only != "" {
			t.Log(c.transcript(sent))
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

// details matches the parts of an error that differ between failures of one kind.
var details = regexp.MustCompile(`(?s)\n.*|"[^"\n]*"|\{[^\n]*\}|\S*\d\S*`)

// search tries consecutive seeds from a random start, until they have used the given CPU time.
func (c *corpus) search(t testing.TB, budget time.Duration) {
	first := rand.Uint64N(1e12)
	seeds, requests := uint64(0), 0
	var kinds groups[string, error]
	for end := cpuTime() + budget; cpuTime() < end && len(kinds.keys) < failuresMax; seeds++ {
		sent, err := c.try(first + seeds)
		requests += len(sent)
		if err == nil {
			continue
		}
		kind := details.ReplaceAllString(err.Error(), "")
		if kinds.lists[kind] == nil {
			t.Error(err)
		}
		kinds.add(kind, err)
	}
	t.Logf("%d seeds from %d, %d requests", seeds, first, requests)
	for _, kind := range kinds.keys {
		t.Logf("%d seeds failed:%s", len(kinds.lists[kind]), kind)
	}
	if t.Failed() {
		t.FailNow()
	}
}

// try runs one seed, and returns its requests and the first violation.
func (c *corpus) try(seed uint64) ([]Exchange, error) {
	name := fmt.Sprintf("%s=%d", seedVariable, seed)
	dog := watch(name, spinLimit, abort)
	defer dog.stop()
	t := &trial{corpus: c, seed: seed, watchdog: dog}
	if err := t.run(); err != nil {
		return t.log, fmt.Errorf("%s: %w", name, err)
	}
	if seed%workloadEvery == 0 {
		dog.progress("the requests beside the workload")
		if err := c.besideWorkload(seed, t.generated); err != nil {
			return t.log, fmt.Errorf("%s: beside the workload: %w", name, err)
		}
	}
	return t.log, nil
}

func (d Design) start(spec nodes.Spec) (labs.Cluster, error) {
	if d.Start != nil {
		return d.Start(spec)
	}
	return sim.Start(spec)
}
