package labs

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
)

// Near returns a request for the nodes of the client's region, any of which can serve it. It tries the node in the client's zone
// first, and the next node after each timeout. The deadline is 1 s.
func Near(t nodes.Topology, c *Client, body any) Request {
	members := t.In(c.Region)
	first := max(0, slices.IndexFunc(members, func(id nodes.ID) bool {
		m, _ := t.Member(id)
		return m.Zone == c.Zone
	}))
	return Request{Body: body, To: slices.Concat(members[first:], members[:first]), Wait: 450 * time.Millisecond, Deadline: time.Second}
}

// Place returns the client's index among all clients, from 0.
func (c *Client) Place() int {
	n, _ := strconv.Atoi(strings.TrimPrefix(string(c.ID), "c"))
	return n - 1
}
