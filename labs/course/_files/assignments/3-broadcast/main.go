// Assignment 3: broadcast each message to all nodes. README.md says what to build.
package main

func main() {
	n := NewNode()

	n.Handle("topology", func(m Message) (Body, error) {
		// The request suggests neighbours to gossip with. You may ignore it and keep this handler as it is.
		return Body{"type": "topology_ok"}, nil
	})

	n.Handle("broadcast", func(m Message) (Body, error) {
		// m.Body["message"] is the new number.
		return nil, &Error{NotSupported, "broadcast is not written yet"}
	})

	n.Handle("read", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "read is not written yet"}
	})

	// Nodes may exchange messages of any type. This example sends one to every peer, five times per second:
	//
	//	n.Ready = func() {
	//		for range time.Tick(200 * time.Millisecond) {
	//			for _, peer := range n.Peers {
	//				n.Send(peer, Body{"type": "gossip", "messages": ...})
	//			}
	//		}
	//	}

	n.Run()
}
