package main

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
)

// ttlFunctions serves the workload ttl. Each lease has one key, which etcd deletes with the lease.
var ttlFunctions = Functions{"grant": grant, "renew": renew, "alive": alive, "revoke": revoke, "leader": leader}

func leaseKey(id etcd.LeaseID) string { return fmt.Sprint("lease/", id) }

func grant(ctx context.Context, node string, _, ttl int64) (etcd.LeaseID, error) {
	client, err := connect(ctx, node)
	if err != nil {
		return 0, err
	}
	lease, err := client.Grant(ctx, ttl)
	if err != nil {
		return 0, err
	}
	_, err = client.Put(ctx, leaseKey(lease.ID), "", etcd.WithLease(lease.ID))
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return lease.ID, nil // the grant succeeded, so the next call must show lab that the lease is gone
	}
	return lease.ID, err
}

func renew(ctx context.Context, node string, id etcd.LeaseID, _ int64) (bool, error) {
	client, err := connect(ctx, node)
	if err == nil {
		_, err = client.KeepAliveOnce(ctx, id)
	}
	return leaseFound(err)
}

// alive reads the key of the lease. That read is linearizable, and TimeToLive is not.
func alive(ctx context.Context, node string, id etcd.LeaseID) (bool, error) {
	reply, err := do(ctx, node, etcd.OpGet(leaseKey(id)))
	return err == nil && len(reply.Get().Kvs) > 0, err
}

func revoke(ctx context.Context, node string, id etcd.LeaseID) (bool, error) {
	client, err := connect(ctx, node)
	if err == nil {
		_, err = client.Revoke(ctx, id)
	}
	return leaseFound(err)
}

func leaseFound(err error) (bool, error) {
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return false, nil
	}
	return err == nil, err
}
