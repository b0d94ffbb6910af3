// The client sends each operation as one line with a key and a value. The value 0 makes it a read.
package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
)

var connect = PerNode(func(node string) (net.Conn, error) { return net.Dial("tcp", node+":7000") })

func main() {
	Serve(Functions{
		"read": func(ctx context.Context, node string, key int) (string, error) { return send(ctx, node, key, 0) },
		"write": func(ctx context.Context, node string, key, value int) error {
			_, err := send(ctx, node, key, value)
			return err
		},
	})
}

func send(ctx context.Context, node string, key, value int) (string, error) {
	conn, err := connect(node)
	if err != nil {
		return "", Fail(err)
	}
	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)
	fmt.Fprintf(conn, "%d %d;\n", key, value)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(reply), err
}
