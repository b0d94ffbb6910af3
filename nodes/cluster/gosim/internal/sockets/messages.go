//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	controlMax = 128 << 10 // net.core.optmem_max
	batchMax   = 1024      // messages of sendmmsg and recvmmsg
)

// A header is a struct msghdr.
type header struct {
	Name                   uint64
	NameLength             int32
	_                      int32
	Buffers, BufferCount   uint64
	Control, ControlLength uint64
	Flags                  int32
	_                      int32
}

// Offsets in struct msghdr, and the size of struct mmsghdr, whose last field is the number of transferred bytes.
const nameLengthOffset, controlLengthOffset, flagsOffset, batchEntrySize = 8, 40, 48, 64

func (h *Host) handleMessages() {
	h.handle(unix.SYS_SENDTO, func(c call) (int64, error) {
		head := header{Name: c.Args[4], NameLength: int32(c.Args[5])}
		return c.send(head, []kernel.Buffer{{Address: c.Args[1], Length: c.Args[2]}}, c.Int(3))
	})
	h.handle(unix.SYS_RECVFROM, func(c call) (int64, error) {
		n, m, err := c.receive([]kernel.Buffer{{Address: c.Args[1], Length: c.Args[2]}}, c.Int(3))
		if c.Int(3)&unix.MSG_PEEK == 0 {
			m.rights.discard()
		}
		if err == nil && c.Args[4] != 0 {
			err = c.storeAddress(c.Args[4], c.Args[5], m.address)
		}
		return n, err
	})
	h.handle(unix.SYS_SENDMSG, func(c call) (int64, error) { return c.sendMessage(c.Args[1], c.Int(2)) })
	h.handle(unix.SYS_RECVMSG, func(c call) (int64, error) { return c.receiveMessage(c.Args[1], c.Int(2)) })
	h.handle(unix.SYS_SENDMMSG, func(c call) (int64, error) { return c.batch(c.sendMessage) })
	h.handle(unix.SYS_RECVMMSG, func(c call) (int64, error) {
		if c.blocking(c.Int(3)) && c.Int(3)&unix.MSG_WAITFORONE == 0 && c.Int(2) > 1 {
			return 0, c.Unsupported(unix.EINVAL, "blocking recvmmsg without MSG_WAITFORONE")
		}
		return c.batch(c.receiveMessage)
	})
}

// blocking reports whether a call with these flags may wait.
func (c call) blocking(flags int) bool { return !c.file.Nonblocking() && flags&unix.MSG_DONTWAIT == 0 }

// batch transfers the messages of sendmmsg or recvmmsg. Only the first one may block.
func (c call) batch(transfer func(pointer uint64, flags int) (int64, error)) (done int64, err error) {
	flags := c.Int(3)
	for ; done < int64(min(uint32(c.Args[2]), batchMax)); done++ {
		if done > 0 && c.socket.base().err != 0 { // the next call returns it
			break
		}
		pointer := c.Args[1] + uint64(done)*batchEntrySize
		n, err := transfer(pointer, flags)
		if err != nil && done == 0 {
			return 0, err
		} else if err != nil {
			break
		}
		c.Store(pointer+unix.SizeofMsghdr, uint32(n))
		c.State, flags = nil, flags|unix.MSG_DONTWAIT
	}
	return done, nil
}

func (c call) loadHeader(pointer uint64) (head header, buffers []kernel.Buffer, err error) {
	const buffersMax = 1024
	if c.Load(pointer, &head); head.BufferCount > buffersMax {
		return head, nil, unix.EMSGSIZE
	}
	head.NameLength = min(head.NameLength, addressMax)
	return head, c.Buffers(head.Buffers, head.BufferCount), nil
}

func (c call) sendMessage(pointer uint64, flags int) (int64, error) {
	head, buffers, err := c.loadHeader(pointer)
	if err != nil {
		return 0, err
	}
	return c.send(head, buffers, flags)
}

// send sends one message. A blocking call continues until all data is sent.
func (c call) send(head header, buffers []kernel.Buffer, flags int) (_ int64, err error) {
	s := c.socket.base()
	switch {
	case flags&(unix.MSG_OOB|unix.MSG_FASTOPEN) != 0, flags&unix.MSG_MORE != 0 && s.protocol == unix.IPPROTO_UDP:
		return 0, c.Unsupported(unix.EOPNOTSUPP, "sending with flags %#x", flags)
	case head.ControlLength > controlMax:
		return 0, unix.ENOBUFS
	}
	if err := c.AnnounceSend(c.file.File, buffers); err != nil {
		return 0, err
	}
	m := message{control: make([]byte, head.ControlLength)}
	c.CopyIn(head.Control, m.control)
	if head.Name != 0 {
		if m.address, err = c.loadAddress(head.Name, int(head.NameLength)); err != nil {
			return 0, err
		}
	}
	sent, _ := c.State.(int)
	if sent > 0 && s.broken() { // see kernel.Connection
		return int64(sent), nil
	}
	if sent > 0 {
		m.control = nil // it went with the first bytes
	}
	m.data = c.Gather(buffers)
	m.data = m.data[min(sent, len(m.data)):]
	n, err := c.socket.send(c.Call, m)
	sent += n
	if c.blocking(flags) && (err == unix.EAGAIN || err == nil && n < len(m.data)) {
		if blocked := c.Wait(c.file, s.options.sendTimeout, nil); blocked != nil && (sent == 0 || !c.Interrupted()) {
			c.State = sent
			return 0, blocked
		}
	}
	if err == unix.EPIPE && s.kind == unix.SOCK_STREAM && flags&unix.MSG_NOSIGNAL == 0 {
		c.Raise(int(unix.SIGPIPE))
	}
	if sent > 0 {
		err = nil
	}
	return int64(sent), err
}

func (c call) receiveMessage(pointer uint64, flags int) (int64, error) {
	head, buffers, err := c.loadHeader(pointer)
	if err != nil {
		return 0, err
	}
	n, m, err := c.receive(buffers, flags)
	if err != nil {
		return 0, err
	}
	result := int32(flags & unix.MSG_CMSG_CLOEXEC)
	if m.rights != nil {
		var complete bool
		if m.control, complete = m.rights.install(c.Call, head.ControlLength, result != 0); !complete {
			result |= unix.MSG_CTRUNC
		}
		if flags&unix.MSG_PEEK == 0 {
			m.rights.discard()
		}
	}
	if len(m.data) > capacity(buffers) {
		result |= unix.MSG_TRUNC
	}
	if uint64(len(m.control)) > head.ControlLength {
		m.control, result = m.control[:head.ControlLength], result|unix.MSG_CTRUNC
	}
	c.CopyOut(head.Control, m.control)
	c.Store(pointer+controlLengthOffset, uint64(len(m.control)))
	c.Store(pointer+flagsOffset, result)
	if head.Name != 0 {
		err = c.storeAddress(head.Name, pointer+nameLengthOffset, m.address)
	}
	return n, err
}

// receive receives one message into buffers, and returns the result of the call.
func (c call) receive(buffers []kernel.Buffer, flags int) (int64, message, error) {
	s, limit := c.socket.base(), capacity(buffers)
	switch {
	case flags&unix.MSG_ERRQUEUE != 0:
		return 0, message{}, unix.EAGAIN
	case flags&unix.MSG_OOB != 0 && s.kind == unix.SOCK_STREAM: // no peer can send urgent data
		return 0, message{}, unix.EINVAL
	}
	before, _ := c.State.(int) // bytes that earlier attempts of MSG_WAITALL have received
	if before > 0 && s.err != 0 {
		return int64(before), message{}, nil
	}
	m, err := c.socket.receive(max(limit-before, 0), flags&unix.MSG_PEEK != 0)
	if flags&unix.MSG_TRUNC == 0 || s.protocol != unix.IPPROTO_TCP {
		c.Scatter(after(buffers, before), m.data)
	}
	n := before + len(m.data)
	wantsAll := flags&(unix.MSG_WAITALL|unix.MSG_PEEK) == unix.MSG_WAITALL && s.kind == unix.SOCK_STREAM
	wantsAll = wantsAll && m.rights == nil
	unfinished := c.blocking(flags) && (err == unix.EAGAIN || wantsAll && n < limit && err == nil)
	if unfinished && s.readShut {
		err = nil
	} else if unfinished {
		if blocked := c.Wait(c.file, s.options.receiveTimeout, nil); blocked != nil && (n == 0 || !c.Interrupted()) {
			c.State = n
			return 0, m, blocked
		}
	}
	switch {
	case err != nil && n == 0:
		return 0, m, err
	case flags&unix.MSG_TRUNC == 0:
		n = min(n, limit)
	}
	return int64(n), m, nil
}

// capacity returns the number of bytes that one call may transfer to buffers.
func capacity(buffers []kernel.Buffer) (total int) {
	for _, b := range buffers {
		total += int(min(b.Length, kernel.TransferMax))
	}
	return min(total, kernel.TransferMax)
}

// after removes the first n bytes from buffers.
func after(buffers []kernel.Buffer, n int) (rest []kernel.Buffer) {
	for _, b := range buffers {
		skipped := min(b.Length, uint64(n))
		n -= int(skipped)
		rest = append(rest, kernel.Buffer{Address: b.Address + skipped, Length: b.Length - skipped})
	}
	return rest
}

// pack returns the bytes of fixed-size values.
func pack(values ...any) (b []byte) {
	for _, v := range values {
		var err error
		if b, err = binary.Append(b, binary.LittleEndian, v); err != nil {
			panic(err)
		}
	}
	return b
}
