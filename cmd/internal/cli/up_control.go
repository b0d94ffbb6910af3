package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/labs/tools/serve"
)

// This file has the commands that control a running "lab up" from another process.

// controlCommands returns the commands "lab fault", "lab heal", "lab status" and "lab down".
func (a *app) controlCommands() []*cobra.Command {
	fault := a.controlCommand(&cobra.Command{
		Use:   "fault FAULT...",
		Short: "Inject a fault into the cluster of lab up",
		Long: `fault injects faults into the cluster that lab up keeps running. A fault is written as for
--nemesis. It lasts until lab heal, unless it has for=. The command returns when the fault is in effect.`,
		Example: `  lab fault partition:primary
  lab fault kill:replica pause:primary:for=5s`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("lab fault: name a fault, as in kill:SERVICE; lab list faults lists the kinds")
			}
			return nil
		},
	})
	heal := a.controlCommand(&cobra.Command{
		Use:   "heal [N...]",
		Short: "Heal faults in the cluster of lab up",
		Long: `heal ends the faults with these numbers, which lab fault and lab status print. Without a number,
it heals all faults and restarts the services that have exited.`,
	})
	state := a.controlCommand(&cobra.Command{
		Use:   "status",
		Short: "List the services and active faults of lab up",
		Long: `status lists the services, addresses, ports and active faults of the cluster that lab up keeps
running. For a design, it also lists the Raft groups with their leaders, and the ranges or shards that
they serve. A group without a leader is marked NO LEADER.

The exit status is 0 if the cluster is ready, 2 while it starts or ends, and 254 if there is none.`,
		Example: `  lab status
  lab status --wait 2m`,
		Args: atMost(0, "no arguments"),
	})
	state.Flags().Duration("wait", 0, "wait at most this `time` until a cluster is ready")
	down := a.controlCommand(&cobra.Command{
		Use:   "down",
		Short: "Stop and remove the cluster of lab up",
		Long: `down heals all faults, and waits until lab up has removed its cluster. If a workload ran, down
prints the verdict. Its exit status is that of lab up.`,
		Args: atMost(0, "no arguments"),
	})
	return []*cobra.Command{fault, heal, state, down}
}

// controlCommand completes a command that sends its name and arguments to a cluster.
func (a *app) controlCommand(c *cobra.Command) *cobra.Command {
	selector := c.Flags().String("cluster", "", "the project `name`, process id or page address of one lab up "+
		"(default: $LAB_CLUSTER, the only cluster, or the one started in this folder)")
	c.RunE = func(c *cobra.Command, args []string) error {
		if *selector == "" {
			*selector = os.Getenv("LAB_CLUSTER")
		}
		wait, _ := c.Flags().GetDuration("wait") // 0 for a command without that flag
		line := strings.Join(append([]string{c.Name()}, args...), " ")
		text, status, err := sendCommand(c.Context(), *selector, line)
		for end := time.Now().Add(wait); time.Now().Before(end) && (status != Held || errors.Is(err, errNoCluster)); {
			select {
			case <-c.Context().Done():
				return silentExit{Unknown}
			case <-time.After(200 * time.Millisecond):
			}
			text, status, err = sendCommand(c.Context(), *selector, line)
		}
		if fmt.Fprint(a.out, text); err == nil && status != Held {
			return silentExit{status}
		}
		return err
	}
	return c
}

// sendCommand has the selected cluster execute a line, and returns the output and the exit status.
func sendCommand(ctx context.Context, selector, line string) (text string, status int, err error) {
	r, err := findCluster(selector)
	if err != nil {
		return "", 0, err
	}
	form := strings.NewReader(url.Values{"line": {line}}.Encode())
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+r.Address+"/command", form)
	if err != nil {
		return "", 0, usage.Errorf("invalid address of lab up: %w", err)
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Authorization", "Bearer "+r.Token)
	// Calling a new transport directly avoids proxies and redirects, so the token is sent only to the cluster.
	reply, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	var body []byte
	if err == nil {
		defer reply.Body.Close()
		body, err = io.ReadAll(io.LimitReader(reply.Body, 1<<20))
	}
	switch {
	case ctx.Err() != nil:
		return "", 0, &statusError{Unknown, errors.New("interrupted; lab status shows whether the command took effect")}
	case errors.Is(err, syscall.ECONNREFUSED) && r.path != "" && os.Remove(r.path) == nil: // the process id was reused
		return sendCommand(ctx, selector, line)
	case err != nil:
		return "", 0, &statusError{Cannot, fmt.Errorf("lab up at %s does not reply: %w", r.Address, networkCause(err))}
	case reply.StatusCode == http.StatusConflict:
		return "", 0, usage.Errorf("%s", body)
	case reply.StatusCode != http.StatusOK:
		return "", 0,
			usage.Errorf("%s refused the command (%s): give the address that lab up printed", r.Address, reply.Status)
	}
	status, _ = strconv.Atoi(reply.Header.Get(serve.StatusHeader))
	return string(body), status, nil
}
