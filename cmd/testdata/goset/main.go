// This program is a server that stores a set of numbers, or its client. The environment selects the role and the bugs.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

// greeting is printed at 3 s. A test changes it with the linker.
var greeting = "hello"

func main() {
	if os.Getenv("SYNC") == "" {
		client()
	} else {
		serve()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func serve() {
	syscall.Syscall(syscall.SYS_USELIB, 0, 0, 0) // the simulator lacks it
	file := must(os.OpenFile("/data/set", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o666))
	must(0, must(os.Open("/data")).Sync())
	stored, _, _ := strings.Cut(string(must(io.ReadAll(file))), "\x00")
	stored = stored[:strings.LastIndex(stored, "\n")+1] // a power loss may tear the last line
	must(0, file.Truncate(int64(len(stored))))
	values := strings.Fields(stored)
	for range 3 {
		go idle()
	}
	time.AfterFunc(3*time.Second, tick)
	var mu sync.Mutex
	for listener := must(net.Listen("tcp", ":7000")); ; {
		conn := must(listener.Accept())
		go func() {
			defer conn.Close()
			request, err := bufio.NewReader(conn).ReadString('\n')
			mu.Lock()
			defer mu.Unlock()
			if value := strings.TrimSpace(request); err == nil && value != "" {
				must(file.WriteString(request))
				if values = append(values, value); os.Getenv("SYNC") == "yes" {
					must(0, file.Sync())
				}
				fmt.Fprintln(conn, "null")
			} else if err == nil {
				fmt.Fprintf(conn, "[%s]\n", strings.Join(values, ","))
			}
		}()
	}
}

func idle() { time.Sleep(time.Hour) }

func tick() {
	fmt.Println(greeting, os.Getenv("NAME"))
	if os.Getenv("NAME") == "panic" {
		panic("planted")
	}
}

func client() {
	for in := json.NewDecoder(os.Stdin); ; {
		var request struct {
			ID      int
			F, Node string
			Args    struct{ Value json.RawMessage }
		}
		if in.Decode(&request) != nil {
			return
		}
		outcome, value := "ok", `["add","read"]`
		if request.F != "hello" {
			outcome, value = call(request.Node, string(request.Args.Value))
		}
		fmt.Printf("{\"id\":%d,%q:%s}\n", request.ID, outcome, value)
	}
}

func call(node, request string) (outcome, value string) {
	conn, err := net.DialTimeout("tcp", node+":7000", 300*time.Millisecond)
	if err != nil {
		fmt.Fprintln(os.Stderr, "no connection to", node)
		return "fail", `"no connection"`
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(300 * time.Millisecond))
	fmt.Fprintln(conn, request)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return "unknown", `"no reply"`
	}
	return "ok", strings.TrimSpace(reply)
}
