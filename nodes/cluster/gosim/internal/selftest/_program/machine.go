package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"
)

// machine prints the parts of the simulated machine that do not work. A system call that bypasses the overlay stops the
// program.
func machine() {
	for _, part := range []struct {
		name  string
		check func() error
	}{{"the clock", clock}, {"the thread", thread}, {"files", files}, {"TCP", tcp}, {"signals", signals}} {
		if err := part.check(); err != nil {
			fmt.Printf("%s: %v\n", part.name, err)
		}
	}
}

func clock() error {
	const readCost, switchCost = 20 * time.Nanosecond, 200 * time.Nanosecond
	if took := shortest(func(*fixture) {}); took != readCost {
		return fmt.Errorf("reading it takes %v instead of %v", took, readCost)
	}
	if took := shortest(func(*fixture) { runtime.Gosched() }); took < switchCost {
		return fmt.Errorf("a switch of goroutines takes %v, which is less than %v", took, switchCost)
	}
	start := time.Now()
	time.Sleep(time.Second)
	end := time.Now()
	monotonic, wall := end.Sub(start), end.Round(0).Sub(start)
	if monotonic != wall || wall.Round(time.Second/10) != time.Second {
		return fmt.Errorf("a sleep of 1s takes %v, and %v on the wall clock", monotonic, wall)
	}
	return nil
}

// thread makes the calls that would start a second thread.
func thread() error {
	runtime.GOMAXPROCS(4)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	done := make(chan bool)
	go close(done)
	<-done
	if procs, cpus := runtime.GOMAXPROCS(0), runtime.NumCPU(); procs != 1 || cpus != 1 {
		return fmt.Errorf("GOMAXPROCS is %d, and NumCPU is %d", procs, cpus)
	}
	return nil
}

const message = "hello"

func expectMessage(data []byte, err error) error {
	if err == nil && string(data) != message {
		return fmt.Errorf("read %q instead of %q", data, message)
	}
	return err
}

func files() error {
	f, err := os.Create("/new")
	if err != nil {
		return err
	}
	_, err = f.WriteString(message)
	if err := errors.Join(err, f.Sync(), f.Close(), os.Rename("/new", "/file")); err != nil {
		return err
	}
	return expectMessage(os.ReadFile("/file"))
}

// tcp waits in the network poller, for a deadline and for data.
func tcp() error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		return err
	}
	server, err := listener.Accept()
	if err != nil {
		return err
	}
	client.SetReadDeadline(time.Now().Add(time.Millisecond))
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("a read past its deadline returns %v", err)
	}
	time.AfterFunc(time.Millisecond, func() {
		io.WriteString(client, message)
		client.Close()
	})
	return expectMessage(io.ReadAll(server))
}

func signals() error {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGTERM)
	if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-received:
		return nil
	case <-time.After(time.Second):
		return errors.New("SIGTERM does not arrive")
	}
}
