// Package mutant is the run-time support for a program compiled with mutants. It selects the active mutant, records
// which statements ran, enforces resource limits, and reports results to cmd/mutants, which built and started the
// program. It does not depend on nodes or labs.
package mutant

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

// Chosen is the number of the mutant that is active in this process; 0 selects the original code, without an inserted
// mistake. It is a global variable because mutated functions keep their original parameters.
var Chosen int

// Reached records which statements ran, indexed by statement number.
var Reached [1 << 16]bool

// A Trial describes the runs that one child process performs. It ends after the first seed that catches the mutant.
type Trial struct {
	Lab     string
	Mutant  int
	Seed    uint64 // the first seed
	Seeds   int
	Nemesis []string
	Time    time.Duration
	Reached bool // report which statements ran, after the last seed
	Limits
}

// Limits are the resource limits of a process, set to many times the needs of correct nodes. Time limits use CPU time,
// so that a busy machine gives the same result.
type Limits struct {
	Still  time.Duration // maximum time without a call of Tick
	Run    time.Duration // maximum time for one seed
	Memory uint64        // in bytes
}

// A Result is the outcome of the run with one seed. A Result without a seed describes how the process ended.
type Result struct {
	Seed      uint64   `json:",omitempty"`
	Failed    []string `json:",omitempty"` // the guarantees and checks that failed
	Unknown   []string `json:",omitempty"` // the guarantees and checks whose verdict is unknown
	Guarantee bool     `json:",omitempty"` // one of Failed is a guarantee, and not an implementation check
	Node      bool     `json:",omitempty"` // a node broke, or the run failed as a whole
	Reason    string   `json:",omitempty"` // of the first failure
	History   string   `json:",omitempty"` // a checksum of the recorded history
	Limit     string   `json:",omitempty"` // which limit ended the process
	Lab       string   `json:",omitempty"` // how the lab itself broke
	Reached   []int    `json:",omitempty"`
}

// Caught reports whether the run detected the mutant: a guarantee or check failed, a node or the whole run failed, or a
// resource limit was exceeded.
func (r Result) Caught() bool { return len(r.Failed) > 0 || r.Node || r.Limit != "" }

var ticks atomic.Uint64

// Tick records that the run is making progress.
func Tick() { ticks.Add(1) }

// Serve performs the trial encoded in argument. The function run must call its callback with the result of each seed,
// in order. The process exits when its standard input is closed, so it never outlives its parent.
func Serve(argument string, run func(t Trial, say func(Result)) error) int {
	var t Trial
	if err := json.Unmarshal([]byte(argument), &t); err != nil {
		fmt.Fprintf(os.Stderr, "mutants: run a trial: %v\n", err)
		return 254
	}
	signal.Ignore(os.Interrupt) // from the terminal: whoever started this has it too, and decides
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	var lock sync.Mutex // held for good by whoever ends the process
	out := bufio.NewWriter(os.Stdout)
	write := func(r Result) {
		json.NewEncoder(out).Encode(r)
		out.Flush()
	}
	var seeds atomic.Uint64
	go t.watch(&seeds, func(limit string) {
		lock.Lock()
		write(Result{Limit: limit})
		os.Exit(0)
	})
	Chosen = t.Mutant
	err := run(t, func(r Result) {
		lock.Lock()
		defer lock.Unlock()
		seeds.Add(1)
		write(r)
		if t.Mutant > 0 && r.Caught() {
			os.Exit(0)
		}
	})
	lock.Lock()
	if err != nil {
		write(Result{Lab: err.Error()})
	} else if t.Reached {
		r := Result{}
		for i, yes := range Reached {
			if yes {
				r.Reached = append(r.Reached, i)
			}
		}
		write(r)
	}
	return 0
}

// watch calls the function end when the process exceeds one of the limits.
func (l Limits) watch(seeds *atomic.Uint64, end func(limit string)) {
	sizes := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	var ticked, done uint64
	began, last := used(), used()
	for {
		time.Sleep(100 * time.Millisecond)
		now := used()
		if n := ticks.Load(); n != ticked {
			ticked, last = n, now
		}
		if n := seeds.Load(); n != done {
			done, began, last = n, now, now
		}
		metrics.Read(sizes)
		switch {
		case now-last > l.Still:
			end(fmt.Sprintf("made no progress for %s of CPU time", l.Still))
		case now-began > l.Run:
			end(fmt.Sprintf("used more than %s of CPU time for one seed", l.Run))
		case sizes[0].Value.Uint64()-sizes[1].Value.Uint64() > l.Memory:
			end(fmt.Sprintf("used more than %d MiB of memory", l.Memory>>20))
		}
	}
}
