// The witness of package labstest, as a TCP server.
package main

import (
	"encoding/json"
	"log"
	"net"
	"os"
	"time"

	"witness/peer"
)

const noteBytes = 4096 // a whole block, which a full disk refuses

type request struct {
	Type string
	Body struct {
		Via  string
		Sync bool
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	boot, born := "restart", time.Now().UnixNano()
	if _, err := os.Stat("/data/notes"); err != nil {
		boot = "replaced"
	}
	notes, err := os.OpenFile("/data/notes", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	must(err)
	listener, err := net.Listen("tcp", ":7000")
	must(err)
	for {
		conn, err := listener.Accept()
		must(err)
		go func() {
			defer conn.Close()
			for requests := json.NewDecoder(conn); ; {
				var r request
				if requests.Decode(&r) != nil || r.Body.Via != "" && !answers(r.Body.Via) {
					return
				}
				if r.Type == "note" {
					_, err := notes.Write(make([]byte, noteBytes))
					must(err)
				}
				if r.Body.Sync {
					must(notes.Sync())
				}
				info, err := notes.Stat()
				must(err)
				json.NewEncoder(conn).Encode(map[string]any{
					"Notes": info.Size() / noteBytes, "Boot": boot, "Born": born, "Clock": time.Now().UnixNano(),
				})
			}
		}()
	}
}

func answers(node string) bool {
	_, err := peer.Send(node, "{}")
	return err == nil
}
