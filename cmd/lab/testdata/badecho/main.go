// Command badecho is an echo node that returns a wrong payload for every third request. It serves the address in
// LAB_LISTEN if that is set, and otherwise its standard input.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
)

// fixed removes the bug if the linker sets it.
var fixed string

func main() {
	address := os.Getenv("LAB_LISTEN")
	if address == "" {
		serve(os.Stdin, os.Stdout)
		return
	}
	listener, err := net.Listen("tcp", address)
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go serve(conn, conn)
		}
	}
	log.Fatal(err)
}

func serve(in io.Reader, out io.Writer) {
	requests := json.NewDecoder(in)
	for count := 1; ; count++ {
		var request struct {
			Src, Dest string
			Body      map[string]any
		}
		if requests.Decode(&request) != nil {
			return
		}
		body := map[string]any{"type": fmt.Sprint(request.Body["type"], "_ok"), "in_reply_to": request.Body["msg_id"]}
		if request.Body["type"] == "echo" {
			body["echo"] = request.Body["echo"]
			if count%3 == 0 && fixed == "" {
				body["echo"] = "another payload"
			}
		}
		json.NewEncoder(out).Encode(map[string]any{"src": request.Dest, "dest": request.Src, "body": body})
	}
}
