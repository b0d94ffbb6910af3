package controlplane

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"controlplane: a circuit breaker kept a machine from being repaired",
	"controlplane: a copy that was moved was deleted",
	"controlplane: a machine had lost its disk",
	"controlplane: a machine that was parked was needed",
	"controlplane: a machine was silent about a call",
	"controlplane: a replica was stuck",
	"controlplane: leave to stop a replica came too late",
	"controlplane: nothing was repaired since half of a region was silent",
}
