package databases

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
)

func TestNatsOutcomesWithoutRetries(t *testing.T) {
	const noResponders = "NATS/1.0 503\r\n\r\n"
	send, commit := maelstrom.Send{Key: "1", Msg: "7"}, maelstrom.CommitOffsets{Offsets: map[string]int64{"1": 3}}
	for _, c := range []struct {
		name    string
		request any
		reply   string // "": the request times out
		want    history.Outcome
	}{
		{"acknowledged", send, `{"stream":"LOGS","seq":1}`, history.OK},
		{"no responders", send, noResponders, history.Failed},
		{"error of the stream", send, `{"error":{"code":503,"err_code":10077,"description":"write failed"}}`, history.Unknown},
		{"timeout", send, "", history.Unknown},
		{"no responders for a commit", commit, noResponders, history.Unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			var published atomic.Int32
			ctx, timeOut := context.WithCancel(t.Context())
			defer timeOut()
			s := &stream{address: mock(t, func(conn net.Conn) {
				io.WriteString(conn, `INFO {"headers":true,"max_payload":1000,"proto":1}`+"\r\n")
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					words := strings.Split(lines.Text(), " ")
					if words[0] == "PING" {
						io.WriteString(conn, "PONG\r\n")
					}
					if words[0] != "PUB" {
						continue
					}
					switch published.Add(1); c.reply {
					case "":
						timeOut()
					case noResponders:
						fmt.Fprintf(conn, "HMSG %s 1 %d %[2]d\r\n%s\r\n", words[2], len(c.reply), c.reply)
					default:
						fmt.Fprintf(conn, "MSG %s 1 %d\r\n%s\r\n", words[2], len(c.reply), c.reply)
					}
				}
			})}
			js, err := s.connected()
			if err != nil {
				t.Fatal(err)
			}
			defer js.Conn().Close()
			if expectWithin(ctx, t, s, c.request, c.want); published.Load() != 1 {
				t.Errorf("the message was published %d times", published.Load())
			}
		})
	}
}

func TestNatsStatesTheDocumentedLossAndStillJudgesIt(t *testing.T) {
	lost := &history.History{Ops: []history.Op{
		{In: maelstrom.Send{Key: "1", Msg: "7"}, Outcome: history.OK},
		{Index: 1, Out: maelstrom.PollOK{Msgs: map[string][]maelstrom.Entry{"1": {}}}, Outcome: history.OK, Phase: history.Final},
	}}
	for interval, documented := range map[string]bool{syncUsual: true, "always": false} {
		g := guarantee(t, Nats(), "V1", "sync_interval="+interval)
		if strings.Contains(g.Statement, "NATS documents") != documented || g.Checker.Check(lost).Verdict != history.Fail {
			t.Errorf("sync_interval=%s: %q gives %+v", interval, g.Statement, g.Checker.Check(lost))
		}
	}
}

// guarantee returns a guarantee of a lab under a setting.
func guarantee(t *testing.T, l labs.Lab, id, setting string) labs.Guarantee {
	set, err := l.System.Server.Set([]string{setting})
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range l.Promises(nodes.Topology{Members: []nodes.Member{{ID: "n0"}}}, labs.Demands{Settings: labs.NewSettings(set)}) {
		if g.ID == id {
			return g
		}
	}
	t.Fatalf("%s has no %s with %s", l.Name, id, setting)
	return labs.Guarantee{}
}
