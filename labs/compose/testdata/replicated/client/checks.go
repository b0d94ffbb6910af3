package main

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// checked has the functions of "client checks". Set["check"] makes a check misbehave.
var checked = Functions{
	"add": add, "read": read,
	"values stay": Always(valuesStay), "arrives": Eventually(arrives), "arrives soon": Eventually(elapsed).Within(10 * time.Second),
}

// citing has the functions of "client cites". Set["check"] selects what the final check does.
var citing = Functions{"add": add, "read": read, "at the end": Final(atTheEnd).Within(30 * time.Second)}

func atTheEnd(node string, ops []Op) error {
	type wrapped struct{ Op }
	switch Set["check"] {
	case "verbs":
		return Violated("%v and %s, %d", ops[2], &ops[1], 7)
	case "trailing":
		return Violated("seat %d", 12, wrapped{ops[5]}, ops[1:3], ops[1])
	case "zero":
		return Violated("nothing", Op{})
	case "hang":
		time.Sleep(time.Hour)
	case "slow":
		time.Sleep(25 * time.Second)
	case "compute": // for about 7 s, without a scheduling point
		x := uint64(len(ops))
		for range 3 << 30 {
			x = (x*x + 1) * (x | 3)
		}
		fmt.Println(x)
	case "error":
		return errors.New("planted error")
	case "blind":
		return nil
	case "only-a":
		if node != "a" {
			return Violated("%s is stale", node)
		}
	case "memory":
		for {
			hoard = append(hoard, make([]byte, 256<<20))
		}
	case "flaky":
		if attempts++; attempts < 3 {
			return errors.New("planted error")
		}
	}
	if slices.ContainsFunc(ops, func(op Op) bool { return op.Value > 1e6 }) {
		panic("the history is altered")
	}
	return nil
}

var (
	attempts int
	hoard    [][]byte
)

func valuesStay(node string, ops []Op) error {
	values, err := read(node)
	switch {
	case Set["check"] == "panic":
		panic("planted panic")
	case Set["check"] == "error", Set["check"] == "later-error" && len(ops) > 20:
		return errors.New("planted error")
	case Set["check"] == "redelivery" && time.Since(started) > 3*time.Minute,
		Set["check"] == "slow-redelivery" && time.Since(started) > 5*time.Minute,
		Set["check"] == "transient" && time.Since(started).Truncate(time.Minute) == time.Minute:
		return Violated("planted duplicate")
	case err != nil:
		return err
	}
	for _, op := range ops {
		if op.Outcome == "ok" && !slices.Contains(values, fmt.Sprint(op.Value)) {
			return Violated("%s %d is gone", op.F, op.Value, op)
		}
	}
	return nil
}

var started, lastCall = time.Now(), time.Now()

func arrives(node string) (bool, error) {
	idle := time.Since(lastCall)
	lastCall = time.Now()
	switch {
	case Set["check"] == "idle-timeout" && idle > 5*time.Second:
		return false, errors.New("the server has closed the connection")
	case Set["check"] == "idle-timeout", Set["check"] == "transient", Set["check"] == "only-a" && node != "a":
		return false, nil
	}
	return elapsed(node)
}

// elapsed is true after the duration in Set["check"].
func elapsed(string) (bool, error) {
	delay, _ := time.ParseDuration(Set["check"])
	return time.Since(started) > delay, nil
}
