// Package policy names the rules in which the kinds of subject differ, and says which kind follows which rules.
package policy

// RequestKnobPrefix starts the names of the knobs that vary the requests of a compose file's workload.
const RequestKnobPrefix = "requests-"

// Rules are the policies of one kind of subject.
type Rules struct {
	DeclaredQuorums bool // only declared groups are quorums, and they limit only faults that destroy synced data
	NamesFirst      bool // the user names services and roles, and such a name takes precedence over a form
	OwnFaults       bool // the user lists and defines the faults, so each of them is wanted and must be valid
	Regions         bool // nodes and clients have regions and zones, and the lab resolves roles
	FormsJudged     bool // guarantees depend on the form of a fault
	Sequential      bool // timed faults come one after another
	Dense           bool // faults are short and close together
	SideBySide      bool // faults that only degrade run beside the others
	Events          bool // triggers are events such as log lines, and not the steps of a protocol
	RareSteps       bool // a trigger can wait for a rare step
	Files           bool // the nodes' files can be observed and told apart
	SystemCalls     bool // the nodes make Linux system calls
	Servers         bool // the nodes are servers: they fail over slowly, catch up, and may stand alone
	ServerLogs      bool // logs are long, come from clients too, and are a main result of a run
	Images          bool // an upgrade switches the image, and not the program
	Variables       bool // --set gives values to the variables of a file, and not to knobs
}

// Traits has the fields of labs.Traits.
type Traits = struct{ Deterministic, Kernel, Services, Foreign, Stdio bool }

// Of returns the policies of a subject.
func Of(t Traits) Rules {
	if !t.Services {
		return Rules{Regions: true, FormsJudged: true, Dense: true, RareSteps: true, SystemCalls: t.Kernel}
	}
	return Rules{
		DeclaredQuorums: true, NamesFirst: true, OwnFaults: true, Sequential: true, Events: true,
		SystemCalls: true, Servers: true, ServerLogs: true, Images: true, Variables: true,
		Dense: t.Kernel, SideBySide: t.Kernel, RareSteps: t.Kernel, Files: t.Kernel,
	}
}
