package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/connectivity"
)

// watchFunctions are the functions of the workload watch.
var watchFunctions = Functions{"write": feedWrite, "delete": feedDelete, "compact": feedCompact, "watch": watch, "leader": leader}

const feedPrefix = "feed/"

func feedWrite(ctx context.Context, node string, key int, value string) (int64, error) {
	reply, err := do(ctx, node, etcd.OpPut(fmt.Sprint(feedPrefix, key), value))
	if err != nil {
		return 0, err
	}
	return reply.Put().Header.Revision, nil
}

func feedDelete(ctx context.Context, node string, key int) (any, error) {
	reply, err := do(ctx, node, etcd.OpDelete(fmt.Sprint(feedPrefix, key)))
	if err != nil || reply.Del().Deleted == 0 {
		return nil, err
	}
	return reply.Del().Header.Revision, nil
}

func feedCompact(ctx context.Context, node string, revision int64) error {
	client, err := connect(ctx, node)
	if err != nil {
		return err
	}
	if _, err = client.Compact(ctx, revision); errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

// A feedStream is a watch that stays open between calls. It has its own connection, which a failed write does not close.
type feedStream struct {
	*etcd.Client
	replies etcd.WatchChan // nil if no watch is open
	cancel  context.CancelFunc
	last    int64 // the highest revision that the watch delivered, or the revision after which it started
}

var feedStreams = PerNode(func(node string) (*feedStream, error) {
	client, err := etcd.New(etcd.Config{Endpoints: []string{node + ":2379"}, Logger: zap.NewNop()})
	return &feedStream{Client: client, cancel: func() {}}, err
})

// open replaces the watch. It returns when the member has created the watch, or when ctx ends.
func (s *feedStream) open(ctx context.Context, after int64) {
	s.cancel()
	lifetime, cancel := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, cancel)()
	s.replies, s.cancel, s.last = s.Watch(lifetime, feedPrefix, etcd.WithPrefix(), etcd.WithRev(after+1)), cancel, after
}

func watch(ctx context.Context, node string, after int64, waitMillis int) (any, error) {
	s, err := feedStreams(node)
	if err != nil {
		return nil, Fail(err)
	}
	if s.replies == nil || s.last != after {
		s.open(ctx, after)
	}
	var events [][]any
	for wait := time.Duration(waitMillis) * time.Millisecond; ; wait = time.Microsecond { // then only the queued replies
		select {
		case <-time.After(wait):
			if len(events) == 0 && s.ActiveConnection().GetState() != connectivity.Ready {
				return nil, Fail(errors.New("the watch has no connection"))
			}
			return events, nil
		case <-ctx.Done():
			return nil, Fail(ctx.Err())
		case reply, open := <-s.replies:
			for _, e := range reply.Events {
				events = append(events, []any{e.Kv.ModRevision, strings.TrimPrefix(string(e.Kv.Key), feedPrefix), string(e.Kv.Value)})
				s.last = max(s.last, e.Kv.ModRevision)
			}
			if open && reply.Err() == nil {
				continue
			}
			if s.replies = nil; len(events) > 0 {
				return events, nil
			} else if reply.CompactRevision > 0 {
				return "compacted", nil
			}
			return nil, Fail(cmp.Or(reply.Err(), errors.New("the watch was closed")))
		}
	}
}
