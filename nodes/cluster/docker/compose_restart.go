package docker

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"

	"faultlab/nodes"
)

// As in Docker, the delay before a restart doubles each time the process exits soon after it started.
const (
	firstRestartDelay = 100 * time.Millisecond
	maxRestartDelay   = time.Minute
	longLife          = 10 * time.Second // resets the delay
	crashLoop         = 8                // short lives in a row that end the start
)

// An ExitCount applies Docker's restart policies to the exits of one service. The zero value has counted no exit.
type ExitCount struct {
	restarts int // by the restart policy
	crashes  int // short lives in a row
}

// Restarts reports whether the restart policy restarts the service if it next exits with the given status.
func (n ExitCount) Restarts(policy string, status int) bool {
	name, limit, _ := strings.Cut(policy, ":")
	switch container.RestartPolicyMode(name) {
	case container.RestartPolicyAlways, container.RestartPolicyUnlessStopped:
		return true
	case container.RestartPolicyOnFailure:
		most, _ := strconv.Atoi(limit)
		return status != 0 && (most == 0 || n.restarts < most)
	}
	return false
}

// Add counts the exit of a process that ran for the given duration. It returns the delay to apply if the service is
// restarted.
func (n *ExitCount) Add(exit Exited, ran time.Duration) time.Duration {
	if ran >= longLife {
		n.crashes = 0
	}
	n.crashes++
	if exit.Restarts {
		n.restarts++
	}
	return min(firstRestartDelay<<min(n.crashes-1, 20), maxRestartDelay)
}

// AtStart is called for an exit that happened before the cluster was ready. It returns a *StartError if that exit must
// abort the startup.
func (n ExitCount) AtStart(service nodes.ID, exit Exited) error {
	why := "exited with " + exit.status()
	switch {
	case exit.Restarts && n.crashes < crashLoop:
		return nil
	case exit.Restarts:
		why = fmt.Sprintf("keeps exiting (%d times in a row, last with %s)", n.crashes, exit.status())
	case exit.Status == 0:
		why += "; a server must stay in the foreground, and a one-time job belongs in x-lab.spare"
	}
	return &StartError{Service: string(service), Why: why, Log: exit.Log}
}
