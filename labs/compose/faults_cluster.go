package compose

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file has the fault-injection methods that a cluster provides beyond those of docker.Compose.

const (
	commandTimeout = time.Minute
	commandOutput  = 16 << 10 // bytes of a command's output that are kept: the last ones
	errorLines     = 5        // of that output, in the error of a command
)

// Obstacle returns why a fault cannot be injected into these services on this machine, or "" if it can.
func (c *cluster) Obstacle(f nemesis.Fault) string {
	if slices.Contains([]string{"http", "half-open"}, f.Kind) {
		return "containers do not support this fault: use --on sim"
	}
	if slices.Contains([]string{"reorder", "duplicate", "corrupt"}, f.Kind) {
		return "services speak TCP to each other, which hides reordered, duplicated and corrupted packets; use slow or loss"
	}
	if c.system == nil { // not started
		return ""
	}
	if f.Image != "" {
		if err := c.system.checkUpgrade(f.Image); err != nil {
			return err.Error()
		}
	}
	// If the targets are not known yet, it suffices that the fault works for one service.
	targets, known := f.Nodes, len(f.Nodes) > 0
	if !known {
		targets = c.system.about.ground().Topology.IDs()
	}
	switch finished := slices.IndexFunc(f.Nodes, c.Finished); {
	case c.system.about.Harness != nil && finished >= 0:
		return "service " + string(f.Nodes[finished]) + " has finished; list it in x-lab.spare"
	case known && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !c.Finished(id) }):
		return "service " + string(f.Nodes[0]) + " has finished; list it in x-lab.spare"
	case f.Kind == "power-loss":
		return c.noDisk(targets, false)
	case f.Kind == "disk":
		return c.noDisk(targets, known)
	case f.Kind == "clock":
		return firstReason(targets, known, c.NoClock)
	case f.Kind == "upgrade" && f.Image != "" && f.Form == "rolling" && c.system.differInImage(targets):
		return "the services have different images: name those to upgrade, as in upgrade:" +
			string(targets[0]) + ":image=" + f.Image
	case c.system.about.FaultsOnly && hitsOnlyClients(f):
		return noClients
	}
	return ""
}

const noClients = "it would affect only the requests of lab's own clients, and this run has none"

func hitsOnlyClients(f nemesis.Fault) bool {
	betweenServices := func(l nodes.Link) bool { return l.From != nodes.Clients && l.To != nodes.Clients }
	return len(f.Links) > 0 && !slices.ContainsFunc(f.Links, betweenServices) || f.Kind == "client-crash" || f.Kind == "duplicate-submit"
}

// noDisk returns why lab cannot see or change the disk writes of the services, or "" if it can. If the parameter "all"
// is false, one service with a volume suffices.
func (c *cluster) noDisk(services []nodes.ID, all bool) string {
	if why := c.NoPower(); why != "" {
		return why
	}
	return firstReason(services, all, func(id nodes.ID) string {
		if len(c.Volumes(id)) > 0 {
			return ""
		}
		if c.system.about.Harness != nil {
			return "service " + string(id) + " has no volume of its own; a spared service may share one, if it mounts it with :ro"
		}
		return "service " + string(id) + " has no volume of its own; mount one at the folder of its data"
	})
}

// firstReason calls reason for each service, and returns the first non-empty result. If the parameter "all" is false,
// it returns "" when any service has an empty result.
func firstReason(services []nodes.ID, all bool, reason func(nodes.ID) string) (first string) {
	for _, id := range services {
		why := reason(id)
		if why == "" && !all {
			return ""
		}
		if first == "" {
			first = why
		}
	}
	return first
}

// differInImage reports whether the services do not all have the same image.
func (s *System) differInImage(services []nodes.ID) bool {
	if s.file == nil || s.file.Project == nil {
		return false
	}
	image := func(id nodes.ID) string { return s.file.Project.Services[string(id)].Image }
	return slices.ContainsFunc(services, func(id nodes.ID) bool { return image(id) != image(services[0]) })
}

// Command starts a command of a user-defined fault; see nemesis.Commands. The service's log gets the output. Neither the
// log nor the error has the arguments, which may contain passwords.
func (c *cluster) Command(id nodes.ID, user string, argv []string) func(block bool) (bool, error) {
	run := c.run
	if run == nil {
		run = context.Background()
	}
	var err error
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		if failure := c.execute(run, id, docker.Command{Args: argv, User: user}); run.Err() == nil {
			err = failure // an interrupted run is not a failure of the command
		}
	}()
	return func(block bool) (bool, error) {
		if block {
			c.Slowly(commandTimeout, func(context.Context) error { <-exited; return nil })
		}
		select {
		case <-exited:
			return true, err
		default:
			return false, nil
		}
	}
}

// execute runs a command to its end. It returns an error unless the exit status is 0.
func (c *cluster) execute(ctx context.Context, id nodes.ID, command docker.Command) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var output lastBytes
	command.Stdout, command.Stderr = &output, &output
	note := func(text string) { c.Note(id, text) }
	note("running " + command.Args[0])
	status, err := c.Exec(ctx, id, command)
	return c.Secrets().Error(reportCommand(id, command.Args[0], output, status, err, note))
}

// runOffline implements [operated].
func (c *cluster) runOffline(id nodes.ID, command docker.Command) (status int, err error) {
	ctx, cancel := context.WithTimeout(c.run, commandTimeout)
	defer cancel()
	err = c.Slowly(commandTimeout, func(context.Context) (err error) {
		status, err = c.RunOffline(ctx, id, command)
		return err
	})
	return status, err
}

func (c *cluster) note(id nodes.ID, text string) { c.Note(id, text) }

// reportCommand passes the output and the result of a fault's command to note. It returns an error unless the exit status
// is 0.
func reportCommand(id nodes.ID, program string, output lastBytes, status int, err error, note func(string)) error {
	lines := output.lines()
	for _, line := range lines {
		note(program + ": " + line)
	}
	result := fmt.Sprintf("exited with status %d", status)
	switch {
	case errors.Is(err, docker.ErrNotRunning):
		result = "could not run, because the service is down or paused"
	case errors.Is(err, context.DeadlineExceeded):
		result = fmt.Sprintf("did not exit within %s; start a long command in the background", commandTimeout)
	case err != nil:
		result = fmt.Sprintf("could not run (%v)", err)
	}
	if note(program + " " + result); err == nil && status == 0 {
		return nil
	}
	if len(lines) > 0 {
		result += fmt.Sprintf(": %.500q", strings.Join(lines[max(0, len(lines)-errorLines):], " / "))
	}
	return fmt.Errorf("%s in %s %s", program, id, result)
}

// lastBytes is a writer that keeps the last commandOutput bytes.
type lastBytes []byte

func (b *lastBytes) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	*b = (*b)[max(0, len(*b)-commandOutput):]
	return len(p), nil
}

// lines returns the lines that are not empty.
func (b lastBytes) lines() []string {
	return strings.FieldsFunc(strings.ToValidUTF8(string(b), "?"), func(r rune) bool { return r == '\n' || r == '\r' })
}

// tail returns the last lines as plain text, each with a prefix.
func (b lastBytes) tail(prefix string) (tail []string) {
	lines := b.lines()
	for _, line := range lines[max(0, len(lines)-lastLogLines):] {
		tail = append(tail, prefix+docker.PlainText([]byte(line)))
	}
	return tail
}
