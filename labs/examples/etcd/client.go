//go:build ignore

// This program is the client that lab builds and runs. Serve, PerNode and Set are in lab.go.
package main

import (
	"context"
	"fmt"

	etcd "go.etcd.io/etcd/client/v3"
)

var db = PerNode(func(node string) (*etcd.Client, error) { return etcd.NewFromURL("http://" + node + ":2379") })

func main() { Serve(Functions{"read": read, "write": write, "cas": cas, "leader": leader}) }

func do(ctx context.Context, node string, op etcd.Op) (etcd.OpResponse, error) {
	client, err := db(node)
	if err != nil {
		return etcd.OpResponse{}, Fail(err) // nothing was sent
	}
	return client.Do(ctx, op)
}

func read(ctx context.Context, node string, key int) (string, error) {
	op := etcd.OpGet(fmt.Sprint(key))
	if Set["reads"] == "serializable" {
		etcd.WithSerializable()(&op)
	}
	reply, err := do(ctx, node, op)
	if err != nil || reply.Get().Count == 0 {
		return "", err
	}
	return string(reply.Get().Kvs[0].Value), nil
}

func write(ctx context.Context, node string, key, value int) error {
	_, err := do(ctx, node, etcd.OpPut(fmt.Sprint(key), fmt.Sprint(value)))
	return err
}

func cas(ctx context.Context, node string, key, old, new int) (bool, error) {
	unchanged := etcd.Compare(etcd.Value(fmt.Sprint(key)), "=", fmt.Sprint(old))
	put := etcd.OpPut(fmt.Sprint(key), fmt.Sprint(new))
	reply, err := do(ctx, node, etcd.OpTxn([]etcd.Cmp{unchanged}, []etcd.Op{put}, nil))
	return err == nil && reply.Txn().Succeeded, err
}

func leader(ctx context.Context, node string) (bool, error) {
	client, err := db(node)
	if err != nil {
		return false, err
	}
	status, err := client.Status(ctx, client.Endpoints()[0])
	return err == nil && status.Leader == status.Header.MemberId, err
}
