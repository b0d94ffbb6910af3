//go:build linux && (amd64 || arm64)

package sockets

import (
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/internal/gateway"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// A tcpState is a TCP state of RFC 9293. The constant [established] also covers the closing states; see [connection].
type tcpState uint8

const (
	closed tcpState = iota // also the state of a listener
	synSent
	synReceived
	established
	timeWait
)

// A tcpSocket is a TCP listener or one end of a connection. It outlives its descriptor until the connection has ended.
type tcpSocket struct {
	inetSocket
	connection

	connecting bool // connect has started, and has not returned its result
	connected  bool // connect has succeeded, or a listener made the socket
	orphan     bool // the program has closed the socket

	backlog  int
	accepted []*tcpSocket // established connections that accept has not returned
	embryos  int          // connections of this listener in state synReceived

	timerAt time.Duration // when onTimer is called next, or 0
	onTimer func()

	lastSent []byte // the start of the last message that the program has sent; see [file.MessageType]

	http   gateway.Conn // the zero value unless another host opened the connection
	traced *tracing.End // nil unless the run is traced and the peer is another host
}

// A connection is the state of the protocol. Sequence numbers have 64 bits and start at random, so they never wrap, and
// a late packet of an earlier connection is outside the window.
type connection struct {
	state    tcpState
	peer     *Host
	listener *tcpSocket // in state synReceived
	sender
	receiver

	closedFirst bool          // this end shut down before it received a FIN, so it ends in timeWait
	endAt       time.Duration // the end of timeWait, or of an orphan's wait for a FIN
	heardAt     time.Duration // when the last valid packet arrived
	probes      int           // keep-alive or zero-window probes since then
	probedAt    time.Duration // when the last keep-alive probe was sent
}

func (h *Host) newTCPSocket(family int) *tcpSocket {
	s := &tcpSocket{inetSocket: h.newInetSocket(family, unix.SOCK_STREAM, unix.IPPROTO_TCP)}
	s.onTimer = s.expire
	return s
}

func (s *tcpSocket) bind(_ *kernel.Call, address []byte) error {
	if s.state != closed {
		return unix.EINVAL
	}
	return s.host.tcpPorts.bind(&s.inetSocket, address)
}

func (s *tcpSocket) listen(backlog int) error {
	h := s.host
	switch {
	case s.connecting || s.connected:
		return unix.EINVAL
	case s.listening:
	case s.slot == 0 && !h.tcpPorts.acquire(&s.inetSocket), h.tcpPorts.conflicts(&s.inetSocket, s.local.Port()):
		return unix.EADDRINUSE
	default:
		h.listeners = append(h.listeners, s)
	}
	s.listening, s.backlog, s.readShut, s.writeShut = true, backlog, false, false
	return nil
}

func (s *tcpSocket) accept() (socket, []byte, error) {
	switch {
	case !s.listening:
		return nil, nil, unix.EINVAL
	case len(s.accepted) == 0:
		return nil, nil, unix.EAGAIN
	}
	next := s.nextAccepted()
	return next, next.encode(next.remote), nil
}

func (s *tcpSocket) nextAccepted() *tcpSocket {
	next := s.accepted[0]
	s.accepted[0], s.accepted = nil, s.accepted[1:]
	s.host.memory -= queuedSocketSize
	return next
}

func (s *tcpSocket) stopListening() {
	s.listening = false
	s.host.listeners = slices.DeleteFunc(s.host.listeners, func(other *tcpSocket) bool { return other == s })
	for _, waiting := range s.accepted {
		waiting.abort(0)
		waiting.Close()
	}
	s.host.memory -= len(s.accepted) * queuedSocketSize
	s.accepted = nil
}

func (s *tcpSocket) connect(c *kernel.Call, address []byte) error {
	switch {
	case familyOf(address) == unix.AF_UNSPEC:
		return c.Unsupported(unix.EINVAL, "disconnecting a TCP socket with AF_UNSPEC")
	case s.connected || s.listening:
		return unix.EISCONN
	case s.connecting:
		return s.finishConnect()
	}
	to, err := s.decode(address)
	if err != nil {
		return err
	}
	return s.dial(to)
}

// dial starts the TCP handshake. It returns EINPROGRESS if the handshake has started.
func (s *tcpSocket) dial(to netip.AddrPort) error {
	h := s.host
	from, to, err := s.path(to)
	if err != nil {
		return err
	}
	if h.find(to.Addr()) == nil {
		h.reportOutside(to.String())
		return unix.ENETUNREACH
	}
	// The port of a connection in TIME_WAIT may be reused, as with net.ipv4.tcp_tw_reuse.
	unused := func(port uint16) bool {
		old := h.connections[flow{netip.AddrPortFrom(from, port), to}]
		return (old == nil || old.state == timeWait) && netip.AddrPortFrom(from, port) != to
	}
	port := s.local.Port()
	if s.slot == 0 {
		port = h.ephemeralPort(func(port uint16) bool {
			reserved := slices.ContainsFunc(h.tcpPorts[port], func(other *inetSocket) bool { return !other.sharesPort })
			return unused(port) && !reserved
		})
	}
	if port == 0 || !unused(port) {
		return unix.EADDRNOTAVAIL
	}
	s.local, s.remote = netip.AddrPortFrom(from, port), to
	if s.slot == 0 {
		s.sharesPort = true
		h.tcpPorts.add(&s.inetSocket)
	}
	if old := h.connections[flow{s.local, to}]; old != nil {
		old.end(0)
	}
	s.connecting, s.err, s.readShut, s.writeShut = true, 0, false, false
	s.begin(synSent)
	s.traceDial()
	h.reportSent(s.peer)
	s.sendSegment(syn, nil)
	s.setTimer()
	return unix.EINPROGRESS
}

func (s *tcpSocket) finishConnect() error {
	if s.state == synSent {
		return unix.EALREADY
	}
	if s.connecting, s.connected = false, s.state != closed; s.connected {
		return nil
	}
	s.local = netip.AddrPortFrom(s.bound.Addr(), s.local.Port())
	s.readShut, s.writeShut = false, false
	if err := s.takeError(); err != nil {
		return err
	}
	return unix.ECONNABORTED
}

// begin registers a new connection between the socket's addresses.
func (s *tcpSocket) begin(state tcpState) {
	h := s.host
	s.received.clear(h)
	s.connection = connection{state: state, peer: h.find(s.remote.Addr())}
	s.sendNext, s.rto = h.rand.Uint64()>>2, initialRTO
	h.connections[flow{s.local, s.remote}] = s
	delete(h.silent, flow{s.local, s.remote})
}

// end ends the connection without sending a packet. Data that was received in order can still be read.
func (s *tcpSocket) end(err unix.Errno) {
	h := s.host
	if s.state == closed {
		return
	}
	if s.traced != nil {
		s.traced.Ended(failure(err))
	}
	if s.state == synReceived {
		s.listener.embryos--
	}
	delete(h.connections, flow{s.local, s.remote})
	s.http.Release()
	if s.orphan || s.bound.Port() == 0 {
		h.tcpPorts.remove(&s.inetSocket)
	}
	s.discardUnsent()
	s.discardEarly()
	s.state, s.err, s.readShut, s.writeShut = closed, err, true, true
	s.queue.Notify(s.Ready())
}

// abort resets the connection.
func (s *tcpSocket) abort(err unix.Errno) {
	if s.state == established {
		s.sendPacket(rst, s.sendNext, nil)
	}
	s.end(err)
}

func (s *tcpSocket) shutdown(read, write bool) error {
	switch {
	case s.listening:
		if read {
			s.stopListening()
		}
	case s.state == synSent:
		s.end(unix.ECONNRESET)
	case s.state != established:
		return unix.ENOTCONN
	default:
		s.readShut = s.readShut || read
		if write && !s.writeShut {
			s.http.Close()
			s.writeShut, s.closedFirst = true, !s.finReceived
			s.push()
			s.setTimer()
		}
	}
	s.queue.Notify(s.Ready())
	return nil
}

// Close resets the connection if data is unread or SO_LINGER is 0. Otherwise sending continues in the background.
func (s *tcpSocket) Close() {
	if s.orphan = true; s.traced != nil {
		s.traced.Closed(s.state == established)
	}
	s.http.Close()
	unread := s.received.len() > 0
	s.received.clear(s.host)
	switch {
	case s.listening:
		s.stopListening()
	case s.state == timeWait:
	case s.state != established, unread, len(s.host.connections) > orphansMax,
		s.options.linger.Onoff != 0 && s.options.linger.Linger == 0:
		s.abort(0)
	default:
		_ = s.shutdown(true, true) // it cannot fail in this state
		s.advanceClose()
		s.setTimer()
	}
	if s.state == closed {
		s.host.tcpPorts.remove(&s.inetSocket)
	}
}

func (s *tcpSocket) peerName() ([]byte, error) {
	if s.state != established {
		return nil, unix.ENOTCONN
	}
	return s.encode(s.remote), nil
}

func (s *tcpSocket) Ready() kernel.Events {
	if s.listening {
		return kernel.In * kernel.Events(oneIf(len(s.accepted) > 0))
	}
	events := s.conditions()
	if s.received.len() > 0 {
		events |= kernel.In
	}
	switch {
	case s.state == closed:
		events |= kernel.Out | kernel.HangUp
	case s.state == synSent:
	case s.writeShut || s.writable():
		events |= kernel.Out
	default:
		s.wantsRoom = true
	}
	return events
}

func (s *tcpSocket) send(_ *kernel.Call, m message) (int, error) {
	switch {
	case s.err != 0:
		return 0, s.takeError()
	case s.state == synSent:
		return 0, unix.EAGAIN
	case s.state == established && s.http.Finished():
		return len(m.data), nil
	case s.state != established || s.writeShut:
		return 0, unix.EPIPE
	}
	n := min(len(m.data), s.room())
	s.wantsRoom = s.wantsRoom || n < len(m.data)
	if n == 0 && len(m.data) > 0 {
		return 0, unix.EAGAIN
	}
	s.Put(m.data[:n], -1)
	return n, nil
}

func (s *tcpSocket) Room() (int, bool) {
	if s.state != established || s.writeShut {
		return 0, false
	}
	return s.room(), false
}

func (s *tcpSocket) Put(data []byte, _ int64) {
	flooded := s.host.memory > 4*memoryMax && s.room() == 0 // the program has ignored Room
	if s.state == established && !s.writeShut && !flooded {
		s.enqueue(s.http.Send(data))
	}
}

// enqueue appends data to the outgoing stream. The stream ends there if the gateway has finished.
func (s *tcpSocket) enqueue(data []byte) {
	if s.traced != nil {
		s.traced.Wrote(data)
	}
	s.host.reportSent(s.peer)
	s.lastSent = append(s.lastSent[:0], data[:min(len(data), kernel.MessageStart)]...)
	s.unsent.push(s.host, data)
	if s.http.Finished() {
		s.writeShut, s.closedFirst = true, !s.finReceived
	}
	s.push()
	s.setTimer()
}

func (s *tcpSocket) receive(limit int, peek bool) (m message, err error) {
	switch {
	case s.listening:
		err = unix.ENOTCONN
	case s.received.len() > 0:
		if m.data = s.received.front(limit); !peek {
			s.Skip(len(m.data))
		}
	case s.finReceived:
	case s.err != 0:
		err = s.takeError()
	case s.readShut:
	case s.state == closed:
		err = unix.ENOTCONN
	default:
		err = unix.EAGAIN
	}
	return m, err
}

func (s *tcpSocket) Peek(into []byte) (n int, drained bool) {
	n = copy(into, s.received.front(len(into)))
	return n, n == s.received.len() && s.state == established && !s.readShut
}

func (s *tcpSocket) Skip(n int) {
	if n = len(s.received.pop(s.host, n)); s.traced != nil {
		s.traced.Read(n)
	}
	if s.state == established && !s.finReceived {
		s.openWindow(n)
		if n > 0 && s.received.len() == 0 {
			s.http.ReadAll()
		}
	}
}

func (s *tcpSocket) queued() (in, out int) {
	if s.listening {
		return -1, -1
	}
	return s.received.len(), s.unsent.len() + s.flightBytes
}

// info returns the value of TCP_INFO.
func (s *tcpSocket) info() unix.TCPInfo {
	return unix.TCPInfo{
		State: s.linuxState(), Retransmits: uint8(s.timeouts), Probes: uint8(s.probes), Backoff: uint8(s.timeouts),
		Rto: uint32(s.rto.Microseconds()),
		Rtt: uint32(s.rtt.Microseconds()), Rttvar: uint32(s.rttDeviation.Microseconds()),
		Snd_mss: ethernetMSS, Rcv_mss: ethernetMSS, Advmss: ethernetMSS, Pmtu: ethernetMTU, Snd_cwnd: flightMax,
		Unacked: uint32(len(s.flight)), Notsent_bytes: uint32(s.unsent.len()), Total_retrans: uint32(s.retransmissions),
	}
}

func (s *tcpSocket) linuxState() uint8 {
	switch {
	case s.listening:
		return unix.BPF_TCP_LISTEN
	case s.state == synSent:
		return unix.BPF_TCP_SYN_SENT
	case s.state != established:
		return unix.BPF_TCP_CLOSE
	case !s.writeShut && !s.finReceived:
		return unix.BPF_TCP_ESTABLISHED
	case !s.writeShut:
		return unix.BPF_TCP_CLOSE_WAIT
	case !s.closedFirst:
		return unix.BPF_TCP_LAST_ACK
	case s.finReceived:
		return unix.BPF_TCP_CLOSING
	case s.finAcknowledged():
		return unix.BPF_TCP_FIN_WAIT2
	}
	return unix.BPF_TCP_FIN_WAIT1
}
