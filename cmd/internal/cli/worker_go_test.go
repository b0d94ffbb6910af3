//go:build linux && (amd64 || arm64)

package cli

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"faultlab/labs/tools/campaign"
)

// testGoCampaign starts two worker processes, each with its own copy of the files, and kills one during a batch.
func testGoCampaign(t *testing.T) {
	url := startNATS(t)
	var workers []*exec.Cmd
	for _, name := range []string{"survivor", "victim"} {
		c := exec.Command(os.Args[0], "worker", url, "compose.yaml", "--set", "sync=no", "--name", name)
		c.Dir = t.TempDir()
		c.Env = append(os.Environ(), nodeArgs+"=typed", "TMPDIR="+t.TempDir())
		c.Stderr = os.Stderr
		if err := cmp.Or(os.CopyFS(c.Dir, os.DirFS(".")), c.Start()); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Process.Kill(); c.Wait() })
		workers = append(workers, c)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	conn, err := campaign.Credentials{}.Connect(url, "administrator", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, _ := jetstream.New(conn)
	await := func(state func(*jetstream.ConsumerInfo) bool) (config jetstream.ConsumerConfig) {
		for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			if stream, err := js.Stream(ctx, "faultlab-work"); err == nil {
				for info := range stream.ListConsumers(ctx).Info() {
					if state(info) {
						return info.Config
					}
				}
			}
		}
		return config
	}
	await(func(i *jetstream.ConsumerInfo) bool { return i.NumWaiting == 2 })
	killed := make(chan error, 1)
	go func() {
		config := await(func(i *jetstream.ConsumerInfo) bool { return i.NumAckPending == 2 })
		workers[1].Process.Kill()
		config.AckWait = 2 * time.Second // in place of 20 s
		_, err := js.UpdateConsumer(ctx, "faultlab-work", config)
		killed <- err
	}()

	const set = "lab run compose.yaml --nemesis power-loss:all --time 8s --calm 3s --set sync=no --seeds 8"
	out := typeWith(t, ctx, nil, Failed, set+" --workers "+url)
	cancel()
	if err := <-killed; err != nil {
		t.Fatalf("no worker was killed during a batch: %v", err)
	}
	c := lastCampaign(t)
	typeGo(t, Failed, set+" --store alone")
	alone := wantSameRuns(t, c, "alone")
	if contentOf(t, "store/latest/coverage.out") != contentOf(t, filepath.Dir(alone.path), "coverage.out") {
		t.Errorf("the coverage is %v, and on one machine %v", c.Coverage, alone.Coverage)
	}
	typeGo(t, Failed, lineAfter(t, out, "  repeat it:"))
	wantAll(t, typeGo(t, Failed, "lab replay store/"+c.Groups[0].Shrunk), "the same bytes")
}
