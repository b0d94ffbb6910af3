// This program crashes, or does what the simulator must stop. Its first argument selects a scenario.
package main

import (
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"syscall"
	"time"
	"unsafe"
)

// trap makes a system call without package syscall.
func trap(number, a1, a2, a3 uintptr) uintptr

func main() {
	switch os.Args[1] {
	case "nil":
		var p *int
		fmt.Println(*p) // nil
	case "log":
		defer func() { panic(recover()) }()
		log.Panicf("bad %s", "index") // log
	case "deadlock":
		<-make(chan int) // deadlock
	case "create":
		name, _ := syscall.BytePtrFromString(os.Args[2])
		trap(syscall.SYS_OPENAT, 0, uintptr(unsafe.Pointer(name)), syscall.O_CREAT) // the path is absolute
	case "socket":
		trap(syscall.SYS_SOCKET, syscall.AF_INET, syscall.SOCK_STREAM, 0)
	case "forwarded":
		var now syscall.Timeval
		syscall.Gettimeofday(&now)
		fmt.Println(int(trap(syscall.SYS_GETPID, 0, 0, 0)) == os.Getpid(), now.Sec == time.Now().Unix())
		trap(syscall.SYS_EXIT_GROUP, 7, 0, 0)
	case "sleep":
		trap(syscall.SYS_FUTEX, uintptr(unsafe.Pointer(new(int32))), 0, 0)
	case "recorded":
		debug.SetCrashOutput(os.Stdout, debug.CrashOptions{})
		panic("recorded") // recorded
	case "spin":
		for len(os.Args) > 0 { // spin
		}
	case "allocate":
		var all [][]byte
		for {
			all = append(all, make([]byte, 1<<20)) // allocate
		}
	case "crowd": // the mappings leave less than the heap's own limit
		for err := error(nil); err == nil; {
			_, err = syscall.Mmap(-1, 0, 64<<20, syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
		}
		var all [][]byte
		for {
			all = append(all, make([]byte, 16<<20)) // crowd
		}
	case "map":
		for n := 0; ; n++ {
			if _, err := syscall.Mmap(-1, 0, 64<<20, syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_SHARED); err != nil || n == 1000 {
				fmt.Println(err)
				return
			}
		}
	case "calls":
		for {
			syscall.Access("/ready", 0)
		}
	case "unsupported":
		for range 3 {
			_, _, err := syscall.Syscall(syscall.SYS_SWAPOFF, 0, 0, 0)
			fmt.Println(err)
		}
	}
}
