//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// A socket implements the system calls for one protocol. Addresses are the bytes of a struct sockaddr.
// No method blocks: it returns EAGAIN, and notifies the Queue when another attempt may succeed.
type socket interface {
	kernel.File
	kernel.Pollable
	base() *common

	bind(c *kernel.Call, address []byte) error
	connect(c *kernel.Call, address []byte) error
	listen(backlog int) error
	accept() (s socket, peer []byte, err error)
	shutdown(read, write bool) error
	name() []byte
	peerName() ([]byte, error)

	// send must copy the data. A stream socket may accept only part of the data.
	send(c *kernel.Call, m message) (int, error)
	// receive returns the next datagram, or up to limit bytes of a stream. The data is valid until the next call.
	receive(limit int, peek bool) (message, error)
	// queued returns the results of the ioctls SIOCINQ and SIOCOUTQ.
	queued() (in, out int)
}

// A message is the unit of sendmsg and recvmsg.
type message struct {
	data, address, control []byte
	traced                 *tracing.Message // of a UDP datagram; nil unless it is in a trace
	rights                 *rights          // the caller of receive must discard them, unless it only peeks
}

// common is the state that all sockets have.
type common struct {
	host                   *Host
	family, kind, protocol int
	options                options
	queue                  kernel.Queue
	err                    unix.Errno // for SO_ERROR or the next call
	listening              bool
	readShut, writeShut    bool
	wantsRoom              bool        // a writer found no room, and has not been notified since
	peerCredentials        *unix.Ucred // of a Unix socket; a listener has those that its clients will see
	inode                  uint64      // 0 until the socket gets a descriptor
	owner                  uint32      // the user who opened it
}

func (h *Host) newCommon(family, kind, protocol int) common {
	return common{host: h, family: family, kind: kind, protocol: protocol, options: defaultOptions(protocol)}
}

func (s *common) base() *common        { return s }
func (s *common) Queue() *kernel.Queue { return &s.queue }

func (*common) listen(int) error                { return unix.EOPNOTSUPP }
func (*common) accept() (socket, []byte, error) { return nil, nil, unix.EOPNOTSUPP }

// takeError returns and clears the pending error.
func (s *common) takeError() error {
	err := s.err
	if s.err = 0; err == 0 {
		return nil
	}
	return err
}

// broken reports whether a stream accepts no more data.
func (s *common) broken() bool { return s.err != 0 || s.writeShut }

// conditions returns the events that follow from a pending error and from shutdown.
func (s *common) conditions() (events kernel.Events) {
	if s.err != 0 {
		events |= kernel.Error
	}
	if s.readShut {
		events |= kernel.In | kernel.ReadHangUp
	}
	if s.readShut && s.writeShut {
		events |= kernel.HangUp
	}
	return events
}

// offerRoom notifies a writer that earlier found the send buffer full. Other writers are not woken, which saves a
// context switch.
func (s *common) offerRoom() {
	if s.wantsRoom {
		s.wantsRoom = false
		s.queue.Notify(kernel.Out)
	}
}

// familyOf returns the family of a struct sockaddr, or -1 if it is too short.
func familyOf(address []byte) int {
	if len(address) < 2 {
		return -1
	}
	return int(binary.LittleEndian.Uint16(address))
}

// A byteQueue is the buffer of a stream. It counts towards the memory of a host.
type byteQueue struct{ buffer bytes.Buffer }

func (q *byteQueue) len() int { return q.buffer.Len() }

// front returns up to n bytes, which are valid until the next push.
func (q *byteQueue) front(n int) []byte { return q.buffer.Bytes()[:min(n, q.len())] }

func (q *byteQueue) push(h *Host, data []byte) {
	h.charge(len(data))
	q.buffer.Write(data)
}

// pop removes up to n bytes and returns them. They are valid until the next push.
func (q *byteQueue) pop(h *Host, n int) []byte {
	const keptMax = 16 << 10
	data := q.buffer.Next(n)
	h.memory -= len(data)
	if q.buffer.Cap() > max(keptMax, 8*q.len()) { // release the unused memory
		q.buffer = *bytes.NewBuffer(append([]byte(nil), q.buffer.Bytes()...))
	}
	return data
}

func (q *byteQueue) clear(h *Host) {
	h.memory -= q.len()
	q.buffer = bytes.Buffer{}
}

// A file is a socket behind a descriptor.
type file struct{ socket }

// A tcpFile is a TCP socket behind a descriptor. The program can read and write it without a context switch.
type tcpFile struct {
	file
	kernel.Buffered
	kernel.Peekable
}

func (f tcpFile) WriteLimit() int {
	room, _ := f.Room()
	return room
}

// open gives a socket a descriptor. flags may have SOCK_NONBLOCK and SOCK_CLOEXEC.
func open(c *kernel.Call, s socket, flags int) (int64, error) {
	h := s.base().host
	h.lastInode++
	s.base().inode, s.base().owner = h.lastInode, c.Process.UID
	if local, ok := s.(interface{ register() }); ok {
		local.register()
	}
	if tcp, ok := s.(*tcpSocket); ok {
		return c.Process.Open(tcpFile{file{s}, tcp, tcp}, flags|kernel.ReadWrite)
	}
	return c.Process.Open(file{s}, flags|kernel.ReadWrite)
}

func (file) Mode() uint32 { return unix.S_IFSOCK | 0o777 }

func (f file) Inode() uint64 { return f.base().inode }
func (f file) Broken() bool  { return f.base().broken() }

func (f file) Read(_ *kernel.Call, into []byte) (int, error) {
	if len(into) == 0 {
		return 0, nil
	}
	m, err := f.receive(len(into), false)
	defer m.rights.discard()
	return copy(into, m.data), err
}

func (f file) Timeouts() (read, write time.Duration) {
	return f.base().options.receiveTimeout, f.base().options.sendTimeout
}

func (f file) Write(c *kernel.Call, data []byte) (int, error) { return f.send(c, message{data: data}) }

func (f file) Ioctl(c *kernel.Call) (int64, error) {
	switch in, out := f.queued(); uint32(c.Args[1]) {
	case unix.SIOCINQ:
		return 0, storeCount(c, in)
	case unix.SIOCOUTQ:
		return 0, storeCount(c, out)
	case unix.TCGETS, unix.TIOCGWINSZ:
		return 0, unix.ENOTTY
	}
	return 0, f.base().host.controlDevices(c)
}

// storeCount stores the byte count n as the result of an ioctl. It returns EINVAL if n is negative, as it is for a
// listening socket.
func storeCount(c *kernel.Call, n int) error {
	if n < 0 {
		return unix.EINVAL
	}
	c.Store(c.Args[2], int32(n))
	return nil
}
