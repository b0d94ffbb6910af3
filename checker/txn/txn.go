// Package txn checks histories of transactions for isolation anomalies, and derives which consistency models hold, from read
// uncommitted to strict serializability. It accepts two kinds of history, which it distinguishes by their operations:
// list-append (appends and reads of whole lists) and rw-register (writes and reads of single values). It records no history,
// knows no system, and has no predicate reads: every read names its key.
//
// The method is that of Adya ("Weak Consistency", 1999) as Elle applies it (Kingsbury and Alvaro, "Elle: Inferring Isolation
// Anomalies from Experimental Observations", VLDB 2020): infer each key's version order, build the dependency graph of the
// transactions, and look for cycles. Anomalies have Elle's names.
package txn

import (
	"time"

	"faultlab/checker/history"
)

// A Kind is the type of an operation in a transaction.
type Kind uint8

const (
	Append Kind = iota // adds Value to the end of the list at Key
	Read               // reads the whole list at Key (List) or, in a register history, its value (Value)
	Write              // sets the register at Key to Value
)

// An Op is one operation inside a transaction. Values written to one key are expected to be unique.
type Op struct {
	Kind   Kind
	Nil    bool // a register read returned no value: the key had not been written
	Unread bool // the result of the read is unknown, so it is ignored
	Key    string
	Value  int64   // the appended or written value, or the result of a register read
	List   []int64 // the result of a list read; nil and empty both mean the initial list
}

// A Txn is one transaction, with its operations in program order.
//
// An unknown transaction counts as committed if a committed transaction read one of its writes. Otherwise it counts as never
// executed, which is the interpretation most lenient to the system. Read uncommitted allows reads of aborted writes, so a
// write cycle through an unknown transaction does not violate it. In an unknown transaction, reads without a value are
// ignored.
type Txn struct {
	Index   int    // reports call the transaction T followed by this number
	Client  string // its session, which orders transactions that do not overlap; "": a session of its own
	Ops     []Op
	Call    time.Duration
	Return  time.Duration // an unknown transaction never ends
	Outcome history.Outcome
}

// Options select the checks. The zero value checks strict serializability.
type Options struct {
	// Models names the models that must hold (see [Models]). If both Models and Anomalies are empty, the model is
	// strict-serializable. For registers, models that cost more to check than all of these are left open.
	Models []string
	// Anomalies names the anomalies that must not occur, which includes all anomalies that imply them. If Models is empty,
	// these alone decide.
	Anomalies []string

	Registers bool // judge as registers even if nothing was written

	StartsEmpty      bool // registers: no value that was never written can be an initial value
	LinearizableKeys bool // registers: a key's versions follow real time
	SequentialKeys   bool // registers: a key's versions follow each session
	WFRKeys          bool // registers: a write directly follows the version that its transaction read

	// Order, if set, gives an externally known rank for each transaction by Index. The versions of registers were written in
	// that order. Transactions that are not in the map are unranked.
	Order map[int]int

	// Word formats a value in reasons, for values that stand for something else. If Word is nil, values are decimal.
	Word func(value int64) string

	// Examples is how many examples of one anomaly are explained; 0 means 8. All are counted.
	Examples int
	// Steps bounds the work of shortening examples. For registers, it also bounds each search for a version order that models
	// stronger than causal consistency need. 0 means 20 million. The limit never hides an anomaly of a list-append history.
	Steps int

	// Brief means that the caller needs only the verdict of a history that passes. The other models and anomalies may then be
	// omitted: see [Report.Brief].
	Brief bool
}

// A Report is the result of Check.
type Report struct {
	Verdict   history.Verdict      // Fail if a requested model is violated or a requested anomaly occurs
	Reason    string               // one sentence
	Anomalies map[string][]Anomaly // examples by Elle's name, whether requested or not
	Counts    map[string]int       // the number found of each, including those without examples
	Holds     []string             // the strongest models that hold
	Broken    []string             // the weakest violated models
	Not       []string             // all violated models
	Open      []string             // undecided models
	Ops       []int                // the transactions of the worst requested anomaly, by Index
	Assumed   []string             // the assumptions that the verdict relies on, as sentences
	Brief     bool                 // only Verdict and Reason are complete; see Options.Brief

	// Latest is set if Brief is. By position in the history, it has the latest call among the writers that a transaction
	// depends on, directly or not, including itself; math.MinInt64 if there is none. Latest never falls along a dependency. A
	// caller can thus prove that the reads which it omitted close no cycle: Latest must rise along each of their dependencies.
	Latest []time.Duration

	// OutOfSteps reports that the verdict is undetermined because a search exceeded Options.Steps.
	OutOfSteps bool

	cause string // why a requested model is undecided, without its name

	worst Anomaly         // the one that Reason describes
	times []time.Duration // at which the transactions of its cycle started
}

// Result converts the report to a checker's result.
func (r Report) Result() history.Result {
	result := history.Result{Verdict: r.Verdict, Reason: r.Reason, Ops: r.Ops, Anomaly: r.worst.Name, Times: r.times}
	for _, step := range r.worst.Cycle {
		if step.Key != "" {
			result.Keys = append(result.Keys, step.Key)
		}
	}
	return result
}

// An Anomaly is one example of an isolation anomaly found in the history.
type Anomaly struct {
	Name   string
	Reason string // what happened, in words
	Cycle  []Step // the dependencies, each starting where the previous one ended; empty if it is not a cycle
	Ops    []int  // the transactions that show it, by Index, with the reads that prove the order of versions
}

// A Step is one dependency of a cycle: To comes after From.
type Step struct {
	From, To int    // Txn.Index
	Edge     string // ww, wr, rw, process or realtime
	Key      string // "" for process and realtime
	Why      string // "T3 appended 5 to x after T1 read x=[1 2] without it"
}

// An Order is the known part of a key's version order.
type Order struct {
	Key     string
	Values  []int64 // in order, without duplicates, as the longest read returned them
	Writers []int   // for each value, the position of its writer in the history; -1 if there is none
	Unread  []int   // positions of committed transactions whose appends no read returned: later than all of Values
}

// Check checks a history. The same history gives a byte-identical report. A history is checked as registers if it has a Write
// or if Options.Registers is set, and as lists otherwise.
func Check(txns []Txn, opts Options) Report {
	if opts.Registers {
		return checkRegisters(txns, opts)
	}
	for i := range txns {
		for j := range txns[i].Ops {
			if txns[i].Ops[j].Kind == Write {
				return checkRegisters(txns, opts)
			}
		}
	}
	return checkLists(txns, opts)
}
