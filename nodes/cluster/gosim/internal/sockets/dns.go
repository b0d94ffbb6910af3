//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	udpReplyMax = 512
	ttlSeconds  = 600 // as in Docker
)

// answerQuery returns the reply to a DNS query, or nil if it is not a query. A reply beyond limit bytes is truncated.
func (h *Host) answerQuery(query []byte, limit int) []byte {
	var parser dnsmessage.Parser
	header, err := parser.Start(query)
	if err != nil || header.Response {
		return nil
	}
	reply := dnsmessage.Message{Header: dnsmessage.Header{
		ID: header.ID, Response: true, RecursionDesired: header.RecursionDesired, RecursionAvailable: true,
	}}
	if question, err := parser.Question(); err != nil {
		reply.RCode = dnsmessage.RCodeFormatError
	} else {
		reply.Questions = []dnsmessage.Question{question}
		reply.Answers, reply.RCode = h.resolve(question)
	}
	packed, err := reply.Pack()
	if len(packed) > limit {
		reply.Truncated, reply.Answers = true, nil
		packed, err = reply.Pack()
	}
	if err != nil {
		return nil
	}
	return packed
}

// resolve returns the records for a question. Like Docker, it returns the addresses of a name in random order.
// It omits the addresses of services that are down, unless all are.
func (h *Host) resolve(q dnsmessage.Question) (answers []dnsmessage.Resource, _ dnsmessage.RCode) {
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET, TTL: ttlSeconds}
	name := strings.TrimSuffix(q.Name.String(), ".")
	if addresses := h.network.lookup(name); len(addresses) > 0 {
		if down := h.network.Down; down != nil {
			if up := slices.DeleteFunc(slices.Clone(addresses), down); len(up) > 0 {
				addresses = up
			}
		}
		for _, i := range h.rand.Perm(len(addresses) * oneIf(q.Type == dnsmessage.TypeA)) {
			body := &dnsmessage.AResource{A: addresses[i].As4()}
			answers = append(answers, dnsmessage.Resource{Header: header, Body: body})
		}
		return answers, dnsmessage.RCodeSuccess
	}
	for _, known := range h.network.names {
		a := known.Address.As4()
		if !strings.EqualFold(name, fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa", a[3], a[2], a[1], a[0])) {
			continue
		}
		if target, err := dnsmessage.NewName(known.Name + "."); err == nil && q.Type == dnsmessage.TypePTR {
			answers = append(answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.PTRResource{PTR: target}})
		}
		return answers, dnsmessage.RCodeSuccess
	}
	if mayBePublic(name) {
		h.reportOutside(name)
	}
	return nil, dnsmessage.RCodeNameError
}

// mayBePublic reports whether the Internet's DNS could know a name. RFC 2606 and RFC 6762 reserve the excluded domains.
func mayBePublic(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	reserved := []string{"test", "example", "invalid", "localhost", "local", "arpa"}
	return dot > 0 && !slices.Contains(reserved, strings.ToLower(name[dot+1:]))
}

// startResolver returns the TCP listener of the DNS server. It holds no port, so a program may still listen on port 53.
func (h *Host) startResolver() *tcpSocket {
	listener := h.newTCPSocket(unix.AF_INET)
	listener.local, listener.listening, listener.backlog = resolverAddress(), true, backlogMax
	listener.afterEachChange(func() {
		for len(listener.accepted) > 0 {
			s := listener.nextAccepted()
			s.afterEachChange(func() { h.serveQueries(s) })
			h.serveQueries(s)
		}
	})
	return listener
}

func (s *tcpSocket) afterEachChange(f func()) {
	s.queue.Watch(func(kernel.Events) { s.host.machine.Loop.After(0, f) })
}

// serveQueries answers the complete DNS queries that a TCP connection has received. Each query has a length prefix.
func (h *Host) serveQueries(s *tcpSocket) {
	for s.received.len() >= 2 && s.state == established {
		size := 2 + int(binary.BigEndian.Uint16(s.received.front(2)))
		if s.received.len() < size {
			break
		}
		if s.wantsRoom = !s.writable(); s.wantsRoom {
			return
		}
		reply := h.answerQuery(s.received.front(size)[2:], math.MaxUint16)
		if s.Skip(size); reply != nil {
			s.Put(pack([]byte{byte(len(reply) >> 8), byte(len(reply))}, reply), -1)
		}
	}
	if s.readShut && !s.orphan {
		s.Close()
	}
}
