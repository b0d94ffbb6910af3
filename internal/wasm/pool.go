package wasm

// Memory is a pool of buffers for the functions of one node, which run one at a time. A buffer is zeroed before it is reused.
type Memory struct {
	Unwiped bool // a deliberate bug: buffers are not zeroed
	free    [][]byte
}

const (
	pooledBytes = 4 * pageSize // the size of a pooled buffer
	pooledMax   = 8            // the most buffers in the pool
)

// linear is the memory of one instance.
type linear struct {
	of   *Memory
	run  *Run
	most uint64
	all  []byte // zero beyond size
	size uint64
}

// Reallocate resizes the memory to size bytes. It returns nil if that exceeds the limit.
func (l *linear) Reallocate(size uint64) []byte {
	switch {
	case size > l.most:
		l.run.denied = true
		return nil
	case l.all == nil && size <= pooledBytes && len(l.of.free) > 0:
		l.all = l.of.free[len(l.of.free)-1]
		l.of.free = l.of.free[:len(l.of.free)-1]
	case size > uint64(len(l.all)):
		all := make([]byte, pooledBytes)
		if size > pooledBytes { // allocate the maximum, so that the data is copied only once
			all = make([]byte, l.most)
		}
		copy(all, l.all[:l.size])
		l.all = all
	}
	l.size = size
	return l.all[:size:size]
}

// Free returns the buffer to the pool, if it has the pooled size and the pool has room.
func (l *linear) Free() {
	if len(l.all) == pooledBytes && len(l.of.free) < pooledMax {
		if !l.of.Unwiped {
			clear(l.all[:l.size])
		}
		l.of.free = append(l.of.free, l.all)
	}
	l.all = nil
}
