package cli

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestCommandsWithParallelRunsShareTheFlagJobs(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, command := range []string{"run register", "shrink", "explain", "regress a.yaml", "grade a.yaml", "go test"} {
		expect(t, register.Lab(), "help "+command, Held, "--jobs N ", "at a time (default: the number of CPUs)")
		for _, jobs := range []string{"0", "-1", "1025"} {
			expect(t, register.Lab(), command+" --jobs="+jobs, Usage, "--jobs "+jobs+": it must be from 1 to 1024")
		}
	}
}

// overlapping returns a lab that records in most how many runs have been starting at a time.
func overlapping(most *int) labs.Lab {
	var mu sync.Mutex
	now := 0
	count := func(change int) {
		mu.Lock()
		defer mu.Unlock()
		now += change
		*most = max(*most, now)
	}
	l := register.Lab()
	workload := l.Workload
	l.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload {
		count(1)
		defer count(-1)
		time.Sleep(5 * time.Millisecond)
		return workload(t, r)
	}
	return l
}

func TestJobsLimitsParallelRunsAndChangesNoResult(t *testing.T) {
	const bug = " --bug ack-before-sync"
	varying := regexp.MustCompile(`\d{8}T\d{6}Z-\d+(-\d+)?|broke: .*|"(took|started)\w*": ?.*`)
	results := map[string]string{}
	for _, jobs := range []int{1, 4} {
		t.Chdir(t.TempDir())
		for _, command := range []string{
			"run register --nemesis power-loss:all,slow --time 10s --rate 50 --seeds 6 --format json" + bug,
			"explain --json --budget 0.05",
			"shrink --attempts 12 --save a.yaml --budget 1s --format json",
			"regress a.yaml --format json" + bug,
		} {
			most := 0
			out := expect(t, overlapping(&most), fmt.Sprint(command, " --jobs ", jobs), Failed)
			if strings.Contains(command, "--save") {
				out += contents(t, "a.yaml")
			}
			out = varying.ReplaceAllString(out, "")
			if most > jobs || jobs > 1 && most == 1 {
				t.Errorf("lab %s --jobs %d: %d runs at a time", command, jobs, most)
			}
			if alone, known := results[command]; known && alone != out {
				t.Errorf("lab %s: with one job\n%s\nwith %d\n%s", command, alone, jobs, out)
			}
			results[command] = out
		}
	}
}
