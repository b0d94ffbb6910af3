package requesttest

import "faultlab/nodes"

// Each makes a node the receiver, and sends requests in turn. Every reply must have the type R. It returns the last.
func Each[R any](c *Cluster, to nodes.ID, requests ...any) (last R) {
	c.t.Helper()
	c.Node = to
	for _, request := range requests {
		last = Want[R](c, request)
	}
	return last
}
