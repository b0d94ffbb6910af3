package labstest

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

var reached = flag.Int("reached", 0, "run this many seeds, and list the probes and rejections that no run reached")

var refusals = regexp.MustCompile(`(?:Refused|NotNow|NotYet)\{"([^"]+)"`)

// Reached runs as many seeds as the -reached flag gives, with all faults. It fails for each probe of the system that no
// run reached, because no guarantee is tested on that code path. The map guards lists the probes that a correct system
// does not reach, each with the reason. Reached also scans the source code in the given folder for rejection replies,
// and logs those that no client received. It matches rejections by their Why field.
//
// If the environment variable LAB_ROTATION is set, Reached only checks the probes, and stops when all are reached. It
// then tries stored seeds first, as [Trial.Bugs] does.
func (x Trial) Reached(t *testing.T, folder string, guards map[string]string) {
	if *reached == 0 {
		t.Skip("this test is slow; run it with -reached 30")
	}
	if why := guards[spelling.Rejoining]; why != "" { // a node that never starts to rejoin cannot finish
		guards = maps.Clone(guards)
		guards[spelling.Rejoined] = why
	}
	if !rotation.Full() {
		for _, probe := range x.unreached(t, *reached, guards) {
			t.Errorf("none of %d runs reached: %s", *reached, probe)
		}
		return
	}
	told := map[string]int{}
	files, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no source in %s: %v", folder, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, m := range refusals.FindAllStringSubmatch(string(text), -1) {
			told[m[1]] = 0
		}
	}
	times := map[string]int{}
	for seed := range *reached {
		run := x.Do(t, labs.Options{Seed: uint64(seed + 1)})
		for probe := range run.Reached {
			times[probe]++
		}
		for i := range run.History.Ops {
			if w := reason(run.History.Ops[i].Out); w != "" {
				for text := range told {
					if strings.HasPrefix(w, text) {
						told[text]++
					}
				}
			}
		}
	}
	for _, probe := range x.Lab.System.Probes {
		switch n := times[probe]; {
		case n > 0:
			t.Logf("%3d of %d runs reached: %s", n, *reached, probe)
		case guards[probe] != "":
			t.Logf("not reached: %s: %s", probe, guards[probe])
		default:
			t.Errorf("no run reached: %s", probe)
		}
	}
	var untold []string
	for text, n := range told {
		if n == 0 {
			untold = append(untold, text)
		}
	}
	slices.Sort(untold)
	t.Logf("rejections that no client received:\n\t%s", strings.Join(untold, "\n\t"))
}

// unreached returns the unguarded probes that none of the seeds from 1 to last reaches.
func (x Trial) unreached(t *testing.T, last int, guards map[string]string) []string {
	probes := map[int]map[string]int{} // of each run so far, by seed
	missing := func() []string {
		return slices.DeleteFunc(slices.Clone(x.Lab.System.Probes), func(probe string) bool {
			for _, counts := range probes {
				if counts[probe] > 0 {
					return true
				}
			}
			return guards[probe] != ""
		})
	}
	try := func(seed int) {
		if _, tried := probes[seed]; !tried && 1 <= seed && seed <= last && len(missing()) > 0 {
			probes[seed] = x.Do(t, labs.Options{Seed: uint64(seed)}).Reached
		}
	}
	repeat := func(stored string) bool {
		for word := range strings.FieldsSeq(stored) {
			if seed, err := strconv.Atoi(word); err == nil {
				try(seed)
			}
		}
		return len(missing()) == 0
	}
	search := func() (string, bool) {
		for seed := 1; seed <= last; seed++ {
			try(seed)
		}
		if len(missing()) > 0 {
			return "", false
		}
		var needed []string
		for _, seed := range slices.Sorted(maps.Keys(probes)) {
			counts := probes[seed]
			delete(probes, seed)
			if len(missing()) > 0 {
				probes[seed] = counts
				needed = append(needed, strconv.Itoa(seed))
			}
		}
		return strings.Join(needed, " "), true
	}
	conviction.Find(t, storedSeeds, "every probe", repeat, search)
	return missing()
}

// reason returns the field Why of a reply, or "" if it has none.
func reason(reply any) string {
	if v := reflect.ValueOf(reply); v.Kind() == reflect.Struct {
		if why := v.FieldByName("Why"); why.Kind() == reflect.String {
			return why.String()
		}
	}
	return ""
}
