// The client sends lab's operations to the store. Serve and Fail are in lab.go, which lab supplies.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
)

func main() {
	functions := Functions{"read": read, "write": write, "cas": cas, "leader": leader, "state": state}
	Serve(withAdmin(functions), Consent{ValueBytes: 64 << 10, Boundaries: true}) // an entry may be any bytes
}

type command struct {
	Op              string
	Key, Old, Value int
	Padding         string `json:",omitempty"`
}

// update returns a write or a cas. The leading zeros of the value become padding, which enlarges the entry in the log.
func update(op string, key int, old, value string) command {
	c := command{Op: op, Key: key, Padding: strings.TrimSuffix(value, strings.TrimLeft(value, "0"))}
	c.Old, _ = strconv.Atoi(old)
	c.Value, _ = strconv.Atoi(value)
	return c
}

func read(ctx context.Context, node string, key int) (int, error) {
	return send[int](ctx, "POST", node, "/command", command{Op: "read", Key: key})
}

func write(ctx context.Context, node string, key int, value string) error {
	_, err := send[any](ctx, "POST", node, "/command", update("write", key, "0", value))
	return err
}

func cas(ctx context.Context, node string, key int, old, new string) (bool, error) {
	return send[bool](ctx, "POST", node, "/command", update("cas", key, old, new))
}

func leader(ctx context.Context, node string) (bool, error) {
	return send[bool](ctx, "GET", node, "/leader", nil)
}

// state returns the index of the last command that the node applied, and its contents. lab hashes the contents.
func state(ctx context.Context, node string) ([]any, error) {
	contents, err := send[map[string]json.RawMessage](ctx, "GET", node, "/state", nil)
	return []any{contents["Index"], contents}, err
}

// send returns the decoded reply. An error is an unknown outcome, unless Fail marks it as a definite failure.
// net/http never repeats a POST that it has sent.
func send[T any](ctx context.Context, method, node, path string, body any) (result T, err error) {
	data, _ := json.Marshal(body)
	request, err := http.NewRequestWithContext(ctx, method, "http://"+node+":8000"+path, bytes.NewReader(data))
	if err != nil {
		return result, Fail(err)
	}
	response, err := http.DefaultClient.Do(request)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return result, Fail(err) // nothing was sent
	} else if err != nil {
		return result, err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	if err != nil {
		return result, err
	}
	if response.StatusCode == http.StatusOK {
		err = json.Unmarshal(reply, &result)
		return result, err
	}
	err = fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(reply))
	if response.StatusCode == http.StatusServiceUnavailable {
		err = Fail(err) // the request had no effect
	}
	return result, err
}
