package main

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The cases of this file run only in the simulator. They show where it differs from Linux, and what its faults do.

func missingFeatures() {
	fmt.Println("child:", describe((&exec.Cmd{Path: "/absent", Args: []string{"absent"}}).Run()))
	fmt.Println("exec:", describe(syscall.Exec("/absent", []string{"absent"}, nil)))

	fd := create("f", "a")
	first := get(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED))
	second := get(unix.Mmap(fd, 0, page, readWrite, unix.MAP_SHARED))
	first[0] = 'b'
	must(unix.Msync(first, unix.MS_SYNC))
	fmt.Println("mapped twice:", describe(second[:1]))
}

// probeCalls makes the system calls whose numbers are the further arguments of the program. Their arguments are zero.
func probeCalls() {
	for _, number := range os.Args[3:] {
		fmt.Println("call", number, describe(errorOf(raw(uintptr(get(strconv.Atoi(number)))))))
	}
}

// exceedLimits uses features that Linux has, and that the simulator lacks or bounds.
func exceedLimits() {
	const processClock, largestSet = -6, 32000 // glibc passes this clock for CLOCK_PROCESS_CPUTIME_ID
	fmt.Println("sleep:", describe(unix.ClockNanosleep(processClock, 0, &unix.Timespec{}, nil)))
	for i := range 2 {
		fmt.Println("set", i, describe(errorOf(raw(unix.SYS_SEMGET, unix.IPC_PRIVATE, largestSet, 0o600))))
	}
}

// leaveCycle ends while the only reference to a socket with a name is in that socket's receive buffer.
func leaveCycle() {
	a, b := socketPair(unix.SOCK_STREAM)
	fmt.Println("bind:", describe(unix.Bind(b, named("@cycle"))))
	must(sendRights(a, "x", b))
}

func machine() {
	var info unix.Sysinfo_t
	must(unix.Sysinfo(&info))
	fmt.Println(get(os.Hostname()), "pid", os.Getpid(), "uid", os.Getuid(), "memory", info.Totalram)
}

// waitAcrossJump starts three waits of an hour, and prints the monotonic time at which each ends.
func waitAcrossJump() {
	start, end := time.Now(), clock(unix.CLOCK_REALTIME)+time.Hour
	report := func(name string, err error) { fmt.Println(name, time.Since(start).Round(time.Second), describe(err)) }
	timer := func(name string, flags int, value time.Duration) {
		fd := get(unix.TimerfdCreate(unix.CLOCK_REALTIME, 0))
		must(setTimer(fd, flags, value, 0))
		report(name, errorOf(take(fd)))
	}
	go timer("relative timer", 0, time.Hour)
	go timer("absolute timer", unix.TFD_TIMER_ABSTIME, end)
	go func() {
		report("absolute sleep", unix.ClockNanosleep(unix.CLOCK_REALTIME, unix.TIMER_ABSTIME, timespec(end), nil))
	}()
	time.Sleep(time.Minute)
}
