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
			return Violated("%s %d is gone", op.F, op.Value)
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
	case Set["check"] == "idle-timeout", Set["check"] == "transient":
		return false, nil
	}
	return elapsed(node)
}

// elapsed is true after the duration in Set["check"].
func elapsed(string) (bool, error) {
	delay, _ := time.ParseDuration(Set["check"])
	return time.Since(started) > delay, nil
}
