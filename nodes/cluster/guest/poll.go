package guest

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"
)

// Event types of poll_oneoff, and the sizes of a subscription and an event in bytes.
const (
	clockEvent = 0
	readEvent  = 1
	writeEvent = 2

	questionSize = 48
	answerSize   = 32
)

// Error numbers of WASI.
const (
	success = 0
	fault   = 21
	invalid = 28
)

type nodeKey struct{}

// poll implements poll_oneoff. The simulator continues while the program waits in it; wazero's version would wait in real time.
func poll(ctx context.Context, m api.Module, stack []uint64) {
	n, _ := ctx.Value(nodeKey{}).(*node)
	in, out, count, result := uint32(stack[0]), uint32(stack[1]), uint32(stack[2]), uint32(stack[3])
	stack[0] = n.poll(m.Memory(), in, out, count, result)
}

func (n *node) poll(memory api.Memory, in, out, count, result uint32) uint64 {
	if count == 0 || count > 1<<16 {
		return invalid
	}
	asked, ok := memory.Read(in, count*questionSize)
	answers, fits := memory.Read(out, count*answerSize)
	if !ok || !fits {
		return fault
	}
	questions := append([]byte(nil), asked...) // the input and the output may overlap
	due := make([]time.Duration, count)        // on the monotonic clock
	now := n.elapsed()
	for i := range due {
		q := questions[i*questionSize:]
		if q[8] != clockEvent {
			continue
		}
		due[i] = time.Duration(binary.LittleEndian.Uint64(q[24:]))
		switch absolute := q[40]&1 != 0; {
		case !absolute && due[i] >= 0:
			due[i] += now
		case !absolute: // no timeout
			due[i] = 1<<63 - 1
		case q[16] == 0: // the wall clock
			due[i] += now - time.Duration(n.env.Now().UnixNano())
		}
	}
	for {
		told := uint32(0)
		first := time.Duration(1<<63 - 1)
		for i := range due {
			q := questions[i*questionSize:]
			bytes := uint64(0)
			switch q[8] {
			case clockEvent:
				if due[i] > n.elapsed() {
					first = min(first, due[i])
					continue
				}
			case readEvent:
				if bytes = uint64(len(n.talker.Input)); bytes == 0 && binary.LittleEndian.Uint32(q[16:]) == 0 {
					continue
				}
			case writeEvent:
				bytes = 1 << 16
			default:
				return invalid
			}
			a := answers[told*answerSize:][:answerSize]
			clear(a)
			copy(a, q[:8])
			a[10] = q[8]
			binary.LittleEndian.PutUint64(a[16:], bytes)
			told++
		}
		if told > 0 {
			if !memory.WriteUint32Le(result, told) {
				return fault
			}
			return success
		}
		n.wait(first)
	}
}

// wait yields to the simulator until a line of input arrives or the given time is reached.
func (n *node) wait(until time.Duration) {
	d := time.Duration(-1)
	if until < 1<<63-1 {
		d = max(until-n.elapsed(), 0)
	}
	n.env.After(d, pollTimer)
	n.until = until
	if !n.yield(struct{}{}) {
		panic(sys.NewExitError(killed))
	}
	if n.odd != nil {
		panic(sys.NewExitError(killed))
	}
}
