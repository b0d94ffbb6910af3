// Package plaintest tests the runtimes from a test binary like a user's: it has no TestMain and does not link package cmd.
package plaintest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/designs/multimaster"
)

const (
	depthName = "PLAINTEST_DEPTH" // the number of ancestors that are this binary
	trailName = "PLAINTEST_TRAIL" // a folder in which each copy that runs a test creates a file named after its depth
)

// fuse skips the test in copies of this binary that are nested deeper than limit, so that a broken guard cannot cause
// endless recursion. It returns a function that lists the depths at which copies ran a test.
func fuse(t *testing.T, limit int) (depths func() string) {
	depth, _ := strconv.Atoi(os.Getenv(depthName))
	if depth == 0 {
		t.Setenv(trailName, t.TempDir())
	} else if err := os.WriteFile(filepath.Join(os.Getenv(trailName), strconv.Itoa(depth)), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if depth > limit {
		t.Skip("this is a copy")
	}
	t.Setenv(depthName, strconv.Itoa(depth+1))
	return func() (all string) {
		files, err := os.ReadDir(os.Getenv(trailName))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			all += f.Name()
		}
		return all
	}
}

// oneNode returns a Spec without an Observer.
func oneNode() nodes.Spec {
	members := []nodes.Member{{ID: "a1", Region: "A", Zone: "A1"}}
	return nodes.Spec{System: multimaster.System(), Topology: nodes.Topology{Members: members}}
}

func TestHelperCommandsRunNoTests(t *testing.T) {
	depths := fuse(t, 0)
	for args, want := range map[string]string{
		"node-sweep cluster": "",
		"node-sweep":         "lab: node-sweep: expected the name of one cluster\n",
		"node-net surplus":   "lab: node-net: unexpected argument \"surplus\"\n",
	} {
		helper := exec.Command(os.Args[0], strings.Fields(args)...)
		helper.Stdin = strings.NewReader("gone\n")
		if out, err := helper.CombinedOutput(); string(out) != want || (err == nil) != (want == "") {
			t.Errorf("%s: output %q, error %v; want output %q", args, out, err, want)
		}
	}
	if got := depths(); got != "" {
		t.Errorf("copies ran tests at depths %s", got)
	}
}

func TestStartOwnReportsAProgramThatIsNotLab(t *testing.T) {
	if err := process.Check(); err != nil {
		t.Skip(err)
	}
	depths := fuse(t, 1)
	c, err := process.StartOwn(oneNode())
	if err == nil {
		c.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "must call cmd.Main") {
		t.Errorf("error %v; want one that names cmd.Main", err)
	}
	if got := depths(); got != "1" {
		t.Errorf("copies ran tests at depths %q; want only 1", got)
	}
}

// needDocker also stops recursion in containers, which do not inherit the variable.
func needDocker(t *testing.T) {
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("LAB_DOCKER is not set: make test-docker")
	}
	if _, err := docker.Check(t.Context()); errors.As(err, new(*docker.Cannot)) {
		t.Skip(err)
	}
}

func TestSmokeStartImageWorksWithoutObserver(t *testing.T) {
	depths := fuse(t, 0)
	needDocker(t)
	program := filepath.Join(t.TempDir(), "keeper")
	if out, err := exec.Command("go", "build", "-o", program, "../../docker/testdata/keeper").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	ref, err := docker.Build(t.Context(), docker.Recipe{Program: program, Tag: fmt.Sprintf("lab-test-%d", os.Getpid())})
	if err != nil {
		t.Fatal(err)
	}
	defer exec.Command("docker", "rmi", "--force", ref).Run()
	c, err := docker.StartImage(oneNode(), ref)
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(c.Kill(t.Context(), "a1"), c.Boot(t.Context(), "a1"), c.Run(c.Now()+100*time.Millisecond), c.Close())
	if err != nil {
		t.Error(err)
	}
	if got := depths(); got != "" {
		t.Errorf("copies ran tests at depths %s", got)
	}
}

func TestSmokeStartReportsProgramThatIsNotLab(t *testing.T) {
	fuse(t, 0)
	needDocker(t)
	c, err := docker.Start(oneNode())
	c.Close()
	if err == nil || !strings.Contains(err.Error(), "must call cmd.Main") {
		t.Errorf("error %v; want one that names cmd.Main", err)
	}
}
