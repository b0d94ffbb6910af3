// Assignment 1: a node that echoes each request.
package main

func main() {
	n := NewNode()
	n.Handle("echo", func(m Message) (Body, error) {
		return Body{"type": "echo_ok", "echo": m.Body["echo"]}, nil
	})
	n.Run()
}
