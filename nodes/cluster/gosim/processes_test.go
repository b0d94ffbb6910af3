//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// These tests cover the behaviour of processes that the conformance program cannot compare with Linux.

func TestInitPassesSignalsToTheFirstProcess(t *testing.T) {
	c := start(t, 1, ordinary("n1", "sh", "-c", `trap 'exit 7' TERM; kill -KILL 1; (kill 1) & sleep 10 & wait`))
	if exit := c.runToExit("n1"); exit.Status != 7 {
		t.Errorf("exit: %+v\n%s", exit, c.output("n1"))
	}
}

func TestInitReapsOrphans(t *testing.T) {
	c := start(t, 1, ordinary("n1", "sh", "-c", `pid=$(sleep 1 >/dev/null & echo $!)
		kill -0 $pid && echo alive; sleep 2; kill -0 $pid || echo reaped`))
	c.runToExit("n1")
	c.expect("n1", "alive")
	c.expect("n1", "reaped")
}

func TestEndOfPauseDoesNotContinueStoppedChild(t *testing.T) {
	c := start(t, 1, ordinary("n1", "sh", "-c", `sh -c 'kill -STOP $$; echo child' &
		sleep 5; echo parent; kill -CONT $!; wait`))
	c.runFor(time.Second)
	c.must(c.Pause(t.Context(), "n1"))
	c.runFor(time.Second)
	c.must(c.Resume(t.Context(), "n1"))
	c.runToExit("n1")
	if got := strings.Fields(c.output("n1")); len(got) != 2 || got[0] != "parent" {
		t.Errorf("the output is %q, want parent and then child", got)
	}
}

func TestSocketReferenceCycleIsFreedBeforeRestart(t *testing.T) {
	c := start(t, 1, conformance(t, "cycle"))
	c.runFor(time.Second)
	c.must(c.Boot(t.Context(), "a"))
	c.runFor(time.Second)
	if strings.Count(c.output("a"), "bind: ok") != 2 {
		t.Errorf("the name was not free at both starts:\n%s", c.output("a"))
	}
}

func TestUserCanRaiseOpenFileLimitUntilItIsLowered(t *testing.T) {
	s := ordinary("n1", "sh", "-c", "ulimit -n 65536 && echo raised; ulimit -n 100; ulimit -n 101 || echo refused")
	s.Program.User = "nobody"
	c := start(t, 1, s)
	c.runToExit("n1")
	c.expect("n1", "raised")
	c.expect("n1", "refused")
}

func TestCPUClockSleepAndTooManySemaphoresAreReported(t *testing.T) {
	executable := ordinaryConformance(t)
	c := start(t, 1, onRoot(t, executable, "limits", "/tmp"))
	c.runToExit("a")
	for _, text := range []string{
		"does not support clock_nanosleep on a CPU-time clock",
		"set 0 ok", "set 1 ENOSPC", "does not support more than 32000 System V semaphores",
	} {
		c.expect("a", text)
	}
}

func TestFailureOfSimulatorInChildEndsContainer(t *testing.T) {
	c := start(t, 1, ordinary("n1", "sh", "-c", "sleep 1; echo survived"))
	failure := errors.New("the handler failed")
	c.services["n1"].Handle(unix.SYS_CLOCK_NANOSLEEP, func(*kernel.Call) (int64, error) { return 0, failure })
	if err := c.Run(time.Minute); !errors.Is(err, failure) || strings.Contains(c.output("n1"), "survived") {
		t.Errorf("the error is %v, and the output is:\n%s", err, c.output("n1"))
	}
}

func TestUlimitsApplyToChildrenAndRootCannotRaiseThem(t *testing.T) {
	s := ordinary("n1", "bash", "-c", `sh -c 'echo files $(ulimit -Sn) $(ulimit -Hn)'; ulimit -n 41 || echo refused
		grep locked /proc/self/limits | tr -s ' '; echo 30>/dev/null || echo beyond`)
	s.Program.Ulimits = map[string]Ulimit{"nofile": {30, 40}, "memlock": {4096, -1}}
	c := start(t, 1, s)
	c.runToExit("n1")
	for _, text := range []string{"files 30 40", "refused", "Max locked memory 4096 unlimited", "beyond"} {
		c.expect("n1", text)
	}
}

func TestChrootKeepsTheMountThroughWhichAVolumeWasReached(t *testing.T) {
	s := ordinary("n1", "perl", "-MCwd", "-le", `
		chroot "/jail" and chdir "/inner" or die; print "cwd ", Cwd::getcwd();
		chroot "." or die; print "mkdir ", mkdir("/new") ? "succeeded" : $!`)
	s.Mounts = []Mount{{Target: "/data", Volume: "v"}, {Target: "/jail/inner", Volume: "v", ReadOnly: true}}
	c := start(t, 1, s)
	c.runToExit("n1")
	c.expect("n1", "cwd /inner\nmkdir Read-only file system")
}
