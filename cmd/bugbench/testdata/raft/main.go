// A node for stage 2 of multi-master, which passes every transaction through Raft. Its argument names the bug.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/raft"
)

// Error codes of the protocol.
const (
	timeout            = 0
	unavailable        = 11
	preconditionFailed = 22
)

type envelope[T any] struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body T      `json:"body"`
}

// A request has the fields of all messages that a node receives.
type request struct {
	raft.Message[txn]
	txn
	ID      int64    `json:"msg_id"`
	Members []string `json:"node_ids"`
}

type reply struct {
	Type      string   `json:"type"`
	InReplyTo int64    `json:"in_reply_to"`
	Code      int      `json:"code,omitempty"`
	Results   []result `json:"results,omitempty"`
}

func main() {
	os.Setenv("BUG", os.Args[1])
	disk.Dir = "." // each node has its own working directory, also as a process
	var node *raft.Node[txn, reply]
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var m envelope[request]
		if err := in.Decode(&m); err != nil {
			log.Fatal(err)
		}
		answer := func(r reply) {
			r.InReplyTo = m.Body.ID
			send(m.Dest, m.Src, r)
		}
		switch m.Body.Type {
		case "init":
			toPeer := func(peer string, body raft.Message[txn]) { send(m.Dest, peer, body) }
			node = raft.Start(m.Dest, m.Body.Members, toPeer, newStore().apply)
			answer(reply{Type: "init_ok"})
		case "layout":
			answer(reply{Type: "layout_ok"})
		case "txn":
			go func() { answer(execute(node, m.Body.txn)) }()
		default:
			if body := node.Step(m.Src, m.Body.Message); body != nil {
				send(m.Dest, m.Src, body)
			}
		}
	}
}

func execute(node *raft.Node[txn, reply], t txn) reply {
	if bug.On("local-reads") && t.readOnly() {
		if r, err := node.Read(t); err == nil {
			return r
		}
	}
	r, err := node.Submit(t)
	switch {
	case errors.Is(err, raft.ErrNoLeader):
		return reply{Type: "error", Code: unavailable}
	case err != nil:
		return reply{Type: "error", Code: timeout}
	}
	return r
}

// send prints a message with a single write, so it is safe for concurrent use.
func send(from, to string, body any) {
	if err := json.NewEncoder(os.Stdout).Encode(envelope[any]{from, to, body}); err != nil {
		log.Fatal(err)
	}
}
