// The client serves some of the programs in the folders app-*. Its argument selects the operations. Serve and the other
// undeclared names are in lab.go, which lab supplies.
package main

import (
	"context"
	"errors"
	"os"
	"slices"

	"textbook/internal/rpc"
)

// liveTokens is the number of rotations after which a token is revoked.
const liveTokens = 20

func main() {
	c := &client{}
	operations := map[string]Functions{
		"register": {"read": c.read, "write": c.write},
		"set":      {"read": c.list, "add": c.add},
		"uploads":  {"read": c.list, "add": c.add, "every published file has its blob": Always(c.noBlobIsMissing)},
		"tokens": {
			"setup":                         c.setup,
			"rotate":                        Operation(c.rotate),
			"only current tokens are valid": Eventually(c.onlyCurrentTokensAreValid),
		},
	}
	Serve(operations[os.Args[1]])
}

type client struct{ servers rpc.Client }

func (c *client) call(ctx context.Context, node, method string, in, out any) error {
	err := c.servers.CallContext(ctx, node, method, in, out)
	if _, ok := errors.AsType[rpc.Rejected](err); ok {
		return Fail(err)
	}
	return err
}

func (c *client) read(ctx context.Context, node string, key int) (value int, err error) {
	err = c.call(ctx, node, "read", key, &value)
	return value, err
}

func (c *client) write(ctx context.Context, node string, key, value int) error {
	return c.call(ctx, node, "write", map[string]int{"Key": key, "Value": value}, nil)
}

func (c *client) add(ctx context.Context, node string, value int) error {
	return c.call(ctx, node, "add", value, nil)
}

func (c *client) list(ctx context.Context, node string) (values []int, err error) {
	err = c.call(ctx, node, "list", nil, &values)
	return values, err
}

func (c *client) noBlobIsMissing(ctx context.Context, node string) error {
	var missing []int
	if err := c.call(ctx, node, "audit", nil, &missing); err != nil {
		return err
	}
	if len(missing) > 0 {
		return Violated("the published files %v have no blob", missing)
	}
	return nil
}

func (c *client) setup(ctx context.Context, node string) error {
	_, err := c.list(ctx, node)
	return err
}

func (c *client) rotate(ctx context.Context, node string, value int) error {
	return c.call(ctx, node, "rotate", map[string]int{"Issue": value, "Revoke": value - liveTokens}, nil)
}

// onlyCurrentTokensAreValid checks that each node rejects the revoked tokens, and accepts the other issued tokens.
func (c *client) onlyCurrentTokensAreValid(ctx context.Context, _ string, ops []Op) error {
	maybeRevoked := map[int]bool{}
	for _, op := range ops {
		maybeRevoked[int(op.Value)-liveTokens] = op.Outcome != "fail"
	}
	for _, node := range Nodes {
		valid, err := c.list(ctx, node)
		if err != nil {
			return err
		}
		for _, op := range ops {
			if op.Outcome != "ok" {
				continue
			}
			issued := int(op.Value)
			if revoked := issued - liveTokens; slices.Contains(valid, revoked) {
				return Violated("%s accepts the revoked token %d", node, revoked, op)
			}
			if !maybeRevoked[issued] && !slices.Contains(valid, issued) {
				return Violated("%s rejects the current token %d", node, issued, op)
			}
		}
	}
	return nil
}
