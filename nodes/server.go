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

// A Server is a program of others, as it is installed, that is each node of a system: a database. It runs in a container,
// beside an adapter that starts it and puts to it what clients ask. This file is the contract; package server is what an
// adapter runs in.
type Server struct {
	Program  string   // what is installed: "etcd"
	Package  string   // of Debian's that has it
	Needs    []string // what its image holds beside the program and its libraries: further programs, or paths with stars
	Prepare  string   // a command that is run once, when the image is made; "" for none
	Settings []Setting
	New      func(set map[string]string) Adapter // with a value for each setting

	// Unprivileged means that the server refuses to run as root. An image whose user is root gets another user.
	Unprivileged bool
}

// A Setting is something that can be chosen about a server.
type Setting struct {
	Name   string
	About  string   // one sentence
	Values []string // the first is the default
	Open   bool     // any other value will do too
}

// Fsync is a setting that all servers have: whether their disk does what an fsync asks for. Ignored is one of its values.
const (
	Fsync   = "fsync"
	Ignored = "ignored"
)

// All are the settings of a server, and those that all have.
func (s *Server) All() []Setting {
	return append(slices.Clip(s.Settings), Setting{
		Name: Fsync, About: "whether the disk does what an fsync asks for, or answers and forgets it, as one does whose cache has no battery",
		Values: []string{"kept", Ignored},
	})
}

// Set returns a value for each setting: those of the words, which are as sync=always, and else the defaults. The error is
// the end of a sentence.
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
			return nil, fmt.Errorf("there is no setting %q, but %s", name, strings.Join(names, ", "))
		case !given || value == "":
			return nil, fmt.Errorf("%s has no value: write %s=%s", name, name, strings.Join(all[i].Values, " or "))
		case !all[i].Open && !slices.Contains(all[i].Values, value):
			return nil, fmt.Errorf("%s is %s, not %q", name, strings.Join(all[i].Values, " or "), value)
		}
		set[name] = value
	}
	return set, nil
}

// Words are the settings that are not the defaults, sorted, as Set reads them.
func (s *Server) Words(set map[string]string) (words []string) {
	usual, _ := s.Set(nil)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if set[name] != usual[name] {
			words = append(words, name+"="+set[name])
		}
	}
	return words
}

// An Adapter makes a server a node. Its calls have effects.
type Adapter interface {
	// Start returns the program that is to run, with all that it needs written to its data folder. What it prints is the
	// node's log.
	Start(at Place) (*exec.Cmd, error)
	// Ready does what must be done once before clients come, and is called until it has no error. Nodes that are started
	// again serve when they can.
	Ready(ctx context.Context) error
	// Do does what a client asks. The reply is one of the system's, or a wire.Error; an error of its own means that nobody
	// knows whether it was done. Calls come side by side.
	Do(ctx context.Context, request any) (reply any, err error)
}

// A Preparer is an Adapter with work to do when its image is built, whether from this machine's files or from another image.
type Preparer interface {
	// Prepare runs in the image, as the server's user and without a network. Files that it writes below /tmp become part
	// of the image. It returns an error if the image lacks the server.
	Prepare(ctx context.Context) error
}

// A Place is where a node is.
type Place struct {
	ID      ID
	Members []ID
	Hosts   map[ID]string // where each is reached, on any port
	Data    string        // its folder, which outlives it
	Boot    Boot
}

// At is where a member is reached on a port.
func (p Place) At(id ID, port string) string { return net.JoinHostPort(p.Hosts[id], port) }
