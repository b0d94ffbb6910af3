package main

import (
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// noProcess is above the largest pid_max.
const noProcess = 1 << 23

func signalCases() []func() {
	return []func(){handledSignals, harmlessSignals, signalErrors, brokenPipeSignal, signalMask}
}

func notify(signals ...os.Signal) chan os.Signal {
	c := make(chan os.Signal, 1)
	signal.Notify(c, signals...)
	return c
}

func handledSignals() {
	for _, s := range []unix.Signal{unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGTERM, unix.SIGUSR1, unix.SIGCONT} {
		c := notify(s)
		show(unix.Kill(os.Getpid(), s), <-c)
		signal.Stop(c)
	}
	c := notify(unix.SIGUSR2)
	show(get(os.FindProcess(os.Getpid())).Signal(unix.SIGUSR2), <-c)
	runtime.LockOSThread()
	show(unix.Tgkill(os.Getpid(), unix.Gettid(), unix.SIGUSR2), <-c)
}

func harmlessSignals() {
	signal.Ignore(unix.SIGTERM)
	show(signal.Ignored(unix.SIGTERM))
	last := notify(unix.SIGWINCH)
	for _, s := range []unix.Signal{
		0, unix.SIGTERM, unix.SIGUSR1, unix.SIGALRM, unix.SIGCHLD, unix.SIGPIPE, unix.SIGWINCH,
	} {
		showAs(int(s))(unix.Kill(os.Getpid(), s))
	}
	show(<-last)
}

func signalErrors() {
	show(unix.Kill(noProcess, 0))
	show(unix.Kill(-noProcess, 0))
	show(unix.Kill(os.Getpid(), 65))
	show(unix.Tgkill(os.Getpid(), noProcess, 0))
	show(unix.Tgkill(os.Getpid(), 0, 0))
	show(get(os.FindProcess(noProcess)).Signal(unix.Signal(0)))
}

func brokenPipeSignal() {
	c := notify(unix.SIGPIPE)
	r, w := pipe(0)
	must(unix.Close(r))
	show(write(w, "x"))
	show(<-c)
	a, b := socketPair(unix.SOCK_STREAM)
	must(unix.Close(b))
	show(unix.Send(a, []byte("x"), 0))
	show(<-c)
}

func signalMask() {
	runtime.LockOSThread()
	var set, old unix.Sigset_t
	must(unix.PthreadSigmask(unix.SIG_SETMASK, &set, nil))
	set.Val[0] = 1<<(unix.SIGUSR1-1) | 1<<(unix.SIGKILL-1)
	show(unix.PthreadSigmask(9, &set, nil))
	for _, how := range []int{unix.SIG_BLOCK, unix.SIG_UNBLOCK, unix.SIG_SETMASK} {
		showAs(how)(unix.PthreadSigmask(how, &set, &old), old.Val[0])
	}
}

// reraiseSIGTERM ends the process as etcd does after it has shut down.
func reraiseSIGTERM() {
	c := notify(unix.SIGTERM)
	show(unix.Kill(os.Getpid(), unix.SIGTERM), <-c)
	signal.Stop(c)
	must(unix.Kill(os.Getpid(), unix.SIGTERM))
	time.Sleep(2 * caseTimeout)
}

// replaceHandlers ends the process with a signal that Go's handler would have passed to a channel.
func replaceHandlers() {
	const byDefault, ignore = 0, 1
	set := func(s unix.Signal, handler uint64, size uintptr) (int, error) {
		action := [4]uint64{handler}
		return result(unix.Syscall6(unix.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(&action)), 0, size, 0, 0))
	}
	for _, s := range []unix.Signal{0, unix.SIGKILL, unix.SIGSTOP, 65, unix.SIGWINCH, unix.SIGUSR1} {
		showAs(int(s))(set(s, byDefault, 8))
	}
	show(set(unix.SIGTERM, ignore, 4))
	show(set(unix.SIGTERM, ignore, 8))
	show(unix.Kill(os.Getpid(), unix.SIGTERM), unix.Kill(os.Getpid(), unix.SIGWINCH))
	notify(unix.SIGUSR1)
	must(unix.Kill(os.Getpid(), unix.SIGUSR1))
	time.Sleep(2 * caseTimeout)
}

func raiseSIGKILL() {
	notify(unix.SIGKILL)
	show("before")
	show(unix.Kill(os.Getpid(), unix.SIGKILL))
}

func exitByRawCall() {
	show("before")
	show(syscall.RawSyscall(syscall.SYS_EXIT_GROUP, 256+7, 0, 0))
}
