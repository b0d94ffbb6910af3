package main

import (
	"context"
	"errors"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"
)

// bucket is the name of the key-value bucket.
const bucket = "registers"

func createBucket(ctx context.Context, node string) error {
	js, err := db(node)
	if err == nil {
		_, err = js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: bucket, Replicas: replicas()})
	}
	return err
}

func openBucket(ctx context.Context, node string) (jetstream.KeyValue, error) {
	js, err := db(node)
	if err != nil {
		return nil, err
	}
	kv, err := js.KeyValue(ctx, bucket)
	return kv, Fail(err)
}

func put(ctx context.Context, node string, key int, value string) error {
	kv, err := openBucket(ctx, node)
	if err == nil {
		_, err = kv.PutString(ctx, strconv.Itoa(key), value)
	}
	return err
}

// update replaces the value of a key with change(value), and returns the earlier value, or "" if there was none.
// JetStream allows any replica to answer a get, so the value may be stale. The write that follows succeeds only at the
// revision of that value, which makes the pair linearizable.
func update(ctx context.Context, node string, key int, change func(string) string) (string, error) {
	kv, err := openBucket(ctx, node)
	if err != nil {
		return "", err
	}
	value, revision := "", uint64(0)
	if entry, err := kv.Get(ctx, strconv.Itoa(key)); err == nil {
		value, revision = string(entry.Value()), entry.Revision()
	} else if !errors.Is(err, jetstream.ErrKeyNotFound) {
		return "", Fail(err)
	}
	_, err = kv.Update(ctx, strconv.Itoa(key), []byte(change(value)), revision)
	if errors.Is(err, jetstream.ErrKeyRevisionMismatch) && Set["mismatch"] != "unknown" {
		return "", Fail(err) // the key has another revision
	}
	return value, err
}

func get(ctx context.Context, node string, key int) (string, error) {
	return update(ctx, node, key, func(value string) string { return value })
}

func cas(ctx context.Context, node string, key int, from, to string) (bool, error) {
	found, err := update(ctx, node, key, func(value string) string {
		if value == from {
			return to
		}
		return value
	})
	return found == from, err
}
