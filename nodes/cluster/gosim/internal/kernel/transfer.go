package kernel

import (
	"syscall"
	"time"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// TransferMax is the most that one read or write transfers. Linux may also transfer less than a program asks for.
const TransferMax = 64 << 20

// A Buffer is a range of the program's memory, laid out like struct iovec.
type Buffer struct{ Address, Length uint64 }

// Buffers reads an array of struct iovec. The call fails with EINVAL if it is too long.
func (c *Call) Buffers(address, count uint64) []Buffer {
	const iovMax = 1024
	if count > iovMax {
		panic(fault{syscall.EINVAL})
	}
	buffers := make([]Buffer, count)
	c.Load(address, buffers)
	return buffers
}

// Scratch returns memory of the buffers' total size, up to TransferMax. It is valid until the handler returns, or until the
// next call of Scratch or Gather.
func (c *Call) Scratch(buffers []Buffer) []byte {
	total := uint64(0)
	for _, b := range buffers {
		total += min(b.Length, TransferMax)
	}
	return c.Process.Machine.buffer(int(min(total, TransferMax)))
}

// Gather returns the contents of buffers, in the memory of Scratch.
func (c *Call) Gather(buffers []Buffer) []byte {
	data := c.Scratch(buffers)
	rest := data
	for _, b := range buffers {
		n := min(b.Length, uint64(len(rest)))
		c.CopyIn(b.Address, rest[:n])
		rest = rest[n:]
	}
	c.Process.Machine.digest.addBytes(data)
	return data
}

// Scatter copies data to buffers, as far as it fits.
func (c *Call) Scatter(buffers []Buffer, data []byte) {
	for _, b := range buffers {
		n := min(b.Length, uint64(len(data)))
		c.CopyOut(b.Address, data[:n])
		data = data[n:]
	}
}

func (m *Machine) handleTransfers() {
	m.Handle(abi.SysRead, func(c *Call) (int64, error) { return read(c, []Buffer{{c.Args[1], c.Args[2]}}) })
	m.Handle(abi.SysWrite, func(c *Call) (int64, error) { return write(c, []Buffer{{c.Args[1], c.Args[2]}}) })
	m.Handle(abi.SysReadv, func(c *Call) (int64, error) { return read(c, c.Buffers(c.Args[1], c.Args[2])) })
	m.Handle(abi.SysWritev, func(c *Call) (int64, error) { return write(c, c.Buffers(c.Args[1], c.Args[2])) })
}

const accessMode = 3

func read(c *Call, buffers []Buffer) (int64, error) {
	file, err := c.File(0)
	if err != nil || file.Flags&accessMode == WriteOnly {
		return 0, syscall.EBADF
	}
	reader, ok := file.File.(Reader)
	if !ok {
		return 0, syscall.EINVAL
	}
	data := c.Scratch(buffers)
	n, err := reader.Read(c, data)
	if timeout, _ := timeouts(file); err == syscall.EAGAIN {
		return 0, c.Wait(file, timeout, err)
	}
	if err == nil {
		c.Scatter(buffers, data[:n])
	}
	return int64(n), err
}

// write writes to a file. A blocking write to a Pollable continues until all data is written.
func write(c *Call, buffers []Buffer) (int64, error) {
	file, err := c.File(0)
	if err != nil || file.Flags&accessMode == ReadOnly {
		return 0, syscall.EBADF
	}
	writer, ok := file.File.(Writer)
	if !ok {
		return 0, syscall.EINVAL
	}
	if f, ok := file.File.(Connection); ok && c.written > 0 && f.Broken() {
		return int64(c.written), nil
	}
	if f, ok := file.File.(Bounded); ok && file.Nonblocking() && c.blocks == 0 {
		left := uint64(f.WriteLimit()) + 1 // the extra byte tells the file that the write did not fit
		for i := range buffers {
			buffers[i].Length = min(buffers[i].Length, left)
			left -= buffers[i].Length
		}
	}
	data := c.Gather(buffers)
	n, err := writer.Write(c, data[c.written:])
	switch err {
	case nil:
		c.written += n
	case syscall.EPIPE:
		c.Raise(sigPipe)
	}
	if _, timeout := timeouts(file); err == syscall.EAGAIN || err == nil && c.written < len(data) {
		err = c.Wait(file, timeout, err)
	}
	if c.written > 0 && err != errBlocked {
		err = nil
	}
	return int64(c.written), err
}

func timeouts(file *Description) (read, write time.Duration) {
	if f, ok := file.File.(Timed); ok {
		return f.Timeouts()
	}
	return 0, 0
}

// Wait blocks the call until a file changes. It returns err instead if the file is not Pollable, if it is in non-blocking
// mode, or if the call has lasted for the timeout. A timeout of 0 never expires.
func (c *Call) Wait(file *Description, timeout time.Duration, err error) error {
	switch f, pollable := file.File.(Pollable); {
	case !pollable || file.Nonblocking():
	case timeout == 0:
		return c.Block(NoTimeout, f.Queue())
	case c.Elapsed() < timeout:
		return c.Block(timeout-c.Elapsed(), f.Queue())
	}
	return err
}
