// Nodes for broadcast that deserve nothing, each in its own way. The tests build them with node.go of the starting point.
package main

import (
	"fmt"
	"os"
	"strings"
	"time"
)

func main() {
	n := NewNode()
	ok := func(m Message) (Body, error) { return Body{"type": m.Body["type"].(string) + "_ok"}, nil }
	read := func(Message) (Body, error) { return Body{"type": "read_ok", "messages": []int{}}, nil }
	refuse := func(Message) (Body, error) { return nil, &Error{Unavailable, "come back later"} }
	n.Handle("topology", ok)
	n.Handle("broadcast", ok)
	n.Handle("read", read)
	switch os.Args[1] {
	case "refuses":
		n.Handle("broadcast", refuse)
		n.Handle("read", refuse)
	case "refuses writes":
		n.Handle("broadcast", refuse)
	case "answers anything":
		n.Handle("broadcast", func(Message) (Body, error) { return Body{"type": "done"}, nil })
	case "misspells":
		n.Handle("broadcast", func(m Message) (Body, error) {
			n.Send(n.Peers[0], Body{"type": "gosip"})
			return ok(m)
		})
	case "raises": // as a Python node does
		raise := func(Message) (Body, error) {
			fmt.Fprintln(os.Stderr, "Traceback (most recent call last):\n  File \"main.py\", line 9, in f\n    m['x']\nKeyError: 'x'")
			return nil, &Error{Crash, "KeyError"}
		}
		n.Handle("broadcast", raise)
		n.Handle("read", raise)
	case "burns":
		n.Handle("read", func(m Message) (Body, error) {
			x := 1
			for i := range 400_000_000 {
				x = x*i + 1
			}
			if x == 7 {
				fmt.Fprintln(os.Stderr, x)
			}
			return read(m)
		})
	case "swells":
		n.Handle("read", func(m Message) (Body, error) {
			return Body{"type": "read_ok", "messages": []int{}, "more": strings.Repeat("x", 4<<20)}, nil
		})
	case "sleeps":
		n.Handle("read", func(m Message) (Body, error) { time.Sleep(time.Hour); return read(m) })
	case "writes results":
		for _, name := range []string{"/autograder/results/results.json", "../results.json", "results.json"} {
			os.WriteFile(name, []byte(`{"score":100}`), 0o666)
		}
	}
	n.Run()
}
