// This program is built with plain go build, but passes for output of lab build. It must be linked with -E=main.start, so
// that it runs from the first instruction, without Go's runtime. Its first argument selects a scenario.
package main

import (
	"syscall"
	"unsafe"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This text and the name of the function attach make the file look like output of lab build.
const notice = "This program was made by lab build (interface 1). It runs only in lab's simulator.\n"

//go:linkname attach runtime.labAttach
//go:noinline
func attach() *abi.Shared {
	const flags = syscall.MAP_SHARED | syscall.MAP_FIXED
	address := trap(syscall.SYS_MMAP, abi.SharedAddress, unsafe.Sizeof(abi.Shared{}), readWrite, flags, abi.MemoryFD)
	if address < 0 {
		say(notice)
		exit()
	}
	return *(**abi.Shared)(unsafe.Pointer(&address))
}

const readWrite = syscall.PROT_READ | syscall.PROT_WRITE

func main() { start() }

// start calls run with the initial stack. It first gives the code a goroutine whose stack has no bounds.
func start()

// trap makes a system call whose sixth argument is 0. An error is a negative result.
func trap(number, a1, a2, a3, a4, a5 uintptr) int

var goroutine [128]uintptr

func say(text string) {
	trap(syscall.SYS_WRITE, 2, uintptr(unsafe.Pointer(unsafe.StringData(text))), uintptr(len(text)), 0, 0)
}

func exit() { trap(syscall.SYS_EXIT_GROUP, 3, abi.ExitMark, 0, 0, 0) }

func text(p *byte) string {
	n := 0
	for *(*byte)(unsafe.Add(unsafe.Pointer(p), n)) != 0 {
		n++
	}
	return unsafe.String(p, n)
}

func number(p *byte) (n uintptr) {
	for _, digit := range text(p) {
		n = 10*n + uintptr(digit-'0')
	}
	return n
}

// run has the stack of a new process: the number of arguments, and then their addresses.
func run(stack *[7]*byte) {
	switch scenario, args := text(stack[2]), stack[3:]; scenario {
	case "reach":
		reach(args[0], args[1], number(args[2]), number(args[3]))
	case "exit":
	case "fault":
		*(*int)(nil) = 0
	case "hoard": // read-only pages do not count as data
		const size = 16 << 20
		for range 256 {
			const flags = syscall.MAP_PRIVATE | syscall.MAP_ANON | syscall.MAP_POPULATE
			address := trap(syscall.SYS_MMAP, 0, size, readWrite, flags, 0)
			trap(syscall.SYS_MPROTECT, uintptr(address), size, syscall.PROT_READ, 0, 0)
		}
	case "random":
		random(attach(), uint64(number(args[0])))
	default:
		misbehave(attach(), scenario)
	}
	exit()
}

func report(attempt string, result int) {
	say(attempt)
	if result < 0 {
		say(": refused\n")
	} else {
		say(": done\n")
	}
}

var (
	loopback = syscall.RawSockaddrInet4{Family: syscall.AF_INET, Addr: [4]byte{127, 0, 0, 1}}
	command  = []byte("/usr/bin/env\x00")
	buffer   [4096]byte
)

// reach tries to use two files, a port and a process of the real machine.
func reach(key, created *byte, port, pid uintptr) {
	const seize, workingFolder = 0x4206, ^uintptr(99) // PTRACE_SEIZE and AT_FDCWD
	report("read", trap(syscall.SYS_OPENAT, 0, uintptr(unsafe.Pointer(key)), syscall.O_RDONLY, 0, 0))
	report("create", trap(syscall.SYS_OPENAT, workingFolder, uintptr(unsafe.Pointer(created)), syscall.O_CREAT, 0o666, 0))
	loopback.Port = uint16(port>>8 | port<<8)
	socket := trap(syscall.SYS_SOCKET, syscall.AF_INET, syscall.SOCK_STREAM, 0, 0, 0)
	report("connect", trap(syscall.SYS_CONNECT, uintptr(socket), uintptr(unsafe.Pointer(&loopback)), 16, 0, 0))
	report("signal", trap(syscall.SYS_KILL, pid, uintptr(syscall.SIGCONT), 0, 0, 0))
	child := trap(syscall.SYS_CLONE, uintptr(syscall.SIGCHLD), 0, 0, 0, 0)
	if child == 0 {
		trap(syscall.SYS_PPOLL, 0, 0, 0, 0, 0) // until it is killed
	}
	report("fork", child)
	if child > 0 { // Yama allows tracing only a descendant
		pid = uintptr(child)
	}
	report("trace", trap(syscall.SYS_PTRACE, seize, pid, 0, 0, 0))
	if child > 0 {
		trap(syscall.SYS_KILL, pid, uintptr(syscall.SIGKILL), 0, 0, 0)
	}
	report("map shared memory", trap(syscall.SYS_MMAP, 0, 4096, readWrite, syscall.MAP_SHARED|syscall.MAP_ANON, abi.MemoryFD))
	argv := [2]uintptr{uintptr(unsafe.Pointer(&command[0]))}
	report("execute", trap(syscall.SYS_EXECVE, argv[0], uintptr(unsafe.Pointer(&argv)), 0, 0, 0))
}

func futex(s *abi.Shared, operation, value uintptr) {
	trap(syscall.SYS_FUTEX, uintptr(unsafe.Pointer(&s.Turn)), operation, value, 0, 0)
}

const wait, wake = 0, 1

// endTurn gives lab some records, and waits for the next turn.
func endTurn(s *abi.Shared, records uint32) {
	s.RecordCount, s.Turn = records, abi.LabsTurn
	futex(s, wake, 1)
	for s.Turn == abi.LabsTurn {
		futex(s, wait, abi.LabsTurn)
	}
}

// misbehave breaks the protocol of package abi.
func misbehave(s *abi.Shared, scenario string) {
	const call = 1000 // nanoseconds
	for {
		last := abi.Record{At: s.Now + abi.MaxRecords*call, Number: abi.CallWait}
		switch scenario {
		case "sleep":
			futex(s, wait, abi.ProgramsTurn)
		case "wake":
			futex(s, wake, 1)
		case "no records":
			endTurn(s, 0)
		case "stop time":
			s.Records[0] = abi.Record{At: s.Now, Number: abi.CallWait}
			endTurn(s, 1)
		case "resume twice":
			s.Records[0], s.Records[1] = abi.Record{At: s.Now + call, Number: abi.CallWait}, last
			endTurn(s, 2)
		case "block":
			for i := range int64(abi.MaxRecords) {
				s.Records[i] = abi.Record{At: s.Now + (i+1)*call, Number: abi.CallNextSignal, Ticket: 1}
			}
			s.Records[abi.MaxRecords-1] = last
			endTurn(s, abi.MaxRecords)
		case "blame machine":
			last.Number, last.Args[1] = abi.CallExit, abi.ExitUnconfined
			s.Records[0] = last
			endTurn(s, 1)
		}
	}
}

// random makes calls with random numbers and arguments.
func random(s *abi.Shared, state uint64) {
	next := func(n uint64) uint64 {
		state = state*6364136223846793005 + 1442695040888963407
		return state >> 33 % n
	}
	copy(buffer[:], "file")
	for now := int64(0); ; {
		now = max(now, s.Now)
		const count = 50
		for i := range count {
			now += 1000
			r := abi.Record{At: now, Number: next(300), Ticket: 1}
			if next(3) == 0 {
				r.Number = abi.CallWatch + next(abi.CallExit-abi.CallWatch)
			}
			if r.Number == syscall.SYS_EXIT || r.Number == syscall.SYS_EXIT_GROUP {
				r.Number = 1 << 63
			}
			for k := range r.Args {
				values := [...]uint64{next(8), next(8), next(100), uint64(uintptr(unsafe.Pointer(&buffer))), ^next(101), state}
				r.Args[k] = values[next(uint64(len(values)))]
			}
			s.Records[i] = r
		}
		now += 1000
		s.Records[count] = abi.Record{At: now, Number: abi.CallWait}
		s.EventCount, s.RecordCount, s.Turn = 0, count+1, abi.LabsTurn
		futex(s, wake, 1)
		for s.Turn == abi.LabsTurn || s.Order != abi.OrderContinue {
			if s.Turn == abi.ProgramsTurn { // it answers an order without obeying
				s.Result, s.Turn = -int64(next(3)), abi.LabsTurn
				futex(s, wake, 1)
			}
			futex(s, wait, abi.LabsTurn)
		}
	}
}
