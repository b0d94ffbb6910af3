// With STORES set, this is an API that issues unique numbers. Otherwise it is a store, which holds one value.
package main

import (
	"bufio"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	mu    sync.Mutex
	value = "0"
)

func store(request string) string {
	mu.Lock()
	defer mu.Unlock()
	if text, ok := strings.CutPrefix(request, "set "); ok {
		value = text
	}
	return value
}

// call returns the reply of a store, or "" if there is none in time.
func call(store, request string) (reply string) {
	const timeout = 200 * time.Millisecond
	conn, err := net.DialTimeout("tcp", store+":7000", timeout)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	fmt.Fprintln(conn, request)
	fmt.Fscan(conn, &reply)
	return reply
}

// count increments the value of a store. A "set" that has timed out may still arrive, and then turns the value back.
func count(store string) string {
	mu.Lock()
	defer mu.Unlock()
	n, err := strconv.Atoi(call(store, "get"))
	if err != nil {
		return ""
	}
	return call(store, fmt.Sprint("set ", n+1))
}

// api returns a number if one of its stores is available.
func api(string) string {
	for store := range strings.SplitSeq(os.Getenv("STORES"), "+") {
		if os.Getenv("COUNTS") != "" {
			return count(store)
		}
		if call(store, "get") != "" {
			return fmt.Sprint(rand.Int64N(1 << 50))
		}
	}
	return ""
}

func main() {
	answer := store
	if os.Getenv("STORES") != "" {
		answer = api
	}
	listener, err := net.Listen("tcp", ":7000")
	if err != nil {
		log.Fatal(err)
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			defer conn.Close()
			if request := bufio.NewScanner(conn); request.Scan() {
				fmt.Fprintln(conn, answer(request.Text()))
			}
		}()
	}
}
