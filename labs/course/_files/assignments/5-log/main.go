// Assignment 5: logs with offsets. README.md says what to build.
package main

func main() {
	n := NewNode()

	n.Handle("send", func(m Message) (Body, error) {
		// Append m.Body["msg"] to the log named m.Body["key"], and reply with the message's offset.
		return nil, &Error{NotSupported, "send is not written yet"}
	})

	n.Handle("poll", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "poll is not written yet"}
	})

	n.Handle("commit_offsets", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "commit_offsets is not written yet"}
	})

	n.Handle("list_committed_offsets", func(m Message) (Body, error) {
		return nil, &Error{NotSupported, "list_committed_offsets is not written yet"}
	})

	n.Run()
}
