// The client forwards each operation to the method of the same name. Its argument is the name of the workload. Serve
// and Fail are in lab.go, which lab supplies.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"

	"textbook/internal/rpc"
)

func main() {
	c := &client{}
	workloads := map[string]Functions{
		"lin-kv": {
			"read":   c.unary("read", "Key"),
			"write":  c.binary("write", "Key", "Value"),
			"leader": c.nullary("leader"),
		},
		"register":        {"read": c.unary("read", "Key"), "write": c.binary("write", "Key", "Value")},
		"log":             {"read": c.nullary("read"), "append": c.unary("append", "Value")},
		"set":             {"read": c.nullary("read"), "add": c.unary("add", "Value")},
		"sequence":        {"generate": c.nullary("generate")},
		"unique-ids":      {"generate": c.nullary("generate"), "leader": c.nullary("leader")},
		"txn-list-append": {"txn": c.unary("txn", "Steps")},
		"lock": {
			"acquire": c.binary("acquire", "Owner", "TTL"),
			"release": c.unary("release", "Owner"),
			"use":     c.unary("use", "Token"),
		},
		"ttl": {
			"grant": c.binary("grant", "ID", "TTL"),
			"renew": c.binary("renew", "ID", "TTL"),
			"alive": c.unary("alive", "ID"),
		},
	}
	Serve(workloads[os.Args[1]])
}

type client struct{ servers rpc.Client }

// nullary, unary and binary return a function that sends its arguments as the named fields of a request.
func (c *client) nullary(method string) any {
	return func(ctx context.Context, node string) (any, error) { return c.call(ctx, node, method, nil) }
}

func (c *client) unary(method, field string) any {
	return func(ctx context.Context, node string, a any) (any, error) {
		return c.call(ctx, node, method, map[string]any{field: a})
	}
}

func (c *client) binary(method, first, second string) any {
	return func(ctx context.Context, node string, a, b any) (any, error) {
		return c.call(ctx, node, method, map[string]any{first: a, second: b})
	}
}

func (c *client) call(ctx context.Context, node, method string, in map[string]any) (any, error) {
	var out json.RawMessage
	err := c.servers.CallContext(ctx, node, method, in, &out)
	if _, ok := errors.AsType[rpc.Rejected](err); ok {
		return nil, Fail(err)
	}
	return out, err
}
