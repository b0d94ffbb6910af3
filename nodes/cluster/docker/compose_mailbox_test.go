package docker_test

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestComposeMailboxWithoutFUSEKeepsLinesAcrossRestarts(t *testing.T) {
	needShell(t, false)
	var mu sync.Mutex
	var lines []string
	options := docker.WithoutFUSE()
	options.Mailbox = &docker.Mailbox{
		Links: map[string]string{"output/link": docker.SinkDir + "/file"},
		Receive: func(_ *docker.Compose, _ nodes.ID, line []byte) {
			mu.Lock()
			defer mu.Unlock()
			lines = append(lines, string(line))
		},
	}
	s := up(t, t.TempDir(), `services: {a: {<<: *idle, user: "1000"}}`, options)
	s.want("a", "echo first >/.lab/output/link", "")
	must(t, s.Kill(t.Context(), "a"))
	must(t, s.Boot(t.Context(), "a"))
	s.want("a", "printf second >/.lab/sink/file", "")
	must(t, s.Close())
	if slices.Sort(lines); !s.MailboxIsPolled() || !slices.Equal(lines, []string{"first", "second"}) {
		t.Errorf("polled: %v; lines: %q", s.MailboxIsPolled(), lines)
	}
}

func TestComposeATaskHasAStatusOnlyIfNoFaultEndedIt(t *testing.T) {
	needShell(t, false)
	ctx, s := t.Context(), up(t, t.TempDir(), `services: {a: *idle}`, docker.ComposeOptions{})
	run := func(script string) (int, error) {
		return s.RunTask(ctx, "a", 1, docker.Command{Args: []string{"sh", "-c", script}})
	}
	if status, err := run("exit 3"); status != 3 || err != nil {
		t.Errorf("a command that fails: %d, %v", status, err)
	}
	must(t, s.Pause(ctx, "a"))
	if _, err := run("true"); !errors.Is(err, docker.ErrNotRunning) {
		t.Errorf("in a paused service: %v", err)
	}
	must(t, s.Resume(ctx, "a"))
	ended := make(chan error)
	go func() {
		_, err := run("touch /started; sleep 1h")
		ended <- err
	}()
	for status, _ := run("test -f /started"); status != 0; status, _ = run("test -f /started") {
		time.Sleep(10 * time.Millisecond)
	}
	must(t, s.Kill(ctx, "a"))
	if err := <-ended; !errors.Is(err, docker.ErrInterrupted) {
		t.Errorf("in a service that is killed: %v", err)
	}
}
