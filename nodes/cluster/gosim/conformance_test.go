//go:build linux && (amd64 || arm64)

package gosim

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	conformanceSource = "testdata/programs/conformance"
	conformanceSeeds  = 3

	noPreemptionSignals = "GODEBUG=asyncpreemptoff=1"
)

// TestTheKernelAgreesWithLinux runs the conformance program on this machine and in the simulator, both from lab build
// and as an ordinary executable. TMPDIR selects the real file system. The reference is Linux 6.18, with TMPDIR on ext4,
// tmpfs and overlayfs. Only root runs the cases on changes of user.
func TestTheKernelAgreesWithLinux(t *testing.T) {
	executable := ordinaryConformance(t)
	for _, topic := range strings.Fields(`files directories locks mappings fifos aio terminals descriptors tcp udp unix net
		polling time process signals sigterm sigaction sigkill exit random-files random-sockets random-epoll`) {
		t.Run(topic, func(t *testing.T) {
			want := runOnLinux(t, executable, topic)
			t.Run("lab-build", func(t *testing.T) { compareRuns(t, want, conformance(t, topic), conformanceSeeds) })
			t.Run("ordinary", func(t *testing.T) { compareRuns(t, want, onRoot(t, executable, topic, "/tmp"), 1) })
		})
	}
}

// TestProcessesAgreeWithLinux runs the part of the conformance program that is written in C.
func TestProcessesAgreeWithLinux(t *testing.T) {
	executable := buildOnce(t, "c-conformance", func(path string) error {
		sources, _ := filepath.Glob(conformanceSource + "/c/*.c") // the pattern is valid
		return compile(exec.Command("gcc", slices.Concat([]string{"-pthread", "-o", path,
			"-fmacro-prefix-map=" + conformanceSource + "/="}, sources, []string{"-lrt"})...))
	})
	for _, topic := range strings.Fields("children jobs handlers timers futexes ipc users permissions sharing sockets") {
		t.Run(topic, func(t *testing.T) {
			if (topic == "users" || topic == "permissions") && !hasContainerCapabilities() {
				t.Skip("*** SKIPPED: only root can change its user")
			}
			compareRuns(t, runOnLinux(t, executable, topic), onRoot(t, executable, topic, "/tmp"), conformanceSeeds)
		})
	}
}

func hasContainerCapabilities() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && os.Geteuid() == 0 && kernel.ContainerCapabilities&^sets[0].Effective == 0
}

// ordinaryConformance builds the conformance program once with go build, and returns its path.
func ordinaryConformance(t *testing.T) string {
	t.Helper()
	return buildOnce(t, "ordinary-conformance", func(path string) error {
		cmd := exec.Command("go", "build", "-ldflags=-w", "-o", path, "./"+conformanceSource)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		return compile(cmd)
	})
}

// onRoot returns a service that runs an ordinary executable in the environment that the real run has.
func onRoot(t *testing.T, executable string, args ...string) Service {
	if err := OrdinaryAvailable(); err != nil {
		t.Skip("*** SKIPPED: ", err)
	}
	const path = "/opt/conformance" // the real path may be below /dev, which the machine replaces
	return Service{
		ID: "a", Root: hostRoot(), Mounts: []Mount{{Target: path, Source: executable, ReadOnly: true}},
		Program: Program{Args: append([]string{path}, args...), Env: []string{noPreemptionSignals}},
	}
}

func compareRuns(t *testing.T, want []string, s Service, seeds uint64) {
	for seed := range seeds {
		if found := differences(want, runSimulated(t, seed, s)); len(found) > 0 {
			t.Fatalf("seed %d:\n%s", seed, strings.Join(found, "\n"))
		}
	}
}

// runOnLinux returns the lines that the program prints, followed by its exit status.
func runOnLinux(t *testing.T, executable, topic string) []string {
	cmd := exec.CommandContext(t.Context(), executable, topic, t.TempDir())
	cmd.Env = []string{noPreemptionSignals}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || len(out) == 0 || strings.Contains(string(out), "FAILED") {
		t.Fatalf("the program does not work on Linux: %v\n%s", err, out)
	}
	status := cmd.ProcessState.ExitCode()
	if wait := cmd.ProcessState.Sys().(syscall.WaitStatus); wait.Signaled() {
		status = 128 + int(wait.Signal())
	}
	return strings.Split(fmt.Sprint(string(out), "exit status ", status), "\n")
}

func runSimulated(t *testing.T, seed uint64, s Service) []string {
	c := start(t, seed, s)
	c.runFor(time.Hour)
	if len(c.exits["a"]) != 1 {
		t.Fatalf("the program did not end:\n%s", c.output("a"))
	}
	return append(c.logs["a"], fmt.Sprint("exit status ", c.exits["a"][0].Status))
}

// differences describes the lines that differ. It compares case by case, so that an extra line affects only its case.
func differences(linux, simulated []string) (found []string) {
	const mostPerCase = 6
	want, got := splitCases(linux), splitCases(simulated)
	for i := range max(len(want), len(got)) {
		want, got, before := item(want, i), item(got, i), len(found)
		for j := 0; j < max(len(want), len(got)) && len(found) < before+mostPerCase; j++ {
			if w, g := item(want, j), item(got, j); w != g {
				found = append(found, fmt.Sprintf("%s: %s\n\tLinux:     %s\n\tsimulator: %s",
					item(want, 0), sourceOf(cmp.Or(w, g)), w, g))
			}
		}
	}
	return found
}

func splitCases(lines []string) (cases [][]string) {
	for i, line := range lines {
		if i == 0 || strings.HasPrefix(line, "case ") {
			cases = append(cases, nil)
		}
		cases[len(cases)-1] = append(cases[len(cases)-1], line)
	}
	return cases
}

// item returns the element at an index, or the zero value.
func item[T any](list []T, i int) (element T) {
	if i >= 0 && i < len(list) {
		return list[i]
	}
	return element
}

// sourceOf returns the statement that printed a line, which starts with FILE:LINE.
func sourceOf(line string) string {
	position, _, _ := strings.Cut(line, " ")
	name, digits, _ := strings.Cut(position, ":")
	number, _ := strconv.Atoi(digits)
	source, _ := os.ReadFile(filepath.Join(conformanceSource, name)) // some lines have no position
	return strings.TrimSpace(item(strings.Split(string(source), "\n"), number-1))
}

func TestTheComparisonWithLinuxFindsChangedMissingAndExtraLines(t *testing.T) {
	linux := []string{"case 0 a", "ok", "case 1 b", "ENOENT"}
	for _, simulated := range [][]string{
		{"case 0 a", "ok", "case 1 b", "ENOTDIR"},
		{"case 0 a", "case 1 b", "ENOENT"},
		{"case 0 a", "ok", "extra", "case 1 b", "ENOENT"},
		append(slices.Clone(linux), "case 2 c"),
	} {
		if found := differences(linux, simulated); len(found) != 1 {
			t.Errorf("the differences of %q are %q, want one", simulated, found)
		}
	}
}
