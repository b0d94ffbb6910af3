// The multi-writer register of Attiya, Bar-Noy and Dolev (ABD), for each key. Every server is a replica, and
// coordinates its clients' operations: it queries a majority, and then stores a version at a majority.
package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
)

const (
	retryEvery   = 250 * time.Millisecond
	phaseTimeout = 900 * time.Millisecond
)

type server struct {
	id      string
	members []string
	replica *replica
	peers   rpc.Client
}

func main() {
	s := &server{id: os.Getenv("HOSTNAME"), members: strings.Split(os.Getenv("NODES"), ","), replica: openReplica()}
	rpc.Serve(map[string]rpc.Handler{
		"read":  rpc.Handle(s.read),
		"write": rpc.Handle(s.write),
		"merge": rpc.Handle(s.replica.merge),
	})
}

func (s *server) majority() int { return len(s.members)/2 + 1 }

func (s *server) read(request version) (int, error) {
	quorum := s.majority()
	if bug.On("quorums-do-not-intersect") {
		quorum = len(s.members) / 2
	}
	versions, err := s.phase(version{Key: request.Key}, quorum)
	if err != nil {
		return 0, rpc.Rejected(err.Error())
	}
	oldest, newest := slices.MinFunc(versions, byTimestamp), slices.MaxFunc(versions, byTimestamp)
	if oldest != newest && !bug.On("no-write-back") {
		_, err = s.phase(newest, s.majority())
	}
	return newest.Value, err
}

func (s *server) write(v version) (any, error) {
	versions, err := s.phase(version{Key: v.Key}, s.majority())
	if err != nil {
		return nil, rpc.Rejected(err.Error())
	}
	v.Counter = slices.MaxFunc(versions, byTimestamp).Counter + 1
	if bug.On("wall-clock-timestamps") {
		v.Counter = int(time.Now().UnixNano())
	}
	v.Writer = rand.Uint64()
	_, err = s.phase(v, s.majority())
	return nil, err
}

type reply struct {
	from    string
	version version
}

// phase sends v to all replicas, with retries, and returns the versions of the first quorum that replies.
func (s *server) phase(v version, quorum int) (versions []version, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), phaseTimeout)
	defer cancel()
	replies := make(chan reply)
	replied := map[string]bool{}
	broadcast := func() {
		for _, member := range s.members {
			if !replied[member] {
				go s.ask(ctx, member, v, replies)
			}
		}
	}
	broadcast()
	for retry := time.Tick(retryEvery); len(versions) < quorum; {
		select {
		case r := <-replies:
			if !replied[r.from] || bug.On("duplicate-replies-counted") {
				versions = append(versions, r.version)
			}
			replied[r.from] = true
		case <-retry:
			broadcast()
		case <-ctx.Done():
			return nil, errors.New("no quorum")
		}
	}
	return versions, nil
}

// ask sends v to one replica, even after the phase has ended.
func (s *server) ask(ctx context.Context, member string, v version, replies chan<- reply) {
	r := reply{from: member}
	var err error
	if member == s.id {
		r.version, err = s.replica.merge(v)
	} else {
		err = s.peers.Call(member, "merge", v, &r.version)
	}
	if err != nil {
		return
	}
	select {
	case replies <- r:
	case <-ctx.Done():
	}
}
