// The client adds values through the API, and reads them from the provider.
package main

import (
	"encoding/json"
	"fmt"
	"net/http"
)

func main() { Serve(Functions{"add": add, "read": read}) }

func add(node string, value int) error {
	reply, err := http.Post(fmt.Sprint("http://", node, "/add/", value), "", nil)
	if err != nil {
		return err
	}
	return reply.Body.Close()
}

func read(string) (values []int, err error) {
	reply, err := http.Get("http://provider/list")
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	err = json.NewDecoder(reply.Body).Decode(&values)
	return values, err
}
