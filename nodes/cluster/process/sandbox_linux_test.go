package process

import (
	"context"
	"errors"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestCommandThatLostItsTimeToOtherProcessesIsStarved(t *testing.T) {
	runtime.LockOSThread() // never unlocked: the thread and its children keep to one CPU
	var allowed, one unix.CPUSet
	err := unix.SchedGetaffinity(0, &allowed)
	for cpu := 0; err == nil && one.Count() == 0; cpu++ {
		if allowed.IsSet(cpu) {
			one.Set(cpu)
		}
	}
	if err := errors.Join(err, unix.SchedSetaffinity(0, &one)); err != nil {
		t.Fatal(err)
	}
	spin := []string{"sh", "-c", "while :; do :; done"}
	rival := exec.Command(spin[0], spin[1:]...)
	if err := rival.Start(); err != nil {
		t.Fatal(err)
	}
	defer rival.Wait()
	defer rival.Process.Kill()
	for limit := 200 * time.Millisecond; ; limit *= 2 { // Linux reports a wait only when it has ended
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		_, err := (*Cell)(nil).Run(ctx, t.TempDir(), spin, nil)
		cancel()
		if _, starved := errors.AsType[*starvedError](err); starved {
			return
		}
		if limit > 10*time.Second {
			t.Fatalf("got %v", err)
		}
	}
}
