//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"encoding/binary"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A netlinkSocket lists the interfaces, addresses and routes. They never change, so it has no notifications.
// It answers NETLINK_SOCK_DIAG as a Linux without the diagnostic modules does, so that ss reads /proc/net instead.
type netlinkSocket struct {
	common
	port, groups uint32
	replies      datagramQueue
}

func (s *netlinkSocket) Close() { s.replies.clear(s.host) }

func (s *netlinkSocket) Ready() kernel.Events {
	if len(s.replies.messages) > 0 {
		return kernel.Out | kernel.In
	}
	return kernel.Out
}

func netlinkAddress(port, groups uint32) []byte {
	return pack(unix.RawSockaddrNetlink{Family: unix.AF_NETLINK, Pid: port, Groups: groups})
}

func (s *netlinkSocket) bind(c *kernel.Call, address []byte) error {
	var a unix.RawSockaddrNetlink
	if _, err := binary.Decode(address, binary.LittleEndian, &a); err != nil || a.Family != unix.AF_NETLINK {
		return unix.EINVAL
	}
	if s.groups = a.Groups; s.port == 0 {
		s.port = a.Pid
	}
	s.autobind(c)
	return nil
}

func (s *netlinkSocket) autobind(c *kernel.Call) {
	if s.port == 0 {
		s.port = uint32(c.Process.PID)
	}
}

func (s *netlinkSocket) connect(c *kernel.Call, _ []byte) error {
	s.autobind(c)
	return nil
}

func (s *netlinkSocket) name() []byte            { return netlinkAddress(s.port, s.groups) }
func (*netlinkSocket) peerName() ([]byte, error) { return netlinkAddress(0, 0), nil }
func (*netlinkSocket) shutdown(_, _ bool) error  { return unix.EOPNOTSUPP }
func (s *netlinkSocket) queued() (in, out int)   { return s.replies.nextSize(), 0 }

func (s *netlinkSocket) receive(_ int, peek bool) (message, error) {
	if m, ok := s.replies.next(s.host, peek); ok {
		return m, nil
	}
	return message{}, unix.EAGAIN
}

func (s *netlinkSocket) send(c *kernel.Call, m message) (int, error) {
	var request unix.NlMsghdr
	_, err := binary.Decode(m.data, binary.LittleEndian, &request)
	if err != nil || len(m.data) == unix.SizeofNlMsghdr {
		return len(m.data), nil // Linux ignores it too
	}
	if s.replies.bytes >= s.options.receiveBuffer || s.host.lowOnMemory() {
		return 0, unix.ENOBUFS
	}
	s.autobind(c)
	body := m.data[unix.SizeofNlMsghdr:]
	body = body[:min(len(body), max(int(request.Len)-unix.SizeofNlMsghdr, 1))]
	view := routeView{s.host, c.Process.Guest != nil}
	switch dump := request.Flags&unix.NLM_F_DUMP != 0; {
	case s.protocol == unix.NETLINK_SOCK_DIAG:
		s.acknowledge(request, unix.ENOENT)
	case dump && request.Type == unix.RTM_GETLINK:
		s.dump(request, unix.RTM_NEWLINK, view.links())
	case dump && request.Type == unix.RTM_GETADDR:
		s.dump(request, unix.RTM_NEWADDR, view.addresses(body[0]))
	case dump && request.Type == unix.RTM_GETROUTE:
		s.dump(request, unix.RTM_NEWROUTE, view.routes(body[0]))
	case dump && request.Type == unix.RTM_GETNEIGH: // the network needs no ARP
		s.dump(request, unix.RTM_NEWNEIGH, nil)
	case request.Type == unix.RTM_GETLINK:
		s.lookUp(request, unix.RTM_NEWLINK, body, view.findLink)
	case request.Type == unix.RTM_GETROUTE:
		s.lookUp(request, unix.RTM_NEWROUTE, body, view.findRoute)
	case request.Type == unix.RTM_NEWLINK && bytes.Equal(body, make([]byte, unix.SizeofIfInfomsg)):
		s.acknowledge(request, unix.EPERM) // ip link starts with this empty change, which a container refuses
	default:
		return 0, c.Unsupported(unix.EOPNOTSUPP, "netlink request %d with flags %#x", request.Type, request.Flags)
	}
	return len(m.data), nil
}

// dump answers a request for all objects of a kind.
func (s *netlinkSocket) dump(request unix.NlMsghdr, kind uint16, bodies [][]byte) {
	reply := unix.NlMsghdr{Type: kind, Flags: unix.NLM_F_MULTI, Seq: request.Seq, Pid: s.port}
	if len(bodies) > 0 {
		s.reply(reply, bodies...)
	}
	reply.Type = unix.NLMSG_DONE
	s.reply(reply, pack(int32(0)))
}

// A finder returns the body of the reply to the body of a request.
type finder func(request []byte) ([]byte, unix.Errno)

// lookUp answers a request for one object.
func (s *netlinkSocket) lookUp(request unix.NlMsghdr, kind uint16, body []byte, find finder) {
	found, errno := find(body)
	if errno == 0 {
		s.reply(unix.NlMsghdr{Type: kind, Seq: request.Seq, Pid: s.port}, found)
	}
	if errno != 0 || request.Flags&unix.NLM_F_ACK != 0 {
		s.acknowledge(request, errno)
	}
}

// acknowledge reports the result of a request, which is 0 for success.
func (s *netlinkSocket) acknowledge(request unix.NlMsghdr, errno unix.Errno) {
	header := unix.NlMsghdr{Type: unix.NLMSG_ERROR, Flags: unix.NLM_F_CAPPED, Seq: request.Seq, Pid: s.port}
	s.reply(header, pack(-int32(errno), request))
}

// reply queues a datagram with a message for each body.
func (s *netlinkSocket) reply(header unix.NlMsghdr, bodies ...[]byte) {
	m := message{address: netlinkAddress(0, 0)}
	for _, body := range bodies {
		header.Len = uint32(unix.SizeofNlMsghdr + len(body))
		m.data = append(m.data, pack(header, body)...)
	}
	s.replies.push(s.host, m)
	s.queue.Notify(kernel.In)
}
