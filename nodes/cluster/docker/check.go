package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// A Machine describes this machine's support for container clusters.
type Machine struct {
	Engine string           // "20.10.24, amd64"
	Image  string           // that nodes are started from
	Kernel holder.Abilities // of the engine, which may be another machine's
	Left   int              // containers, networks and volumes that labs left behind
	Took   time.Duration    // to start and remove one node
}

const kernelFix = "boot a kernel with CONFIG_NF_TABLES, CONFIG_NFT_NUMGEN, and CONFIG_NET_SCH_NETEM or CONFIG_NETFILTER_XT_TARGET_NFQUEUE with CONFIG_NFT_COMPAT (sudo modprobe nf_tables nft_numgen sch_netem)"

// Check tests this machine's support for container clusters. It builds the node image if needed, starts one node,
// queries which faults its sidecar supports, and removes it. The error is a *Cannot if the machine cannot run
// container clusters at all.
func Check(ctx context.Context) (m Machine, err error) {
	e, err := connect(ctx)
	if err != nil {
		return m, err
	}
	m.Engine = e.version + ", " + e.arch
	left, err := e.left(ctx)
	if err != nil {
		return m, err
	}
	m.Left = left
	if m.Image, err = e.image(ctx); err != nil {
		return m, err
	}
	began := time.Now()
	// The node is a second sidecar, which listens on TCP. Its answer shows that published ports work.
	probe := &image{ref: m.Image, id: m.Image, lab: true, words: []string{sidecarCommand, fmt.Sprint("--listen=:", nodePort)}}
	c, err := e.startNodes(ctx, nodes.Spec{Topology: nodes.Topology{Members: []nodes.Member{{ID: "probe"}}}}, probe, nil)
	if errors.As(err, new(*Cannot)) {
		return m, err
	} else if err != nil {
		return m, &Cannot{
			"cannot start a container: " + oneLine(err.Error()),
			"check the Docker engine's log (journalctl -u docker)",
		}
	}
	defer func() {
		err = cmp.Or(err, c.Close())
		m.Took = time.Since(began)
	}()
	client := holder.Dial(c.nodeAddress("probe"))
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	if _, err := client.Patiently(ctx, holder.Request{}); err != nil {
		return m, &Cannot{
			fmt.Sprintf("a container does not answer on %s: %v", c.nodeAddress("probe"), err),
			"allow connections to 127.0.0.1 (sudo iptables -L), and check docker logs",
		}
	}
	m.Kernel = c.can
	return m, nil
}

// Refuses returns why the Docker engine's kernel cannot apply the fault q to links between nodes, and how to fix that.
// It returns nil if the kernel supports q.
func (m Machine) Refuses(q nodes.Quality) *Cannot { return refuses(m.Kernel, q) }

func refuses(can holder.Abilities, q nodes.Quality) *Cannot {
	what := ""
	switch {
	case (q.Cut || q.Hold) && !can.Cut:
		what = "cut links"
	case q.LossPerMille > 0 && !can.Loss:
		what = "drop packets"
	case (q.Delay > 0 || q.Jitter > 0) && can.Delay == "":
		what = "delay packets"
	default:
		return nil
	}
	return &Cannot{"the engine's kernel cannot " + what + ": " + can.Why, kernelFix}
}
