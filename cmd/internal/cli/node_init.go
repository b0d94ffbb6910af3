package cli

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

// nodeInitCommand returns the command that sends init to nodes that lab did not start, such as those of
// docker/compose.yaml.
func (a *app) nodeInitCommand() *cobra.Command {
	c := &cobra.Command{
		Use:    "node-init LAB ID=HOST:PORT...",
		Short:  "Send init to nodes that were started with lab node",
		Hidden: true,
		Args:   cobra.MinimumNArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			lab, err := a.lab(args[0])
			if err != nil {
				return err
			}
			addresses := map[nodes.ID]string{}
			for _, arg := range args[1:] {
				id, address, ok := strings.Cut(arg, "=")
				if _, _, err := net.SplitHostPort(address); !ok || err != nil {
					return usage.Errorf("%q: expected a node and its address, such as a1=10.0.0.1:7000", arg)
				}
				addresses[nodes.ID(id)] = address
			}
			topology, err := lab.Topology(len(addresses))
			if err != nil {
				return usage.Errorf("%w", err)
			}
			ctx, cancel := context.WithTimeout(c.Context(), 30*time.Second)
			defer cancel()
			for _, id := range topology.IDs() {
				if addresses[id] == "" {
					return usage.Errorf("no address given for %s: a %d-node cluster of %s has the nodes %v",
						id, len(addresses), lab.Name, topology.IDs())
				}
				init := host.Init{NodeID: id, NodeIDs: topology.IDs(), Topology: &topology, Addresses: addresses, Seed: 1}
				for {
					if err = sendInit(ctx, addresses[id], init); err == nil {
						break
					}
					select {
					case <-time.After(100 * time.Millisecond):
						continue
					case <-ctx.Done():
					}
					return &statusError{Cannot, fmt.Errorf("node %s at %s: %w", id, addresses[id], err)}
				}
			}
			fmt.Fprintf(a.out, "initialized %s\n", plural.Count(len(addresses), "node"))
			return nil
		},
	}
	return c
}

// sendInit sends init to one node, and waits for the reply.
func sendInit(ctx context.Context, address string, init host.Init) error {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	body, err := host.Protocol().Encode(init)
	if err != nil {
		return err
	}
	text, err := wire.Message{Src: host.Lab, Dest: init.NodeID, ID: 1, Body: body}.Append(nil)
	if err != nil {
		return err
	}
	if _, err := conn.Write(text); err != nil {
		return err
	}
	line, err := bufio.NewReader(conn).ReadBytes('\n')
	if err != nil {
		return err
	}
	m, err := wire.ReadMessage(line)
	if err == nil && m.Type != "init_ok" {
		err = fmt.Errorf("unexpected reply to init: %s", m.Body)
	}
	return err
}
