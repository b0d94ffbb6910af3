package postmortem

import (
	"regexp"
	"slices"
	"strings"
)

// This file reads the report with which a program from lab build -race ends.

const raceMessage = "fatal error: data race"

// raceAccesses matches the kinds of the two accesses, and the stack of the earlier one.
var raceAccesses = regexp.MustCompile(`(?s)goroutine \d+ \[([a-z ]+)\]:\n.*?\nearlier ([a-z ]+) by another goroutine:\n(.*)`)

// withRace completes the crash if the output reports a data race.
func (c Crash) withRace(output string) Crash {
	if c.Message != raceMessage {
		return c
	}
	if m := raceAccesses.FindStringSubmatch(output); m != nil {
		earlier := Parse("goroutine 1 []:\n" + m[3])
		earlier.Message = "earlier " + m[2]
		c.Earlier, c.Message = &earlier, "data race between an "+earlier.Message+earlier.Place()+" and this "+m[1]
	}
	return c
}

// raceCause names the functions of both accesses, whichever came first.
func (c Crash) raceCause() string {
	functions := []string{c.function(), c.Earlier.function()}
	slices.Sort(functions)
	return strings.Join(slices.Compact(functions), " and ") + ": data race"
}
