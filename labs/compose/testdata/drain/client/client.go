// The client adds values to the server's set, and reads the set.
package main

import (
	"fmt"
	"io"
	"net/http"
)

func main() { Serve(Functions{"add": add, "read": read}) }

func add(node string, value int) error {
	reply, err := http.Post(fmt.Sprint("http://", node, "/add/", value), "", nil)
	if err != nil {
		return FailIfUnsent(err)
	}
	return reply.Body.Close()
}

func read(node string) ([]int, error) {
	reply, err := http.Get("http://" + node + "/list")
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	for values := []int{}; ; {
		var value int
		_, err := fmt.Fscan(reply.Body, &value)
		if err == io.EOF {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
}
