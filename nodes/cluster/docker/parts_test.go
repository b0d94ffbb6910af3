package docker

import (
	"debug/elf"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// What can be tried without an engine.

func TestCheckedInDockerfileMatchesBuild(t *testing.T) {
	text, err := os.ReadFile("../../../docker/Dockerfile")
	byDefault := strings.ReplaceAll(regexp.MustCompile(`(?m)^(#|ARG) .*\n`).ReplaceAllString(string(text), ""), "${LAB_PROGRAM:-lab}", "lab")
	if err != nil || byDefault != dockerfile {
		t.Errorf("docker/Dockerfile is %q (%v), and lab builds %q", text, err, dockerfile)
	}
}

func TestContainersRunThisBinaryOrItsSibling(t *testing.T) {
	self, err := os.Executable()
	if err != nil || runtime.GOOS != "linux" {
		t.Skip(err)
	}
	if err := fits(self, runtime.GOARCH); err != nil { // as go test makes one without CGO_ENABLED=0
		t.Skip(err)
	}
	dir := t.TempDir()
	copyTo := func(name string, change func([]byte)) string {
		text, err := os.ReadFile(self)
		if err != nil {
			t.Fatal(err)
		}
		change(text)
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, text, 0o755); err != nil {
			t.Fatal(err)
		}
		return path
	}
	other := map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	foreign := func(text []byte) { // e_machine of an ELF file
		text[18], text[19] = byte(elf.EM_S390), 0
	}
	good := copyTo("good", func([]byte) {})
	if got, err := program(good, runtime.GOARCH); got != good || err != nil {
		t.Errorf("for a static program of this machine it is %q, %v", got, err)
	}
	bad := copyTo("bad", foreign)
	for _, c := range []struct{ self, arch, want string }{
		{bad, runtime.GOARCH, "is for s390, but the Docker engine is " + runtime.GOARCH},
		{good, other, "but the Docker engine is " + other},
		{"parts_test.go", runtime.GOARCH, "is not a Linux executable"},
	} {
		_, err := program(c.self, c.arch)
		cannot := (*Cannot)(nil)
		if !errors.As(err, &cannot) || !strings.Contains(cannot.Why, c.want) || !strings.Contains(cannot.Fix, "GOARCH="+c.arch) {
			t.Errorf("for %s on %s: %v", c.self, c.arch, err)
		}
	}
	sibling := copyTo("lab-linux-"+runtime.GOARCH, func([]byte) {})
	if got, err := program(bad, runtime.GOARCH); got != sibling || err != nil {
		t.Errorf("next to a sibling that fits it is %q, %v", got, err)
	}
	if shell, err := exec.LookPath("sh"); err == nil {
		if err := fits(shell, runtime.GOARCH); err == nil || !strings.Contains(err.Error(), "linked dynamically") {
			t.Logf("of %s it is said: %v", shell, err)
		}
	}
}

func TestResourceOwnerIsAliveUntilItsProcessExits(t *testing.T) {
	if alive, known := ownerAlive(owner()); !alive || !known {
		t.Error("this process is said to be no more")
	}
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("no /proc")
	}
	child := exec.Command(os.Args[0], "-test.run", "^$")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(owner(), "/")
	label := strings.Join([]string{parts[0], parts[1], strconv.Itoa(child.Process.Pid), began(child.Process.Pid)}, "/")
	child.Wait()
	if alive, known := ownerAlive(label); alive || !known {
		t.Error("a process that ended is said to live")
	}
	parts[3] = "1"
	if alive, _ := ownerAlive(strings.Join(parts, "/")); alive {
		t.Error("a number that came again is taken for its former process")
	}
	parts[0] = "elsewhere"
	if alive, known := ownerAlive(strings.Join(parts, "/")); !alive || known {
		t.Error("it is said to be known of another machine's process whether it lives")
	}
}

func TestLinkFaultsCombine(t *testing.T) {
	q := add(nodes.Quality{LossPerMille: 500, Delay: time.Second}, nodes.Quality{LossPerMille: 500, Delay: time.Second, Cut: true})
	if q != (nodes.Quality{LossPerMille: 750, Delay: 2 * time.Second, Cut: true}) {
		t.Errorf("they come to %+v", q)
	}
	if eitherPerMille(1000, 300) != 1000 || eitherPerMille(0, 300) != 300 {
		t.Error("a certain loss and a chance of one come to ", eitherPerMille(1000, 300), eitherPerMille(0, 300))
	}
}

func TestMissingKernelFeatureIsReportedWithFix(t *testing.T) {
	none := holder.Abilities{Why: "no nftables"}
	for _, q := range []nodes.Quality{{Cut: true}, {Hold: true}, {LossPerMille: 1}, {Delay: 1}, {Jitter: 1}} {
		if no := refuses(none, q); no == nil || !strings.Contains(no.Why, "no nftables") || no.Fix == "" {
			t.Errorf("%+v: %v", q, no)
		}
	}
	if no := refuses(none, nodes.Quality{DuplicatePerMille: 5}); no != nil {
		t.Errorf("what nodes do themselves needs no kernel: %v", no)
	}
}

// What a plain go build makes where there is a C compiler: it is linked to the C library, which comes along.
func TestAProgramThatIsLinkedDynamicallyRunsInContainers(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" || runtime.GOOS != "linux" {
		t.Skip("set LAB_DOCKER=1, since it builds a program for a while")
	}
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skip("there is no C compiler: ", err)
	}
	program := filepath.Join(t.TempDir(), "lab")
	build := exec.Command("go", "build", "-o", program, "faultlab/cmd/lab")
	build.Env = append(os.Environ(), "CGO_ENABLED=1")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if why := fits(program, runtime.GOARCH); !errors.Is(why, errDynamic) {
		t.Fatalf("it is not linked dynamically: %v", why)
	}
	run := exec.Command(program, "doctor", "--on", "docker")
	run.Dir = t.TempDir()
	if out, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
