// Package peer sends requests to witnesses. It reuses connections, so that a request crosses each link only once.
package peer

import (
	"bufio"
	"fmt"
	"net"
	"sync"
	"time"
)

var idle sync.Map // a connection by node

// Send returns a node's reply. It dials again if the idle connection fails.
func Send(node, request string) (string, error) {
	if conn, ok := idle.LoadAndDelete(node); ok {
		if reply, err := exchange(conn.(net.Conn), node, request); err == nil {
			return reply, nil
		}
	}
	conn, err := net.DialTimeout("tcp4", node+":7000", 30*time.Second)
	if err != nil {
		return "", err
	}
	return exchange(conn, node, request)
}

func exchange(conn net.Conn, node, request string) (string, error) {
	fmt.Fprintln(conn, request)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		conn.Close()
	} else if _, spare := idle.LoadOrStore(node, conn); spare {
		conn.Close()
	}
	return reply, err
}
