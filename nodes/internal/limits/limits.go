// Package limits holds the size limits that the transports and the designs share.
package limits

import (
	"fmt"

	"faultlab/nodes"
)

// MessageBytes limits one encoded message of a node. A real node logs and drops a larger message. The simulator
// stops the sender, if it encodes messages.
const MessageBytes = 64 << 20

// CheckMessage returns an error if an encoded body exceeds MessageBytes.
func CheckMessage(to nodes.ID, body []byte) error {
	if len(body) <= MessageBytes {
		return nil
	}
	return fmt.Errorf("cannot send %d bytes to %s, because the limit is %d: %.40q", len(body), to, MessageBytes, body)
}

// Transfer limits one part of a bulk transfer, such as a snapshot. A part holds at least one item, whatever its size.
var Transfer = nodes.IntKnob("transfer-bytes", 256<<10, 512, 1<<20,
	"bytes in one part of a snapshot or of another bulk transfer")

// Quota limits the data of a node. A design that enforces it lists it among its knobs.
var Quota = nodes.IntKnob("quota-bytes", 1e9, 64e6, 2e9,
	"bytes of data on a node beyond which it refuses writes that add data")
