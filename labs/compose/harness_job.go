package compose

import (
	"context"
	"errors"
	"fmt"
	"path"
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
	files, err := c.List(ctx, harness.Root)
	if err != nil {
		return err
	}
	c.harness = &harnessJob{cluster: c}
	commands, err := s.runningCommands(files, c.harness.Report)
	if err != nil {
		c.harness = nil // it has no session to close
		return err
	}
	lineup := harness.LineupOf(commands, seed)
	c.harness.session = harness.NewSession(ctx, lineup, c.harness, s.harnessOptions(seed))
	if lineup.First != nil {
		s.options.Progress("running " + docker.PlainText([]byte(lineup.First.Name)))
	}
	c.harness.session.Prepare()
	return errors.Join(ctx.Err(), c.harness.session.Err())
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
	j.mu.Lock()
	defer j.mu.Unlock()
	j.output.addCommand(service, program, j.cluster.Elapsed(), &output)
	return status, output.tail(), harnessError(err)
}

// harnessError converts an error of [docker.Compose.RunTask] to that of a harness.Result.
func harnessError(err error) error {
	switch {
	case errors.Is(err, docker.ErrNotRunning):
		return harness.ErrNotStarted
	case errors.Is(err, docker.ErrInterrupted):
		return harness.ErrInterrupted
	}
	return err
}

// addCommand appends the output of a test command that has ended at the given time.
func (o *jobOutput) addCommand(service, program string, ended time.Duration, output *jobOutput) {
	output.finish()
	if text := plain(output.text()); text != "" {
		fmt.Fprintf(o, "== %s in %s, until %.1f s\n%s\n", path.Base(program), service, ended.Seconds(),
			strings.TrimSuffix(text, "\n"))
	}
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
