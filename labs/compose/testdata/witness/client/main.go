// The client of the witness. Its function add passes a request to a server, and returns the reply.
package main

import "witness/peer"

func main() { Serve(Functions{"add": peer.Send, "read": read}) }

func read(node string) ([]int, error) {
	_, err := peer.Send(node, "{}")
	return []int{}, err
}
