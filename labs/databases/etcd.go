package databases

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
	"faultlab/nodes/wire"
)

// Etcd returns the lab of etcd: a key-value store with five members.
func Etcd() labs.Lab {
	return database{
		name:     "etcd",
		about:    "the installed etcd: a linearizable key-value store",
		workload: maelstrom.LinKV(), nodes: 5, leader: true,
		server: nodes.Server{
			Program: "etcd", Package: "etcd-server",
			Settings: []nodes.Setting{
				{
					Name:   "reads",
					About:  "whether a read returns the latest committed value or the local value of the node that receives it",
					Values: []string{"linearizable", "serializable"},
				},
				{Name: "heartbeat-interval", About: "milliseconds between a leader's heartbeats", Values: []string{"100"}, Open: true},
				{
					Name:   "election-timeout",
					About:  "milliseconds without a heartbeat before a follower starts an election",
					Values: []string{"1000"}, Open: true,
				},
				{Name: "snapshot-count", About: "committed entries between snapshots", Values: []string{"100000"}, Open: true},
			},
			New: func(set map[string]string) nodes.Adapter { return newEtcd(set, etcdAddress) },
		},
		faults: []string{"partition", "kill", "pause", "power-loss", "power-loss:all", "slow", "loss"},
		promises: func(of map[string]labs.Guarantee, _ map[string]string) []labs.Guarantee {
			faults := []string{"partition", "slow", "loss", "reorder", "pause", "kill", "restart-all", "power-loss", "lost-reply", "clog", "client-crash", "disk:slow"}
			return []labs.Guarantee{
				under(of["L1"], "The reads, writes and transactions on each key are linearizable. "+
					"Every acknowledged write is durable.", faults...),
				under(of["R1"], "", faults...),
			}
		},
	}.lab()
}

const (
	etcdAddress = "127.0.0.1:2379"
	etcdConnect = time.Second // how long a request waits for a connection
)

// An etcd is the adapter of one member of etcd.
type etcd struct {
	set  map[string]string
	conn *grpc.ClientConn
	kv   clientv3.KV
}

// newEtcd gives clientv3 a plain gRPC connection, because clientv3.New installs an interceptor that retries. gRPC itself
// then resends only a request that the server has not seen.
func newEtcd(set map[string]string, address string) *etcd {
	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(), grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: dialAgain, Multiplier: 1, MaxDelay: dialAgain},
			MinConnectTimeout: recoverWithin,
		}))
	if err != nil {
		panic(err) // the options are wrong: nothing has been dialled yet
	}
	return &etcd{set, conn, clientv3.NewKVFromKVClient(etcdserverpb.NewKVClient(conn), nil)}
}

// Prepare checks that the image has etcd.
func (*etcd) Prepare(ctx context.Context) error { return checkProgram(ctx, "etcd") }

func (e *etcd) Start(at nodes.Place) (*exec.Cmd, error) {
	var all []string
	for _, id := range at.Members {
		all = append(all, string(id)+"=http://"+at.At(id, "2380"))
	}
	data, _, err := server.Data(at, "etcd")
	if err != nil {
		return nil, err
	}
	args := []string{"--name", string(at.ID), "--data-dir", data, "--logger", "zap", "--log-level", "error",
		"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://" + at.At(at.ID, "2380"),
		"--listen-client-urls", "http://" + etcdAddress, "--advertise-client-urls", "http://" + etcdAddress,
		"--initial-cluster", strings.Join(all, ","), "--initial-cluster-state", "new",
		"--heartbeat-interval", e.set["heartbeat-interval"], "--election-timeout", e.set["election-timeout"],
		"--snapshot-count", e.set["snapshot-count"]}
	// Remove environment variables that interfere: etcd exits if a variable and a flag set the same option, and proxy
	// variables would route its peer traffic through a proxy.
	unsetEnv(func(name string) bool {
		name = strings.ReplaceAll(strings.ToLower(name), "_", "-")
		flag, ours := strings.CutPrefix(name, "etcd-")
		return ours && slices.Contains(args, "--"+flag) || name == "http-proxy"
	})
	return command("etcd", args...)
}

func (e *etcd) Ready(ctx context.Context) error {
	if err := e.connect(ctx); err != nil {
		return err
	}
	_, err := e.kv.Get(ctx, "ready")
	return err
}

// connect waits for a connection. After a request has been handed to gRPC, a member that is down cannot be told from one
// that died while it handled the request.
func (e *etcd) connect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, etcdConnect)
	defer cancel()
	for state := e.conn.GetState(); state != connectivity.Ready; state = e.conn.GetState() {
		e.conn.Connect()
		if state == connectivity.TransientFailure || !e.conn.WaitForStateChange(ctx, state) {
			return noEffect{errors.New("etcd accepts no connection")}
		}
	}
	return nil
}

func (e *etcd) Do(ctx context.Context, request any) (any, error) {
	if err := e.connect(ctx); err != nil {
		return outcome(nil, err)
	}
	reply, err := e.do(ctx, request)
	// etcd returns these errors before it proposes a request. After any other error, even ErrNoSpace, the request may
	// have been applied.
	if errors.Is(err, rpctypes.ErrNoLeader) || errors.Is(err, rpctypes.ErrTooManyRequests) {
		err = noEffect{err}
	}
	return outcome(reply, err)
}

// get returns the operation that reads a key.
func (e *etcd) get(key maelstrom.JSON) clientv3.Op {
	if e.set["reads"] == "serializable" {
		return clientv3.OpGet(string(key), clientv3.WithSerializable())
	}
	return clientv3.OpGet(string(key))
}

func (e *etcd) do(ctx context.Context, request any) (any, error) {
	missing := wire.Error{Code: wire.KeyNotFound, Text: "there is no such key"}
	switch in := request.(type) {
	case maelstrom.Read:
		out, err := e.kv.Do(ctx, e.get(in.Key))
		if err != nil {
			return nil, noEffect{err}
		}
		if len(out.Get().Kvs) == 0 {
			return missing, nil
		}
		return maelstrom.ReadOK{Value: maelstrom.JSON(out.Get().Kvs[0].Value)}, nil
	case maelstrom.Write:
		_, err := e.kv.Put(ctx, string(in.Key), string(in.Value))
		return maelstrom.WriteOK{}, err
	case maelstrom.Cas:
		key := string(in.Key)
		out, err := e.kv.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "=", string(in.From))).
			Then(clientv3.OpPut(key, string(in.To))).Else(clientv3.OpGet(key)).Commit()
		switch {
		case err != nil || out.Succeeded:
			return maelstrom.CasOK{}, err
		case len(out.Responses) != 1:
			return nil, noEffect{fmt.Errorf("etcd returned %d results for 1 read", len(out.Responses))}
		}
		if kvs := out.Responses[0].GetResponseRange().GetKvs(); len(kvs) > 0 {
			return wire.Error{Code: wire.Precondition, Text: "it is " + string(kvs[0].Value)}, nil
		}
		return missing, nil
	case maelstrom.Txn:
		return e.txn(ctx, in.Txn)
	case labs.IsLeader:
		status, err := etcdserverpb.NewMaintenanceClient(e.conn).Status(ctx, &etcdserverpb.StatusRequest{})
		if err != nil {
			return nil, err
		}
		return labs.IsLeaderOK{Leader: status.Leader != 0 && status.Leader == status.GetHeader().GetMemberId()}, nil
	}
	return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("etcd has nothing like %T", request)}, nil
}

// txn runs a list-append transaction. It reads all keys at one revision, and writes only if none of them has changed since.
func (e *etcd) txn(ctx context.Context, steps []maelstrom.Step) (any, error) {
	lists := newLists(steps)
	var gets, puts []clientv3.Op
	for _, key := range lists.keys {
		gets = append(gets, e.get(key))
	}
	out, err := e.kv.Txn(ctx).Then(gets...).Commit()
	if err == nil && len(out.Responses) != len(gets) {
		err = fmt.Errorf("etcd returned %d results for %d reads", len(out.Responses), len(gets))
	}
	if err != nil {
		return nil, noEffect{err}
	}
	var unchanged []clientv3.Cmp
	for n, key := range lists.keys {
		var revision int64
		if kvs := out.Responses[n].GetResponseRange().GetKvs(); len(kvs) > 0 {
			revision, lists.held[key] = kvs[0].ModRevision, maelstrom.JSON(kvs[0].Value)
		}
		unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(string(key)), "=", revision))
	}
	done, written := lists.do(steps)
	if len(written) == 0 {
		return maelstrom.TxnOK{Txn: done}, nil
	}
	for _, key := range written {
		puts = append(puts, clientv3.OpPut(string(key), string(lists.held[key])))
	}
	out, err = e.kv.Txn(ctx).If(unchanged...).Then(puts...).Commit()
	if err == nil && !out.Succeeded {
		return wire.Error{Code: wire.Conflict, Text: "another transaction wrote to one of its keys"}, nil
	}
	return maelstrom.TxnOK{Txn: done}, err
}
