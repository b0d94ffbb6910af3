//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// Paths is the file system in which Unix sockets have their names.
type Paths struct {
	// Bind creates a socket file. It fails with EADDRINUSE if the path exists.
	Bind func(c *kernel.Call, path string, socket any) error
	// Find returns the socket that was bound to a path.
	Find func(c *kernel.Call, path string) (socket any, err error)
}

// An abstractName is the name of a Unix socket outside the file system. Each type of socket has its own names.
type abstractName struct {
	kind int
	path string
}

// A unixSocket is a socket of AF_UNIX. A write puts the data straight into the buffer of the receiver.
type unixSocket struct {
	common
	path   string // an abstract name starts with a zero byte
	peer   *unixSocket
	closed bool

	stream    byteQueue     // of SOCK_STREAM
	consumed  int           // bytes that have left the stream
	rights    []*rights     // in the stream, oldest first
	datagrams datagramQueue // of the other types
	backlog   int
	accepted  []*unixSocket
	waiting   []*unixSocket // found no room in the buffers or the backlog of this socket
}

// A unixStream is a unixSocket of type SOCK_STREAM. It is neither kernel.Buffered nor kernel.Peekable: one program has
// both ends, and a read must see a preceding write even if control has not returned to lab in between.
type unixStream struct{ *unixSocket }

func (h *Host) newUnixSocket(kind int) *unixSocket {
	return &unixSocket{common: h.newCommon(unix.AF_UNIX, kind, 0)}
}

// asSocket returns the socket with the methods of its type.
func (s *unixSocket) asSocket() socket {
	if s.kind == unix.SOCK_STREAM {
		return unixStream{s}
	}
	return s
}

// register lists the socket in /proc/net/unix until it is closed.
func (s *unixSocket) register() { s.host.unixSockets[s.inode] = s }

func (h *Host) socketpair(c *kernel.Call) (int64, error) {
	s, err := h.newSocket(c)
	if err != nil {
		return 0, err
	} else if s.base().family != unix.AF_UNIX {
		return 0, unix.EOPNOTSUPP
	}
	var fds [2]int32
	c.Store(c.Args[3], fds) // an invalid address must not leak the descriptors
	a, b := h.newUnixSocket(s.base().kind), h.newUnixSocket(s.base().kind)
	a.peer, b.peer = b, a
	a.peerCredentials = credentialsOf(c.Process)
	b.peerCredentials = a.peerCredentials
	first, err := open(c, a.asSocket(), c.Int(1)&openFlags)
	if err != nil {
		return 0, err
	}
	second, err := open(c, b.asSocket(), c.Int(1)&openFlags)
	if err != nil {
		_ = c.Process.Close(int(first)) // it is open
		return 0, err
	}
	c.Store(c.Args[3], [2]int32{int32(first), int32(second)})
	return 0, nil
}

// decodePath returns the name in a struct sockaddr_un.
func decodePath(address []byte) (string, error) {
	if familyOf(address) != unix.AF_UNIX || len(address) > unix.SizeofSockaddrUnix {
		return "", unix.EINVAL
	}
	path := string(address[2:])
	if !isAbstract(path) {
		path, _, _ = strings.Cut(path, "\x00")
	}
	return path, nil
}

func isAbstract(path string) bool { return strings.HasPrefix(path, "\x00") }

func (s *unixSocket) name() []byte {
	address := append([]byte{unix.AF_UNIX, 0}, s.path...)
	if s.path != "" && !isAbstract(s.path) {
		address = append(address, 0)
	}
	return address
}

func (s *unixSocket) peerName() ([]byte, error) {
	if s.peer == nil {
		return nil, unix.ENOTCONN
	}
	return s.peer.name(), nil
}

func (s *unixSocket) bind(c *kernel.Call, address []byte) error {
	h := s.host
	path, err := decodePath(address)
	if err != nil || s.path != "" {
		return unix.EINVAL
	}
	for automatic := path == ""; automatic; automatic = h.abstractNames[abstractName{s.kind, path}] != nil {
		path = fmt.Sprintf("\x00%05x", h.rand.IntN(1<<20))
	}
	switch name := (abstractName{s.kind, path}); {
	case !isAbstract(path):
		err = h.paths.Bind(c, path, s)
	case h.abstractNames[name] != nil:
		err = unix.EADDRINUSE
	default:
		h.abstractNames[name] = s
	}
	if err == nil {
		s.path = path
	}
	return err
}

// find returns the socket that is bound to an address.
func (s *unixSocket) find(c *kernel.Call, address []byte) (*unixSocket, error) {
	path, err := decodePath(address)
	if err != nil || path == "" {
		return nil, unix.EINVAL
	}
	other := s.host.abstractNames[abstractName{s.kind, path}]
	if !isAbstract(path) {
		bound, err := s.host.paths.Find(c, path)
		if err != nil {
			return nil, err
		}
		other, _ = bound.(*unixSocket)
	}
	switch {
	case other == nil || other.closed:
		return nil, unix.ECONNREFUSED
	case other.kind != s.kind:
		return nil, unix.EPROTOTYPE
	case other.kind == unix.SOCK_DGRAM && other.peer != nil && other.peer != s:
		return nil, unix.EPERM
	}
	return other, nil
}

func (s *unixSocket) listen(backlog int) error {
	switch {
	case s.kind == unix.SOCK_DGRAM:
		return unix.EOPNOTSUPP
	case s.path == "" || s.peer != nil:
		return unix.EINVAL
	}
	s.listening, s.backlog = true, backlog
	s.wakeWaiting()
	return nil
}

func (s *unixSocket) connect(c *kernel.Call, address []byte) error {
	if s.kind == unix.SOCK_DGRAM && familyOf(address) == unix.AF_UNSPEC {
		s.setPeer(nil)
		return nil
	}
	other, err := s.find(c, address)
	switch {
	case err != nil:
		return err
	case s.kind == unix.SOCK_DGRAM:
		s.setPeer(other)
		return nil
	case !other.listening || other.readShut:
		return unix.ECONNREFUSED
	case s.host.acceptQueueFull(len(other.accepted), other.backlog):
		return s.waitFor(other)
	case s.peer != nil:
		return unix.EISCONN
	case s.listening:
		return unix.EINVAL
	}
	s.peer = s.host.newUnixSocket(s.kind)
	s.peer.peer, s.peer.path = s, other.path
	s.peerCredentials, s.peer.peerCredentials = other.peerCredentials, credentialsOf(c.Process)
	other.accepted = append(other.accepted, s.peer)
	s.host.charge(queuedSocketSize)
	other.queue.Notify(kernel.In)
	return nil
}

// setPeer connects or disconnects a socket of SOCK_DGRAM. Unread datagrams of its former peer are lost.
func (s *unixSocket) setPeer(peer *unixSocket) {
	former := s.peer
	if s.peer = peer; former == nil || former == peer || s.buffered() == 0 {
		return
	}
	s.datagrams.clear(s.host)
	s.wakeWaiting()
	if former.peer == s {
		former.err = unix.ECONNRESET
		former.queue.Notify(kernel.Error)
	}
}

func (s *unixSocket) accept() (socket, []byte, error) {
	switch {
	case s.kind == unix.SOCK_DGRAM:
		return nil, nil, unix.EOPNOTSUPP
	case !s.listening:
		return nil, nil, unix.EINVAL
	case len(s.accepted) == 0:
		return nil, nil, unix.EAGAIN
	}
	next := s.accepted[0]
	s.accepted[0], s.accepted = nil, s.accepted[1:]
	s.host.memory -= queuedSocketSize
	s.wakeWaiting()
	return next.asSocket(), next.peer.name(), nil
}

// waitFor arranges for s to be notified when the other socket has free buffer space, and returns EAGAIN.
func (s *unixSocket) waitFor(other *unixSocket) error {
	other.waiting = slices.DeleteFunc(other.waiting, func(w *unixSocket) bool { return w == s || w.closed })
	other.waiting = append(other.waiting, s)
	return unix.EAGAIN
}

func (s *unixSocket) wakeWaiting() {
	for _, w := range s.waiting {
		w.queue.Notify(kernel.Out)
	}
	s.waiting = nil
}

func (s *unixSocket) shutdown(read, write bool) error {
	s.readShut, s.writeShut = s.readShut || read, s.writeShut || write
	s.queue.Notify(s.Ready())
	if peer := s.peer; peer != nil && s.kind != unix.SOCK_DGRAM {
		peer.readShut, peer.writeShut = peer.readShut || write, peer.writeShut || read
		peer.queue.Notify(peer.Ready())
	}
	s.wakeWaiting()
	return nil
}

func (s *unixSocket) Close() {
	if s.peer != nil && s.kind != unix.SOCK_DGRAM && s.buffered() > 0 {
		s.peer.err = unix.ECONNRESET
	}
	for _, waiting := range s.accepted {
		waiting.peer.err = unix.ECONNRESET
		waiting.Close()
	}
	s.host.memory -= len(s.accepted) * queuedSocketSize
	s.closed, s.accepted = true, nil
	delete(s.host.unixSockets, s.inode)
	if name := (abstractName{s.kind, s.path}); s.host.abstractNames[name] == s {
		delete(s.host.abstractNames, name)
	}
	s.stream.clear(s.host)
	s.datagrams.clear(s.host)
	for _, r := range s.rights {
		r.discard()
	}
	s.rights = nil
	_ = s.shutdown(true, true) // it cannot fail
}

func (s *unixSocket) buffered() int { return s.stream.len() + s.datagrams.bytes }

// roomAt returns how many more bytes s may put into the buffer of a receiver.
func (s *unixSocket) roomAt(receiver *unixSocket) int {
	if s.host.lowOnMemory() {
		return max(sendBufferMin-receiver.buffered(), 0)
	}
	return max(s.options.sendBuffer-receiver.buffered(), 0)
}

func (s *unixSocket) Ready() kernel.Events {
	events := s.conditions()
	if s.buffered() > 0 || len(s.accepted) > 0 {
		events |= kernel.In
	}
	switch {
	case s.listening:
	case s.peer == nil && s.kind != unix.SOCK_DGRAM:
		events |= kernel.Out | kernel.HangUp
	case s.peer == nil || s.roomAt(s.peer) >= 3*s.peer.buffered():
		events |= kernel.Out
	default:
		_ = s.waitFor(s.peer)
	}
	return events
}

func (s *unixSocket) queued() (in, out int) {
	if s.peer != nil {
		out = s.peer.buffered()
	}
	if s.listening {
		return -1, out
	}
	return s.stream.len() + s.datagrams.nextSize(), out
}

// receiver returns the socket to which a message goes.
func (s *unixSocket) receiver(c *kernel.Call, m message) (_ *unixSocket, err error) {
	to, connectionless := s.peer, s.kind == unix.SOCK_DGRAM
	switch {
	case len(m.address) > 0 && connectionless:
		if to, err = s.find(c, m.address); err != nil {
			return nil, err
		}
	case len(m.address) > 0 && s.kind == unix.SOCK_STREAM && to == nil:
		return nil, unix.EOPNOTSUPP
	case len(m.address) > 0 && s.kind == unix.SOCK_STREAM:
		return nil, unix.EISCONN
	case to == nil:
		return nil, unix.ENOTCONN
	}
	switch {
	case s.err != 0 && s.kind != unix.SOCK_STREAM:
		return nil, s.takeError()
	case to.closed && connectionless && !s.writeShut:
		s.setPeer(nil)
		return nil, unix.ECONNREFUSED
	case s.writeShut || to.readShut:
		return nil, unix.EPIPE
	}
	return to, nil
}

func (s *unixSocket) send(c *kernel.Call, m message) (int, error) {
	const headerSize = 32
	to, err := s.receiver(c, m)
	switch {
	case err != nil:
		return 0, err
	case len(m.data) > s.options.sendBuffer-headerSize:
		return 0, unix.EMSGSIZE
	case s.roomAt(to) == 0:
		return 0, s.waitFor(to)
	}
	r, err := s.host.takeRights(c, m.control)
	if err != nil {
		return 0, err
	}
	to.datagrams.push(s.host, message{data: bytes.Clone(m.data), address: s.source(), rights: r})
	to.queue.Notify(kernel.In)
	return len(m.data), nil
}

// source returns the address that the receivers of this socket's data see.
func (s *unixSocket) source() []byte {
	if s.path == "" {
		return nil
	}
	return s.name()
}

func (s *unixSocket) receive(_ int, peek bool) (message, error) {
	switch {
	case s.peer == nil && s.kind == unix.SOCK_SEQPACKET:
		return message{}, unix.ENOTCONN
	case s.err != 0:
		return message{}, s.takeError()
	}
	m, ok := s.datagrams.next(s.host, peek)
	if ok {
		s.wakeWaiting()
	} else if !s.readShut || s.kind == unix.SOCK_DGRAM {
		return m, unix.EAGAIN
	}
	return m, nil
}

func (s unixStream) send(c *kernel.Call, m message) (int, error) {
	to, err := s.receiver(c, m)
	if err != nil || len(m.data) == 0 {
		return 0, err
	}
	n := min(len(m.data), s.roomAt(to))
	if n < len(m.data) {
		if err := s.waitFor(to); n == 0 {
			return 0, err
		}
	}
	r, err := s.host.takeRights(c, m.control)
	if err != nil {
		return 0, err
	}
	if r != nil {
		r.start = to.consumed + to.stream.len()
		r.end = r.start + n
		to.rights = append(to.rights, r)
	}
	to.stream.push(s.host, m.data[:n])
	to.queue.Notify(kernel.In)
	return n, nil
}

func (s unixStream) receive(limit int, peek bool) (m message, err error) {
	switch {
	case s.peer == nil:
		err = unix.EINVAL
	case s.stream.len() > 0:
		m = s.nextBytes(limit, peek)
	case s.err != 0:
		err = s.takeError()
	case !s.readShut:
		err = unix.EAGAIN
	}
	return m, err
}

// nextBytes returns up to limit bytes of the stream. As on Linux, they end with the first write that carries files.
func (s unixStream) nextBytes(limit int, peek bool) message {
	m := message{address: s.peer.source()}
	if len(s.rights) > 0 && s.rights[0].start < s.consumed+limit {
		m.rights = s.rights[0]
		limit = min(limit, m.rights.end-s.consumed)
	}
	m.data = s.stream.front(limit)
	if peek {
		return m
	}
	if m.rights != nil {
		s.rights = s.rights[1:]
	}
	s.consumed += len(m.data)
	s.stream.pop(s.host, len(m.data))
	s.wakeWaiting()
	return m
}
