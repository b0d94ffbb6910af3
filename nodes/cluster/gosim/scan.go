package gosim

import (
	"io"
	"iter"
)

// scanStep is how many new bytes each part of [overlappingParts] has.
const scanStep = 512 << 10

// overlappingParts yields the data of r in parts, so that a search need not hold a large file in memory. Each run of at
// most overlap bytes lies wholly within some part. A part is valid until the next one. A read error ends the data.
func overlappingParts(r io.Reader, overlap int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		buffer := make([]byte, overlap+scanStep)
		for kept := 0; ; kept = copy(buffer, buffer[scanStep:]) {
			n, err := io.ReadFull(r, buffer[kept:])
			if !yield(buffer[:kept+n]) || err != nil {
				return
			}
		}
	}
}
