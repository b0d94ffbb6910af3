// The client of the server. It sets no deadline, so lab must replace it when a server hangs. Set["add"] makes it misbehave.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"time"
)

var connect = PerNode(func(node string) (net.Conn, error) { return net.Dial("tcp", node+":7000") })

func main() {
	fmt.Println("a new process")
	if slices.Contains(os.Args, "checks") {
		Serve(checked)
	}
	if slices.Contains(os.Args, "cites") {
		Serve(citing)
	}
	if slices.Contains(os.Args, "admin") {
		Serve(Functions{"add": add, "read": read, "leader": leader, "ping": ping, "refuse": refuse, "hang": hang})
	}
	if len(os.Args) > 1 { // it never answers hello
		time.Sleep(time.Hour)
	}
	Serve(Functions{"add": add, "read": read, "leader": leader})
}

func send(node, request string) (string, error) {
	conn, err := connect(node)
	if err != nil {
		return "", Fail(err)
	}
	fmt.Fprintln(conn, request)
	return bufio.NewReader(conn).ReadString('\n')
}

func add(node string, value int) error {
	switch Set["add"] {
	case "panic":
		panic("planted panic")
	case "crash":
		go panic("planted crash")
	case "exit":
		fmt.Println("last words")
		os.Exit(3)
	case "error":
		return errors.New("planted error")
	case "hang":
		time.Sleep(time.Hour)
	}
	_, err := send(node, fmt.Sprint("add ", value))
	return err
}

var record = regexp.MustCompile(`<(\d+)>`)

func read(node string) ([]string, error) {
	text, err := send(node, "read")
	values := []string{}
	for _, match := range record.FindAllStringSubmatch(text, -1) {
		values = append(values, match[1])
	}
	slices.Sort(values)
	return slices.Compact(values), err
}

func leader(node string) (bool, error) {
	_, err := send(node, "ping")
	return node == Nodes[0], err
}
