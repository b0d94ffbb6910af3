//go:build linux && (amd64 || arm64)

package maelstrom

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

func TestGoNodesFromLabBuildRunOnTheSimulator(t *testing.T) {
	dir := t.TempDir()
	err := errors.Join(os.CopyFS(dir, os.DirFS("start/go")), os.Remove(filepath.Join(dir, "main.go")),
		os.CopyFS(dir, os.DirFS("testdata/solutions")))
	if err == nil {
		err = gosim.Build(t.Context(), gosim.BuildOptions{Dir: dir, Args: []string{"-ldflags=-w", "-o", "node"}})
	}
	if err != nil {
		t.Fatal(err)
	}
	run := func(l labs.Lab, seed uint64, nemesis []string, args ...string) *labs.Run {
		r, err := labs.Do(t.Context(), l, labs.Options{
			Seed: seed, Time: 10 * time.Second, Rate: 50, Nemesis: nemesis, On: "sim", DiskModel: "strict",
			Program: append([]string{filepath.Join(dir, "node"), l.Name}, args...),
			Start:   func(s nodes.Spec) (labs.Cluster, error) { return gosim.StartNodes(s) },
		})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}

	// The solutions use goroutines, files with fsync, gossip and the services.
	for _, l := range []labs.Lab{BroadcastLab(), UniqueIDs(), Kafka()} {
		if r := run(l, 2, []string{"partition", "kill", "power-loss", "clock"}); r.Verdict != history.Pass {
			t.Errorf("%s: %s: %s", l.Name, r.Verdict, r.Reason)
		}
	}

	if r := run(EchoLab(), 1, []string{"starve"}); r.Verdict != history.Pass || len(r.Schedule) == 0 {
		t.Errorf("with %d starvations: %s: %s", len(r.Schedule), r.Verdict, r.Reason)
	}

	for _, faults := range []string{"kill:n0:call=write", "power-loss:at=fsync", "steps,kill", "scenarios,kill,partition"} {
		r := run(LinKV(), 1, strings.Split(faults, ","))
		hit := func(w history.Window) bool { return w.Took && (w.Step != "" || strings.HasPrefix(faults, "scenarios")) }
		if r.Verdict != history.Pass || !slices.ContainsFunc(r.History.Windows, hit) {
			t.Errorf("%s: %s: %s: %v", faults, r.Verdict, r.Reason, r.History.Windows)
		}
	}

	caught := 0 // about a quarter of the seeds cut the power of the primary at the right time
	for seed := uint64(0); seed < 4 || seed < 40 && caught == 0; seed++ {
		r := run(LinKV(), seed, []string{"adversary", "power-loss", "partition"}, "never-syncs")
		o := r.Again()
		o.Start = r.Options.Start
		again, err := labs.Do(t.Context(), LinKV(), o)
		if err != nil || !r.Schedule.Cued() || !reflect.DeepEqual(r.History.Ops, again.History.Ops) {
			t.Errorf("seed %d of the adversary has no cues, or its record does not replay (%v)", seed, err)
		}
		if r.Broke("L1") {
			caught++
		}
	}
	if caught == 0 {
		t.Error("the adversary missed a node that never syncs")
	}

	power := []string{"power-loss:all"}
	if r := run(LinKV(), 1, power); r.Verdict != history.Pass {
		t.Errorf("with fsync: %s: %s", r.Verdict, r.Reason)
	}
	var folders [2]string
	for i := range folders {
		r := run(LinKV(), 1, power, "never-syncs")
		if !slices.ContainsFunc(r.Judged, func(j labs.Judged) bool { return j.ID == "L1" && j.Verdict == history.Fail }) {
			t.Fatalf("without fsync: %s: %s", r.Verdict, r.Reason)
		}
		origin := labs.Origin{Started: time.Unix(0, 0)}
		if folders[i], err = r.Save(filepath.Join(t.TempDir(), "run"), origin, LinKV().System, nil); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range labs.Repeated() {
		a, errA := os.ReadFile(filepath.Join(folders[0], name))
		b, errB := os.ReadFile(filepath.Join(folders[1], name))
		if err := errors.Join(errA, errB); err != nil || !bytes.Equal(a, b) {
			t.Errorf("%s differs between two runs of a seed (%v)", name, err)
		}
	}
}
