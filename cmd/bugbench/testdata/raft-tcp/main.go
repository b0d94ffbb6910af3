// A key-value server on Raft. Writes go through the log, and the leader serves reads with a read index.
package main

import (
	"errors"
	"os"
	"strings"

	"textbook/internal/raft"
	"textbook/internal/rpc"
)

// queueLength limits the messages that wait for one peer. Further messages are dropped.
const queueLength = 64

// A command writes a key, or reads the key if Value is 0.
type command struct{ Key, Value int }

type message = raft.Message[command]

type batch struct {
	From     string
	Messages []message
}

type server struct {
	id     string
	node   *raft.Node[command, int]
	values map[int]int // guarded by the node's lock
	queues map[string]chan message
	leader rpc.Client
}

func main() {
	s := &server{id: os.Getenv("HOSTNAME"), values: map[int]int{}, queues: map[string]chan message{}}
	members := strings.Split(os.Getenv("NODES"), ",")
	for _, member := range members {
		if member != s.id {
			s.queues[member] = make(chan message, queueLength)
		}
	}
	s.node = raft.Start(s.id, members, s.enqueue, s.apply)
	for peer, queue := range s.queues {
		go s.deliver(peer, queue)
	}
	rpc.Serve(map[string]rpc.Handler{
		"read":        rpc.Handle(s.read),
		"write":       rpc.Handle(s.write),
		"leader-read": rpc.Handle(s.node.Read),
		"raft":        rpc.Handle(s.receive),
	})
}

func (s *server) apply(c command) int {
	if c.Value != 0 {
		s.values[c.Key] = c.Value
	}
	return s.values[c.Key]
}

func (s *server) read(c command) (value int, err error) {
	if leader := s.node.Leader(); leader == "" || leader == s.id {
		value, err = s.node.Read(c)
	} else {
		err = s.leader.Call(leader, "leader-read", c, &value)
	}
	if err != nil {
		return 0, rpc.Rejected(err.Error())
	}
	return value, nil
}

func (s *server) write(c command) (any, error) {
	_, err := s.node.Submit(c)
	if errors.Is(err, raft.ErrNoLeader) {
		return nil, rpc.Rejected(err.Error())
	}
	return nil, err
}

func (s *server) enqueue(peer string, m message) {
	select {
	case s.queues[peer] <- m:
	default:
	}
}

// deliver sends the queued messages to a peer, each at most once, and passes the replies to the node.
func (s *server) deliver(peer string, queue <-chan message) {
	var client rpc.Client
	for first := range queue {
		messages := []message{first}
		for range len(queue) {
			messages = append(messages, <-queue)
		}
		var replies []message
		if client.Call(peer, "raft", batch{s.id, messages}, &replies) != nil {
			continue
		}
		for _, reply := range replies {
			s.node.Step(peer, reply)
		}
	}
}

func (s *server) receive(b batch) (replies []message, err error) {
	for _, m := range b.Messages {
		if reply := s.node.Step(b.From, m); reply != nil {
			replies = append(replies, *reply)
		}
	}
	return replies, nil
}
