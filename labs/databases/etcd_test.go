package databases

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
)

// An etcdMock fails every request, except for the transaction that reads one key.
type etcdMock struct {
	etcdserverpb.UnimplementedKVServer
	fail func() error
}

func (m *etcdMock) Range(context.Context, *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	return nil, m.fail()
}

func (m *etcdMock) Put(context.Context, *etcdserverpb.PutRequest) (*etcdserverpb.PutResponse, error) {
	return nil, m.fail()
}

func (m *etcdMock) Txn(_ context.Context, r *etcdserverpb.TxnRequest) (*etcdserverpb.TxnResponse, error) {
	if len(r.Compare) > 0 {
		return nil, m.fail()
	}
	return &etcdserverpb.TxnResponse{Succeeded: true, Responses: []*etcdserverpb.ResponseOp{{}}}, nil
}

func TestEtcdOutcomesWithoutRetries(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error // nil: the member dies
		want history.Outcome
	}{
		{"no leader", rpctypes.ErrGRPCNoLeader, history.Failed},
		{"too many requests", rpctypes.ErrGRPCRequestTooManyRequests, history.Failed},
		{"timeout", rpctypes.ErrGRPCTimeout, history.Unknown},
		{"leader failed", rpctypes.ErrGRPCTimeoutDueToLeaderFail, history.Unknown},
		{"no space", rpctypes.ErrGRPCNoSpace, history.Unknown},
		{"an error that clientv3 would retry", status.Error(codes.Unavailable, "there is no address available"), history.Unknown},
		{"connection lost", nil, history.Unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, request := range []any{
				maelstrom.Write{Key: "1", Value: "7"}, maelstrom.Cas{Key: "1", From: "5", To: "7"}, readAndAppend(), maelstrom.Read{Key: "1"},
			} {
				var calls atomic.Int32
				l, s := listen(t), grpc.NewServer()
				etcdserverpb.RegisterKVServer(s, &etcdMock{fail: func() error {
					if calls.Add(1); c.err == nil {
						s.Stop()
						return rpctypes.ErrGRPCNoLeader // which is never sent
					}
					return c.err
				}})
				go s.Serve(l)
				e := newEtcd(nil, l.Addr().String())
				for e.connect(t.Context()) != nil { // a busy machine may need longer than a request waits
				}
				want := c.want
				if _, is := request.(maelstrom.Read); is {
					want = history.Failed
				}
				if expect(t, e, request, want); calls.Load() != 1 {
					t.Errorf("%+v was sent %d times", request, calls.Load())
				}
				e.conn.Close()
				s.Stop()
			}
		})
	}
}

func TestEtcdDropsOnlyTheVariablesThatConflict(t *testing.T) {
	t.Setenv("PATH", filepath.Dir(install(t, t.TempDir(), "etcd")))
	kept := map[string]bool{"ETCD_DATA_DIR": false, "HTTP_PROXY": false, "http_proxy": false, "ETCD_QUOTA_BACKEND_BYTES": true}
	for name := range kept {
		t.Setenv(name, "1")
	}
	if _, err := new(etcd).Start(nodes.Place{Data: t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	for name, want := range kept {
		if _, got := os.LookupEnv(name); got != want {
			t.Errorf("%s is set: %t; want %t", name, got, want)
		}
	}
}
