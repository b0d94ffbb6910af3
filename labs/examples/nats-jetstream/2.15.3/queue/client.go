// The client keeps lab's queue in a replicated stream with work-queue retention. All workers share one durable consumer.
// Serve, PerNode and Fail are in lab.go, which lab supplies.
package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	stream  = "jobs"    // the name of the stream, and its only subject
	workers = "workers" // the name of the consumer
)

func main() {
	Serve(Functions{"setup": setup, "enqueue": enqueue, "dequeue": dequeue, "leader": leader})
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

// setup creates the stream and the consumer if they do not exist. The consumer inherits the stream's three replicas.
func setup(ctx context.Context, node string) error {
	js, err := db(node)
	if err != nil {
		return err
	}
	s, err := js.Stream(ctx, stream)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		s, err = js.CreateStream(ctx, jetstream.StreamConfig{
			Name: stream, Retention: jetstream.WorkQueuePolicy, Replicas: 3, Storage: jetstream.FileStorage,
		})
	}
	if err != nil {
		return err
	}
	_, err = s.Consumer(ctx, workers)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		_, err = s.CreateConsumer(ctx, jetstream.ConsumerConfig{Durable: workers, AckPolicy: jetstream.AckExplicitPolicy})
	}
	return err
}

func enqueue(ctx context.Context, node string, value int) error {
	js, err := db(node)
	if err != nil {
		return err
	}
	text := strconv.Itoa(value)
	_, err = js.Publish(ctx, stream, []byte(text), jetstream.WithMsgID(text), jetstream.WithRetryAttempts(0))
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		return Fail(err) // the server knew no leader of the stream, and dropped the message
	}
	return err
}

// dequeue fetches one message and acknowledges it. Only an acknowledgement removes a message, so earlier errors are
// definite. After the server has confirmed the acknowledgement, it must not deliver the message again.
func dequeue(ctx context.Context, node string) (string, error) {
	js, err := db(node)
	if err != nil {
		return "", err
	}
	consumer, err := js.Consumer(ctx, stream, workers)
	if err != nil {
		return "", Fail(err)
	}
	batch, err := consumer.FetchNoWait(1)
	if err != nil {
		return "", Fail(err)
	}
	message, received := <-batch.Messages()
	if !received {
		return "", Fail(batch.Error())
	}
	if err := message.DoubleAck(ctx); err != nil {
		return "", fmt.Errorf("acknowledge %s: %w", message.Data(), err) // the message may be gone, or may return
	}
	return string(message.Data()), nil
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
