// The client has the functions of the workloads lin-kv and queue. Serve is in lab.go, which lab supplies.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

func main() {
	Serve(Functions{"read": read, "write": write, "cas": cas, "enqueue": enqueue, "dequeue": dequeue},
		Consent{ValueBytes: 65536, Boundaries: true})
}

func read(ctx context.Context, node, key string) (string, error) {
	return send(ctx, node, "read", key, "", "")
}

func write(ctx context.Context, node, key, value string) error {
	_, err := send(ctx, node, "write", key, "", value)
	return err
}

func cas(ctx context.Context, node, key, old, new string) (bool, error) {
	found, err := send(ctx, node, "cas", key, old, new)
	return found == old, err
}

func enqueue(ctx context.Context, node, value string) error {
	return write(ctx, node, strings.TrimLeft(value, "0"), value)
}

func dequeue(ctx context.Context, node string) (string, error) {
	return send(ctx, node, "pop", "", "", "")
}

// send returns the body of the reply. net/http never repeats a POST that it has sent.
func send(ctx context.Context, node, op, key, old, value string) (string, error) {
	body, _ := json.Marshal(map[string]string{"Op": op, "Key": key, "Old": old, "Value": value})
	request, _ := http.NewRequestWithContext(ctx, "POST", "http://"+node+":8000", bytes.NewReader(body))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", FailIfUnsent(err)
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, reply)
	}
	return string(reply), err
}
