package docker

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/nodes"
)

func TestADerivedImageKeepsItsUserUnlessTheServerRefusesRoot(t *testing.T) {
	for _, c := range []struct {
		image, flag  string
		unprivileged bool
		want         string
	}{
		{"", "", false, "0"},
		{"redis", "", false, "redis"},
		{"", "", true, "1000:1000"},
		{"root", "", true, "1000:1000"},
		{"0:0", "", true, "1000:1000"},
		{"1001", "", true, "1001"},
		{"1001", "postgres", true, "postgres"},
	} {
		r := Recipe{System: nodes.System{Name: "db", Server: &nodes.Server{Unprivileged: c.unprivileged}}, From: "base", User: c.flag}
		got := derivation(r, c.image, []string{"/opt/db/server", "--config"})
		if last := got[strings.LastIndex(got, "USER "):]; !strings.HasPrefix(last, "USER "+c.want+"\n") || !strings.Contains(last, "--prepare") {
			t.Errorf("%+v: the server is not prepared as %s:\n%s", c, c.want, got)
		}
		if !strings.Contains(got, "PATH=$PATH:/opt/db\n") {
			t.Errorf("the folder of the entry point is not in PATH:\n%s", got)
		}
	}
}

func TestAnAccountIsAddedOnlyIfItIsMissing(t *testing.T) {
	root := t.TempDir()
	for _, user := range []string{"1000:1000", "1000", "lab1000", "70"} {
		if err := setUpAccount(root, user); err != nil {
			t.Fatal(err)
		}
	}
	const want = "lab1000:x:1000:1000::/tmp:/bin/sh\nlab70:x:70:70::/tmp:/bin/sh\n"
	if got, err := os.ReadFile(filepath.Join(root, "etc", "passwd")); string(got) != want {
		t.Errorf("passwd is %q, %v; want %q", got, err, want)
	}
	if info, err := os.Stat(filepath.Join(root, "tmp")); err != nil || info.Mode() != fs.ModeDir|fs.ModeSticky|0o777 {
		t.Errorf("tmp is %v, %v", info, err)
	}
	if err := setUpAccount(root, "absent"); err == nil {
		t.Error("an unknown name was accepted")
	}
}

func TestTheErrorOfAStepIsFoundInTheBuildLog(t *testing.T) {
	const steps = "Step 4/6 : RUN [\"/lab\", \"node-server\"]\n ---> Running in 1234\n"
	if got := failedStep(steps + "\x1b[91mlab: no server\n\x1b[0m"); got == nil || got.text != "no server" {
		t.Errorf("found %v", got)
	}
	if got := failedStep(steps + "no space left on device\n"); got != nil {
		t.Errorf("found %v in an error of the engine", got)
	}
}

func TestFailedStepReadsErrorsOfRealCommands(t *testing.T) {
	for _, args := range [][]string{{serverCommand, "absent", "--prepare"}, {sidecarCommand, "absent"}} {
		out, _ := exec.Command(os.Args[0], args...).CombinedOutput()
		if got := failedStep(string(out)); got == nil || !strings.Contains(got.text, "absent") {
			t.Errorf("%s: found %v in %q", args, got, out)
		}
	}
}
