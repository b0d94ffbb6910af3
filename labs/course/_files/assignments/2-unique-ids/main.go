// Assignment 2: globally unique ids. README.md says what to build.
package main

func main() {
	n := NewNode()

	n.Handle("generate", func(m Message) (Body, error) {
		// Return a Body of type "generate_ok" with an "id" that no node has returned before.
		return nil, &Error{NotSupported, "generate is not written yet"}
	})

	n.Run()
}
