package judging

import (
	"slices"

	"faultlab/checker/history"
)

// A Class is a set of fault kinds that have an effect in common. Classes combine with | and &^.
type Class uint

// The effects of faults. A kind may have several.
const (
	Crashes      Class = 1 << iota // stops a node, which later starts again
	Pauses                         // freezes a node
	LosesData                      // erases or damages a node's disk
	Cuts                           // cuts links
	Drops                          // loses some messages between nodes
	Delays                         // delays all messages on some links
	Reorders                       // delays single messages by a few round trips
	Repeats                        // delivers a message or a request more than once
	SkewsClocks                    // changes a node's clock
	HitsClients                    // crashes a client or loses its replies
	Administers                    // requests an admin operation
	Reconfigures                   // changes the members of a consensus group

	// Any is the class of all faults.
	Any Class = 1<<iota - 1
)

// Classes that several labs use.
const (
	// Harmful is the class of faults that may keep a request or its reply from arriving in time. A system must tolerate
	// all other faults without an interruption of service.
	Harmful = Any &^ (Reorders | Repeats | SkewsClocks | Administers)
	// Degrades are the faults that make a link slow or lossy without cutting it.
	Degrades = Drops | Delays
	// Unseats are the faults after which a node must catch up before it votes again.
	Unseats = LosesData | Reconfigures
)

// classes holds the effects of every kind in nemesis.Kinds, of nemesis.Manual and of wrong hints.
var classes = map[string]Class{
	"partition":        Cuts,
	"kill":             Crashes,
	"power-loss":       Crashes,
	"restart-all":      Crashes,
	"upgrade":          Crashes,
	"wipe":             Crashes | LosesData,
	"disk":             Crashes | LosesData,
	"pause":            Pauses,
	"stall":            Pauses | Delays,
	"starve":           Crashes | Pauses,
	"loss":             Drops,
	"reset":            Drops | HitsClients,
	"half-open":        Drops | HitsClients,
	"http":             Drops,
	"rolling-restart":  Crashes,
	"corrupt":          Drops,
	"slow":             Delays,
	"wrong-hint":       Delays,
	"clog":             Delays,
	"reorder":          Reorders,
	"duplicate":        Repeats,
	"duplicate-submit": Repeats,
	"clock":            SkewsClocks,
	"lost-reply":       HitsClients,
	"client":           HitsClients,
	"client-crash":     HitsClients,
	"manual":           HitsClients | Drops | Delays,
	"ops":              Administers,
	"membership":       Reconfigures,
}

// Has reports whether a kind of fault is in the class. A kind that a user added has unknown effects, and is in every class.
func (c Class) Has(kind string) bool {
	effects, known := classes[kind]
	return !known || effects&c != 0
}

// Windows returns the windows whose faults are in the class.
func (c Class) Windows(windows []history.Window) []history.Window {
	return slices.DeleteFunc(slices.Clone(windows), func(w history.Window) bool { return !c.Has(w.Kind) })
}
