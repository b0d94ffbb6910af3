//go:build unix

package process_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/labstest"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/process"
)

// This very program is a lab if its first argument is a command of one, and a node of a certain character (see
// hostile_test.go) if that is "be".
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "be" {
		be(os.Args[2], os.Args[3:])
		return
	}
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(cmd.Main(multimaster.Lab(), labstest.Lab(), maelstrom.EchoLab()))
	}
	flag.Parse()
	flag.Set("test.parallel", "12") // what is tested here waits for most of its time
	os.Exit(m.Run())
}

type deaf struct{}

func (deaf) Event(time.Duration, nodes.ID, any)  {}
func (deaf) Reached(nodes.ID, string)            {}
func (deaf) Log(time.Duration, nodes.ID, string) {}

func own(s nodes.Spec) (labs.Cluster, error) { return process.StartOwn(s) }

// theirs runs the system's own node as if it were somebody else's program.
func theirs(s nodes.Spec) (labs.Cluster, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	s.Program = []string{self, "node", s.System.Name, "--stdio", "--data", "."}
	return process.Start(s)
}

// faults tries all kinds, on several clusters side by side.
func faults(t *testing.T, clusters int, start func(nodes.Spec) (labs.Cluster, error), cannot ...string) {
	for part := range clusters {
		var kinds []nemesis.Kind
		for i, k := range nemesis.Kinds {
			if i%clusters == part {
				kinds = append(kinds, k)
			}
		}
		t.Run(fmt.Sprintf("part %d of %d", part+1, clusters), func(t *testing.T) {
			t.Parallel()
			labstest.Faults(t, start, kinds, cannot...)
		})
	}
}

func TestClientObservesEachFaultOnProcesses(t *testing.T) { faults(t, 6, own) }

func TestClientObservesEachFaultOnExternalPrograms(t *testing.T) {
	faults(t, 4, theirs, "power-loss", "clock", "disk")
}

// This test is not parallel. Its faults last 0.6 s and its nodes sync their disks, so it must not run beside the test that
// links a second program.
func TestClientObservesClientAndAdminFaultsOnProcesses(t *testing.T) {
	labstest.Misuse(t, own)
}

func TestClientObservesOverlappingFaultsOnProcesses(t *testing.T) {
	t.Parallel()
	labstest.Meet(t, own)
}

// The other build is this very program, but for what its nodes say of their edition.
func TestAnUpgradeRunsTheOtherProgram(t *testing.T) {
	t.Parallel()
	other := filepath.Join(t.TempDir(), "lab")
	if out, err := exec.Command("go", "test", "-c", "-o", other, "-ldflags", "-X faultlab/labs/labstest.edition=second", ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	labstest.Upgrade(t, own, other, "second")
}

// The loop's clock lags behind real time while the loop is busy. A fault must not be recorded as over before it began.
func TestClockPassesTheRealMomentOfEachFault(t *testing.T) {
	t.Parallel()
	c, err := process.StartOwn(nodes.Spec{System: labstest.System(), Seed: 1, Observer: deaf{}, Topology: three})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	skew := func(ctx context.Context, id nodes.ID) error { return c.Skew(ctx, id, time.Second, 0) }
	for i, fault := range []func(context.Context, nodes.ID) error{skew, c.Pause, c.Resume, c.Kill, c.Boot} {
		time.Sleep(time.Millisecond)
		began := c.Elapsed()
		if err := fault(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		if c.Now() < began {
			t.Errorf("fault %d began at %s, but the clock then showed %s", i, began, c.Now())
		}
	}
}

// What a run leaves of its nodes' folders are the files that lab node itself would boot from.
func TestRaceNodeFoldersAreInRunFolder(t *testing.T) {
	t.Parallel()
	c, err := process.StartOwn(nodes.Spec{System: multimaster.Lab().System, Seed: 1, Observer: deaf{}, Topology: three})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Run(c.Now() + time.Second); err != nil {
		t.Error(err)
	}
	c.Kill(context.Background(), "n2") // what it wrote is there all the same
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := c.SaveDisks(dir); err != nil {
		t.Fatal(err)
	}
	for _, id := range three.IDs() {
		for _, file := range []string{"member", "synced"} {
			if info, err := os.Stat(filepath.Join(dir, string(id), "disk", file)); err != nil || info.Size() == 0 {
				t.Errorf("%s of %s: %v", file, id, err)
			}
		}
	}
	// A node that was not killed has synced all that it wrote, to the last byte: so a change of it is damage, and no torn tail.
	logs, _ := filepath.Glob(filepath.Join(dir, "n1", "disk", "*.log"))
	for _, name := range logs {
		text, err := os.ReadFile(name)
		if err != nil || len(text) == 0 {
			t.Fatalf("%s: %d bytes, %v", name, len(text), err)
		}
		text[len(text)-1] ^= 1
		if err := os.WriteFile(name, text, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	read, err := host.ReadDisk(filepath.Join(dir, "n1", "disk"))
	if err != nil || len(read) == 0 {
		t.Fatalf("%d logs, %v", len(read), err)
	}
	for _, l := range read {
		if l.Damage == nil {
			t.Errorf("nobody sees that the last byte of %s has changed", l.File)
		}
	}
}

func TestMultiMasterGuaranteesHoldOnProcesses(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it takes half a minute")
	}
	lab := multimaster.Lab()
	run, err := labs.Do(context.Background(), lab, labs.Options{
		Seed: 2, Time: 10 * time.Second, Rate: 60, Nemesis: []string{"kill", "partition", "pause"}, On: "process", Real: true,
		Start: func(s nodes.Spec) (labs.Cluster, error) { return process.StartOwn(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, j := range run.Judged {
		if strings.HasPrefix(j.ID, "O") && j.ID != "O9" && j.Verdict == history.Fail {
			t.Errorf("%s %s: %s", j.ID, j.Name, j.Reason)
		}
	}
	if len(run.Broken) > 0 {
		t.Error(run.Reason)
	}
	if run.Results().Operations.OK < 300 {
		t.Errorf("only %d operations succeeded", run.Results().Operations.OK)
	}
}
