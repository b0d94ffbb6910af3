package checker

import (
	"math"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// Models lists every model that the "lab check" command supports.
var Models = slices.Concat(objectModels(), transactionModels(), wholeModels())

// objectModels returns the models that check one object for linearizability.
func objectModels() []Model {
	const (
		kvWords = "read [key v], write [key v], cas [key [old new]], delete key, append [key text]; " +
			"get is read and put is write"
		queueWords = "enqueue v, dequeue v (null: it was empty)"
	)
	return []Model{
		object("register", "a register is linearizable", "read v, write v", register, checkRegisters(linear.Register)),
		object("cas-register", "a register with compare-and-set is linearizable", "read v, write v, cas [old new]",
			register, checkRegisters(linear.CASRegister)),
		object("multi-register", "registers that are read and written together are linearizable",
			"txn [[read key v] [write key v]]", multiRegister, checkMultiRegister),
		keyed(object("kv", "a key-value store is linearizable", kvWords, keyValue, checkRegisters(linear.KeyValue))),
		object("fifo-queue", "a FIFO queue is linearizable", queueWords, queue, plain(linear.FIFOQueue)),
		object("unordered-queue", "a queue that may return its values in any order is linearizable", queueWords,
			queue, plain(linear.UnorderedQueue)),
		object("stack", "a stack is linearizable", "push v, pop v (null: it was empty)", stack, plain(linear.Stack)),
		object("linearizable-set", "a set is linearizable", "add v, remove v, contains v (true or false), read [v ...]",
			set, plain(linear.Set)),
		object("mutex", "a lock is linearizable, and any process may release it", "acquire, release",
			mutex, checkMutex),
		object("owned-mutex", "a lock is linearizable, and only the process that holds it releases it", "acquire, release",
			ownedMutex, checkMutex),
		object("fenced-lease", "fencing tokens only increase, and a token is rejected once a higher token has been used",
			"acquire token, use token", lease, plain(linear.FencedLease)),
		object("linearizable-counter", "a counter is linearizable", "add n, read n", counter, checkCounter),
		object("append-log", "a log is linearizable", "append v (the reply may be [offset v]), read [v ...]",
			appendLog, plain(linear.AppendLog)),
	}
}

func keyed(m Model) Model {
	m.keyed = true
	return m
}

func fails(m Model) Model {
	m.fails = true
	return m
}

// plain returns a function that checks operations against a model that has no options.
func plain[S comparable](model func() linear.Model[S]) func(o *objects) linear.Report {
	return func(o *objects) linear.Report {
		o.blind = observesNothing(only(model()), o.ops)
		return linear.Check(model(), o.ops, o.q.budget())
	}
}

// checkCounter subtracts the initial value from reads, since a counter of checker/linear starts at 0.
func checkCounter(o *objects) linear.Report {
	first := number(o.q.Initial)
	for i := range o.ops {
		op := &o.ops[i]
		if _, adds := op.In.(linear.Increment); adds && !o.addsReturn {
			op.Out = nil // the completion only repeats the delta
		}
		if n, ok := op.Out.(int64); ok {
			op.Out = n - first
		}
	}
	model := linear.BoundedCounter(math.MinInt64, math.MaxInt64)
	o.blind = observesNothing(only(model), o.ops)
	unconfirmed := o.q.budget()
	unconfirmed.Confirm = nil // only the reading that decides the verdict is confirmed
	ops, report := o.ops, linear.Check(model, o.ops, unconfirmed)
	defer func() { linear.Confirm(func(string) linear.Model[int64] { return model }, ops, report, o.q.budget()) }()
	if report.Verdict != history.Fail {
		return report
	}
	// A fetch-and-add returns the previous value.
	fetched, differs := slices.Clone(o.ops), false
	for i, op := range fetched {
		add, adds := op.In.(linear.Increment)
		if n, returns := op.Out.(int64); adds && returns {
			fetched[i].Out, differs = n+add.By, true
		}
	}
	if differs {
		if other := linear.Check(model, fetched, unconfirmed); other.Verdict != history.Fail {
			ops, report = fetched, other
		}
	}
	return report
}

func number(v *history.Value) int64 {
	if v == nil {
		return 0
	}
	n, _ := v.Int()
	return n
}
