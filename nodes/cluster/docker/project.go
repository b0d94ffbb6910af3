package docker

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/mount"

	"faultlab/nodes"
)

// This file runs the nodes of a [Cluster] as the services of a generated compose project.

const (
	linesMax     = 4000 // how many of a node's last output lines are kept
	lineLength   = 1000 // bytes kept of each line
	processesMax = 4096 // processes and threads of a third-party node

	nodeData   = "/data"
	nodeFolder = sidecarRoot + "/" + diskFolder + "/0" // nodeData, as the sidecar sees it
)

// A nodeKind says what kind of node a service runs. It is "" for a service of a user's project. A node has no restart
// policy, and its Cluster reports its output and its exits.
type nodeKind string

const (
	builtInNode nodeKind = "built-in" // it records its own syncs, so its disk needs no FUSE
	foreignNode nodeKind = "foreign"
)

// nodeService returns the service of a node that runs the image theirs, or this program if theirs is nil.
func nodeService(id nodes.ID, system string, theirs *image) *service {
	s, listen := newService(id), fmt.Sprint(":", nodePort)
	s.config.Environment = types.MappingWithEquals{"LAB_LISTEN": ptr("0.0.0.0" + listen), "LAB_DATA": ptr(nodeData)}
	s.config.Ports = []types.ServicePortConfig{{Target: nodePort, HostIP: loopback().String()}}
	s.config.CapDrop, s.config.SecurityOpt = []string{"ALL"}, []string{"no-new-privileges"}
	empty := mount.Mount{Target: nodeData, VolumeOptions: &mount.VolumeOptions{NoCopy: true}}
	s.attachments, s.volumes = []attachment{{empty, &storage{volume: true, owner: s}}}, []string{nodeData}
	if theirs == nil {
		s.node, s.config.ReadOnly = builtInNode, true
		s.config.Command = []string{"node", system, "--listen", listen, "--data", nodeData}
		return s
	}
	s.node, s.firstImage = foreignNode, theirs.id
	s.config.Command, s.config.PidsLimit = theirs.words, processesMax
	// Stock entry points start as root, change the owner of the data folder, and then change the user.
	s.config.CapAdd = []string{"CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "SETGID", "SETPCAP", "SETUID"}
	return s
}

// startNodes starts the containers of all nodes. It does not wait until the nodes listen.
func (e *engine) startNodes(ctx context.Context, spec nodes.Spec, theirs *image,
	addresses map[nodes.ID]netip.AddrPort) (*Compose, error) {
	var services []*service
	var disks []*storage
	for _, id := range spec.Topology.IDs() {
		s := nodeService(id, spec.System.Name, theirs)
		if address, ok := addresses[id]; ok {
			port := &s.config.Ports[0]
			port.HostIP, port.Published = address.Addr().String(), fmt.Sprint(address.Port())
		}
		services, disks = append(services, s), append(disks, s.attachments[0].storage)
	}
	spec.Clocks = false // nodes skew their own clocks
	return e.launch(ctx, spec, services, func(ctx context.Context, c *Compose) (err error) {
		c.project = &types.Project{Name: "lab"}
		if theirs != nil && theirs.lab {
			c.sidecarImage = theirs.ref
		} else if c.sidecarImage, err = e.image(ctx); err != nil {
			return err
		}
		starting, cancel := uninterrupted(ctx)
		defer cancel()
		if err = c.startSidecars(ctx, disks); err == nil {
			err = firstError(ctx, services, func(_ context.Context, s *service) error {
				s.firstImage = cmp.Or(s.firstImage, c.sidecarImage)
				s.nextImage = s.firstImage
				err := c.launch(starting, s)
				if err != nil && theirs != nil && strings.Contains(err.Error(), "OCI runtime") {
					return &BadImage{theirs.ref, "does not start: " + oneLine(err.Error())}
				}
				return err
			})
		}
		if err != nil && starting.Err() != nil {
			return &Cannot{
				fmt.Sprintf("the Docker engine did not start %d containers within %s", 2*len(services), engineTimeout),
				"reduce the engine's load, or lower --nodes",
			}
		}
		return err
	})
}

// nodeAddress returns the address on this machine at which a node listens.
func (c *Compose) nodeAddress(id nodes.ID) string {
	return c.Published(id)[fmt.Sprint(nodePort, "/tcp")].String()
}

// An outputLine is a line that a node or its sidecar wrote.
type outputLine struct {
	at   time.Time
	node nodes.ID
	text string
}

// keepLine adds a line to the output of a node or its sidecar, and drops the oldest line if there are too many.
func (c *Compose) keepLine(output *[]outputLine, id nodes.ID, text string) {
	if len(text) > lineLength {
		text = strings.ToValidUTF8(text[:lineLength], "?") + "..."
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := append(*output, outputLine{time.Now(), id, text})
	if len(kept) > linesMax {
		kept = kept[1:]
		kept[0].text = "... earlier lines were not kept"
	}
	*output = kept
}

// reportNodeOutput passes the kept lines to the observer, in the order of their times. The cluster must be closed.
func (c *Compose) reportNodeOutput() {
	var all []outputLine
	for _, s := range c.services {
		all = slices.Concat(all, s.output, s.sidecarOutput)
	}
	slices.SortStableFunc(all, func(a, b outputLine) int { return a.at.Compare(b.at) })
	for _, line := range all {
		c.spec.Observer.Log(c.Told(line.at.UnixNano()), line.node, line.text)
	}
}
