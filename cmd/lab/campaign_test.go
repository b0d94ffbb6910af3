package main

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// A worker is killed and the server is too, in the middle of a campaign: what it comes to is what one machine comes to.
func TestACampaignLosesNoSeedAndCountsNoneTwice(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits until a dead worker is noticed")
	}
	lab := program(t)
	t.Parallel()
	dir := t.TempDir()
	begin := func(args ...string) (*exec.Cmd, *bufio.Scanner) {
		t.Helper()
		c := exec.Command(lab, args...)
		c.Dir, c.Env = dir, append(os.Environ(), "GOMAXPROCS=1")
		out, err := c.StdoutPipe()
		if err == nil {
			err = c.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			c.Process.Kill()
			c.Wait()
		})
		return c, bufio.NewScanner(out)
	}
	server, said := begin("nats", "--listen", "127.0.0.1:0")
	if !said.Scan() || !strings.Contains(said.Text(), "nats://127.0.0.1:") {
		t.Fatalf("the server says %q", said.Text())
	}
	url := said.Text()[strings.Index(said.Text(), "nats://"):]

	args := []string{"run", "multi-master", "--nemesis", "kill", "--time", "1s", "--calm", "1s", "--seeds", "16"}
	first, told := begin("worker", url, "--name", "first")
	whole, _ := begin(append(args, "--workers", url, "--quiet")...)
	for told.Scan() && !strings.Contains(told.Text(), "seeds 2 to ") {
	}
	first.Process.Kill() // with a portion under way
	server.Process.Kill()
	server.Wait()
	if _, said = begin("nats", "--listen", strings.TrimPrefix(url, "nats://")); !said.Scan() {
		t.Fatal("the server does not start again")
	}
	begin("worker", url, "--name", "second", "--quiet")
	ended := make(chan struct{})
	go func() {
		whole.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(3 * time.Minute):
		t.Fatal("the campaign does not end")
	}

	found, _ := filepath.Glob(filepath.Join(dir, "store/multi-master/*/"+campaign.File))
	if len(found) != 1 {
		t.Fatal(found)
	}
	c, err := campaign.Read(filepath.Dir(found[0]))
	if err != nil || c.State != campaign.Finished || c.Runs != 16 || len(c.Workers) != 2 {
		t.Fatalf("%v: %+v", err, c)
	}
	alone := exec.Command(lab, append(args, "--format", "json", "--store", "alone")...)
	alone.Dir = dir
	out, _ := alone.Output()
	var set labs.Set
	if err := json.Unmarshal(out, &set); err != nil {
		t.Fatal(err)
	}
	if set.Sum.Operations != c.Operations || !slices.Equal(set.Guarantees, c.Guarantees) || set.Verdict != c.Verdict {
		t.Errorf("one machine: %v %+v\nworkers: %v %+v", set.Verdict, set.Sum.Operations, c.Verdict, c.Operations)
	}
}
