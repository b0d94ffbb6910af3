//go:build linux && (amd64 || arm64)

package gosim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestGuestReachesNoRealSocketOrFile(t *testing.T) {
	dir, err := os.MkdirTemp("", "guard") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	given := filepath.Join(dir, "given")
	err = errors.Join(os.Mkdir(given, 0o777), os.WriteFile(given+"/file", []byte("real"), 0o666),
		os.WriteFile(dir+"/hidden", []byte("key"), 0o666), os.Symlink(dir+"/hidden", given+"/link"))
	tcp, tcpErr := net.Listen("tcp", "127.0.0.1:0")
	local, localErr := net.Listen("unix", given+"/socket")
	if err = errors.Join(err, tcpErr, localErr); err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	defer local.Close()

	s := guest(t, "outside", fmt.Sprint(tcp.Addr().(*net.TCPAddr).Port), dir, fmt.Sprint(os.Getpid()))
	s.Root = hostRootWith(given)
	c := start(t, 1, s)
	c.runToExit("n1")
	c.expect("n1", "tcp: ECONNREFUSED\nunix: -1\nhidden: ENOENT\nlink: ENOENT\nparent: ENOENT\n"+
		"write: ok\ncreate: ok\nsignal: ESRCH")
	if data, _ := os.ReadFile(given + "/file"); string(data) != "real" {
		t.Errorf("the real file has %q", data)
	}
	if _, err := os.Stat(given + "/new"); err == nil {
		t.Error("the guest has created a real file")
	}
}

func TestGuestCannotChangeOrUseTheStub(t *testing.T) {
	const segv = int(syscall.SIGSEGV)
	c := start(t, 1, guest(t, "stub"))
	c.runToExit("n1")
	c.expect("n1", fmt.Sprintf("page 1: allowed 0, read 0, write %d\npage 2: allowed 0, read 0, write 0\n"+
		"page 3: allowed 0, read 0, write %[1]d\nstub's mapping: %[1]d", segv))
	c.expect("n1", "x32: ENOSYS")
}

func TestGuestCannotMoveTheClock(t *testing.T) {
	c := start(t, 1, guest(t, "clock_page"))
	c.runToExit("n1")
	c.expect("n1", "clock is sound: 1")
}

func TestGuestCannotReadBeyondItsMappings(t *testing.T) {
	c := start(t, 1, guest(t, "neighbours"))
	c.runToExit("n1")
	c.expect("n1", fmt.Sprintf("file: 0 %d\noffset: %[1]d\ngrown file: 0 %[1]d\n"+
		"grown memory 0: 0 %[1]d %[1]d\ngrown memory 1: 0 %[1]d %[1]d", int(syscall.SIGBUS)))
}

func TestExtendedMappingKeepsItsAdviceForFork(t *testing.T) {
	c := start(t, 1, guest(t, "advice"))
	c.runToExit("n1")
	c.expect("n1", fmt.Sprintf("absent: %d, wiped: 0", int(syscall.SIGSEGV)))
}

func TestGuestCannotChangeTheFilesOfAnotherRun(t *testing.T) {
	for range 2 {
		c := start(t, 1, guest(t, "overwrite"))
		c.runToExit("n1")
		c.expect("n1", "constant: o\nshared: EACCES")
	}
}

func TestSimulatorStopsGuestAtRuntimeLimits(t *testing.T) {
	const memory = "its memory exceeded the limit of 32 MiB"
	for command, why := range map[string]string{
		"vsyscall":           "it called the vsyscall page",
		"int80":              "it made a 32-bit system call",
		"spin":               "the watchdog found it spinning in spin (/guest+0x",
		"busy_wait counting": "the watchdog found it spinning",
		"busy_wait endless":  "the watchdog found it spinning",
		"threads":            "it started more than 1000 processes and threads",
		"zombies":            "it did not wait for more than 4000 children",
		"mappings":           "it made more than 32768 mappings",
		"objects":            "it mapped more than 4096 files and shared memory objects",
		"grow":               memory,
		"fill private 40 1":  memory,
		"fill shared 40 1":   memory,
		"fill private 10 4":  memory,
		"hoard mappings":     memory,
		"hoard arguments":    memory,
		"hoard handlers":     memory,
	} {
		t.Run(command, func(t *testing.T) {
			if Arch != "amd64" && slices.Contains([]string{"vsyscall", "int80", "hoard handlers"}, command) {
				t.Skip("only amd64 has this limit")
			}
			s, o := guest(t, strings.Fields(command)...), Options{}
			if why == memory {
				s.Program.Memory = 32 << 20
			} else {
				o.SpinLimit = 200 * time.Millisecond
			}
			c := startWith(t, nodes.Spec{Seed: 1}, o, s)
			broken := c.runToBreak()
			if command == "int80" && strings.Contains(broken.What, "SIGSEGV") {
				t.Skip("this kernel has no 32-bit system calls")
			}
			if !broken.RuntimeLimit || !strings.HasPrefix(broken.What, why) || strings.Contains(c.output("n1"), "real ") {
				t.Errorf("got %+v, want %q\n%s", broken, why, c.output("n1"))
			}
		})
	}
}

func TestMemoryThatForksShareCountsOnce(t *testing.T) {
	for _, command := range []string{"fill inherited 20 4", "hoard nothing"} {
		s := guest(t, strings.Fields(command)...)
		s.Program.Memory = 32 << 20
		if exit := start(t, 1, s).runToExit("n1"); exit != (Exit{}) {
			t.Errorf("%s: %+v", command, exit)
		}
	}
}

func TestIdenticalMappingsShareSimulatorMemory(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	c := start(t, 1, guest(t, "remap"))
	before := heap()
	c.runFor(time.Second)
	if grown := heap() - before; grown > 40<<20 || strings.Count(c.output("n1"), "map: ok") != 20 {
		t.Errorf("20 mappings of 4 MiB took %d MiB:\n%s", grown>>20, c.output("n1"))
	}
}

func TestMalformedExecutablesDoNotCrashSimulator(t *testing.T) {
	s := guest(t, "calls", "1")
	original, err := os.ReadFile(s.Mounts[0].Source)
	if err != nil {
		t.Fatal(err)
	}
	const headers, count = 1000, 60
	random := rand.New(rand.NewPCG(1, 2))
	for i := range count {
		data := []byte(string(original))
		for range 1 + random.IntN(8) {
			data[random.IntN(headers)] = []byte{0, 0x7f, 0xff, byte(random.Uint32())}[random.IntN(4)]
		}
		if i%10 == 0 {
			data = data[:random.IntN(headers*4)]
		}
		s.Mounts = append(s.Mounts, Mount{Target: fmt.Sprint("/bad/", i), Content: data})
	}
	s.Program.Args = []string{"sh", "-c", `chmod +x /bad/*; for f in /bad/*; do $f calls 1 >/dev/null 2>&1; echo status $?; done
		echo '#!/loop' >/loop; chmod +x /loop; /loop; /guest $(printf %0200000d 0)`}
	c := start(t, 1, s)
	c.runToExit("n1")
	for _, text := range []string{"status 0", "status 126", "status 139", "Too many levels", "Argument list too long"} {
		c.expect("n1", text)
	}
}

// realGuests returns the real processes that are children of a process and run the stub.
func realGuests(parent int) (pids []string) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		stat, _ := os.ReadFile(file)
		_, rest, _ := strings.Cut(string(stat), ") ")
		if fields := strings.Fields(rest); len(fields) > 1 && fields[1] == fmt.Sprint(parent) {
			if exe, _ := os.Readlink(filepath.Dir(file) + "/exe"); strings.Contains(exe, "lab-guest") {
				pids = append(pids, filepath.Base(filepath.Dir(file)))
			}
		}
	}
	return pids
}

func TestBusyWaitIsPreemptedAtTheSamePointInEachRun(t *testing.T) {
	if Arch != "amd64" {
		t.Skip("only amd64 recognizes a busy wait")
	}
	var runs []string
	for i := range time.Duration(5) {
		o := Options{SpinLimit: (100 + 20*i) * time.Millisecond}
		c := startWith(t, nodes.Spec{Seed: 1}, o, guest(t, "busy_wait", "plain"))
		c.runToExit("n1")
		c.expect("n1", "the wait has ended")
		runs = append(runs, fmt.Sprint(c.services["n1"].Digest(), c.output("n1")))
	}
	if len(slices.Compact(slices.Clone(runs))) != 1 {
		t.Errorf("the runs differ: %q", runs)
	}
}

func TestCancellationStopsSpinningGuest(t *testing.T) {
	c := startWith(t, nodes.Spec{Seed: 1}, Options{SpinLimit: time.Hour}, guest(t, "spin"))
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	c.Within(ctx)
	c.runFor(time.Second)
	if c.Running("n1") {
		t.Error("the guest still runs")
	}
}

func TestGuestKilledByHostEndsRunWithError(t *testing.T) {
	c := startWith(t, nodes.Spec{Seed: 1}, Options{SpinLimit: time.Minute}, guest(t, "threaded_spin"))
	c.runFor(time.Second)
	guests := realGuests(os.Getpid())
	killer := time.AfterFunc(50*time.Millisecond, func() {
		for _, pid := range guests {
			number, _ := strconv.Atoi(pid)
			_ = syscall.Kill(number, syscall.SIGKILL)
		}
	})
	defer killer.Stop()
	if err := c.Run(time.Hour); err == nil || errors.As(err, new(*nodes.Broken)) {
		t.Errorf("the run returned %v", err)
	}
}

// labChild is the variable that makes the test binary act as the lab that is killed.
const labChild = "GOSIM_TEST_CHILD"

// TestKilledLabLeavesNoProcess also shows that lab needs no privileges.
func TestKilledLabLeavesNoProcess(t *testing.T) {
	if os.Getenv(labChild) != "" {
		s := ordinary("n1", "sh", "-c", "sleep 1000 & sleep 2; while :; do :; done")
		c := startWith(t, nodes.Spec{Seed: 1}, Options{SpinLimit: time.Minute}, s)
		c.runFor(time.Second)
		fmt.Print("!")
		c.runFor(time.Hour)
		return
	}
	lab := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
	lab.Env, lab.Dir = []string{labChild + "=1"}, "/"
	if os.Geteuid() == 0 {
		const nobody = 65534
		lab.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	output, err := lab.StdoutPipe()
	if err = errors.Join(err, lab.Start()); err != nil {
		t.Fatal(err)
	}
	first := make([]byte, 1)
	if _, _ = output.Read(first); first[0] != '!' {
		rest, _ := io.ReadAll(output)
		t.Fatalf("%s%s", first, rest)
	}
	guests := realGuests(lab.Process.Pid)
	_ = lab.Process.Kill()
	_ = lab.Wait()
	if len(guests) < 3 {
		t.Fatalf("found only the processes %v", guests)
	}
	for _, pid := range guests {
		for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
			if _, err := os.Readlink("/proc/" + pid + "/exe"); err != nil { // also for a zombie
				break
			}
			if time.Now().After(deadline) {
				t.Fatalf("process %s is left", pid)
			}
		}
	}
}
