package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// Streams and consumers are created if they are missing, and never updated: an administrator may have set their limits.

// streams returns the stream of tasks and the stream of results.
func streams(ctx context.Context, js jetstream.JetStream) (work, results jetstream.Stream, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if work, err = stream(ctx, js, workStream, workPrefix); err == nil {
		results, err = stream(ctx, js, resultStream, resultPrefix)
	}
	return work, results, err
}

// stream returns the named stream, which holds the subjects that start with prefix.
func stream(ctx context.Context, js jetstream.JetStream, name, prefix string) (jetstream.Stream, error) {
	s, err := js.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		s, err = js.CreateStream(ctx, jetstream.StreamConfig{
			Name: name, Subjects: []string{prefix + ">"},
			Retention: jetstream.WorkQueuePolicy, Storage: jetstream.FileStorage, MaxAge: keep,
		})
	}
	if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) { // it was created meanwhile
		s, err = js.Stream(ctx, name)
	}
	if err != nil {
		return nil, fmt.Errorf("stream %s: %w", name, err)
	}
	ours := func(subject string) bool { return strings.HasPrefix(subject, prefix) }
	if !slices.ContainsFunc(s.CachedInfo().Config.Subjects, ours) {
		return nil, fmt.Errorf("%w: its stream %s lacks the subject %s>", ErrRefused, name, prefix)
	}
	return s, nil
}

// consumer returns the named durable consumer of a stream. A new consumer stays within the stream's consumer limits.
func consumer(ctx context.Context, s jetstream.Stream, name, subject string) (jetstream.Consumer, error) {
	c, err := s.Consumer(ctx, name)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		limits := s.CachedInfo().Config.ConsumerLimits
		c, err = s.CreateConsumer(ctx, jetstream.ConsumerConfig{
			Durable: name, FilterSubject: subject, AckPolicy: jetstream.AckExplicitPolicy, AckWait: silence,
			MaxAckPending: cmp.Or(limits.MaxAckPending, -1), InactiveThreshold: cmp.Or(limits.InactiveThreshold, keep),
		})
	}
	if errors.Is(err, jetstream.ErrConsumerExists) { // it was created meanwhile
		c, err = s.Consumer(ctx, name)
	}
	if err != nil {
		return nil, fmt.Errorf("consumer %s: %w", name, err)
	}
	return c, nil
}
