// The client sends lab's operations to etcd. It serves the workload set, or with the argument lin-kv that workload.
// Serve, PerNode and Fail are in lab.go, which lab supplies.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/connectivity"
)

// consent stays far below etcd's limit of 1.5 MiB for a request. A value may be any bytes, and a watch may start at a
// future revision.
var consent = Consent{ValueBytes: 64 << 10, Boundaries: true}

func main() {
	if slices.Contains(os.Args[1:], "lin-kv") {
		Serve(withAdmin(Functions{"read": read, "write": write, "cas": cas, "leader": leader, "state": state}), consent)
	} else if slices.Contains(os.Args[1:], "watch") {
		Serve(withAdmin(watchFunctions), consent)
	} else if slices.Contains(os.Args[1:], "ttl") {
		Serve(withAdmin(ttlFunctions))
	} else {
		Serve(withAdmin(Functions{"add": add, "read": readSet, "leader": leader, "state": state}), consent)
	}
}

var db = PerNode(func(node string) (*etcd.Client, error) {
	return etcd.New(etcd.Config{Endpoints: []string{node + ":2379"}, Logger: zap.NewNop()})
})

// connect returns a connected client of one member. Its errors are definite, because no request has been sent.
func connect(ctx context.Context, node string) (*etcd.Client, error) {
	client, err := db(node)
	if err != nil {
		return nil, Fail(err)
	}
	conn := client.ActiveConnection()
	for state := conn.GetState(); state != connectivity.Ready; state = conn.GetState() {
		conn.Connect()
		if state == connectivity.TransientFailure || !conn.WaitForStateChange(ctx, state) {
			return nil, Fail(errors.New("cannot connect"))
		}
	}
	return client, nil
}

// do sends one request. After a write has been sent, any error is an unknown outcome.
func do(ctx context.Context, node string, op etcd.Op) (etcd.OpResponse, error) {
	client, err := connect(ctx, node)
	if err != nil {
		return etcd.OpResponse{}, err
	}
	reply, err := client.Do(ctx, op)
	if op.IsGet() {
		err = Fail(err)
	}
	return reply, err
}

// add stores each value of the set under its own key.
func add(ctx context.Context, node, value string) error {
	_, err := do(ctx, node, etcd.OpPut("set/"+strings.TrimLeft(value, "0"), value))
	return err
}

func readSet(ctx context.Context, node string) (values []string, err error) {
	reply, err := do(ctx, node, etcd.OpGet("set/", etcd.WithPrefix()))
	if err != nil {
		return nil, err
	}
	for _, pair := range reply.Get().Kvs {
		values = append(values, string(pair.Value))
	}
	return values, nil
}

func read(ctx context.Context, node string, key int) (string, error) {
	reply, err := do(ctx, node, etcd.OpGet(fmt.Sprint(key)))
	if err != nil || len(reply.Get().Kvs) == 0 {
		return "", err
	}
	return string(reply.Get().Kvs[0].Value), nil
}

func write(ctx context.Context, node string, key int, value string) error {
	_, err := do(ctx, node, etcd.OpPut(fmt.Sprint(key), value))
	return err
}

func cas(ctx context.Context, node string, key int, old, new string) (bool, error) {
	unchanged := etcd.Compare(etcd.Value(fmt.Sprint(key)), "=", old)
	put := etcd.OpPut(fmt.Sprint(key), new)
	reply, err := do(ctx, node, etcd.OpTxn([]etcd.Cmp{unchanged}, []etcd.Op{put}, nil))
	return err == nil && reply.Txn().Succeeded, err
}

func leader(ctx context.Context, node string) (bool, error) {
	client, err := connect(ctx, node)
	if err != nil {
		return false, err
	}
	// client.Status would open a new connection for each call.
	status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	return err == nil && status.Leader == status.Header.MemberId, err
}
