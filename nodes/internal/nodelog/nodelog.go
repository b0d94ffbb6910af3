// Package nodelog names the log in which package replicated stores a node's record of the cluster.
package nodelog

// Name is the name of the log.
const Name = "replicated.node"
