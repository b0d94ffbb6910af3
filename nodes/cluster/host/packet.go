package host

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

// This file defines the format of the traffic between nodes.
//
//	stream = greeting, a packet with a hello, packets with bodies
//	packet = length uint32 of data  checksum uint32 of the length  checksum uint32 of data  data
//
// The length has its own checksum. A packet with corrupt data can thus be dropped, and the next packet can still be found.
// After a corrupt length no packet can be found, so the stream ends.

const (
	greeting   = "labpeer1"
	packetHead = 12
)

// A hello identifies the two ends of a connection.
type hello struct {
	Src    nodes.ID `json:"src"`
	Dest   nodes.ID `json:"dest"`
	System string   `json:"system"` // with the version of its messages, so that every release can name the mismatch
}

const versionSeparator = " with protocol "

func (h hello) append(dst []byte) []byte {
	text, err := json.Marshal(h)
	if err != nil {
		panic(err)
	}
	return appendPacket(append(dst, greeting...), text)
}

func appendPacket(dst, data []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(data)))
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[len(dst)-4:], castagnoli))
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(data, castagnoli))
	return append(dst, data...)
}

// errCorrupt means that a packet was corrupt, and that the next packet can still be read.
var errCorrupt = errors.New("corrupt packet")

// errLength means that the rest of the stream is unreadable.
var errLength = fmt.Errorf("a packet's length is corrupt, or exceeds %d bytes", limits.MessageBytes)

func readPacket(r io.Reader) ([]byte, error) {
	var head [packetHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.LittleEndian.Uint32(head[:])
	if crc32.Checksum(head[:4], castagnoli) != binary.LittleEndian.Uint32(head[4:]) || n > limits.MessageBytes {
		return nil, errLength
	}
	data := make([]byte, n)
	if _, err := io.ReadFull(r, data); err != nil {
		return nil, err
	}
	if crc32.Checksum(data, castagnoli) != binary.LittleEndian.Uint32(head[8:]) {
		return nil, errCorrupt
	}
	return data, nil
}
