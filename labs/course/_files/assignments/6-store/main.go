// Assignment 6: a store on one node that loses power. README.md says what to build.
package main

func main() {
	n := NewNode()

	n.Handle("read", func(m Message) (Body, error) {
		// If the key was never written: return nil, &Error{KeyNotFound, "there is no such key"}
		return nil, &Error{NotSupported, "read is not written yet"}
	})

	n.Handle("write", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "write is not written yet"}
	})

	n.Handle("cas", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "cas is not written yet"}
	})

	n.Run()
}
