package graph

import (
	"errors"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

const (
	idMost      = intake.NameBytes
	resultsMost = 10_000  // vertices in one [Result]
	seenMost    = 1 << 63 // see nearOverflow
)

const reusedID = "its id was already used for another request"

// validate implements [replicated.Design.Validate]. It checks the limits on sizes; the function wrong has the other
// rules.
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	var id string
	switch b := request.(type) {
	case Link:
		id = b.ID
	case Unlink:
		id = b.ID
	case Drop:
		id = b.ID
	case Run:
		id = b.ID
	case Result:
		if len(b.Of) > resultsMost {
			return intake.Malformed("of lists more than %d vertices", resultsMost)
		}
	}
	if len(id) > idMost {
		return intake.Malformed("id is longer than %d bytes", idMost)
	}
	_, number, _ := strings.Cut(id, "/")
	if _, err := strconv.ParseUint(number, 10, 64); errors.Is(err, strconv.ErrRange) {
		return intake.Malformed("the number in id does not fit in 64 bits")
	}
	return nil
}

// nearOverflow reports whether a timestamp from a client is so high that a shard's timestamps could overflow. The limit
// is 2^63 plus the Unix time in microseconds, so it rises faster than the shards' timestamps. With a fixed limit, one
// write at the limit would make all later timestamps invalid.
func nearOverflow(env nodes.Env, seen uint64) bool {
	return seen > seenMost && int64(seen-seenMost) > env.Now().UnixMicro()
}
