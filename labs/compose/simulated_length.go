package compose

import (
	"context"
	"time"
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

// AmortizedTime returns a length of the fault phase, in whole minutes, beside which the mean start-up of the services
// costs little. It returns 0 unless the System runs images in the simulator under a workload. The result depends only on
// the System. AmortizedTime may have to start the services once.
func (s *System) AmortizedTime(ctx context.Context) (time.Duration, error) {
	if !s.runsImages() || s.about.FaultsOnly {
		return 0, nil
	}
	made, err := s.initialization(ctx)
	if err != nil {
		return 0, err
	}
	return made.amortizedTime(), nil
}

func (i *initialization) amortizedTime() time.Duration {
	mean := i.FirstCalls
	if i.Volumes != nil {
		mean = (i.FirstCalls + (firstStartEvery-1)*i.RestartCalls) / firstStartEvery
	}
	return time.Duration(min(mean*loadPerStart/callsPerMinute, maxMinutes)) * time.Minute
}
