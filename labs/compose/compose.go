// Package compose tests a system that a Docker Compose file describes. It starts the services as containers or in the
// simulator, sends operations through the user's client program, and provides the lab that judges them. The lab command
// uses this package. Go tests use package composetest.
package compose

import (
	"io"
	"sync"
	"time"

	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// Options override or complete the settings of a compose file. The zero value uses the file as it is.
type Options struct {
	Set      map[string]string // the values of --set; they override x-lab.set and x-lab.knobs, and are interpolated
	Workload string            // a built-in name or the path of a Starlark file; it overrides x-lab.workload
	Timeout  time.Duration     // of one operation; it overrides x-lab.timeout
	Profiles []string          // enabled in addition to x-lab.profiles
	Clients  int               // the number of concurrent clients; it overrides x-lab.concurrency

	// Simulated runs the services in the deterministic simulator, in place of containers.
	Simulated bool
	// Automatic sets Simulated if no service has an image or a build section that Docker could run.
	Automatic bool
	// SavedDate is the simulated date of the saved run or the regression that is being repeated, or nil for a new run. It
	// points to the zero time if the run was made by a version that recorded no date.
	SavedDate *time.Time
	// SavedMachine is the profile of that run's simulated machines, or "" if it has none. It counts only with SavedDate.
	SavedMachine string

	// AllowHostAccess permits privileged containers, host networking and mounts of the Docker socket.
	AllowHostAccess bool

	// Command runs on this machine in place of the client and the workload. Its exit status is the verdict.
	Command []string
	Output  io.Writer // shows the output of Command; may be nil
	// Interactive means that a person uses the services: the file's ports are published, and the workload is optional.
	Interactive bool
	// Manual means that there is no client, workload or command: the caller drives the system.
	Manual bool
	// PlanOnly means that the caller only draws a plan. Load then builds no image and starts no container.
	PlanOnly bool

	Progress func(step string) // is called with each step of start-up, from any goroutine; may be nil
	Note     func(text string) // is called with one-line notices for the user; may be nil
	// Slow is called from another goroutine with a line that says what a slow start-up waits for. It may be nil.
	Slow func(text string)
}

// A System is a compose project that is ready to run.
type System struct {
	file     *file.File
	workload workload.Workload   // the zero value if about.FaultsOnly
	program  *client.Program     // nil unless there is a client that runs on this machine
	moved    *movedClient        // nil unless that client runs in a container instead
	adopted  map[nodes.ID]string // see Adopt; nil if the file's services are started
	about    description
	upgrades []string // the images that the words of --nemesis name
	options  Options  // Progress and Note are not nil, and Clients is positive

	built       builtImages
	simulation  *simulation // nil unless about.Simulated
	noted       []string    // see noteOnce
	noting      sync.Mutex  // guards noted, because simulated runs start in parallel
	fingerprint string

	step currentStep // the last one that options.Progress has received
	slow slowStarts
}

// A description has all that is needed to judge a saved run, without the compose file and the client.
type description struct {
	Name     string          `json:"name"`          // of the lab, and of its folder in the store
	Files    []string        `json:"files"`         // absolute paths
	Dir      string          `json:"dir,omitempty"` // the working directory of the run
	Services []string        `json:"services"`
	Settings file.Settings   `json:"settings"`
	Config   workload.Config `json:"config"`
	Model    string          `json:"model,omitempty"` // the text of the Starlark file, if that is the workload
	Knobs    []file.Knob     `json:"knobs,omitempty"` // those that Options.Set does not name
	// Profile has the knobs of the workload that are named like a variable. A value is nil if the knob keeps its default.
	Profile map[string]*int64 `json:"profile,omitempty"`

	Command    []string `json:"command,omitempty"`     // see Options
	FaultsOnly bool     `json:"faults_only,omitempty"` // there is no client and no workload

	Harness  *harnessSetup `json:"harness,omitempty"`   // nil unless the services bring their own load and checks
	LinksSDK bool          `json:"links_sdk,omitempty"` // a Go program has assertions, although the file does not say so

	Simulated bool `json:"simulated,omitempty"` // see Options
	// Date is the time at which the clocks of a simulation start. It is zero in the runs of earlier versions.
	Date time.Time `json:"date,omitzero"`
	// Machine is the profile of the simulated machines. It is "" in the runs of earlier versions.
	Machine string `json:"machine,omitempty"`
	// Programs has the SHA-256 of each binary of a simulation, by the name of its service or of its field in x-lab.
	Programs map[string]string `json:"programs,omitempty"`
	// Images has the digest of each image of a simulation, by the name of its service.
	Images map[string]string `json:"images,omitempty"`

	Flags flags `json:"flags,omitzero"`
}

// flags holds the fields of [Options] that a replay needs and that labs.Options lacks.
type flags struct {
	Workload string        `json:"workload,omitempty"`
	Timeout  time.Duration `json:"timeout_ns,omitempty"`
	Profiles []string      `json:"profiles,omitempty"`
	// HostAccess is used only to add the flag to command lines that lab prints. A saved run never grants access to the
	// host.
	HostAccess bool `json:"allow_host_access,omitempty"`
}
