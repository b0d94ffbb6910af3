// Assignment 1: a node that echoes each request. README.md says what to build; node.go handles messages.
package main

func main() {
	n := NewNode()

	n.Handle("echo", func(m Message) (Body, error) {
		// m.Body["echo"] is the client's payload. Return a Body of type "echo_ok" with the same "echo" field.
		return nil, &Error{NotSupported, "echo is not written yet"}
	})

	n.Run()
}
