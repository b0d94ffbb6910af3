//go:build linux

package sizetest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/shirou/gopsutil/v4/process"
)

// A Process is a server that ends with the benchmark. If it exits without a Kill, the benchmark fails with its output.
type Process struct {
	tb     testing.TB
	cmd    *exec.Cmd
	killed atomic.Bool
	ended  chan struct{}
}

// StartProcess starts a program, whose environment is exactly env.
func StartProcess(tb testing.TB, env []string, program string, args ...string) *Process {
	tb.Helper()
	var output bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Env = append([]string{}, env...) // nil would inherit the environment
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	p := &Process{tb: tb, cmd: cmd, ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		if err := cmd.Wait(); !p.killed.Load() {
			tb.Errorf("%s crashed: %v\n%.8000s", cmd, err, &output)
		}
	}()
	tb.Cleanup(p.Kill)
	return p
}

// Kill sends SIGKILL, and waits for the process to end.
func (p *Process) Kill() {
	p.signal()
	<-p.ended
}

func (p *Process) signal() {
	p.killed.Store(true)
	_ = p.cmd.Process.Kill() // it may have ended
}

// CPUSeconds returns the user and system time that the process has used, even after a Kill.
func (p *Process) CPUSeconds() float64 {
	if p.killed.Load() {
		<-p.ended
		return (p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()).Seconds()
	}
	times, err := (&process.Process{Pid: int32(p.cmd.Process.Pid)}).Times()
	if err != nil {
		p.tb.Fatal(err)
	}
	return times.User + times.System
}

// RSS returns the resident memory of a running process, and its peak so far, in bytes.
func (p *Process) RSS() (current, peak int) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	if err != nil {
		p.tb.Fatal(err)
	}
	field := func(name string) (kB int) {
		_, value, _ := strings.Cut(string(status), name+":")
		if _, err := fmt.Sscan(value, &kB); err != nil {
			p.tb.Fatalf("read %s of %s: %v", name, p.cmd, err)
		}
		return kB
	}
	return field("VmRSS") << 10, field("VmHWM") << 10
}

// FreeAddresses returns n distinct addresses on loopback. Their ports are below the ephemeral range, so that no outgoing
// connection takes the port of a server that is down.
func FreeAddresses(tb testing.TB, n int) (all []string) {
	for range n {
		var l net.Listener
		Retry(tb, func() (err error) {
			l, err = net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10000+rand.IntN(10000)))
			return err
		})
		defer l.Close()
		all = append(all, l.Addr().String())
	}
	return all
}
