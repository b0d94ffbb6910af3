// A node for the workload unique-ids, which stores each number before it issues the number. Its first argument names
// the bug. It serves the address in LAB_LISTEN if that is set, and otherwise its standard input.
package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
)

const writeDelay = 10 * time.Millisecond // of the bug ack-before-write

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

type counter struct {
	log  disk.Log[int]
	last int
}

func main() {
	os.Setenv("BUG", os.Args[1])
	disk.Dir = cmp.Or(os.Getenv("LAB_DATA"), ".")
	c := &counter{}
	c.log = disk.Open(func(number int) { c.last = max(c.last, number) })
	address := os.Getenv("LAB_LISTEN")
	if address == "" {
		c.serve(os.Stdin, os.Stdout)
		return
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		log.Fatal(err)
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		c.serve(conn, conn)
		conn.Close()
	}
}

func (c *counter) serve(in io.Reader, out io.Writer) {
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var request message
		if requests.Decode(&request) != nil {
			return
		}
		body := map[string]any{"type": fmt.Sprint(request.Body["type"], "_ok"), "in_reply_to": request.Body["msg_id"]}
		if request.Body["type"] == "generate" {
			body["id"] = fmt.Sprint(request.Dest, "-", c.next())
		}
		if replies.Encode(message{request.Dest, request.Src, body}) != nil {
			return
		}
	}
}

func (c *counter) next() int {
	c.last++
	number := c.last
	switch {
	case bug.On("panics") && number == 20:
		panic("the counter overflows")
	case bug.On("ack-before-write"):
		time.AfterFunc(writeDelay, func() { c.log.Commit(number) })
	default:
		c.log.Commit(number)
	}
	return number
}
