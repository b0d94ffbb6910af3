// The client sends the operations of generic workloads to a design over HTTP. lab supplies Serve and Fail in lab.go.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

type object = map[string]any

// A session and a number identify a write, so that the nodes apply it at most once.
var (
	session = rand.Text()
	number  atomic.Uint64
)

func main() {
	Serve(map[string]Functions{
		"multi-master": {"txn": txn},
		"queue":        {"setup": holdRecords, "append": send, "read": records},
		"settlement":   {"add": pay, "read": balance},
	}[os.Args[1]])
}

// post sends a request, and decodes a successful reply. An error is an unknown outcome, unless Fail marks it.
func post(ctx context.Context, node, path string, body object, reply any) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // a power loss leaves a connection half-open
	defer cancel()
	text, _ := json.Marshal(body)
	request, err := http.NewRequestWithContext(ctx, "POST", "http://"+node+":7000"+path, bytes.NewReader(text))
	if err != nil {
		return Fail(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return FailIfUnsent(err) // net/http never repeats a POST that it has sent
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusOK:
		return json.Unmarshal(text, reply)
	case response.StatusCode == http.StatusGatewayTimeout:
		return fmt.Errorf("%s", text)
	}
	return Fail(fmt.Errorf("%s", text))
}
