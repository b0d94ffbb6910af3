package process_test

import (
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"faultlab/labs/designs/multimaster"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
)

// The simulator starts its processes in the same way, and may run in one program with a cluster of processes.
func TestCloseLeavesOtherChildrenOfTheProgramAlone(t *testing.T) {
	leader := exec.Command("cat")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := leader.StdinPipe()
	if err == nil {
		err = leader.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close()
	zombie := exec.Command("true")
	zombie.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: leader.Process.Pid}
	if err := zombie.Start(); err != nil {
		t.Fatal(err)
	}
	if err := unix.Waitid(unix.P_PID, zombie.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}

	c, err := process.StartOwn(nodes.Spec{System: multimaster.Lab().System, Seed: 1, Observer: deaf{}, Topology: three})
	if err == nil {
		err = c.Close()
	}
	if err != nil {
		t.Fatal(err)
	}

	if err := zombie.Wait(); err != nil {
		t.Errorf("the cluster reaped a child that it did not start: %v", err)
	}
	input.Close()
	if err := leader.Wait(); err != nil {
		t.Errorf("the cluster killed a child that it did not start: %v", err)
	}
}
