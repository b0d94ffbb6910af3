package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/harness"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file runs the commands of an Antithesis test harness in the containers. Package harness schedules the commands.

// A harnessJob executes the test commands of one run. It implements labs.StagedJob and harness.System.
type harnessJob struct {
	cluster *cluster
	session *harness.Session

	mu     sync.Mutex
	output jobOutput // of all commands; guarded by mu
}

// prepareHarness waits until the services signal that setup is complete, and then runs the harness's "first" command.
func (c *cluster) prepareHarness(ctx context.Context, seed uint64) error {
	s := c.system
	if err := c.awaitSetup(ctx); err != nil {
		return err
	}
	commands, err := c.commands(ctx)
	if err != nil {
		return err
	}
	lineup, timeout := harness.LineupOf(commands, seed), s.about.Harness.CommandTimeout
	c.harness = &harnessJob{cluster: c}
	c.harness.session = harness.NewSession(ctx, lineup, c.harness, harness.Options{
		Seed: seed, Parallel: s.options.Clients, Alone: cmp.Or(timeout, defaultAlone), Drain: cmp.Or(timeout, defaultDrain),
	})
	if lineup.First != nil {
		s.options.Progress("running " + docker.PlainText([]byte(lineup.First.Name)))
	}
	c.harness.session.Prepare()
	return errors.Join(ctx.Err(), c.harness.session.Err())
}

// commands returns the test commands that the containers have after the setup. It reports those that Load has not seen.
func (c *cluster) commands(ctx context.Context) ([]harness.Command, error) {
	s := c.system
	files, err := c.List(ctx, harness.Root)
	if err != nil {
		return nil, err
	}
	commands, notes := harness.Find(files)
	if commands = s.placeCommands(commands); len(commands) == 0 {
		notes = append(notes, "no running service has test commands in "+harness.Root+", so the services must generate their own load")
	}
	for _, command := range commands {
		if !slices.ContainsFunc(s.about.Harness.Commands, func(known harness.Command) bool { return known.Name == command.Name }) {
			c.Report(nodes.ID(command.Services[0]), harness.CommandFound{Command: command.Name})
		}
	}
	for _, note := range notes {
		s.noteOnce(docker.PlainText([]byte(note)))
	}
	return commands, nil
}

// startHarness starts the harness's driver commands, which generate the load. The cluster comes from [System.Start].
func startHarness(running labs.Cluster, _ nodes.Observer) (labs.Job, error) {
	j := running.(*cluster).harness
	j.session.Drive()
	return j, nil
}

func (j *harnessJob) Ended() bool             { return j.session.Driven() }
func (j *harnessJob) Quiet() time.Duration    { return j.cluster.mailbox.takeQuiet() }
func (j *harnessJob) Finish() <-chan struct{} { return j.session.Finish() }

// Stop does nothing, because it is never called for a labs.StagedJob.
func (j *harnessJob) Stop() {}

func (j *harnessJob) Close() []byte {
	j.session.Close()
	j.mu.Lock()
	defer j.mu.Unlock()
	j.output.finish()
	return j.output.text()
}

// Run runs a test command in a service. Each command gets its own file for the output of the Antithesis SDK.
func (j *harnessJob) Run(ctx context.Context, service, program string, number int) (status int, tail []string, err error) {
	var output jobOutput
	status, err = j.cluster.RunTask(ctx, nodes.ID(service), number, docker.Command{
		Args: []string{program}, Stdout: &output, Stderr: &output,
		Env: []string{fmt.Sprintf("%s=%s/command-%d", sdk.LocalOutput, docker.SinkDir, number)},
	})
	if errors.Is(err, docker.ErrNotRunning) {
		return 0, nil, harness.ErrNotStarted
	}
	output.finish()
	if text := plain(output.text()); text != "" {
		j.mu.Lock()
		fmt.Fprintf(&j.output, "== %s in %s, until %.1f s\n%s\n", path.Base(program), service, j.cluster.Elapsed().Seconds(),
			strings.TrimSuffix(text, "\n"))
		j.mu.Unlock()
	}
	if errors.Is(err, docker.ErrInterrupted) {
		err = harness.ErrInterrupted
	}
	return status, output.tail(), err
}

func (j *harnessJob) Kill(ctx context.Context, service string, numbers []int) error {
	return j.cluster.KillTasks(ctx, nodes.ID(service), numbers)
}

// AwaitRecovery waits until the services are ready again. It ignores a service that does not become ready, because the
// harness's last command judges recovery.
func (j *harnessJob) AwaitRecovery(ctx context.Context) {
	about := j.cluster.system.about
	ctx, cancel := context.WithTimeout(ctx, about.Config.RecoverWithin)
	defer cancel()
	var waits sync.WaitGroup
	for _, service := range about.Services {
		waits.Go(func() { j.cluster.Ready(ctx, nodes.ID(service)) })
	}
	waits.Wait()
}

func (j *harnessJob) Report(service string, event any) { j.cluster.Report(nodes.ID(service), event) }
