//go:build linux && (amd64 || arm64)

package sockets

import "container/list"

// A transit lists a host's UDP packets in flight, to limit their memory on slow or clogged links. A route does not
// report a loss, so a lost packet stays in the list until newer packets displace it.
type transit struct {
	packets list.List // of *sentPacket, oldest first
	bytes   int
}

type sentPacket struct {
	packet *udpPacket    // nil if the packet was displaced
	place  *list.Element // nil if the packet has arrived or was displaced
}

func (t *transit) add(p *udpPacket) *sentPacket {
	sent := &sentPacket{packet: p}
	sent.place = t.packets.PushBack(sent)
	for t.bytes += len(p.data) + datagramOverhead; t.bytes > transitMax; {
		oldest := t.packets.Front().Value.(*sentPacket)
		t.remove(oldest)
		oldest.packet = nil
	}
	return sent
}

// remove stops counting a packet. It may be called again for a duplicate.
func (t *transit) remove(sent *sentPacket) {
	if sent.place != nil {
		t.packets.Remove(sent.place)
		t.bytes -= len(sent.packet.data) + datagramOverhead
		sent.place = nil
	}
}
