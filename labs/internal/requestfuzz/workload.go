package requestfuzz

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"faultlab/labs"
	"faultlab/labs/tools/report"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// besideWorkload sends requests during an ordinary run, as a plan or the playground does. It returns an error if a node
// or lab crashes. The verdict does not count, because the checkers assume that only the workload changes the data.
func (c *corpus) besideWorkload(seed uint64, requests []Exchange) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = panicError(cause)
		}
	}()
	var plan nemesis.Schedule
	for i, x := range requests {
		text, err := c.codec.Encode(x.Request)
		if err != nil {
			return err
		}
		plan = append(plan, nemesis.Fault{
			Kind: nemesis.Manual, Form: "request", Nodes: []nodes.ID{x.Node}, Request: string(text),
			At: recordedTime * time.Duration(i) / time.Duration(len(requests)),
		})
	}
	run, err := labs.Do(context.Background(), c.Lab, labs.Options{
		Seed: 1 + seed/workloadEvery%recordedRuns, Time: recordedTime, Rate: recordedRate, Plan: plan, Start: c.start,
	})
	if err != nil {
		return err
	}
	if len(run.Broken) > 0 {
		return run.Broken[0]
	}
	for _, j := range run.Judged {
		if len(run.Unfit) > 0 && j.ID == run.Unfit[0] {
			return fmt.Errorf("the checker of %s panicked: %s", j.ID, j.Reason)
		}
	}
	store, err := os.MkdirTemp("", "lab-requests-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(store)
	page := func(w io.Writer) error { return report.Write(w, run, report.Options{}) }
	dir, err := run.Save(filepath.Join(store, "run"), labs.Origin{}, c.Lab.System, page)
	if err != nil {
		return err
	}
	_, _, _, err = labs.Load(dir, []labs.Lab{c.Lab})
	return err
}

// panicError describes a recovered panic, with its stack.
func panicError(cause any) error { return fmt.Errorf("panic: %.500v\n%s", cause, debug.Stack()) }
