//go:build linux && (amd64 || arm64)

package gosim

import (
	"context"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// forged returns a program that Check takes for output of Build, but that has nothing of the simulator's runtime.
func forged(t *testing.T, args ...string) Program {
	t.Helper()
	path := buildOnce(t, "forged", func(path string) error {
		const entry = "-ldflags=-w -E=main.start"
		return Build(context.Background(), BuildOptions{
			Args: []string{entry, "-o", path}, Packages: []string{"./testdata/programs/forged"}, Native: true,
		})
	})
	return Program{Path: path, Args: append([]string{"forged"}, args...)}
}

func TestForgedProgramReachesNothingReal(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	bystander := exec.Command("sleep", "1000")
	if err := bystander.Start(); err != nil {
		t.Fatal(err)
	}
	defer bystander.Wait()
	defer bystander.Process.Kill()
	dir := t.TempDir()
	key, created := filepath.Join(dir, "key"), filepath.Join(dir, "created")
	if err := os.WriteFile(key, []byte("secret"), 0o666); err != nil {
		t.Fatal(err)
	}
	port, pid := fmt.Sprint(listener.Addr().(*net.TCPAddr).Port), fmt.Sprint(bystander.Process.Pid)
	p := forged(t, "reach", key, created, port, pid)

	broken := crashOf(t, p)
	if !strings.HasSuffix(broken.What, `status 3, after it printed "read: refused"`) {
		t.Errorf("the reason is %q", broken.What)
	}
	confined := broken.Stack
	if _, err := os.Stat(created); err == nil {
		t.Error("the program created a real file")
	}
	free, _ := exec.Command(p.Path, p.Args[1:]...).CombinedOutput()
	for _, attempt := range []string{"read", "create", "connect", "signal", "trace", "fork", "map shared memory", "execute"} {
		if !strings.Contains(confined, attempt+": refused") {
			t.Errorf("in the simulator, %q was not refused:\n%s", attempt, confined)
		}
		if strings.Contains(string(free), attempt+": refused") || !strings.Contains(string(free), "read: done") {
			t.Errorf("outside the simulator, %q fails too:\n%s", attempt, free)
		}
	}
}

func TestForgedProgramIsStoppedAndBlamed(t *testing.T) {
	const corrupt = "it overwrote the memory that it shares with lab"
	for scenario, want := range map[string]string{
		"exit":          "the real process ended with status 3",
		"fault":         "the real process ended by the signal SIGSEGV",
		"sleep":         "it went to sleep in the real kernel",
		"wake":          "the watchdog found it spinning",
		"hoard":         "its memory exceeded the limit",
		"no records":    corrupt,
		"stop time":     corrupt,
		"resume twice":  corrupt,
		"block":         "system calls in progress",
		"blame machine": "could not install its seccomp filter",
	} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			p, o := forged(t, scenario), Options{SpinLimit: 200 * time.Millisecond}
			if scenario == "hoard" {
				p.Memory, o.SpinLimit = 1<<20, time.Minute
			}
			c := startWith(t, nodes.Spec{Seed: 1}, o, Service{ID: "n1", Program: p})
			if broken := c.runToBreak(); !broken.RuntimeLimit || !strings.Contains(broken.What, want) {
				t.Errorf("got %+v, want %q", broken, want)
			}
		})
	}
}

func TestRandomRecordsDoNotCrashSimulator(t *testing.T) {
	for seed := range 4 {
		c := start(t, 1, Service{ID: "n1", Program: forged(t, "random", fmt.Sprint(seed+1))})
		if err := c.Run(5 * time.Millisecond); err != nil && !errors.As(err, new(*nodes.Broken)) {
			t.Errorf("seed %d: %v", seed+1, err)
		}
		c.must(c.Close())
	}
}

func TestContextEndsTheStartOfNodes(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c, err := StartNodesWithin(ctx, nodes.Spec{
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}}}, Program: []string{forged(t).Path, "wake"},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Run(time.Second); err != nil || c.Running("n1") {
		t.Errorf("the context did not stop the program: %v", err)
	}
}

func TestProgramWithAnInterpreterIsRefused(t *testing.T) {
	path := edited(t, forged(t), 0o755, func(data []byte) []byte {
		firstSegment := binary.Size(elf.Header64{})
		binary.LittleEndian.PutUint32(data[firstSegment:], uint32(elf.PT_INTERP))
		return data
	})
	if err := Check(path); err == nil || !strings.Contains(err.Error(), "is not a static executable") {
		t.Errorf("got %v", err)
	}
}
