package compose

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"

	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file chooses the machines of a simulated System, and describes their gaps after a failed start.

// chooseMachine records the profile of the machines. A repeated run keeps its profile if this host can simulate it.
func (s *System) chooseMachine() error {
	var saved *gosim.Profile
	if s.options.SavedDate != nil {
		saved = new(gosim.Profile(s.options.SavedMachine))
	}
	profile, err := gosim.ChooseProfile(saved)
	if err != nil {
		return &labs.Invalid{Err: err}
	}
	if saved != nil && *saved != profile {
		s.noteOnce(fmt.Sprintf("this host cannot simulate %s, so the machine is %s", *saved, profile))
	}
	s.about.Machine = string(profile)
	return nil
}

// processorComplaint matches the errors of glibc, Go and shells for a program that needs a newer processor.
var processorComplaint = regexp.MustCompile(`ISA level|x86-64-v\d|microarchitecture|Illegal instruction|SIGILL|\bAVX`)

// describeMissing lists the requests that the simulator could not serve, or returns "". If the error of start-up names a
// service, only the requests of that service count.
func (c *simulated) describeMissing(err error) (text string) {
	failed := &docker.StartError{}
	errors.As(err, &failed)
	missing := c.Missing(nodes.ID(failed.Service))
	if processorComplaint.MatchString(err.Error()) {
		missing = append(missing, "a newer processor")
	}
	if len(missing) == 0 {
		return ""
	}
	text = fmt.Sprintf("Requested, but missing on the simulated machine (%s):", cmp.Or(c.system.about.Machine, "no profile"))
	for _, what := range missing {
		quoted := fmt.Sprintf("%.76q", what) // a path may have control characters
		text += "\n  " + quoted[1:len(quoted)-1]
	}
	return text + "\nMost programs tolerate such gaps. To rule them out, try --on docker."
}
