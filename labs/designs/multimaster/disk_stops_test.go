package multimaster_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/raftlog"
)

// expectO26 checks the verdict of O26, and that its reason contains a text.
func expectO26(t *testing.T, run *labs.Run, want history.Verdict, reason string) {
	t.Helper()
	for _, j := range run.Judged {
		if j.ID == "O26" {
			if j.Verdict != want || !strings.Contains(j.Reason, reason) {
				t.Errorf("O26 is %v (%s), want %v (%s)", j.Verdict, j.Reason, want, reason)
			}
			return
		}
	}
	t.Error("the run has no O26")
}

// savedWithoutStops saves a run as the versions up to 1.3.0 did, and returns its folder.
func savedWithoutStops(t *testing.T, run *labs.Run) string {
	t.Helper()
	for i := range run.History.Windows {
		run.History.Windows[i].Stopped = nil
	}
	return saved(t, run)
}

func saved(t *testing.T, run *labs.Run) string {
	t.Helper()
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, trial.Lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func loaded(t *testing.T, dir string) *labs.Run {
	t.Helper()
	run, _, _, err := labs.Load(dir, []labs.Lab{trial.Lab})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// withoutLogs removes the logs from a run folder, and returns the folder.
func withoutLogs(t *testing.T, dir string) string {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(dir, "nodes")); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestIdleLeaderMayOutlastFailingDisk(t *testing.T) {
	faults := []string{"disk:failed-fsync:for=10ms"}
	run := trial.Do(t, labs.Options{Seed: 3869540935, Nemesis: faults, Rate: 2, Time: 15 * time.Second})
	expectO26(t, run, history.Pass, "")
	expectO26(t, loaded(t, withoutLogs(t, saved(t, run))), history.Pass, "")

	old := savedWithoutStops(t, run)
	expectO26(t, loaded(t, old), history.Pass, "")
	expectO26(t, loaded(t, withoutLogs(t, old)), history.Fail, "crashed at") // the verdict of its version
}

func TestLateElectionAfterFailedFsyncFails(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"disk:failed-fsync"}, Rate: 2, Time: 15 * time.Second})
	expectO26(t, run, history.Pass, "")

	h := run.History
	w := h.Windows[0]
	stop := w.Stopped[w.Down[0]]
	if stop <= w.Start {
		t.Fatalf("the fault started at %s, and the stops are %v", w.Start, w.Stopped)
	}
	for i, e := range h.Events {
		if _, elected := e.Event.(raftlog.Leads); elected && e.At > stop {
			h.Events[i].At += 3 * time.Second
		}
	}
	slices.SortStableFunc(h.Events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	late := fmt.Sprint("crashed at ", judging.Seconds(stop))
	expectO26(t, loaded(t, withoutLogs(t, saved(t, run))), history.Fail, late)
	expectO26(t, loaded(t, savedWithoutStops(t, run)), history.Fail, late)
}
