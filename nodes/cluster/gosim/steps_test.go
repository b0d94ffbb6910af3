//go:build linux && (amd64 || arm64)

package gosim

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func startSaving(t *testing.T) *testCluster {
	return start(t, 1, Service{ID: "a", Program: program(t, "search", "save"), Mounts: []Mount{{Target: "/data"}}})
}

func TestAFaultAtAStepComesBeforeTheProgramContinues(t *testing.T) {
	const round = "created,synced,synced again,renamed,removed"
	for _, test := range []struct {
		trigger Trigger
		nth     int
		want    string
	}{
		{Trigger{Log: regexp.MustCompile("^synced$")}, 1, "created,synced"},
		{Trigger{Call: Fsync, Path: "*.tmp"}, 2, "created,synced"},
		{Trigger{Call: FirstFsync}, 2, round + ",created"},
		{Trigger{Call: Rename, Path: "data/0001.snap"}, 1, round + ",created,synced,synced again"},
		{Trigger{Call: "unlink"}, 1, "created,synced,synced again,renamed"},
		{Trigger{Call: "write", Path: "/data/*"}, 1, "created"},
		{Trigger{Call: "unlink", Path: "*.wal"}, 1, round + "," + round},
	} {
		c, seen := startSaving(t), 0
		test.trigger.On = []nodes.ID{"a"}
		_, err := c.Await(test.trigger, func(id nodes.ID) bool {
			if seen++; seen == test.nth {
				c.After(0, func() { c.must(c.Kill(t.Context(), id)) })
			}
			return seen == test.nth
		})
		c.must(err)
		c.runFor(2 * time.Second)
		own := slices.DeleteFunc(c.logs["a"], func(line string) bool { return strings.HasPrefix(line, "lab: ") })
		if got := strings.Join(own, ","); got != test.want {
			t.Errorf("%+v: the program printed %q, want %q", test.trigger, got, test.want)
		}
	}
}

func TestWatchingStepsDoesNotChangeARun(t *testing.T) {
	plain, watched := startSaving(t), startSaving(t)
	var kinds []string
	watched.WatchKinds(func(_ nodes.ID, k StepKind) {
		if k.Log == "" {
			kinds = append(kinds, k.Call+" "+k.Path)
		}
	})
	plain.runFor(2 * time.Second)
	watched.runFor(2 * time.Second)
	if !slices.Equal(plain.merged, watched.merged) {
		t.Errorf("%q became %q", plain.merged, watched.merged)
	}
	round := []string{"first-fsync data/*.snap.tmp", "rename data/*.snap", "unlink data/*.snap"}
	if !slices.Equal(kinds, slices.Concat(round, round)) {
		t.Errorf("got the kinds %q", kinds)
	}
}

func TestLogLinePatternIgnoresNumbersAndMatchesItsLine(t *testing.T) {
	for line, want := range map[string]string{
		"2026/01/02 10:00:00 n1 became leader at term 7":                        `became leader at term`,
		`{"level":"info","ts":1.5,"msg":"8e9e is voting for 91bc now","a":"b"}`: `is voting for \S+ now`,
		`time=10:00 level=INFO msg="saved \"x\"" index=4`:                       `saved \\"x\\`,
		"[7] 10:00:00.1 [WRN] stream (a*b) is\tbehind":                          `WRN\] stream \(a\*b\) is\tbehind`,
		"bad \xff\xfe bytes":                         `bad \S+ bytes`,
		"title " + strings.Repeat("=", 999) + " end": `title`,
		"12 34": ``,
	} {
		if got := linePattern([]byte(line)); got != want || !regexp.MustCompile(got).MatchString(line) {
			t.Errorf("the pattern of %q is %q, want %q", line, got, want)
		}
	}
}

func TestAwaitRefusesUnknownSystemCall(t *testing.T) {
	for _, name := range []string{"", "remove", "at"} {
		if _, err := new(Cluster).Await(Trigger{Call: name}, nil); err == nil {
			t.Errorf("%q was accepted", name)
		}
	}
}
