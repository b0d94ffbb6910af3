package store

import (
	"cmp"
	"context"

	"textbook/internal/rpc"
)

// Host is the usual name of the service that runs the store.
const Host = "store"

// A Client calls the store, and never retries. The zero value is ready for concurrent use.
type Client struct {
	Host string // empty for the usual name
	rpc  rpc.Client
}

func (c *Client) host() string { return cmp.Or(c.Host, Host) }

// Get returns the item of a key.
func (c *Client) Get(key string) (item Item, err error) {
	err = c.rpc.Call(c.host(), "get", key, &item)
	return item, err
}

// Put sets the value of a key.
func (c *Client) Put(key string, value int) error { return c.write(change{Key: key, Value: value}) }

// PutIfVersion is like Put, but is rejected unless the key still has the given version.
func (c *Client) PutIfVersion(key string, value, version int) error {
	return c.write(change{Key: key, Value: value, IfVersion: &version})
}

// Raise is like Put, but keeps the stored value if that is greater.
func (c *Client) Raise(key string, value int) error {
	return c.write(change{Key: key, Value: value, IfGreater: true})
}

func (c *Client) write(in change) error { return c.rpc.Call(c.host(), "write", in, nil) }

// Insert adds a row, unless a row has the same idempotency key. An empty key matches no row.
func (c *Client) Insert(ctx context.Context, key string, value int) error {
	return c.rpc.CallContext(ctx, c.host(), "write", change{Key: key, Value: value, Row: true}, nil)
}

// Rows returns the values of all rows.
func (c *Client) Rows() (rows []int, err error) {
	err = c.rpc.Call(c.host(), "rows", nil, &rows)
	return rows, err
}
