// Package nodeprocess runs one node of a lab's system in this process, as its command-line flags describe.
package nodeprocess

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"faultlab/checker/history"
	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/processors"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/replicated"
)

// Options are the flags of lab node.
type Options struct {
	listen, http, data string
	temporary          bool
	stdio, newCluster  bool
	id, bug            string
	knobs              map[string]string

	// Notices is standard output, for host.Config.Notices. It is nil in the simulator's build, which logs no routine events.
	Notices io.Writer
	// Frugal is host.Config.Frugal, and also limits the processors. It is false in the simulator's build.
	Frugal bool
}

// Bind declares the flags.
func (o *Options) Bind(f *pflag.FlagSet) {
	f.StringVar(&o.listen, "listen", os.Getenv("LAB_LISTEN"),
		"the `HOST:PORT` to listen on; gossip uses the next port (default: $LAB_LISTEN, or 127.0.0.1:7000)")
	f.StringVar(&o.http, "http", "", "a further `HOST:PORT` that serves only HTTP, also with --stdio")
	f.StringVar(&o.data, "data", os.Getenv("LAB_DATA"),
		"the `folder` for the node's disk (default: $LAB_DATA)")
	f.BoolVar(&o.temporary, "temporary", false, "in place of --data: use a temporary disk, and delete it when the node exits")
	f.BoolVar(&o.stdio, "stdio", false,
		"exchange all messages, including those between nodes, over standard input and output instead of TCP")
	f.StringVar(&o.id, "id", os.Getenv("LAB_NODE_ID"),
		"start as this `node` without an init message; each peer must have its id as its host name, "+
			"and the same port (default: $LAB_NODE_ID)")
	f.BoolVar(&o.newCluster, "new-cluster", false,
		"declare that the cluster has never run, and start without waiting for all nodes; only for the first start")
	f.StringVar(&o.bug, "bug", "", "with --id or --stdio: switch on the known bug with this `name`")
	f.StringToStringVar(&o.knobs, "set", nil,
		"with --id or --stdio: a knob as `NAME=VALUE`, which may change at a restart unless it is fixed")
	f.Lookup("set").DefValue = ""
}

// Run runs the node until ctx ends. It returns a usage error, the cause of a failed start, or the error of [host.Host.Run].
func (o Options) Run(ctx context.Context, lab labs.Lab, log io.Writer) error {
	o.listen = cmp.Or(o.listen, "127.0.0.1:7000")
	_, port, err := net.SplitHostPort(o.listen)
	if err != nil && !o.stdio {
		return usage.Errorf("--listen %s: expected an address with a port, such as 127.0.0.1:7000", o.listen)
	}
	cfg := host.Config{System: lab.System, Dir: o.data, Out: log, Notices: o.Notices, Frugal: o.Frugal, HTTP: httpOf(lab)}
	if o.stdio && o.Notices != nil { // standard output carries messages, so only the lab gets the lines
		cfg.Notices = io.Discard
	}
	cfg.Complete, err = o.completion(lab)
	if err != nil {
		return err
	}
	cfg.Init, err = o.initMessage(lab, port)
	if err != nil {
		return err
	}
	switch {
	case o.data == "" && !o.temporary:
		return usage.Errorf("no folder given for the node's disk: use --data FOLDER, or --temporary to lose the data at exit")
	case o.data != "" && o.temporary:
		return usage.Errorf("--temporary conflicts with the folder %s from --data or $LAB_DATA", o.data)
	}
	if o.http != "" {
		if _, _, err := net.SplitHostPort(o.http); err != nil {
			return usage.Errorf("--http %s: expected an address with a port, such as 127.0.0.1:8000", o.http)
		}
		cfg.HTTP.Listener, err = net.Listen("tcp", o.http)
		if err != nil {
			return fmt.Errorf("serve HTTP: %w", err)
		}
		defer cfg.HTTP.Listener.Close()
	}
	if o.temporary {
		cfg.Dir, err = os.MkdirTemp("", "lab-node-")
		if err != nil {
			return fmt.Errorf("create a folder for the node's disk: %w", err)
		}
		defer os.RemoveAll(cfg.Dir)
	}
	t := host.NewStdio(os.Stdin, os.Stdout)
	if !o.stdio {
		t, err = host.ListenTCP(o.listen)
		if err != nil {
			return err
		}
	}
	h, err := host.New(cfg)
	if err != nil {
		t.Close(ctx)
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go memory.PaceNode(ctx)
	if o.Frugal {
		defer processors.Conserve()()
	}
	return h.Run(ctx, t)
}

// completion returns the function that adds --bug, --new-cluster and --set to an init message. A message without a
// topology gets the lab's own, if it names the nodes of that topology.
func (o Options) completion(lab labs.Lab) (func(*host.Init) error, error) {
	if o.id == "" && !o.stdio && (o.bug != "" || o.knobs != nil) {
		return nil, usage.Errorf("--bug and --set need --id or --stdio")
	}
	tuned, err := lab.System.Tuned(nodes.Topology{}, o.knobs)
	if err != nil {
		return nil, usage.Errorf("%w", err)
	}
	if _, known := lab.System.Bug(o.bug); o.bug != "" && !known {
		return nil, usage.Errorf("%s has no bug %q", lab.Name, o.bug)
	}
	return func(init *host.Init) error {
		init.Bug = cmp.Or(o.bug, init.Bug)
		if o.newCluster {
			init.Boot = cmp.Or(init.Boot, nodes.New.String())
		}
		if init.Topology == nil {
			init.Topology = topologyWith(lab, init.NodeIDs)
		}
		switch {
		case tuned.Knobs == nil:
		case init.Topology == nil:
			return fmt.Errorf("--set needs a topology, but init has none, and %s has none with the nodes %v", lab.Name, init.NodeIDs)
		case init.Topology.Knobs == nil:
			init.Topology.Knobs = tuned.Knobs
		default:
			maps.Copy(init.Topology.Knobs, tuned.Knobs)
		}
		return nil
	}, nil
}

// topologyWith returns the lab's topology that has exactly these nodes, or nil if there is none.
func topologyWith(lab labs.Lab, ids []nodes.ID) *nodes.Topology {
	for _, size := range []int{0, len(ids)} { // a lab's size need not count all of its nodes
		t, err := lab.Topology(size)
		if err == nil && slices.Equal(slices.Sorted(slices.Values(t.IDs())), slices.Sorted(slices.Values(ids))) {
			return &t
		}
	}
	return nil
}

// initMessage returns the init message that --id stands for, or nil without that flag.
func (o Options) initMessage(lab labs.Lab, port string) (*host.Init, error) {
	if o.id == "" {
		return nil, nil
	}
	topology, err := lab.Topology(0)
	if err != nil {
		return nil, usage.Errorf("%w", err)
	}
	if _, known := topology.Member(nodes.ID(o.id)); !known {
		return nil, usage.Errorf("--id %s: the nodes of %s are %v", o.id, lab.Name, topology.IDs())
	}
	addresses := map[nodes.ID]string{}
	for _, id := range topology.IDs() {
		addresses[id] = net.JoinHostPort(string(id), port)
	}
	return &host.Init{NodeID: nodes.ID(o.id), Topology: &topology, Addresses: addresses, Seed: rand.Uint64()}, nil
}

// httpOf serves the lab's documented requests. A reply's status follows the outcome that the lab's checkers assume.
func httpOf(lab labs.Lab) *host.HTTP {
	config := &host.HTTP{Status: func(request, reply any) int {
		if r, ok := reply.(replicated.NotNow); ok && strings.HasPrefix(r.Why, replicated.QuotaExceeded) {
			return http.StatusInsufficientStorage
		}
		switch lab.Outcome(request, reply) {
		case history.OK:
			return http.StatusOK
		case history.Failed:
			return http.StatusConflict
		}
		return http.StatusGatewayTimeout
	}}
	for _, endpoint := range lab.Protocol {
		config.Requests = append(config.Requests, endpoint.Request)
	}
	return config
}
