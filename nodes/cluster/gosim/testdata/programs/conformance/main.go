// Conformance makes system calls and prints their results. A test runs it on Linux and in the simulator, and compares
// the outputs.
//
//	conformance TOPIC DIRECTORY
//
// Each case runs in a new subdirectory of DIRECTORY, and uses only the loopback interface. A case must print the same
// lines for root and for other users, on ext4, tmpfs and overlayfs, and on a loaded machine. It waits for conditions,
// and never for a fixed time. If Linux may give several results, it prints their class. It need not close its
// descriptors.
//
// Set GODEBUG=asyncpreemptoff=1 on Linux, because the signals that preempt goroutines interrupt system calls.
package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// caseTimeout ends a case that waits for a condition that never holds.
const caseTimeout = 2 * time.Minute

func topics() map[string][]func() {
	return map[string][]func(){
		"files":          fileCases(),
		"directories":    directoryCases(),
		"locks":          lockCases(),
		"mappings":       mappingCases(),
		"fifos":          fifoCases(),
		"aio":            aioCases(),
		"terminals":      terminalCases(),
		"descriptors":    append(descriptorCases(), legacyCases()...),
		"tcp":            tcpCases(),
		"udp":            udpCases(),
		"unix":           unixCases(),
		"net":            netCases(),
		"polling":        pollingCases(),
		"time":           timeCases(),
		"process":        processCases(),
		"signals":        signalCases(),
		"sigterm":        {reraiseSIGTERM},
		"sigaction":      {replaceHandlers},
		"sigkill":        {raiseSIGKILL},
		"exit":           {exitByRawCall},
		"random-files":   seeded(30, randomFileCalls),
		"random-sockets": slices.Concat(seeded(60, randomTCPCalls), seeded(60, randomUnixCalls)),
		"random-epoll":   seeded(20, randomEpollCalls),

		"missing": {missingFeatures},
		"machine": {machine},
		"cycle":   {leaveCycle},
		"limits":  {exceedLimits},
		"probe":   {probeCalls},
		"jump":    {waitAcrossJump},
	}
}

func main() {
	unix.Umask(0o022)
	for i, run := range topics()[os.Args[1]] {
		dir := path.Join(os.Args[2], fmt.Sprint(os.Args[1], i))
		must(os.MkdirAll(dir, 0o755))
		must(os.Chdir(dir))
		name := runtime.FuncForPC(reflect.ValueOf(run).Pointer()).Name()
		fmt.Println("case", i, path.Ext(name)[1:])
		done := make(chan any)
		go func() {
			defer func() { done <- recover() }()
			run()
		}()
		select {
		case failure := <-done:
			if failure != nil {
				fmt.Println("FAILED:", failure)
			}
		case <-time.After(caseTimeout):
			fmt.Println("FAILED: the case did not end")
		}
	}
}

// show prints the position of its call and the results. If a result is an error, it prints only the error.
func show(results ...any) { fmt.Println(position(2), describe(results...)) }

// showAs returns a show that also prints a label. A loop uses it to name its item.
func showAs(label ...any) func(...any) {
	return func(results ...any) {
		fmt.Println(position(2), strings.TrimSpace(fmt.Sprintln(label...)), "=>", describe(results...))
	}
}

func position(skip int) string {
	_, file, line, _ := runtime.Caller(skip)
	return fmt.Sprintf("%s:%d", path.Base(file), line)
}

func describe(results ...any) string {
	var words []string
	for _, result := range results {
		switch r := result.(type) {
		case nil:
		case error:
			return errorName(r)
		case []byte:
			if len(r) > 40 {
				words = append(words, fmt.Sprintf("%d bytes with CRC %08x", len(r), crc32.ChecksumIEEE(r)))
			} else {
				words = append(words, fmt.Sprintf("%q", r))
			}
		default:
			words = append(words, fmt.Sprint(r))
		}
	}
	if len(words) == 0 {
		return "ok"
	}
	return strings.Join(words, " ")
}

// errorName returns the innermost error, which has no paths and no addresses.
func errorName(err error) string {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	if errno, ok := err.(unix.Errno); ok {
		return unix.ErrnoName(errno)
	}
	return err.Error()
}

// oneOf returns the class of an error if Linux may return any of several.
func oneOf(err error, class ...unix.Errno) any {
	var names []string
	for _, errno := range class {
		names = append(names, unix.ErrnoName(errno))
	}
	if err != nil && slices.Contains(names, errorName(err)) {
		return strings.Join(names, " or ")
	}
	return err
}

// must ends the case if a preparation fails.
func must(err error) {
	if err != nil {
		panic(position(2) + " " + errorName(err))
	}
}

// get is must for a call that also returns a value.
func get[T any](value T, err error) T {
	if err != nil {
		panic(position(2) + " " + errorName(err))
	}
	return value
}

// errorOf drops a value that differs between runs, such as a descriptor.
func errorOf[T any](_ T, err error) error { return err }

// until waits for a condition for which there is no event.
func until(condition func() bool) {
	for pause := 20 * time.Microsecond; !condition(); pause = min(2*pause, time.Second) {
		time.Sleep(pause)
	}
}

// background starts a call that may block. The returned function waits for its results.
func background(call func() string) (wait func() string) {
	done := make(chan string, 1)
	go func() { done <- call() }()
	time.Sleep(time.Millisecond) // the results are the same if the call has not blocked yet
	return func() string { return <-done }
}

// raw makes a system call whose arguments are not pointers.
func raw(number uintptr, args ...int) (int, error) {
	var a [6]uintptr
	for i, arg := range args {
		a[i] = uintptr(arg)
	}
	return result(unix.Syscall6(number, a[0], a[1], a[2], a[3], a[4], a[5]))
}

func result(r, _ uintptr, errno unix.Errno) (int, error) {
	if errno != 0 {
		return 0, errno
	}
	return int(r), nil
}

// closedFD is a descriptor that is never open.
const closedFD = 999

func read(fd, size int) ([]byte, error) {
	b := make([]byte, size)
	n, err := unix.Read(fd, b)
	return b[:max(n, 0)], err
}

func write(fd int, text string) (int, error) { return unix.Write(fd, []byte(text)) }

// pattern returns bytes in which a lost, repeated or moved range changes the CRC.
func pattern(size int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(i ^ i>>8 ^ i>>16*7)
	}
	return b
}
