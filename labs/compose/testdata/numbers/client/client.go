package main

import (
	"fmt"
	"net"
)

func main() { Serve(Functions{"generate": generate}) }

func generate(node string) (n int64, err error) {
	conn, err := net.Dial("tcp", node+":7000")
	if err != nil {
		return 0, Fail(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, "next")
	_, err = fmt.Fscan(conn, &n)
	return n, err
}
