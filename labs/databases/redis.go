package databases

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"time"

	goredis "github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/redis/go-redis/v9/maintnotifications"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/server"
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
	set    map[string]string
	client *goredis.Client
}

func newRedis(set map[string]string, address string) *redis {
	logging.Disable() // go-redis logs each failed dial, which would push the server's lines out of the node's log
	return &redis{set, goredis.NewClient(&goredis.Options{
		Addr: address,
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, noEffect{err}
			}
			return conn, nil
		},
		MaxRetries:    -1, // a retry would run a transaction twice
		DialerRetries: 1,  // the number of attempts
		DialTimeout:   time.Second,

		// One pool, in which no request waits for another.
		PoolSize: 1000, PipelinePoolSize: -1, ContextTimeoutEnabled: true,

		// The handshake is HELLO alone, which old servers may reject.
		Protocol: 2, DisableIdentity: true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})}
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

func (r *redis) Ready(ctx context.Context) error { return r.client.Ping(ctx).Err() }

func (r *redis) Do(ctx context.Context, request any) (any, error) {
	in, is := request.(maelstrom.Txn)
	if !is {
		return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("%T is not asked of Redis here", request)}, nil
	}
	multi, lists := r.client.TxPipeline(), map[int]*goredis.StringSliceCmd{}
	for i, s := range in.Txn {
		if s[0] == reads {
			lists[i] = multi.LRange(ctx, string(s[1]), 0, -1)
		} else {
			multi.RPush(ctx, string(s[1]), string(s[2]))
		}
	}
	// Redis has no rollback: only EXECABORT says that no command ran. After any other error some commands may have run.
	if _, err := multi.Exec(ctx); goredis.IsExecAbortError(err) {
		return outcome(nil, noEffect{err})
	} else if err != nil {
		return outcome(nil, err)
	}
	done := slices.Clone(in.Txn)
	for i, list := range lists {
		done[i][2] = maelstrom.JSON("[" + strings.Join(list.Val(), ",") + "]")
	}
	return maelstrom.TxnOK{Txn: done}, nil
}
