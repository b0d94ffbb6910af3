package campaign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"faultlab/internal/coverage"
	"faultlab/internal/sites"
	"faultlab/labs"
	"faultlab/labs/internal/guidance"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// schedules runs 60 seeds in batches of 3, and returns the faults of each. It interrupts the coordinator when a worker
// starts the seed stopAt, and then resumes the campaign.
func schedules(t *testing.T, workers int, stopAt uint64) map[uint64]string {
	url, lab := serve(t, &server.Options{}).ClientURL(), register.Lab()
	o := labs.Options{Time: 3 * time.Second, Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }}
	first, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var mu sync.Mutex
	all := map[uint64]string{}
	do := func(ctx context.Context, task Task) (Result, error) {
		return task.Do(ctx, lab, o, func(run *labs.Run) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			all[run.Options.Seed] = fmt.Sprint(run.Schedule)
			if run.Options.Seed == stopAt {
				interrupt()
			}
			return "", nil
		})
	}
	for range workers {
		go Work(t.Context(), connect(t, url), "w", "", do, func(string) {})
	}
	c, dir := &Campaign{ID: "c", Nemesis: "all", Seed: 1, Seeds: 60, Portion: 3}, t.TempDir()
	for _, ctx := range []context.Context{first, t.Context()} {
		if err := (&Leader{Dir: dir, Campaign: c}).Lead(ctx, connect(t, url)); err != nil {
			t.Fatal(err)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	if c.Runs != 60 || len(all) != 60 {
		t.Fatalf("%d runs of %d seeds", c.Runs, len(all))
	}
	return maps.Clone(all)
}

func TestFaultsDependOnNeitherWorkersNorRestarts(t *testing.T) {
	t.Parallel()
	one := schedules(t, 1, 0)
	if three := schedules(t, 3, 40); !reflect.DeepEqual(one, three) {
		t.Errorf("one worker: %v\nthree workers and a restart: %v", one, three)
	}
}

func TestCoverageAndSitesDoNotDependOnArrivalOrder(t *testing.T) {
	packages := []coverage.Reached{{"a": big.NewInt(1)}, {"a": big.NewInt(2)}, {"b": big.NewInt(1)}}
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 0, 2}} {
		s := newSearch()
		for _, n := range order {
			found := []guidance.Run{{Lineage: guidance.Lineage{uint64(n)}, Blocks: packages[n]}}
			sum := &labs.Sum{Activity: &labs.Activity{Sites: sites.Table{{Call: sites.Write, Calls: 1 << n}}}}
			s.add(&Result{Number: n, Sum: sum, Search: &guidance.Batch{Found: found}})
		}
		if got := fmt.Sprint(s.corpus.Witnesses); got != "[[0] [2]]" {
			t.Errorf("order %v: witnesses %s", order, got)
		}
		if calls := s.tables[2][0].Calls; calls != 3 {
			t.Errorf("order %v: the table of the first two batches has %d calls", order, calls)
		}
	}
}

func TestBatchWithAnErrorReportsItsEarlierFailuresAndIsRepeated(t *testing.T) {
	url, lab := serve(t, &server.Options{}).ClientURL(), register.Lab()
	var repaired atomic.Bool
	o := labs.Options{Time: 3 * time.Second, Nemesis: []string{"none"}}
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		if s.Seed == 3 && !repaired.Load() {
			return nil, errors.New("the disk is full")
		}
		if s.Seed == 2 {
			return nil, &nodes.Broken{Node: s.Topology.Members[0].ID, What: "it crashed"}
		}
		return sim.Start(s)
	}
	do := func(ctx context.Context, task Task) (Result, error) {
		if task.Number < 0 {
			return Result{}, nil
		}
		return task.Do(ctx, lab, o, nil)
	}
	go Work(t.Context(), connect(t, url), "w", "", do, func(string) {})
	c, dir := &Campaign{ID: "c", Nemesis: "none", Seed: 1, Seeds: 4, Portion: 4}, t.TempDir()
	conn := connect(t, url)
	err := (&Leader{Dir: dir, Campaign: c}).Lead(t.Context(), conn)
	conn.Close()
	if err == nil || !strings.Contains(err.Error(), "the disk is full") || c.Runs != 2 || c.Failed != 1 {
		t.Errorf("%d of %d runs failed; error %v", c.Failed, c.Runs, err)
	}
	repaired.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second) // less than the server's window for duplicates
	defer cancel()
	err = (&Leader{Dir: dir, Campaign: c}).Lead(ctx, connect(t, url))
	if err != nil || c.Runs != 4 || c.Failed != 1 {
		t.Errorf("after resuming, %d of %d runs failed; error %v", c.Failed, c.Runs, err)
	}
}
