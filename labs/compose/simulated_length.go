package compose

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
)

// This file chooses the length of the runs of a set whose start-up is costly.

const (
	// callsPerMinute is the number of system calls in a minute of load, as measured for a small cluster of databases.
	callsPerMinute = 200_000
	// loadPerStart is how many times more the load of a run should cost than its start-up.
	loadPerStart = 10
	// maxMinutes limits the size of a history, and the time until the first result.
	maxMinutes = 5
)

// AmortizedTime returns a length of the fault phase, in whole minutes, beside which the start-up of the services
// costs little. It returns 0 unless the System runs images in the simulator under a workload. The result depends only on
// the System. AmortizedTime starts the services once, and counts their system calls.
func (s *System) AmortizedTime(ctx context.Context) (time.Duration, error) {
	if len(s.about.Images) == 0 || s.about.FaultsOnly {
		return 0, nil
	}
	topology, err := s.about.topology(0)
	if err != nil {
		return 0, err
	}
	c, err := s.newSimulated(ctx, nodes.Spec{Topology: topology}, s.simulation.services)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	c.step.set("measuring the start-up")
	defer new(slowStarts).watch(&c.step, s.options.Slow)()
	switch err := c.startServices(ctx, rand.New(nodes.Generator(0, "start-up"))); {
	case errors.As(err, new(*labs.Invalid)): // the runs report a service that does not start
		return 0, ctx.Err()
	case err != nil:
		return 0, err
	}
	return time.Duration(min(c.OrdinaryCalls()*loadPerStart/callsPerMinute, maxMinutes)) * time.Minute, nil
}
