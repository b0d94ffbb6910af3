package composetest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/labs/tools/report"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Check ends the cluster and checks the recorded operations. model is the name of a model of lab check, such as "kv",
// "set" or "list-append", or the path of a Starlark file. Unless the verdict is pass, Check marks the test as failed, with
// the reason and the path of an HTML report. Check must be the last use of the cluster, so call [Cluster.Heal] and record
// the final reads before it.
func (c *Cluster) Check(model string) {
	c.t.Helper()
	c.CheckWith(model, checker.Question{})
}

// CheckWith is like [Cluster.Check], with the options of lab check, such as the initial value or the consistency model of
// transactions.
func (c *Cluster) CheckWith(model string, q checker.Question) {
	c.t.Helper()
	if c.ended {
		c.t.Fatal("composetest: a cluster can be checked only once")
	}
	m, err := findModel(model)
	if err != nil {
		c.t.Fatalf("composetest: %v", err)
	}
	var misread error
	c.judge = func(h *history.History) history.Result {
		var result history.Result
		if result, misread = judge(m, q, h); misread != nil {
			return history.Doubted("%v", misread)
		}
		return result
	}
	if err := c.end(); err != nil {
		c.t.Fatalf("composetest: %v", err)
	}
	result := c.run.Judged[0].Result
	if result.Porcupine != nil {
		result.Reason += "; " + result.Porcupine.String()
	}
	switch {
	case misread != nil:
		c.t.Errorf("composetest: model %s cannot judge the operations: %v\n%s", m.Name, misread, c.save())
	case c.run.Verdict == history.Pass:
		c.t.Logf("composetest: pass by model %s: %s", m.Name, result.Reason)
		logMissedFaults(c.t, c.run.MissedFaults())
	default:
		if result.Verdict == history.Pass {
			result.Reason = c.run.Reason
		}
		c.t.Errorf("composetest: %s by model %s, with seed %d: %s\n%s",
			c.run.Verdict, m.Name, c.options.Seed, result.Reason, c.save())
	}
}

// findModel returns the built-in model of that name, or the model of a Starlark file.
func findModel(name string) (checker.Model, error) {
	if strings.EqualFold(filepath.Ext(name), ".star") {
		source, err := labs.ReadFile(name)
		if err != nil {
			return checker.Model{}, err
		}
		program, err := checker.LoadStarlark(filepath.Base(name), source)
		if err != nil {
			return checker.Model{}, err
		}
		return program.Model(), nil
	}
	if m, ok := checker.ModelNamed(name); ok {
		return m, nil
	}
	var names []string
	for _, m := range checker.Models {
		names = append(names, m.Name)
	}
	return checker.Model{}, fmt.Errorf("unknown model %q: use a .star file, or one of %s", name, strings.Join(names, ", "))
}

// judged returns the lab with a single guarantee, which [Cluster.Check] fills in later.
func (c *Cluster) judged(lab labs.Lab) labs.Lab {
	g := labs.Guarantee{
		ID: "M1", Name: "model", Required: true, Statement: "The operations that the test recorded satisfy its model.",
		Checker: checker.Func(func(h *history.History) history.Result {
			if c.judge == nil {
				return history.Doubted("the test ended without a call of Check")
			}
			return c.judge(h)
		}),
	}
	for _, k := range nemesis.Kinds {
		g.Under = append(g.Under, k.Name)
	}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{g} }
	lab.System.Bodies = append(lab.System.Bodies, request{}, reply{})
	lab.Defaults.WarmUp = time.Millisecond
	return lab
}

// judge reads the operations as lab check --model reads them from the saved history, so that both give the same verdict.
func judge(m checker.Model, q checker.Question, h *history.History) (history.Result, error) {
	if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		return history.Doubted("no operation succeeded (%d recorded)", len(h.Ops)), nil
	}
	codec, err := wire.New(request{}, reply{})
	if err != nil {
		return history.Result{}, err
	}
	var text bytes.Buffer
	if err := history.WriteOps(&text, h.Ops, codec); err != nil {
		return history.Result{}, err
	}
	q.Confirm = h.Confirm
	judgement, err := m.Judge(history.ReadAny(&text), q)
	if at, ok := errors.AsType[*history.SyntaxError](err); ok {
		err = fmt.Errorf("line %d of history.jsonl: want %s", at.Line, at.Want)
	}
	for _, assumption := range judgement.Assumptions {
		judgement.Reason += "; assumed: " + assumption
	}
	return judgement.Result, err
}

// save writes the run folder, and returns a line with the path of the report or with the reason why there is none.
func (c *Cluster) save() string { return save(c.t, c.run, c.lab, c.options.Store) }

func save(t testing.TB, run *labs.Run, lab labs.Lab, folder string) string {
	store, err := filepath.Abs(folder)
	if folder == "" {
		store, err = os.MkdirTemp("", "lab-test-")
	}
	if err != nil {
		return "the report could not be saved: " + err.Error()
	}
	now := time.Now()
	name := fmt.Sprintf("%s-%d", now.UTC().Format("20060102T150405Z"), run.Options.Seed)
	page := func(w io.Writer) error {
		command := fmt.Sprintf("LAB_SEED=%d go test -run '^%s$'", run.Options.Seed, t.Name())
		if len(run.Options.Vary) > 0 { // the seed alone does not give the faults that the set chose
			command = "lab replay " + filepath.Join(store, lab.Name, name)
		}
		return report.Write(w, run, report.Options{Command: command, Files: labs.Files(), Pictures: run.Pictures()})
	}
	dir, err := run.Save(filepath.Join(store, lab.Name, name), labs.Origin{Started: now}, lab.System, page)
	if err != nil {
		return "the report could not be saved: " + err.Error()
	}
	ownrun.Run(dir).Mark()
	return "report: " + filepath.Join(dir, "report.html")
}
