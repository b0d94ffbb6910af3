package cli

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/serve"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/wire"
)

// This file starts the real nodes of a lab for lab up.

// Without --port, lab up tries these first ports.
const firstPort, lastPort, portStep = 7001, 9901, 100

// publish returns the options for nodes that serve HTTP on loopback. They get no workload, because its checkers would
// take a person's writes for violations.
func publish(c *cobra.Command, f *upFlags, o serve.ConsoleOptions) (serve.ConsoleOptions, error) {
	if f.Bin != "" || o.Lab.System.New == nil {
		return o, usage.Errorf("lab up --on %s needs the built-in nodes of a design, because only they serve HTTP", f.On)
	}
	if c.Flags().Changed("rate") {
		return o, usage.Errorf("--rate does not apply with --on %s, which has no workload", f.On)
	}
	topology, err := o.Lab.Topology(f.Nodes)
	if err != nil {
		return o, err
	}
	o.Addresses, err = freeAddresses(topology.IDs(), cmp.Or(int(f.port), firstPort))
	for port := firstPort + portStep; err != nil && f.port == 0 && port <= lastPort; port += portStep {
		o.Addresses, err = freeAddresses(topology.IDs(), port)
	}
	if err != nil {
		return o, usage.Errorf("%w; choose another --port", err)
	}
	o.Run.Start = starter(func(spec nodes.Spec) (labs.Cluster, error) {
		if f.On == onDocker {
			return docker.StartPublished(spec, o.Addresses)
		}
		return process.StartPublished(spec, o.Addresses)
	})
	f.examples = curlExamples(o.Lab, topology, o.Addresses)
	o.Run.Time = untilEnded
	o.Run.Settings = operatedSettings(o.Lab, o.Run.Tuned(o.Lab).Settings)
	o.IdleWorkload = o.Lab.Workload
	o.Lab.Workload, o.Lab.Guarantees = nil, nil
	return o, nil
}

// operatedSettings adds the defaults of operated nodes to the knobs that --set and --bug have set.
func operatedSettings(lab labs.Lab, set labs.Settings) labs.Settings {
	values := map[string]string{}
	for _, k := range lab.System.Knobs {
		if k.Operated != 0 {
			values[k.Name] = k.Operated.String()
		}
	}
	maps.Copy(values, set.Map())
	return labs.NewSettings(values)
}

// freeAddresses gives the nodes consecutive ports on loopback. It returns an error if a port is not available.
func freeAddresses(ids []nodes.ID, first int) (map[nodes.ID]netip.AddrPort, error) {
	if first+len(ids)-1 > math.MaxUint16 {
		return nil, fmt.Errorf("%d nodes do not fit in the ports from %d", len(ids), first)
	}
	all := map[nodes.ID]netip.AddrPort{}
	for i, id := range ids {
		all[id] = netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(first+i))
		l, err := net.Listen("tcp", all[id].String())
		if err != nil {
			return nil, fmt.Errorf("node %s cannot listen on %s: %w", id, all[id], networkCause(err))
		}
		l.Close()
	}
	return all, nil
}

// curlExamples returns two commands: the write and the read that the playground suggests, or else a health check and the
// first request of the workload.
func curlExamples(lab labs.Lab, t nodes.Topology, addresses map[nodes.ID]netip.AddrPort) string {
	first := t.Members[0]
	text := fmt.Sprintf("Try these requests; lab protocol %s lists all:\n", lab.Name)
	health := fmt.Sprintf("  curl %s/health\n", addresses[first.ID])
	if lab.Workload == nil {
		return text + health
	}
	client := &labs.Client{Member: first, Identity: "c1", Number: 1, Rand: rand.New(rand.NewPCG(1, 1))}
	client.ID = "c1"
	workload := lab.Workload(t, client.Rand)
	if manual, ok := workload.(labs.ManualWorkload); ok && len(lab.Help.ManualRequests) > 1 {
		for _, words := range lab.Help.ManualRequests[:2] {
			if r, _ := manual.Manual(client, strings.Fields(words)); r.Body != nil {
				text += curlCommand(addresses[first.ID], r.Body)
			}
			client.Number++
		}
		return text
	}
	if r, ok := workload.Next(client, history.WarmUp); ok && len(r.To) > 0 {
		return text + health + curlCommand(addresses[r.To[0]], r.Body)
	}
	return text + health
}

// laterField matches the start of a JSON field that follows another.
var laterField = regexp.MustCompile(`,("\w+":)`)

// curlCommand returns a shell command that posts a request. Lines break between fields, to fit in 80 columns.
func curlCommand(address netip.AddrPort, request any) (text string) {
	body, _ := wire.Must(request).Encode(request) // Must has checked the type
	quoted := "'" + strings.ReplaceAll(string(body), "'", `'\''`) + "'"
	line := fmt.Sprintf("  curl %s -d ", address)
	for field := range strings.SplitSeq(laterField.ReplaceAllString(quoted, ",\n$1"), "\n") {
		if len(line)+len(field) > 80 {
			text += line + "\n"
			line = "    "
		}
		line += field
	}
	return text + line + "\n"
}
