package databases

import (
	"encoding/binary"
	"io"
	"net"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
)

// amqpFrame returns a frame of AMQP 0-9-1. Type 1 is a method, whose payload starts with its class and its number.
func amqpFrame(kind, channel byte, payload string) string {
	return string(binary.BigEndian.AppendUint32([]byte{kind, 0, channel}, uint32(len(payload)))) + payload + "\xce"
}

// mockRabbit returns the address of a server that answers a message with these frames, or else closes the connection.
func mockRabbit(t *testing.T, frames string) string {
	const zero4 = "\x00\x00\x00\x00"
	replies := map[string]string{ // by the class and number of the client's method
		"\x00\x0a\x00\x0b": amqpFrame(1, 0, "\x00\x0a\x00\x1e\x00\x00"+zero4+"\x00\x00"), // connection.tune
		"\x00\x0a\x00\x28": amqpFrame(1, 0, "\x00\x0a\x00\x29\x00"),                      // connection.open-ok
		"\x00\x14\x00\x0a": amqpFrame(1, 1, "\x00\x14\x00\x0b"+zero4),                    // channel.open-ok
		"\x00\x55\x00\x0a": amqpFrame(1, 1, "\x00\x55\x00\x0b"),                          // confirm.select-ok
		"\x00\x14\x00\x28": amqpFrame(1, 1, "\x00\x14\x00\x29"),                          // channel.close-ok
	}
	return mock(t, func(conn net.Conn) {
		io.CopyN(io.Discard, conn, 8) // the protocol header, which connection.start answers
		io.WriteString(conn, amqpFrame(1, 0, "\x00\x0a\x00\x0a\x00\x09"+zero4+"\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US"))
		for {
			var head [7]byte
			if _, err := io.ReadFull(conn, head[:]); err != nil {
				return
			}
			payload := make([]byte, binary.BigEndian.Uint32(head[3:])+1)
			io.ReadFull(conn, payload)
			switch body := head[0] == 3; {
			case head[0] == 1:
				io.WriteString(conn, replies[string(payload[:4])])
			case body && frames == "":
				return
			case body:
				io.WriteString(conn, frames)
			}
		}
	})
}

func TestRabbitmqOutcomes(t *testing.T) {
	const firstTag = "\x00\x00\x00\x00\x00\x00\x00\x01\x00"
	ack, nack := amqpFrame(1, 1, "\x00\x3c\x00\x50"+firstTag), amqpFrame(1, 1, "\x00\x3c\x00\x78"+firstTag)
	returned := amqpFrame(1, 1, "\x00\x3c\x00\x32\x01\x38\x08NO_ROUTE\x00\x08elements") +
		amqpFrame(2, 1, "\x00\x3c\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00") + amqpFrame(3, 1, "7")
	for _, c := range []struct {
		name, frames string
		want         history.Outcome
	}{
		{"confirmed", ack, history.OK},
		{"returned and confirmed", returned + ack, history.Failed},
		{"negatively confirmed", nack, history.Unknown},
		{"connection lost", "", history.Unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			expect(t, &broker{address: mockRabbit(t, c.frames)}, maelstrom.Add{Element: "7"}, c.want)
		})
	}
}
