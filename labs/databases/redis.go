package databases

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
	"faultlab/nodes/wire"
)

// Redis returns the lab of Redis: one server with an append-only file.
func Redis() labs.Lab {
	return database{
		name:     "redis",
		about:    "the installed Redis: transactions on lists, on one server with an append-only file",
		workload: maelstrom.TxnListAppend(), nodes: 1, most: 1,
		server: nodes.Server{
			Program: "redis-server", Package: "redis-server",
			Settings: []nodes.Setting{
				{Name: "appendfsync", About: "when the append-only file is synced", Values: []string{"everysec", "always", "no"}},
			},
			New: func(set map[string]string) nodes.Adapter { return newRedis(set, "127.0.0.1:6379") },
		},
		faults: []string{"kill", "pause", "power-loss"},
		promises: func(of map[string]labs.Guarantee, set map[string]string) []labs.Guarantee {
			crashes := []string{"pause", "kill", "restart-all", "power-loss", "lost-reply", "client-crash", "disk:slow"}
			calm := []string{"pause", "lost-reply", "client-crash", "disk:slow"}
			if set["appendfsync"] == "always" {
				return []labs.Guarantee{under(of["T1"], "", crashes...), survives(crashes...), under(of["R1"], "", crashes...)}
			}
			all := []labs.Guarantee{under(of["T1"], "", calm...), under(of["R1"], "", crashes...)}
			if set["appendfsync"] == "everysec" {
				all = append(all, flushBound(everysecBound).guarantee(crashes...))
			}
			return all
		},
	}.lab()
}

// everysecBound is the flushBound of appendfsync=everysec. Redis documents that it postpones a write for up to 2 s while
// an fsync is in progress. On a slower disk a write waits for that fsync, for the next second, and for its own fsync.
func everysecBound(fsyncDelay time.Duration) time.Duration {
	return max(2*time.Second, time.Second+2*fsyncDelay)
}

// A redis is the adapter of Redis.
type redis struct {
	set     map[string]string
	address string
	idle    pool[redigo.Conn]
}

func newRedis(set map[string]string, address string) *redis {
	return &redis{set: set, address: address}
}

// connect returns an idle or new connection. The redigo client never retries a command; a retry could run a transaction
// twice.
func (r *redis) connect(ctx context.Context) (redigo.Conn, error) {
	return r.idle.take(func() (redigo.Conn, error) {
		return redigo.DialContext(ctx, "tcp", r.address, redigo.DialConnectTimeout(time.Second))
	})
}

// Prepare checks that the image has Redis.
func (*redis) Prepare(ctx context.Context) error { return checkProgram(ctx, "redis-server") }

func (r *redis) Start(at nodes.Place) (*exec.Cmd, error) {
	data, _, err := server.Data(at, "redis")
	if err != nil {
		return nil, err
	}
	return command("redis-server", "--bind", "127.0.0.1", "--dir", data, "--appendonly", "yes",
		"--appendfsync", r.set["appendfsync"], "--save", "")
}

func (r *redis) Ready(ctx context.Context) error {
	conn, err := r.connect(ctx)
	if err != nil {
		return err
	}
	_, err = redigo.DoContext(conn, ctx, "PING")
	r.idle.give(conn, err == nil)
	return err
}

func (r *redis) Do(ctx context.Context, request any) (any, error) {
	in, is := request.(maelstrom.Txn)
	if !is {
		return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("%T is not asked of Redis here", request)}, nil
	}
	conn, err := r.connect(ctx)
	if err != nil {
		return outcome(nil, noEffect{err})
	}
	reply, err := redisTransaction(ctx, conn, in)
	r.idle.give(conn, err == nil)
	return outcome(reply, err)
}

// redisTransaction sends a transaction as one pipeline from MULTI to EXEC.
func redisTransaction(ctx context.Context, conn redigo.Conn, in maelstrom.Txn) (any, error) {
	// An error of Send closes the connection, so DoContext fails too.
	conn.Send("MULTI")
	for _, s := range in.Txn {
		if s[0] == reads {
			conn.Send("LRANGE", string(s[1]), 0, -1)
		} else {
			conn.Send("RPUSH", string(s[1]), string(s[2]))
		}
	}
	reply, err := redigo.DoContext(conn, ctx, "EXEC")
	// Redis has no rollback: only EXECABORT says that no command ran. After any other error some commands may have run.
	if rejected, is := reply.(redigo.Error); is && strings.HasPrefix(rejected.Error(), "EXECABORT ") {
		return nil, noEffect{rejected}
	}
	results, err := redigo.Values(reply, err)
	if err != nil {
		return nil, err
	}
	if len(results) != len(in.Txn) {
		return nil, fmt.Errorf("EXEC returned %d results instead of %d", len(results), len(in.Txn))
	}
	done := slices.Clone(in.Txn)
	for i, result := range results {
		if done[i][0] == reads {
			var list []string
			list, err = redigo.Strings(result, nil)
			done[i][2] = maelstrom.JSON("[" + strings.Join(list, ",") + "]")
		} else {
			_, err = redigo.Int(result, nil)
		}
		if err != nil {
			return nil, err
		}
	}
	return maelstrom.TxnOK{Txn: done}, nil
}
