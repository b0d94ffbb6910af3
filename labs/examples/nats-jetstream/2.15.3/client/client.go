// The client keeps lab's set or log in a replicated JetStream stream, one message for each value.
// With the argument lin-kv, it uses a key-value bucket instead. With the argument get, it reads without consumers.
// Serve, PerNode, Fail, Set and Nodes are in lab.go, which lab supplies.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// stream is the name of the stream. For a set or a log, it is also the only subject.
var stream = "values"

func main() {
	functions := Functions{
		"setup": setup, "add": add, "append": add, "read": read, "leader": leader, "state": state,
		"step_down": stepDown, "step_down_meta": stepDownMeta, "move_replica": moveReplica, "remove_server": removeServer,
		"scale_down": scaleDown, "scale_up": scaleUp,
	}
	if slices.Contains(os.Args[1:], "get") {
		functions["read"] = readEach
	}
	if slices.Contains(os.Args[1:], "lin-kv") {
		stream = "KV_" + bucket
		functions["setup"], functions["read"], functions["write"], functions["cas"] = createBucket, get, put, cas
	}
	Serve(functions, Consent{ValueBytes: 64 << 10, Boundaries: true}) // a message may be any bytes, up to 1 MiB
}

// replicas returns the value of --set replicas, or 3.
func replicas() int {
	if n, err := strconv.Atoi(Set["replicas"]); err == nil {
		return n
	}
	return 3
}

// A connection talks to one server. It does not reconnect, so it never sends a buffered message later.
type connection struct{ jetstream.JetStream }

func (c connection) Close() { c.Conn().Close() }

var db = PerNode(func(node string) (connection, error) {
	conn, err := nats.Connect(node, nats.NoReconnect(), nats.Timeout(time.Second))
	if err != nil {
		return connection{}, Fail(err) // nothing was sent
	}
	js, err := jetstream.New(conn)
	return connection{js}, Fail(err)
})

// setup creates the stream only if it does not exist, because each repeated creation is another entry in the metadata log.
func setup(ctx context.Context, node string) error {
	js, err := db(node)
	if err != nil {
		return err
	}
	if _, err = js.Stream(ctx, stream); errors.Is(err, jetstream.ErrStreamNotFound) {
		_, err = js.CreateStream(ctx, jetstream.StreamConfig{Name: stream, Replicas: replicas(), Storage: jetstream.FileStorage})
	}
	return err
}

func add(ctx context.Context, node, value string) error {
	js, err := db(node)
	if err != nil {
		return err
	}
	options := []jetstream.PublishOpt{jetstream.WithRetryAttempts(0)}
	if Set["message_ids"] == "true" {
		options = append(options, jetstream.WithMsgID(strings.TrimLeft(value, "0")))
	}
	_, err = js.Publish(ctx, stream, []byte(value), options...)
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		return Fail(err) // the server knew no leader of the stream, and dropped the message
	}
	return err
}

// read consumes the whole stream with a new consumer, which JetStream places on any replica.
// It returns an error rather than a part of the stream.
func read(ctx context.Context, node string) (values []string, err error) {
	js, err := db(node)
	if err != nil {
		return nil, err
	}
	consumer, err := js.CreateConsumer(ctx, stream, jetstream.ConsumerConfig{
		AckPolicy: jetstream.AckNonePolicy, MemoryStorage: true, Replicas: 1, InactiveThreshold: 5 * time.Second,
	})
	if err != nil {
		return nil, Fail(err)
	}
	pending := int(consumer.CachedInfo().NumPending)
	if pending == 0 {
		return nil, nil
	}
	batch, err := consumer.Fetch(pending, jetstream.FetchContext(ctx))
	if err != nil {
		return nil, Fail(err)
	}
	for message := range batch.Messages() {
		values = append(values, string(message.Data()))
	}
	if len(values) < pending {
		return nil, Fail(errors.Join(fmt.Errorf("received %d of %d messages", len(values), pending), batch.Error()))
	}
	return values, nil
}

// readEach gets the messages from the leader, one request for each. Unlike a consumer, it adds no entry to the metadata log.
func readEach(ctx context.Context, node string) (values []string, err error) {
	js, err := db(node)
	if err != nil {
		return nil, err
	}
	s, err := js.Stream(ctx, stream)
	if err != nil {
		return nil, Fail(err)
	}
	for sequence := range s.CachedInfo().State.LastSeq {
		message, err := s.GetMsg(ctx, sequence+1)
		if err == nil {
			values = append(values, string(message.Data))
		} else if !errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil, Fail(err)
		}
	}
	return values, nil
}

// leader reports whether the node leads the stream.
func leader(ctx context.Context, node string) (bool, error) {
	js, err := db(node)
	if err != nil {
		return false, err
	}
	s, err := js.Stream(ctx, stream)
	if err != nil {
		return false, err
	}
	cluster := s.CachedInfo().Cluster
	return cluster != nil && cluster.Leader == js.Conn().ConnectedServerName(), nil
}
