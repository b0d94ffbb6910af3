package nodes

import (
	"bytes"
	"maps"
	"slices"
	"time"
)

// CheckpointSize is the number of bytes of one digest in Checkpoints.
const CheckpointSize = 2

// Checkpoints record the course of a deterministic run, so that a replay can find where it diverges.
type Checkpoints struct {
	Interval time.Duration `json:"interval_ns"`
	// Digests has, for each machine, a hash of all its activity up to time zero, and another after each interval.
	Digests map[ID][]byte `json:"digests"`
	// Setups has, for each member, a hash of its program, arguments, environment and mounted files.
	Setups map[ID]uint32 `json:"setups"`

	// The next fields are set only for a run with ordinary executables.

	// Calls has, for each machine, one byte of its hash after each of its first system calls.
	Calls map[ID][]byte `json:"calls,omitempty"`
	// CPU is the model of the real processor, which generated code can see.
	CPU string `json:"cpu,omitempty"`
	// DifferentCall describes the first call whose byte differs from that in Spec.Replays, or is "".
	DifferentCall string `json:"different_call,omitempty"`
}

// Diverged returns the time of the first checkpoint that differs between two runs, and the sorted machines for which it
// differs. It compares only the times that both runs have reached, and returns no machines if those are equal.
func (c Checkpoints) Diverged(other Checkpoints) (at time.Duration, machines []ID) {
	if c.Interval <= 0 || other.Interval <= 0 {
		return 0, nil
	}
	ids := slices.AppendSeq(slices.Collect(maps.Keys(c.Digests)), maps.Keys(other.Digests))
	slices.Sort(ids)
	ids = slices.Compact(ids)
	step := max(c.Interval, other.Interval) // a long run has a multiple of the usual interval
	for end := min(c.end(), other.end()); at <= end && at >= 0; at += step {
		for _, id := range ids {
			if !bytes.Equal(c.digest(id, at), other.digest(id, at)) {
				machines = append(machines, id)
			}
		}
		if len(machines) > 0 {
			return at, machines
		}
	}
	return 0, nil
}

// end returns the time of the last checkpoint. It is negative if there is none.
func (c Checkpoints) end() time.Duration {
	count := 0
	for _, digests := range c.Digests {
		count = max(count, len(digests)/CheckpointSize)
	}
	return time.Duration(count-1) * c.Interval
}

// digest returns the hash of a machine's activity at the given checkpoint time. The hash is zero for a machine that
// does not exist.
func (c Checkpoints) digest(id ID, at time.Duration) []byte {
	if i, all := int(at/c.Interval), c.Digests[id]; i < len(all)/CheckpointSize {
		return all[i*CheckpointSize:][:CheckpointSize]
	}
	return make([]byte, CheckpointSize)
}

// ChangedSetups returns the nodes of this run whose entry in Setups is different or missing in the other run, sorted.
func (c Checkpoints) ChangedSetups(other Checkpoints) (members []ID) {
	for _, id := range slices.Sorted(maps.Keys(c.Setups)) {
		if c.Setups[id] != other.Setups[id] {
			members = append(members, id)
		}
	}
	return members
}
