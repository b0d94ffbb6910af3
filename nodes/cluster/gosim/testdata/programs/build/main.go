// This program is a node that speaks the line protocol. Its argument selects what it does with each request after init.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"syscall"
	"time"
)

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

func reply(m message, kind string) {
	line, _ := json.Marshal(message{m.Dest, m.Src, map[string]any{"type": kind, "in_reply_to": m.Body["msg_id"]}})
	os.Stdout.Write(append(line, '\n'))
}

func main() {
	log.SetFlags(0)
	if os.Args[1] == "silent" {
		time.Sleep(time.Hour)
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var m message
		if err := json.Unmarshal(in.Bytes(), &m); err != nil {
			log.Fatal(err)
		}
		if m.Body["type"] == "init" {
			reply(m, "init_ok")
			continue
		}
		handle(os.Args[1], m)
		reply(m, "hello_ok")
	}
}

func poll() {
	for {
		time.Now()
	}
}

func handle(scenario string, m message) {
	switch scenario {
	case "writes garbage":
		fmt.Println("hello")
	case "floods":
		for {
			fmt.Printf(`{"src":%q,"dest":%[1]q,"body":{"type":"rumour"}}`+"\n", m.Dest)
		}
	case "exits":
		os.Stderr.WriteString("I have had enough") // without a line end
		os.Exit(3)
	case "panics":
		var counts map[string]int
		counts["x"]++
	case "fills and exits", "fills and panics":
		f, _ := os.Create("filler")
		for block := make([]byte, 1<<20); ; {
			if _, err := f.Write(block); err != nil {
				handle(scenario[len("fills and "):], m)
			}
		}
	case "polls":
		go poll()
	case "hashes":
		for data := make([]byte, 1<<20); ; os.Getwd() { // the call ends the turn
			data[0] = byte(crc32.ChecksumIEEE(data))
		}
	case "logs":
		for lines := bytes.Repeat([]byte("\n"), 1000); ; {
			os.Stderr.Write(lines)
		}
	case "works": // for a twentieth of the time between two requests
		for began := time.Now(); time.Since(began) < 50*time.Millisecond; {
		}
	case "reads no more":
		time.Sleep(time.Hour)
	case "calls ptrace":
		log.Print(syscall.PtraceAttach(1))
	case "finds its home":
		log.Println(os.UserHomeDir())
	case "saves":
		f, err := os.OpenFile("state", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
		if err == nil {
			_, err = f.WriteString("x")
		}
		if err == nil {
			err = f.Sync()
		}
		if err != nil {
			log.Fatal(err)
		}
		f.Close()
	}
}
