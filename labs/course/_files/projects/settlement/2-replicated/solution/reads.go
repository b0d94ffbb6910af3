package main

import "time"

// wait is the time that a node waits for a command or for another group. Clients give up after 1 s.
const wait = 900 * time.Millisecond

// handleRead registers a linearizable read. The handler first submits an empty command. When this node has applied that
// command, it has also applied every command that was committed before the request arrived.
func handleRead[Request, Result any](c *Cluster, replica *Replica[Command, Result], kind string, read func(Request) (Body, error)) {
	Handle(c, kind, func(_ string, request Request) (reply Body, err error) {
		if _, err := replica.Submit(Command{}, wait); err != nil {
			return nil, err
		}
		replica.View(func() { reply, err = read(request) })
		return reply, err
	})
}
