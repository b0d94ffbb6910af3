//go:build linux

// Command files is a node that writes two files at each boot, and answers every request with the files that it found
// before that. It makes one file durable with syncfs, and calls fsync on the other but not on the directory.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

func main() {
	check(os.Chdir(os.Getenv("LAB_DATA")))
	entries, err := os.ReadDir(".")
	check(err)
	found := map[string]int{}
	for _, e := range entries {
		text, err := os.ReadFile(e.Name())
		check(err)
		found[string(text)]++
	}
	write("syncfs", func(f *os.File) error { return unix.Syncfs(int(f.Fd())) })
	write("fsync", (*os.File).Sync)

	l, err := net.Listen("tcp", os.Getenv("LAB_LISTEN"))
	check(err)
	for {
		conn, err := l.Accept()
		check(err)
		go serve(conn, fmt.Sprint(found["syncfs"], " ", found["fsync"]))
	}
}

func write(text string, sync func(*os.File) error) {
	f, err := os.Create(strconv.FormatInt(time.Now().UnixNano(), 10))
	check(err)
	_, err = f.WriteString(text)
	check(errors.Join(err, sync(f), f.Close()))
}

func serve(conn net.Conn, found string) {
	for in := json.NewDecoder(conn); ; {
		var m struct {
			Src, Dest string
			Body      map[string]any
		}
		if in.Decode(&m) != nil {
			return
		}
		body := map[string]any{"type": "told", "in_reply_to": m.Body["msg_id"], "Members": found}
		if m.Body["type"] == "init" {
			body = map[string]any{"type": "init_ok", "in_reply_to": m.Body["msg_id"]}
		}
		json.NewEncoder(conn).Encode(map[string]any{"src": m.Dest, "dest": m.Src, "body": body})
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
