// Package file reads a compose file and its x-lab settings. It rejects whatever lab cannot support, by name and line.
package file

import (
	"encoding/json"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
)

// A File is a compose project with lab's settings.
type File struct {
	Paths   []string // absolute; the first file, then its overrides
	Sources []string // Paths, and the files that they include or extend
	// Project has absolute paths and resolved variables. It has only the enabled services, one for each container: a
	// service with n replicas has become NAME-1 to NAME-n, each with the network alias NAME.
	// Links have become aliases, env_file has become environment, and the limits and the restart policy under deploy
	// have moved to the keys of the service.
	Project  *types.Project
	Settings Settings
	// KnobNames has the names in x-lab.knobs, including those that Options.Set names.
	KnobNames []string
	// Knobs has the entries of x-lab.knobs that Options.Set does not name, sorted by name.
	Knobs []Knob
	// SparesNone is true if x-lab.spare, which lists the services that are exempt from faults, is an empty list.
	SparesNone bool
	// Warnings are for the user, one line each: an unset variable, an override file that was found automatically.
	Warnings []string
	// Ignored names the settings that lab does not apply, and that cannot hide a violation. A runtime adds its own.
	Ignored []string

	// Simulated is true if the services run in the simulator; see Options.
	Simulated bool
	// Programs holds the value of the "x-lab-go" key for each service that has the key.
	Programs map[string]Program

	waived    []string // x-lab.ignore
	documents documents
	replicas  map[string][]string // the names of the replicas of each service that has several

	options Options           // for With
	texts   map[string]string // for With: the compose files and env files, by path
}

// Errorf returns an error that starts with the file, the line and the name of a field, such as "x-lab.client",
// "x-lab.faults.failover.0.fault" or "services.db.image". If the field is absent, the line is that of its nearest
// parent.
func (f *File) Errorf(field, format string, args ...any) error {
	return f.documents.errorf(field, "", format, args...)
}

// Options say how to read a compose file.
type Options struct {
	// Set has the values of --set. They override x-lab.set, and are variables for interpolation.
	Set map[string]string
	// Profiles are enabled in addition to those of x-lab.profiles. If both are empty, COMPOSE_PROFILES applies.
	Profiles []string
	// AllowHostAccess permits privileged containers, host namespaces, devices and mounts of the Docker socket.
	AllowHostAccess bool
	// Simulated reads the file for the simulator. Automatic does so only if Docker could run none of the services.
	Simulated, Automatic bool
}

// Settings are the fields of x-lab. Every list of services has service names only, with roles expanded.
type Settings struct {
	Workload string                     `json:"workload,omitempty"` // a built-in name, or an absolute .star path
	Options  map[string]json.RawMessage `json:"options,omitempty"`  // of the workload, such as the number of keys
	Client   Client                     `json:"client"`
	Set      map[string]string          `json:"set,omitempty"` // x-lab.set, with Options.Set applied

	Consistency string        `json:"consistency,omitempty"` // the default of --consistency
	Concurrency int           `json:"concurrency,omitempty"` // the default of --clients
	Rate        int           `json:"rate,omitempty"`        // the default of --rate
	Timeout     time.Duration `json:"timeout_ns,omitempty"`  // of one operation
	StartWithin time.Duration `json:"start_within_ns,omitempty"`
	// RecoverWithin is how long the system may take to serve clients again after the last fault.
	RecoverWithin time.Duration `json:"recover_within_ns,omitempty"`
	// FailoverWithin is how long a healthy majority of the quorums may serve no client. 0 makes that check advisory.
	FailoverWithin time.Duration `json:"failover_within_ns,omitempty"`
	// MaxOutage and MaxClockOffset limit the faults of long runs. 0 means the default; see labs.Lab.Scale.
	MaxOutage      time.Duration `json:"max_outage_ns,omitempty"`
	MaxClockOffset time.Duration `json:"max_clock_offset_ns,omitempty"`
	// EveryNode adds the guarantees that every node recovers and that all nodes agree. nil only compares the final reads.
	EveryNode *bool `json:"every_node,omitempty"`
	// Assertions says whether the programs have assertions of an Antithesis SDK. nil lets lab find that out.
	Assertions *bool `json:"assertions,omitempty"`

	Nodes   []string            `json:"nodes,omitempty"`   // receive operations; empty: all that are not spared
	Roles   map[string][]string `json:"roles,omitempty"`   // named lists of services, including those of replicas
	Spare   []string            `json:"spare,omitempty"`   // no fault targets them; includes one-shot services
	Exempt  map[string][]string `json:"exempt,omitempty"`  // by kind of fault, further services that it spares
	Quorums [][]string          `json:"quorums,omitempty"` // groups of services of which the system needs a majority

	Dependencies []string `json:"dependencies,omitempty"` // they get HTTP faults and silent connections under --nemesis all
	Drains       []string `json:"drains,omitempty"`       // they must answer their accepted requests before they stop

	Tolerated []string `json:"tolerated,omitempty"` // the faults that x-lab.tolerates adds to --nemesis all

	Nemesis []string          `json:"nemesis,omitempty"` // what --nemesis all picks from; empty: lab's choice
	Faults  map[string][]Step `json:"faults,omitempty"`  // the user's own faults, by name
	Events  map[string]Event  `json:"events,omitempty"`  // events that a fault can wait for, by name
	Upgrade map[string]string `json:"upgrade,omitempty"` // by service, the image or Go program to upgrade to

	// Exits and Repairs are not saved with a run, because interpolation may have put secrets into them.
	Exits   map[string][]string `json:"-"` // by service, the texts that mark an exit as expected
	Repairs []Repair            `json:"-"` // in the order of the file

	// Preemption sets gosim.Options.Preemption: the mean number of steps between preemptions, -1 for none, or 0 to let
	// the seed decide.
	Preemption int `json:"preemption,omitempty"`
	// DurableStart is gosim.Options.DurableStart.
	DurableStart bool `json:"durable_start,omitempty"`
	// Date is gosim.Options.Date. The zero value lets lab choose.
	Date time.Time `json:"date,omitzero"`
}

// A Client says how to start one client process.
type Client struct {
	// Command is the program and its arguments. A single word may be a .py file, or a Go file or package folder.
	Command []string `json:"command,omitempty"`
	Dir     string   `json:"dir,omitempty"`     // the working directory: the folder of the compose file
	Service string   `json:"service,omitempty"` // the spared service in which Command runs; "": on this machine
}

// A Step is one part of a user-defined fault: a built-in fault, a command in a container, or a call of the client.
type Step struct {
	After time.Duration `json:"after_ns,omitempty"` // from the start of the whole fault
	On    []string      `json:"on,omitempty"`       // services, and the words "leader", "follower" and "any"
	Once  bool          `json:"once,omitempty"`     // the whole fault runs at most once in a run

	Fault     string        `json:"fault,omitempty"` // as in --nemesis: "partition", "slow:delay=200ms"
	For       time.Duration `json:"for_ns,omitempty"`
	Permanent bool          `json:"permanent,omitempty"` // the built-in fault is never healed; implies Once

	Exec []string `json:"exec,omitempty"`
	Undo []string `json:"undo,omitempty"` // runs when the whole fault is healed
	User string   `json:"user,omitempty"` // for Exec and Undo; "": the service's user

	Call     string        `json:"call,omitempty"`       // a function of the client
	UndoCall string        `json:"undo_call,omitempty"`  // the function that "undo" names in a step with Call
	Timeout  time.Duration `json:"timeout_ns,omitempty"` // of Call and UndoCall
}

// An Event is something that a server does. Exactly one of Log, Fsync and Rename is set.
type Event struct {
	On     []string `json:"on,omitempty"`     // services; empty: all
	Log    string   `json:"log,omitempty"`    // a regular expression for a line of output
	Fsync  string   `json:"fsync,omitempty"`  // a glob for the path or base name of a file on a volume
	Rename string   `json:"rename,omitempty"` // a glob for the new path or base name
	Call   string   `json:"call,omitempty"`   // the name of a system call
	Path   string   `json:"path,omitempty"`   // a glob for the file of Call
}
