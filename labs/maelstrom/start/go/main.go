// An echo node to start from. Write your code in this file; node.go handles messages and durable files.
//
//	go build -o mynode . && lab run echo --bin ./mynode
//
// Standard output is reserved for messages. Print with log.Printf, which writes to the node's log.
package main

func main() {
	n := NewNode()

	// A handler returns a reply or an error. An *Error keeps its code; any other error is sent as code 13 (crash).
	n.Handle("echo", func(m Message) (Body, error) {
		return Body{"type": "echo_ok", "echo": m.Body["echo"]}, nil
	})

	// State that must survive a kill belongs in a file. A Log appends lines and syncs them to disk:
	//
	//	log, lines := OpenLog("state")         // lines is the file's existing content
	//	log.Append(Body{"element": 3})         // returns when the line is durable
	//
	// Call sends a request to a node or a service, and waits for the reply. Send does not wait:
	//
	//	reply, err := n.Call("lin-kv", Body{"type": "read", "key": "x"}, time.Second)
	//	for _, peer := range n.Peers { n.Send(peer, Body{"type": "gossip", "elements": all}) }
	//
	// Start background work, such as periodic gossip, in n.Ready. It runs once the node knows its name:
	//
	//	n.Ready = func() { for range time.Tick(200 * time.Millisecond) { gossip() } }
	//
	// Handlers run concurrently. Guard shared variables with a sync.Mutex.

	n.Run()
}
