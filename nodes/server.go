package nodes

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os/exec"
	"slices"
	"strings"
)

// A Server is an installed third-party program, such as a database, that runs as each node of a system. It runs in a
// container next to an adapter, which starts it and forwards client requests to it. This file is the contract; adapters run
// in package server.
type Server struct {
	Program  string   // the installed program: "etcd"
	Package  string   // the Debian package that contains it
	Needs    []string // what the image needs besides the program and its libraries: other programs, or path globs
	Prepare  string   // a command that runs once, when the image is built; "" for none
	Settings []Setting
	New      func(set map[string]string) Adapter // set has a value for each setting

	// Unprivileged means that the server refuses to run as root. An image whose user is root gets another user.
	Unprivileged bool
}

// A Setting is a configuration option of a server.
type Setting struct {
	Name   string
	About  string   // one sentence
	Values []string // the first is the default
	Open   bool     // values other than Values are allowed too
}

// Fsync is the name of a setting that every server has: whether the server's disk honours fsync. The constant Ignored
// is one value of that setting.
const (
	Fsync   = "fsync"
	Ignored = "ignored"
)

// All returns the server's own settings, followed by the settings that every server has.
func (s *Server) All() []Setting {
	return append(slices.Clip(s.Settings), Setting{
		Name: Fsync, About: "whether the disk honours fsync, or acknowledges it without persisting the data, " +
			"like a volatile write cache",
		Values: []string{"kept", Ignored},
	})
}

// Set parses words such as "sync=always" and returns a value for every setting, with defaults for those not given. The text
// of an error is worded as the end of a sentence.
func (s *Server) Set(words []string) (map[string]string, error) {
	set := map[string]string{}
	var names []string
	all := s.All()
	for _, one := range all {
		set[one.Name], names = one.Values[0], append(names, one.Name)
	}
	for _, word := range words {
		name, value, given := strings.Cut(word, "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		i := slices.Index(names, name)
		switch {
		case i < 0:
			return nil, fmt.Errorf("unknown setting %q; the settings are %s", name, strings.Join(names, ", "))
		case !given || value == "":
			return nil, fmt.Errorf("%s has no value: write %s=%s", name, name, strings.Join(all[i].Values, " or "))
		case !all[i].Open && !slices.Contains(all[i].Values, value):
			return nil, fmt.Errorf("%s must be %s, not %q", name, strings.Join(all[i].Values, " or "), value)
		}
		set[name] = value
	}
	return set, nil
}

// Words returns the settings that differ from the defaults, sorted, in the form that Set parses.
func (s *Server) Words(set map[string]string) (words []string) {
	usual, _ := s.Set(nil)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if set[name] != usual[name] {
			words = append(words, name+"="+set[name])
		}
	}
	return words
}

// An Adapter makes a server act as a node. Its methods have side effects.
type Adapter interface {
	// Start writes the files that the server needs to its data folder, and returns the command to run. The command's output
	// is the node's log.
	Start(at Place) (*exec.Cmd, error)
	// Ready does the one-time setup that must precede client requests. It is called until it returns nil. Restarted nodes
	// serve as soon as they can.
	Ready(ctx context.Context) error
	// Do executes a client's request. The reply is one of the system's bodies or a wire.Error. A non-nil err means that the
	// outcome is unknown. Do is called concurrently.
	Do(ctx context.Context, request any) (reply any, err error)
}

// A Preparer is an Adapter with work to do when its image is built, whether from this machine's files or from another image.
type Preparer interface {
	// Prepare runs in the image, as the server's user and without a network. Files that it writes below /tmp become part
	// of the image. It returns an error if the image lacks the server.
	Prepare(ctx context.Context) error
}

// A Place describes a node's location: its cluster, the hosts and its data folder.
type Place struct {
	ID      ID
	Members []ID
	Hosts   map[ID]string // the host of each member, for all ports
	Data    string        // the node's data folder, which survives restarts
	Boot    Boot
}

// At returns the host:port address of a member.
func (p Place) At(id ID, port string) string { return net.JoinHostPort(p.Hosts[id], port) }
