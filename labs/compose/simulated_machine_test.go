//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestRepeatedRunKeepsItsMachine(t *testing.T) {
	text := withImage(busybox(t), "  b: {image: IMAGE, command: sh -c 'cat /proc/sys/vm/max_map_count; sleep 1h'}")
	dir := withBinaries(t, map[string]string{"compose.yaml": text})
	for want, o := range map[string]Options{
		"1048576": {Simulated: true},
		"30000":   {Simulated: true, SavedDate: &time.Time{}}, // a run of an earlier version
	} {
		for range 2 { // the run, and its replay
			s, err := Load(t.Context(), []string{dir}, o)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			expectText(t, logOf(mustSimulate(t, s, time.Second, "none"), "b"), want)
			_, o = Source(s.Lab())
		}
	}
}

func TestFailedStartListsTheMissingRequestsOfItsService(t *testing.T) {
	s, _ := loadSimulated(t, withImage(busybox(t), `  b:
    image: IMAGE
    command: [sh, -c, "sleep 1; cat /sys/a\e /proc/kcore /typo 2>&-; unshare -n true; echo needs x86-64-v4; exit 1"]
    healthcheck: {test: "false"}
  c: {image: IMAGE, command: sh -c 'cat /proc/other; sleep 1h'}`), nil)
	_, err := simulate(s, 1, time.Second, "none")
	_, list, _ := strings.Cut(fmt.Sprint(err), "missing on the simulated machine")
	expectText(t, list, "/proc/kcore", `/sys/a\x1b`, "unshare", "a newer processor")
	if strings.Contains(list, "/typo") || strings.Contains(list, "/proc/other") {
		t.Errorf("the list has unrelated paths: %s", list)
	}
}
