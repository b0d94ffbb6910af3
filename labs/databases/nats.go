package databases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
	"faultlab/nodes/wire"
)

// Nats returns the lab of NATS JetStream: one stream on three servers, with a subject for each log.
func Nats() labs.Lab {
	return database{
		name:     "nats",
		about:    "the installed NATS JetStream: append-only logs, stored as subjects of one stream with three replicas",
		workload: maelstrom.Kafka(), nodes: 3, leader: true,
		server: nodes.Server{
			Program: "nats-server", Package: "nats-server",
			Settings: []nodes.Setting{
				{
					Name:   "sync_interval",
					About:  "interval between fsyncs; with always, each message is synced before it is acknowledged",
					Values: []string{syncUsual, "always"}, Open: true,
				},
				{Name: "replicas", About: "number of replicas of the stream", Values: []string{"3", "1", "5"}},
			},
			New: func(set map[string]string) nodes.Adapter { return &stream{set: set, address: "127.0.0.1:4222"} },
		},
		faults: []string{"partition", "kill", "pause", "power-loss:all", "slow"},
		promises: func(of map[string]labs.Guarantee, set map[string]string) []labs.Guarantee {
			faults := []string{"partition", "slow", "loss", "reorder", "pause", "kill", "restart-all", "power-loss", "lost-reply", "clog", "client-crash", "disk:slow"}
			log := of["K1"]
			log.Checker = readable(log.Checker)
			documented := " NATS documents that a power loss can violate this unless sync_interval is always."
			if set["sync_interval"] == "always" {
				documented = ""
			}
			return []labs.Guarantee{
				under(log, "Every acknowledged message is persisted: reads of its offset in the stream return it, and no other message."+documented, faults...),
				{
					ID: "V1", Name: "survives", Statement: "Every acknowledged write survives every crash." + documented, Under: faults,
					Exercised: crashed, Checker: checker.Func(kept),
				},
				under(of["R1"], "", faults...),
			}
		},
	}.lab()
}

// readable wraps the checker c. If c reaches no verdict and no final poll succeeded, the wrapper reports the failed
// polls as the reason.
func readable(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		if r.Verdict == history.Pass || r.Verdict == history.Fail {
			return r
		}
		var failed []*history.Op
		for i := range h.Ops {
			if _, polls := h.Ops[i].In.(maelstrom.Poll); !polls || h.Ops[i].Phase != history.Final {
				continue
			}
			if h.Ops[i].Outcome == history.OK {
				return r
			}
			failed = append(failed, &h.Ops[i])
		}
		if len(failed) > 0 {
			r.Reason = fmt.Sprintf("no final read got a reply (%d sent), "+
				"so it is unknown whether the acknowledged messages survived%s", len(failed), errorcount.Clause(failed))
		}
		return r
	})
}

// kept checks that the final reads contain every acknowledged message.
func kept(h *history.History) history.Result {
	found, read := map[maelstrom.JSON]bool{}, map[string]bool{}
	for i := range h.Ops {
		polled, ok := h.Ops[i].Out.(maelstrom.PollOK)
		if !ok || h.Ops[i].Phase != history.Final {
			continue
		}
		for log, entries := range polled.Msgs {
			read[log] = read[log] || len(entries) == 0 // an empty poll marks the end of the log
			for _, e := range entries {
				found[e[1]] = true
			}
		}
	}
	var lost []int
	var first *history.Op
	acked, unread := 0, 0
	for i := range h.Ops {
		in, sends := h.Ops[i].In.(maelstrom.Send)
		if !sends || h.Ops[i].Outcome != history.OK {
			continue
		}
		acked++
		switch {
		case found[in.Msg]:
		case read[in.Key]:
			if first == nil {
				first = &h.Ops[i]
			}
			lost = append(lost, h.Ops[i].Index)
		default:
			unread++
		}
	}
	switch {
	case len(lost) > 0:
		return history.Refuted(lost[:min(len(lost), 5)], "%d of %d acknowledged messages were lost; the first is %s, acknowledged at %.3f s",
			len(lost), acked, first.In.(maelstrom.Send).Msg, first.Return.Seconds())
	case unread > 0:
		return history.Doubted("the logs of %d of %d acknowledged messages could not be read to their end", unread, acked)
	case acked < 20:
		return history.Scarce("only %s acknowledged; the minimum is 20", plural.Count(acked, "message"))
	}
	return history.Passed("the final reads contain all %d acknowledged messages", acked)
}

// A stream is the adapter of NATS. It talks to the local server, which forwards requests to the leader.
type stream struct {
	set     map[string]string
	address string

	mu sync.Mutex
	js jetstream.JetStream
}

const (
	logs      = "LOGS" // the stream's name
	syncUsual = "2m"
)

// Prepare checks that the image has NATS.
func (*stream) Prepare(ctx context.Context) error { return checkProgram(ctx, "nats-server") }

func (s *stream) Start(at nodes.Place) (*exec.Cmd, error) {
	var routes []string
	for _, id := range at.Members {
		routes = append(routes, "nats://"+at.At(id, "6222"))
	}
	data, _, err := server.Data(at, "nats")
	if err != nil {
		return nil, err
	}
	config := fmt.Sprintf("server_name: %s\nlisten: %s\njetstream {\n  store_dir: %q\n", at.ID, s.address, data)
	if sync := s.set["sync_interval"]; sync != syncUsual { // servers up to 2.9 do not know this option
		config += "  sync_interval: " + sync + "\n"
	}
	config += "}\n"
	if len(at.Members) > 1 {
		config += "cluster { name: lab, listen: 0.0.0.0:6222, routes: [" + strings.Join(routes, ", ") + "] }\n"
	}
	const file = "/tmp/nats.conf"
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return nil, err
	}
	return command("nats-server", "-c", file)
}

// connected returns the client. It connects first if necessary, and fails if the server does not listen yet.
func (s *stream) connected() (jetstream.JetStream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.js == nil {
		c, err := nats.Connect("nats://"+s.address, nats.MaxReconnects(-1), nats.ReconnectWait(50*time.Millisecond), nats.ReconnectBufSize(-1))
		if err != nil {
			return nil, err
		}
		if s.js, err = jetstream.New(c); err != nil {
			return nil, err
		}
	}
	return s.js, nil
}

func (s *stream) Ready(ctx context.Context) error {
	js, err := s.connected()
	if err != nil {
		return err
	}
	_, err = js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{Name: logs, Subjects: []string{"log.*", "commit.*"}, Replicas: int(s.set["replicas"][0] - '0')})
	return err
}

func (s *stream) Do(ctx context.Context, request any) (any, error) {
	js, err := s.connected()
	if err != nil {
		return outcome(nil, noEffect{err})
	}
	switch in := request.(type) {
	case maelstrom.Send:
		ack, err := js.Publish(ctx, "log."+in.Key, []byte(in.Msg), jetstream.WithRetryAttempts(0))
		switch {
		case errors.Is(err, jetstream.ErrNoStreamResponse), errors.Is(err, nats.ErrNoResponders), errors.Is(err, nats.ErrReconnectBufExceeded):
			return outcome(nil, noEffect{err}) // no server received the message
		case err != nil:
			return nil, err
		}
		return maelstrom.SendOK{Offset: number(ack.Sequence)}, nil
	case maelstrom.CommitOffsets:
		for log, offset := range in.Offsets {
			if _, err := js.Publish(ctx, "commit."+log, fmt.Append(nil, offset), jetstream.WithRetryAttempts(0)); err != nil {
				return nil, err // the offsets of other logs may have been committed
			}
		}
		return maelstrom.CommitOffsetsOK{}, nil
	}
	reply, err := read(ctx, js, request)
	if err != nil {
		return outcome(nil, noEffect{err})
	}
	return reply, nil
}

const pollMax = 10 // messages of one log

func read(ctx context.Context, js jetstream.JetStream, request any) (any, error) {
	s, err := js.Stream(ctx, logs)
	if err != nil {
		return nil, err
	}
	switch in := request.(type) {
	case labs.IsLeader: // of the stream; a server without a cluster always leads it
		cluster := s.CachedInfo().Cluster
		return labs.IsLeaderOK{Leader: cluster == nil || cluster.Leader == js.Conn().ConnectedServerName()}, nil
	case maelstrom.Poll:
		found := maelstrom.PollOK{Msgs: map[string][]maelstrom.Entry{}}
		for log, from := range in.Offsets {
			entries := []maelstrom.Entry{}
			for range pollMax {
				m, err := s.GetMsg(ctx, uint64(max(from, 1)), jetstream.WithGetMsgSubject("log."+log))
				if errors.Is(err, jetstream.ErrMsgNotFound) {
					break
				}
				if err != nil {
					return nil, err
				}
				entries = append(entries, maelstrom.Entry{number(m.Sequence), maelstrom.JSON(m.Data)})
				from = int64(m.Sequence) + 1
			}
			found.Msgs[log] = entries
		}
		return found, nil
	case maelstrom.ListCommittedOffsets:
		found := maelstrom.ListCommittedOffsetsOK{Offsets: map[string]maelstrom.JSON{}}
		for _, log := range in.Keys {
			m, err := s.GetLastMsgForSubject(ctx, "commit."+log)
			if errors.Is(err, jetstream.ErrMsgNotFound) {
				continue
			}
			if err != nil {
				return nil, err
			}
			found.Offsets[log] = maelstrom.JSON(m.Data)
		}
		return found, nil
	}
	return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("a stream has nothing like %T", request)}, nil
}

func number(n uint64) maelstrom.JSON { return maelstrom.JSON(fmt.Sprint(n)) }
