// The client of the server. It prints its setting "batch".
package main

import (
	"bufio"
	"fmt"
	"net"
	"strings"
)

func main() {
	Serve(Functions{
		"setup": func(string) error { fmt.Println("batch", Set["batch"]); return nil },
		"add":   func(node string, value int) error { _, err := send(node, fmt.Sprint(value)); return err },
		"read":  func(node string) ([]string, error) { return send(node, "") },
	})
}

func send(node, request string) ([]string, error) {
	conn, err := net.Dial("tcp", node+":7000")
	if err != nil {
		return nil, Fail(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, request)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	return strings.Fields(reply), err
}
