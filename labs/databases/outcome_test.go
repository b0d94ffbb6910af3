package databases

import (
	"context"
	"net"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// listen returns a listener on loopback that lasts as long as the test.
func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// mock serves each connection with serve, and returns its address.
func mock(t *testing.T, serve func(net.Conn)) string {
	l := listen(t)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				defer context.AfterFunc(t.Context(), func() { conn.Close() })()
				serve(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// expect sends a request, checks the outcome that a history would record, and returns the reply.
func expect(t *testing.T, a nodes.Adapter, request any, want history.Outcome) any {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return expectWithin(ctx, t, a, request, want)
}

func expectWithin(ctx context.Context, t *testing.T, a nodes.Adapter, request any, want history.Outcome) any {
	t.Helper()
	reply, err := a.Do(ctx, request)
	got := history.OK
	if e, is := reply.(wire.Error); err != nil || is && !e.Code.Definite() {
		got = history.Unknown
	} else if is {
		got = history.Failed
	}
	if got != want {
		t.Errorf("%+v: outcome %s (reply %+v, error %v); want %s", request, got, reply, err, want)
	}
	return reply
}

// readAndAppend reads key 1 and appends 7 to it.
func readAndAppend() maelstrom.Txn {
	return maelstrom.Txn{Txn: []maelstrom.Step{{reads, "1", "null"}, {`"append"`, "1", "7"}}}
}

func TestAWriteToAServerThatIsDownFails(t *testing.T) {
	l := listen(t)
	address := l.Addr().String()
	_, port, _ := net.SplitHostPort(address)
	l.Close()
	expect(t, newPostgres(nil, port), readAndAppend(), history.Failed)
	expect(t, newRedis(nil, address), readAndAppend(), history.Failed)
	e := newEtcd(nil, address)
	defer e.conn.Close()
	expect(t, e, maelstrom.Write{Key: "1", Value: "7"}, history.Failed)
	expect(t, &stream{address: address}, maelstrom.Send{Key: "1", Msg: "7"}, history.Failed)
	expect(t, &broker{address: address}, maelstrom.Add{Element: "7"}, history.Failed)
}
