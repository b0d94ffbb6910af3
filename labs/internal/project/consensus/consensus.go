// Package consensus is the service that gives each group of a course project a shared log, so that students need not
// implement Raft.
package consensus

import "faultlab/nodes"

// Name is the address of the service.
const Name = "consensus"

// Bodies returns one value of each message type of the service.
func Bodies() []any { return nil }

// New returns the service for these groups.
func New(groups map[string][]nodes.ID) nodes.Node { return service{} }

type service struct{}

func (service) Start(nodes.Env)                  {}
func (service) Wake(nodes.Env, string)           {}
func (service) Receive(nodes.Env, nodes.Message) {}
