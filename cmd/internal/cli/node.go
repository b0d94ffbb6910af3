package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/nodeprocess"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes/cluster/host"
)

// Exit statuses of lab node. A failure to start gives Cannot or Usage, as in other commands.
const (
	nodeCrashed = 2 // the node panicked or flooded
	diskFailed  = 3 // a disk operation failed, so the node cannot guarantee durability
)

func (a *app) nodeCommand() *cobra.Command {
	o := nodeprocess.Options{Notices: a.out, Frugal: true}
	c := &cobra.Command{
		Use:   "node SYSTEM",
		Short: "Run one node of a built-in system in this process",
		Long: `node runs one node of a system. SYSTEM is the name of a lab or of its system. The node waits
for an init message with its id and the addresses of its peers. It then serves its peers and any
client that sends lines of the message protocol, such as

  {"src":"c1","dest":"a1","body":{"type":"txn","msg_id":1}}

The same port serves HTTP. POST /TYPE takes the fields of a request of lab protocol as a JSON
object. GET /health reports that the node runs, even without a quorum. The statuses are:

  200            success; a payment's state says whether money moved
  504            unknown outcome; the node waits 5 s, or as in ?timeout=20s
  409            the design refused the request
  503            the node has not started, is overloaded, or lags behind
  507            the node's data exceeds the knob quota-bytes
  400, 404, 405  an invalid request, or an unknown field, type or method
  403            the request is from a web page, or for a foreign domain name
  408, 413, 431  the request is too slow or too large

Any error but 504 means that this attempt had no effect. A transaction without a session is
never taken for a retry, so repeating it applies it again.

Without --stdio, the node logs elections, snapshots and changes of members on standard output.

On SIGTERM the node finishes the work in progress and exits. If it is killed, it recovers all
acknowledged data when it restarts. If it starts with an empty folder in a cluster that has run,
it rejoins as a learner and copies the data from its peers.

A new cluster starts once all of its nodes have answered each other. To start it without some
nodes, give the others --new-cluster. A node refuses that flag once its folder holds data. Never
give it to a node that has lost its disk.

Exit status: 0 normal shutdown; 2 the node panicked or sent a flood of messages; 3 its disk failed;
253 it cannot start (for example, the address is in use, the folder is not writable, or a fixed
knob differs from its disk or its peers); 254 bad arguments.`,
		Example: `  lab node LAB --listen 127.0.0.1:7000 --data a1
  lab node LAB --stdio --temporary`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no system given (%s)", usage.Choices(a.systemNames()))
			}
			return atMost(1, "one system")(c, args)
		},
		ValidArgs: a.systemNames(),
		RunE:      func(c *cobra.Command, args []string) error { return a.node(c.Context(), args[0], o) },
	}
	o.Bind(c.Flags())
	return c
}

// systemNames returns the names that lab node accepts.
func (a *app) systemNames() []string {
	var names []string
	for _, l := range a.labs {
		for _, n := range []string{l.Name, l.System.Name} {
			if l.System.New != nil && !slices.Contains(names, n) {
				names = append(names, n)
			}
		}
	}
	return names
}

// labOfSystem returns the lab that a name from systemNames stands for.
func (a *app) labOfSystem(name string) (labs.Lab, error) {
	for _, l := range a.labs {
		if l.Name != name && l.System.Name != name {
			continue
		}
		if l.System.New == nil {
			return labs.Lab{}, usage.Errorf("system %s has no built-in node; "+
				"test your own with lab run %s --bin PROGRAM", name, l.Name)
		}
		return l, nil
	}
	return labs.Lab{}, usage.Errorf("%s", usage.Unknown("system", name, a.systemNames()))
}

// node runs one node until ctx ends.
func (a *app) node(ctx context.Context, name string, o nodeprocess.Options) error {
	lab, err := a.labOfSystem(name)
	if err != nil {
		return err
	}
	err = o.Run(ctx, lab, a.err)
	crash, disk := (*host.Crash)(nil), (*host.DiskError)(nil)
	switch {
	case err == nil, errors.Is(err, host.ErrNoInput):
		return nil
	case errors.As(err, new(*usage.Error)):
		return err
	case errors.As(err, &crash):
		fmt.Fprint(a.err, crash.Report())
		return silentExit{nodeCrashed}
	case errors.As(err, &disk):
		return &statusError{diskFailed, err}
	}
	return &statusError{Cannot, err}
}
