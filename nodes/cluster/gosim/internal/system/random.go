//go:build linux && (amd64 || arm64)

package system

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// getRandom returns bytes of the machine's seeded generator.
func getRandom(c *kernel.Call) (int64, error) {
	const most, exclusive = 1<<25 - 1, unix.GRND_RANDOM | unix.GRND_INSECURE
	if flags := c.Int(2); flags&^(unix.GRND_NONBLOCK|exclusive) != 0 || flags&exclusive == exclusive {
		return 0, unix.EINVAL
	}
	n := int(min(c.Args[1], most))
	random := make([]byte, 0, n+7)
	for len(random) < n {
		random = binary.LittleEndian.AppendUint64(random, c.Process.Machine.Rand.Uint64())
	}
	c.CopyOut(c.Args[0], random[:n])
	return int64(n), nil
}
