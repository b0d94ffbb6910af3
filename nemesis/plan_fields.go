package nemesis

import "strings"

// A Member documents one field of a [Fault] or a [Step] that a plan file can set.
type Member struct{ Name, About string }

// FaultMembers returns the fields of a fault, in the order in which plans are written.
func FaultMembers() []Member { return membersOf(faultFields, faultAbout) }

// StepMembers returns the fields of the step that a fault waits for.
func StepMembers() []Member { return membersOf(stepFields, stepAbout) }

var faultAbout = map[string]string{
	"kind":       "the name of the fault, such as kill",
	"form":       "the variant of the fault, such as minority; reports show it, and some kinds require it",
	"at":         "when the fault is injected, counted from the start of the fault phase",
	"for":        "how long the fault lasts",
	"nodes":      "the target nodes",
	"role":       "instead of nodes: target the nodes that have this role at injection time, such as leader of A1",
	"wait":       "how long the fault waits for a node to have the role",
	"aim":        "a label for the target in reports; it has no other effect",
	"group":      "for ops and membership: the consensus group or range that the operation applies to",
	"links":      "the target links, one entry per direction, such as [a1>b1, b1>a1]",
	"quality":    "how the links are degraded: " + strings.Join(namesOf(qualityFields), ", "),
	"types":      "for loss and slow: hit only these types of message, such as [vote, relay.adopt]",
	"every":      "the period of a flapping partition or a strobing clock",
	"offset":     "how far a clock jumps",
	"drift_ppm":  "how fast a clock drifts, in parts per million",
	"damage":     "how the disks are damaged: " + strings.Join(namesOf(damageFields), ", "),
	"bin":        "for upgrade: the program that the nodes run after their restart",
	"image":      "for upgrade in a compose system: the image that the services run after their restart",
	"set":        "for kill: the knobs that the nodes restart with, such as [raft-election-timeout=1s]",
	"starvation": "for starve, the intensity: " + strings.Join(namesOf(starvationFields), ", "),
	"graceful":   "for kill in a compose system: send the services their stop signal first",
	"until_exit": "true extends a graceful stop until the process exits or its grace period ends, " +
		"and a rolling restart until each target is ready, for at most 10 s after its boot; later faults wait",
	"until_served": "in a compose system with quorums: extends an outage until the other nodes serve requests, " +
		"but to at most this length; later faults wait",
	"seeks_traffic": "true moves a network fault if its links carry no traffic, " +
		"and turns http into a silent connection for other protocols",
	"spare":     "true keeps assume from moving the fault to a spared service",
	"drop_all":  "for power-loss: no unsynced data survives",
	"request":   "for manual:request: the request in the words of the playground, such as read A1/l1",
	"message":   "for manual:drop and manual:hold: the position of the message among those in flight on the link, from 1",
	"step":      "the protocol step that triggers the fault: a step name, or a mapping of step fields",
	"when":      "the cues that start the fault, such as [3 acks, fsync or 1s]",
	"until":     "the cues that end the fault",
	"assume":    "picks the target at run time: with leader=n1, n1 stands for the current leader; also actor=n1, sender=n1 or same",
	"operator":  "for ops and membership: the operator abandons, repeats or hurries the operation",
	"permanent": "for kill and wipe in a design: true means that the nodes are lost for the rest of the run",
	"thin":      "true reduces the load during a long fault",
	"status":    "for http: " + takesStatus + "; the default is 503",
	"per_mille": "for http: how many of 1000 requests are hit; the default is all",
	"outlast":   "for half-open: hit one connection of each caller, which stays silent after the fault",
	"anytime":   "true allows a start outside the fault phase",
}

var stepAbout = map[string]string{
	"name": "a message type, event or probe of the lab; fsync; in a design, append, sync or synced; " +
		"or a wildcard (any, rare, rare-message)",
	"nth": "which occurrence of the step triggers the fault; the default is the first",
	"on": "the target, if the fault names none: sender, receiver, link (between the two), " +
		"or others (the receiver's links to all nodes except the sender)",
	"after":  "the delay between the step and the injection",
	"disk":   "after the step, also wait for this operation on the target's disk: append, sync or synced",
	"within": "the longest time to wait for the step; the default is the rest of the fault phase",
	"pick":   "for an admin operation without a group: an index into the operation's possible targets on the node",
}

func namesOf[T any](fields []field[T]) (names []string) {
	for _, f := range fields {
		names = append(names, f.name)
	}
	return names
}

func membersOf[T any](fields []field[T], about map[string]string) (members []Member) {
	for _, name := range namesOf(fields) {
		members = append(members, Member{name, about[name]})
	}
	return members
}
