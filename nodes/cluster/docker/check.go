package docker

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
)

// A Machine describes this machine's support for container clusters.
type Machine struct {
	Engine string           // "20.10.24, amd64"
	Image  string           // that nodes are started from
	Kernel holder.Abilities // of the engine, which may be another machine's
	Left   int              // containers, networks and volumes that labs left behind
	Took   time.Duration    // to start and remove one container
}

const kernelFix = "boot a kernel with CONFIG_NF_TABLES, CONFIG_NFT_NUMGEN, and CONFIG_NET_SCH_NETEM or CONFIG_NETFILTER_XT_TARGET_NFQUEUE with CONFIG_NFT_COMPAT (sudo modprobe nf_tables nft_numgen sch_netem)"

// Check tests this machine's support for container clusters. It builds the node image if needed, starts one container,
// queries which faults the container supports, and removes it. The error is a *Cannot if the machine cannot run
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
	run := newRun()
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		if gone := e.remove(ctx, run); err == nil {
			err = gone
		}
		m.Took = time.Since(began)
	}()
	if err := e.network(ctx, run); err != nil {
		return m, err
	}
	p, err := e.foreignSidecar(ctx, run, m.Image, "probe")
	if err == nil {
		err = e.addresses(ctx, run, &p)
	}
	if err != nil {
		return m, &Cannot{
			"cannot start a container: " + oneLine(err.Error()),
			"check the Docker engine's log (journalctl -u docker)",
		}
	}
	client := holder.Dial(p.control)
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	a, err := client.Patiently(ctx, holder.Request{Can: true})
	if err != nil {
		return m, &Cannot{
			fmt.Sprintf("a container does not answer on %s: %v", p.control, err),
			"allow connections to 127.0.0.1 (sudo iptables -L), and check docker logs",
		}
	}
	m.Kernel = *a.Can
	m.Kernel.NoPower = cmp.Or(m.Kernel.NoPower, p.noPower)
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
