package kernel

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// traceData is the number of transferred bytes that a trace shows for each call.
const traceData = 64

// trace describes a completed call to Machine.Trace, which must not be nil. fd is negative if the call has no descriptor.
func (m *Machine) trace(s Step, fd int, data []byte) {
	var args []string
	switch {
	case fd >= 0 && s.Path != "":
		args = append(args, fmt.Sprintf("%d<%s>", fd, s.Path))
	case fd >= 0:
		args = append(args, strconv.Itoa(fd))
	case s.Path != "":
		args = append(args, strconv.Quote(s.Path))
	}
	if len(data) > 0 {
		text := strconv.QuoteToASCII(string(data[:min(len(data), traceData)]))
		if s.Result > traceData {
			text += "..."
		}
		args = append(args, text)
	}
	result := strconv.FormatInt(s.Result, 10)
	if s.Result < 0 {
		result = fmt.Sprintf("-1 (%v)", syscall.Errno(-s.Result))
	}
	m.Trace(fmt.Sprintf("%s(%s) = %s", abi.CallName(s.Number), strings.Join(args, ", "), result))
}

// trace describes the call, if the machine is traced. It must be called before the call releases its files.
func (c *Call) trace(result int64) {
	m, fd := c.Process.Machine, -1
	if m.Trace == nil || c.Number >= abi.CallWait {
		return
	}
	if c.files[0] != nil || c.Number == abi.SysClose {
		fd = c.Int(0)
	}
	var data []byte
	switch c.Number {
	case abi.SysRead, abi.SysWrite, abi.SysPread, abi.SysPwrite:
		if data = make([]byte, min(max(result, 0), traceData)); len(data) > 0 && c.Process.Real.Read(c.Args[1], data) != nil {
			data = nil
		}
	}
	m.trace(Step{Number: c.Number, Path: c.Path, Result: result}, fd, data)
}

// traceSkip traces a read that the program served from data that lab had copied to it in advance. It does nothing
// unless the machine is traced.
func (m *Machine) traceSkip(f Peekable, fd, n int) {
	if m.Trace != nil {
		data := make([]byte, min(max(n, 0), traceData))
		peeked, _ := f.Peek(data)
		m.trace(Step{Number: abi.SysRead, Result: int64(n)}, fd, data[:peeked])
	}
}
