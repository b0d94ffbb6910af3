// The client sends lab's operations to the service. Serve and Fail are in lab.go, which lab supplies.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

func main() { Serve(Functions{"read": read, "write": write}) }

func read(ctx context.Context, node string, key int) (string, error) {
	return send(ctx, "GET", node, key, "")
}

func write(ctx context.Context, node string, key, value int) error {
	_, err := send(ctx, "PUT", node, key, fmt.Sprint(value))
	return err
}

// send returns the body of the reply. An error is an unknown outcome, unless Fail marks it as a definite failure.
func send(ctx context.Context, method, node string, key int, body string) (string, error) {
	url := fmt.Sprintf("http://%s:8000/kv/%d", node, key)
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", Fail(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", FailIfUnsent(err) // net/http never repeats a PUT that it has sent
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return string(reply), err
	case http.StatusServiceUnavailable:
		return "", Fail(errors.New(response.Status)) // no node has stored the value
	}
	return "", errors.New(response.Status)
}
