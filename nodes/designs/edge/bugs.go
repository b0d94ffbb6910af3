package edge

import "faultlab/nodes"

// Names of the known bugs.
const (
	memoryReused     = "memory-reused"
	stepsPerImport   = "steps-per-import"
	coldReadAsksCore = "cold-read-asks-core"
	deployUntested   = "deploy-untested"
	unreadyIsEmpty   = "unready-is-empty"
	ownerUnfenced    = "owner-unfenced"
	replyUnconfirmed = "reply-unconfirmed"
	pageIsAll        = "page-is-all"
)

var bugs = []nodes.Bug{
	{
		Name:    memoryReused,
		About:   "the memory of an instance is reused without being zeroed (Wasmtime CVE-2022-39393)",
		Refutes: []string{"E1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: stepsPerImport,
		About: "the step count restarts at each host call, so a tenant's program can exceed its limit (Cloudflare, " +
			"2 July 2019: the protection had been removed)",
		Refutes: []string{"E2"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: coldReadAsksCore,
		About: "an edge server needs the control nodes to read a key that it has not read recently (Workers KV, " +
			"12 June 2025)",
		Refutes: []string{"A3"}, Nemesis: "kill:role", Seeds: 2,
	}, {
		Name:    deployUntested,
		About:   "a valid release that fails its test replaces the working release (Fastly, 8 June 2021)",
		Refutes: []string{"E7"}, Nemesis: "none", Seeds: 2,
	}, {
		Name: unreadyIsEmpty,
		About: "an edge server that lost its disk reports keys as missing before it has restored its replica " +
			"(Workers KV, 30 October 2023)",
		Refutes: []string{"E5"}, Nemesis: "wipe", Seeds: 5,
	}, {
		Name:    ownerUnfenced,
		About:   "a deposed leader answers reads from its own state (Orleans #9855)",
		Refutes: []string{"E3", "E4"}, Nemesis: "partition:leader", Seeds: 5,
	}, {
		Name:    replyUnconfirmed,
		About:   "an object answers before its writes are committed (as allowUnconfirmed of Durable Objects permits)",
		Refutes: []string{"E3", "E4"}, Nemesis: "power-loss:all", Seeds: 5,
	}, {
		Name:    pageIsAll,
		About:   "an edge server that is catching up treats the first page of changes as complete",
		Refutes: []string{"E6"}, Nemesis: "kill", Seeds: 3,
	},
}

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"edge: a call was asked for again",
	"edge: a guest was run again with an answer that it had asked for",
	"edge: a release was put in force without a PoP that is out of reach",
	"edge: a request went on to another PoP, since all slots were taken",
	"edge: an object came from another region",
	"edge: an object had changed while a guest worked on it",
	"edge: core was asked elsewhere after silence",
}
