package abi

// Version changes with each incompatible change to this file or to the meaning of its fields.
const Version = 1

// Magic is the first word of the shared memory.
const Magic = 0x6c616273696d0000 + Version

// MemoryFD is the real descriptor of the shared memory. Shared is at its start, and mapped files follow.
const MemoryFD = 3

// SharedAddress is where the program maps Shared.
const SharedAddress = 0x4f00_0000_0000

// ExitMark is the second argument of the runtime's own exit_group. The seccomp filter traps any other.
const ExitMark = 0x6c6162

// Sizes of the tables in Shared.
const (
	MaxFiles   = 1 << 14
	MaxRecords = 1 << 10
	MaxEvents  = 1 << 10
	MaxFilter  = 1 << 7
	OutboxSize = 1 << 20
	InboxSize  = 1 << 18
	MaxFrames  = 48
)

// Values of Shared.Turn.
const (
	ProgramsTurn = iota
	LabsTurn
)

// Values of Shared.Order, which tells the program what to do when lab next lets it run.
const (
	OrderContinue = iota // return Shared.Result from the last record
	OrderSyscall         // make the real system call Shared.Real, and store its result in Shared.Result
	OrderDump            // write the stacks of all goroutines to the real standard error
	OrderDescribe        // resolve Shared.Described into Shared.Frames, and store their number in Shared.Result
)

// Pseudo system calls that exist only in the simulator. The comments list their arguments.
const (
	CallWait       = 1000 + iota // deadline: wait for an event or for that monotonic time
	CallWatch                    // fd: send an event whenever the descriptor becomes ready
	CallUnwatch                  // fd
	CallPut                      // fd, file offset or -1, start in Outbox, length: a write within Descriptor.Room
	CallSkip                     // fd, length: a read from Inbox
	CallPrint                    // 1 during a crash, unused, start in Outbox, length: output of the runtime, such as a panic
	CallSignal                   // signal, disposition
	CallNextSignal               // wait for a signal whose disposition is SignalNotify, and return its number
	CallExit                     // status, reason, number of the system call for ExitRawCall
)

// Dispositions of CallSignal.
const (
	SignalDefault = iota
	SignalNotify
	SignalIgnore
)

// Reasons of CallExit.
const (
	ExitNormal     = iota
	ExitPanic      // a panic or a fatal error of the runtime
	ExitMemory     // the heap would exceed Shared.MemoryLimit
	ExitRawCall    // a system call that bypassed package syscall
	ExitUnconfined // Linux refused the seccomp filter
)

// Bits of Event.Result for a descriptor.
const (
	Readable = 1 << iota
	Writable
)

// Never is the deadline of a wait without a timeout.
const Never = 1<<63 - 1

// Shared is the start of the shared memory. Times are nanoseconds of the machine's monotonic clock.
type Shared struct {
	Magic  uint64
	Turn   uint32 // a futex
	Order  uint32
	Result int64 // of the last record; an error is a negative errno
	Real   [7]uint64

	Now        int64 // at the start of the turn
	WallOffset int64 // Unix time minus monotonic time
	Turnover   int64 // the longest turn

	PreemptEvery uint32 // the mean number of steps between two preemptions; 0 disables them
	DelayOneIn   uint32 // one in so many preempted goroutines is also delayed; 0 disables delays
	Delay        int64  // the longest delay

	RecordCount uint32
	EventCount  uint32 // lab appends events, and the program removes all of them at once

	// lab sets these fields before the program starts.
	Seed         [32]byte
	MemoryLimit  uint64
	HeapMinimum  uint64 // a smaller heap is not collected
	HugePages    bool
	HasStacks    bool // the memory extends to the fields after Outbox
	FilterLength uint64
	Filter       [MaxFilter]uint64 // a seccomp program

	// The program sets these fields before it initializes its packages.
	Counters, CountersEnd uint64 // the addresses of the coverage counters
	CoverageMeta          uint64 // the address of the slice that describes the instrumented packages

	Records [MaxRecords]Record
	Events  [MaxEvents]Event
	Files   [MaxFiles]Descriptor
	Inbox   [InboxSize]byte
	Outbox  [OutboxSize]byte

	// A program from an earlier lab build leaves these fields zero.
	Stacks    [MaxRecords]Stack // by record
	Described Stack
	Frames    [MaxFrames]Frame

	Test Test // a program from lab build -race reads it too, for its scheduling policy
}

// EndMark is the output with which a test binary says that it would now exit with status 0. It continues to find leaks.
const EndMark = "\x16=== END\n"

// A Test has the settings and the reports of a test binary.
type Test struct {
	// lab sets these fields before the program starts.
	CPUs              uint32
	FindsLeaks        bool
	RecordsSwitches   bool
	SwitchPercent     uint8     // the probability of a further preemption at the first visit of a synchronizing operation
	ByPriority        bool      // the runnable goroutine with the highest priority runs
	Stall             int64     // the length of a stall; unless it is 0, the program sets Proposed
	StallAt           uint32    // the number of the switch that is stalled, from 1
	TrimmedRoot, Root [512]byte // the start of the module's file names in the binary, and on the machine

	Proposed               uint32 // a value for StallAt
	Stalled                Goroutine
	SwitchCount, LeakCount uint32
	Switches               [24]Switch // a ring
	Leaks                  [64]Goroutine
	Undecided              uint32 // the goroutines of the tests that had neither ended nor leaked when the search for leaks ended
}

// A Goroutine describes a goroutine that does not execute.
type Goroutine struct {
	ID      uint64
	State   [32]byte // what it waits for; empty if it can run
	Stack   Stack
	Creator uint32 // the address after its go statement
}

// A Switch is a period in which one goroutine ran. To is zero if the goroutine ended, or still runs.
type Switch struct {
	At       int64
	From, To Goroutine
}

// A Stack has the return addresses of a system call, innermost first, followed by zeros.
type Stack [24]uint32

// A Frame is one function of a Stack. Its texts end with a zero byte, unless they fill their arrays.
type Frame struct {
	Function [256]byte
	File     [124]byte // the end of the path
	Line     uint32
}

// A Record describes one system call that the program has made.
type Record struct {
	At     int64
	Number uint64
	Args   [6]uint64
	Ticket uint64 // identifies a parked goroutine that waits for the result; 0 if there is none
}

// An Event carries the result of a call that has a Record.Ticket, or a readiness change of a watched descriptor.
type Event struct {
	Ticket uint64 // 0 for a descriptor
	Result int64
	FD     uint64
}

// A Descriptor says which calls on a file the program may complete without waiting for lab. The zero value allows none.
type Descriptor struct {
	Room          uint32 // so many bytes can be written without an error and without blocking
	Start, Length uint32 // of the bytes in Inbox that the next reads return
	Position      int64  // one more than the file offset, if writes within Room advance it by their length
	Drained       bool   // after those bytes, a read fails with EAGAIN
	Seekable      bool   // Room also applies to pwrite
}
