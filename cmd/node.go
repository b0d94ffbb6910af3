package cmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/nodes"
	"faultlab/nodes/host"
)

// Exit statuses of lab node. A failure to start gives Cannot or Usage, as in other commands.
const (
	nodeCrashed = 2 // the node panicked or flooded
	diskFailed  = 3 // a disk operation failed, so the node cannot guarantee durability
)

// nodeOptions are the flags of lab node.
type nodeOptions struct {
	listen, data string
	stdio        bool
}

func (a *app) nodeCommand() *cobra.Command {
	var o nodeOptions
	c := &cobra.Command{
		Use:   "node SYSTEM",
		Short: "Run one node of a built-in system in this process",
		Long: `node runs one node of a system. SYSTEM is the name of a lab or of its system. The node waits
for an init message with its id and the addresses of its peers. It then serves its peers and any
client that sends lines of the message protocol, such as

  {"src":"c1","dest":"a1","body":{"type":"txn","msg_id":1}}

On SIGTERM the node finishes the work in progress and exits. If it is killed, it recovers all
acknowledged data when it restarts.

Exit status: 0 normal shutdown; 2 the node panicked or sent a flood of messages; 3 its disk failed;
253 it cannot start on this machine (for example, the address is in use or the folder is not
writable); 254 bad arguments.`,
		Example: `  lab node LAB --listen 127.0.0.1:7000 --data a1
  lab node LAB --stdio`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no system given (%s)", usage.Choices(a.systemNames()))
			}
			return atMost(1, "one system")(c, args)
		},
		ValidArgs: a.systemNames(),
		RunE:      func(c *cobra.Command, args []string) error { return a.node(c.Context(), args[0], o) },
	}
	f := c.Flags()
	f.StringVar(&o.listen, "listen", os.Getenv("LAB_LISTEN"),
		"the `HOST:PORT` to listen on; gossip uses the next port (default: $LAB_LISTEN, or 127.0.0.1:7000)")
	f.StringVar(&o.data, "data", os.Getenv("LAB_DATA"),
		"the `folder` for the node's disk (default: $LAB_DATA, or a temporary folder)")
	f.BoolVar(&o.stdio, "stdio", false,
		"exchange all messages, including those between nodes, over standard input and output instead of TCP")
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

func (a *app) system(name string) (nodes.System, error) {
	for _, l := range a.labs {
		if l.Name != name && l.System.Name != name {
			continue
		}
		if l.System.New == nil {
			return nodes.System{}, usage.Errorf("system %s has no built-in node; "+
				"test your own with lab run %s --bin PROGRAM", name, l.Name)
		}
		return l.System, nil
	}
	return nodes.System{}, usage.Errorf("%s", usage.Unknown("system", name, a.systemNames()))
}

// node runs one node until ctx ends.
func (a *app) node(ctx context.Context, name string, o nodeOptions) error {
	system, err := a.system(name)
	if err != nil {
		return err
	}
	if o.listen == "" {
		o.listen = "127.0.0.1:7000"
	}
	if _, _, err := net.SplitHostPort(o.listen); err != nil && !o.stdio {
		return usage.Errorf("--listen %s: expected an address with a port, such as 127.0.0.1:7000", o.listen)
	}
	if o.data == "" {
		if o.data, err = os.MkdirTemp("", "lab-node-"); err != nil {
			return &statusError{Cannot, fmt.Errorf("create a folder for the node's disk: %w", err)}
		}
		defer os.RemoveAll(o.data)
	}
	t := host.NewStdio(os.Stdin, os.Stdout)
	if !o.stdio {
		if t, err = host.ListenTCP(o.listen); err != nil {
			return &statusError{Cannot, err}
		}
	}
	h, err := host.New(host.Config{System: system, Dir: o.data, Out: a.err})
	if err != nil {
		t.Close(ctx)
		return &statusError{Cannot, err}
	}
	err = h.Run(ctx, t)
	crash, disk := (*host.Crash)(nil), (*host.DiskError)(nil)
	switch {
	case err == nil, errors.Is(err, host.ErrNoInput):
		return nil
	case errors.As(err, &crash):
		fmt.Fprint(a.err, crash.Report())
		return silentExit{nodeCrashed}
	case errors.As(err, &disk):
		return &statusError{diskFailed, err}
	}
	return &statusError{Cannot, err}
}
