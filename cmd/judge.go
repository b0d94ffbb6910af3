package cmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// A question holds the flags of lab check --model.
type question struct {
	model, initial, nullRead, failedCAS string
	consistency, anomalies              []string
	linearizable, sequential, wfr       bool
	budget                              int
	pictures, order                     string
	merge                               bool
	limits                              limits
}

// questionFlags lists the flags that require --model.
var questionFlags = []string{"initial", "null-read", "failed-cas", "consistency", "anomalies", "linearizable-keys", "sequential-keys", "wfr-keys", "budget", "pictures", "merge", "order", "time-limit", "memory-limit"}

func (q *question) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&q.model, "model", "", "judge history files by this `model` (lab list checkers), or by your own in a .star file")
	f.StringVar(&q.initial, "initial", "", "the initial `value` of a register, counter, bank, linearizable collection or mutex; "+
		"{\"x\":0,\"y\":0} for several registers or accounts")
	f.StringVar(&q.nullRead, "null-read", "", "the meaning of a read of null, `initial|unobserved`: it saw the initial state, or its result was not recorded "+
		"(default: unobserved for registers and counters; initial for kv, collections and transactions)")
	f.BoolVar(&q.merge, "merge", false, "read all files as one history, such as the logs of several clients")
	f.StringVar(&q.order, "order", "", "the source of the real-time order of Jepsen's events, `lines|times` "+
		"(default: lines, unless the times contradict them or --merge is given)")
	f.StringVar(&q.failedCAS, "failed-cas", "nothing", "what a failed compare-and-set proves, `nothing|mismatch`; mismatch means that the value differed from the expected one")
	f.StringSliceVar(&q.consistency, "consistency", nil, "the consistency `models` that transactions must satisfy, by Elle's or Adya's names, such as PL-3 (default: strict-serializable, unless --anomalies is given)")
	f.StringSliceVar(&q.anomalies, "anomalies", nil, "look only for these `anomalies`, and for those that imply them")
	f.BoolVar(&q.linearizable, "linearizable-keys", false, "assume that each key is linearizable, to infer the order of its versions")
	f.BoolVar(&q.sequential, "sequential-keys", false, "assume that each key is sequentially consistent, to infer the order of its versions")
	f.BoolVar(&q.wfr, "wfr-keys", false, "assume that writes follow reads within a transaction, to infer the order of versions")
	f.IntVar(&q.budget, "budget", 0, "the maximum number of search `steps` per object or history (default: 20 million)")
	f.StringVar(&q.pictures, "pictures", "", "write pictures of failures into this `folder`: .dot and .svg for cycles, HTML for linearizability")
	q.limits.flags(c)
	words := func(list []string) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return cobra.FixedCompletions(list, cobra.ShellCompDirectiveNoFileComp)
	}
	c.RegisterFlagCompletionFunc("model", words(modelNames()))
	c.RegisterFlagCompletionFunc("consistency", words(txn.Models()))
	c.RegisterFlagCompletionFunc("null-read", words([]string{"initial", "unobserved"}))
	c.RegisterFlagCompletionFunc("order", words([]string{"lines", "times"}))
	c.RegisterFlagCompletionFunc("failed-cas", words([]string{"nothing", "mismatch"}))
}

func modelNames() []string {
	var names []string
	for _, m := range checker.Models {
		names = append(names, m.Name)
	}
	return names
}

// starlarkModel loads the user's model from the file that --model names.
func (q *question) starlarkModel() (checker.Model, error) {
	if q.initial != "" || q.nullRead != "" || q.failedCAS != "nothing" {
		return checker.Model{}, badly("--initial, --null-read and --failed-cas do not apply to a Starlark model; its init and step decide")
	}
	source, err := labs.ReadFile(q.model)
	if err != nil {
		return checker.Model{}, badly("cannot read %s: %w", q.model, cause(err))
	}
	program, err := checker.LoadStarlark(q.model, source)
	if err != nil {
		return checker.Model{}, badly("%w", err)
	}
	return program.Model(), nil
}

// ask validates the flags, and returns the model and its options.
func (q *question) ask() (m checker.Model, asked checker.Question, err error) {
	m, ok := checker.ModelNamed(q.model)
	if strings.EqualFold(filepath.Ext(q.model), ".star") {
		if m, err = q.starlarkModel(); err != nil {
			return m, asked, err
		}
		ok = true
	}
	if !ok && txn.KnownModel(q.model) {
		return m, asked, badly("%s is a consistency model for transactions: use --model list-append --consistency %s, or the same with --model rw-register", q.model, txn.Plain(q.model))
	}
	if !ok {
		return m, asked, badly("%s", unknown("model", q.model, modelNames()))
	}
	if q.initial != "" {
		v, err := history.Parse(q.initial)
		if err != nil {
			return m, asked, badly("--initial %s: expected a number, a word, null, or an object such as {\"x\":0,\"y\":0}", q.initial)
		}
		if err := m.Begins(v); err != nil {
			return m, asked, badly("--initial %s: %w", q.initial, err)
		}
		asked.Initial = &v
	}
	if q.nullRead != "" && q.nullRead != "initial" && q.nullRead != "unobserved" {
		return m, asked, badly("%s", unknown("--null-read", q.nullRead, []string{"initial", "unobserved"}))
	}
	if q.order != "" && q.order != "lines" && q.order != "times" {
		return m, asked, badly("%s", unknown("--order", q.order, []string{"lines", "times"}))
	}
	if q.failedCAS != "nothing" && q.failedCAS != "mismatch" {
		return m, asked, badly("%s", unknown("--failed-cas", q.failedCAS, []string{"nothing", "mismatch"}))
	}
	if (len(q.consistency) > 0 || q.linearizable || q.sequential || q.wfr) && !m.Transactions {
		return m, asked, badly("--consistency, --linearizable-keys, --sequential-keys and --wfr-keys are for transactions: list-append or rw-register, not %s", m.Name)
	}
	if len(q.anomalies) > 0 && m.Anomalies == nil {
		return m, asked, badly("--anomalies: the model %s has no named anomalies; only list-append, rw-register and log do", m.Name)
	}
	for _, name := range q.consistency {
		if !txn.KnownModel(name) {
			return m, asked, badly("%s", unknown("consistency model", name, txn.Models()))
		}
	}
	anomalies := make([]string, len(q.anomalies))
	for i, name := range q.anomalies {
		at := slices.IndexFunc(m.Anomalies, func(known string) bool { return txn.Plain(known) == txn.Plain(name) })
		if at < 0 {
			return m, asked, badly("%s", unknown("anomaly of "+m.Name, name, m.Anomalies))
		}
		anomalies[i] = m.Anomalies[at]
	}
	if q.budget < 0 {
		return m, asked, badly("--budget %d: it must be at least 0", q.budget)
	}
	if err := q.limits.check(); err != nil {
		return m, asked, err
	}
	asked.Race = true
	asked.NullRead, asked.Mismatch, asked.Steps = q.nullRead, q.failedCAS == "mismatch", q.budget
	asked.Txn = txn.Options{Models: q.consistency, Anomalies: anomalies, LinearizableKeys: q.linearizable, SequentialKeys: q.sequential, WFRKeys: q.wfr}
	return m, asked, nil
}

// A judged is the result for one history, as --format json prints it.
type judged struct {
	File        string                       `json:"file"`
	Model       string                       `json:"model"`
	Verdict     history.Verdict              `json:"verdict"`
	Reason      string                       `json:"reason"`
	Anomalies   map[string][]checker.Example `json:"anomalies"`
	Holds       []string                     `json:"holds"`
	Broken      []string                     `json:"broken"`
	Ops         []int                        `json:"ops"`
	Assumptions []string                     `json:"assumptions"`

	picture func(io.Writer) error // writes the model's own page; nil if it has none
}

// judgeFiles judges each file, and prints its result as soon as it is known. A file that cannot be read is reported on standard
// error, and the other files are still judged.
func (a *app) judgeFiles(ctx context.Context, q *question, formats []string, quiet bool, files []string) error {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // a history may be large
	m, asked, err := q.ask()
	if err != nil {
		return err
	}
	if len(formats) > 1 || len(formats) == 1 && formats[0] != "text" && formats[0] != "json" {
		return badly("--format %s: with --model, give one format, text or json", strings.Join(formats, " --format "))
	}
	if len(files) == 0 {
		return badly("no history given: name one or more files, or - for standard input")
	}
	if i := slices.Index(files, standardInput); i >= 0 && slices.Contains(files[i+1:], standardInput) {
		return badly("- is given twice, but standard input can be read only once")
	}
	drawn, err := openPictures(q.pictures)
	if err != nil {
		return err
	}
	asJSON := len(formats) == 1 && formats[0] == "json"
	count := map[history.Verdict]int{}
	unreadable := 0
	histories := [][]string{files}
	if !q.merge {
		histories = slices.Collect(slices.Chunk(files, 1))
	}
	for _, names := range histories {
		found, err := q.judgeHistory(ctx, m, asked, names)
		var bad *failure
		switch {
		case errors.As(err, &bad):
			unreadable++
			fmt.Fprintf(a.err, "lab: %s\n", bad)
			continue
		case err != nil:
			return err
		}
		count[found.Verdict]++
		if err := a.printJudged(found, asJSON); err != nil {
			return badly("cannot write to standard output: %w", cause(err))
		}
		if err := drawn.draw(found, a.err); err != nil {
			return err
		}
	}
	if len(histories) > 1 && !asJSON && !quiet {
		line := fmt.Sprintf("%d files: %d pass, %d fail, %d unknown", len(files), count[history.Pass], count[history.Fail], count[history.Undetermined])
		if unreadable > 0 {
			line += fmt.Sprintf(", %d could not be read", unreadable)
		}
		fmt.Fprintln(a.out, line)
	}
	switch {
	case unreadable > 0:
		return verdict{Usage}
	case count[history.Fail] > 0:
		return verdict{Failed}
	case count[history.Undetermined] > 0:
		return verdict{Unknown}
	}
	return nil
}

// judgeHistory judges the history in one or more files or run folders, within the limits. An unreadable or malformed file gives
// a *failure.
func (q *question) judgeHistory(ctx context.Context, m checker.Model, asked checker.Question, names []string) (judged, error) {
	var files []*historyInput
	for _, name := range names {
		file, err := openHistory(name)
		if err != nil {
			return judged{}, err
		}
		defer file.Close()
		files = append(files, newHistoryInput(name, file))
	}
	name := strings.Join(names, " + ")
	found := make(chan checker.Judgement, 1)
	failed := make(chan error, 1)
	late := q.limits.within(ctx, func(ctx context.Context) {
		asked.Context = ctx
		if r, err := q.judge(m, asked, files); err != nil {
			failed <- err
		} else {
			found <- r
		}
	})
	var r checker.Judgement
	if late != nil {
		r.Result = history.Doubted("%s", late)
	} else {
		select {
		case err := <-failed:
			if crash := (*labs.Crash)(nil); errors.As(err, &crash) {
				return judged{}, err
			}
			if errors.Is(err, checker.ErrModelBug) {
				return judged{}, badly("%s was not judged: %w", name, err)
			}
			return judged{}, misread(name, err)
		case r = <-found:
		}
	}
	if r.Anomalies == nil {
		r.Anomalies = map[string][]checker.Example{}
	}
	return judged{
		File: name, Model: m.Name, Verdict: r.Verdict, Reason: r.Reason, Anomalies: r.Anomalies, Holds: filled(r.Holds),
		Broken: filled(r.Broken), Ops: filled(r.Ops), Assumptions: filled(r.Assumptions), picture: r.Picture,
	}, nil
}

// judge reads and judges a history. If the times of a file contradict its lines, it reads the file again by its times.
func (q *question) judge(m checker.Model, asked checker.Question, inputs []*historyInput) (r checker.Judgement, err error) {
	defer labs.Recover(&err)
	files := make([]history.File, len(inputs))
	for i, in := range inputs {
		files[i] = history.File{Name: in.name, Text: in}
	}
	order := map[string]history.Order{"": history.Checked, "lines": history.ByLines, "times": history.ByTimes}[q.order]
	r, err = m.Judge(history.Ahead(history.ReadFiles(files, order)), asked)
	var at *history.SyntaxError
	if !errors.Is(err, history.ErrOrder) || !errors.As(err, &at) {
		return r, err
	}
	if files[0].Text = inputs[0].again(); files[0].Text == nil {
		return r, err
	}
	r, err = m.Judge(history.Ahead(history.ReadFiles(files, history.ByTimes)), asked)
	note := fmt.Sprintf("the lines are not in real-time order: line %d has an earlier time than a line before it "+
		"(--order lines ignores times)", at.Line)
	r.Assumptions = slices.Insert(r.Assumptions, 0, note)
	return r, err
}

const (
	historyFile   = "history.jsonl" // in a run folder
	standardInput = "-"
)

// openHistory opens a history file, that of a run folder, or standard input.
func openHistory(name string) (io.ReadCloser, error) {
	path := name
	if name == standardInput {
		return io.NopCloser(os.Stdin), nil
	}
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		path = filepath.Join(name, historyFile)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, badly("cannot read %s: %w", path, cause(err))
	}
	return file, nil
}

// misread returns the error for an unreadable file. For a syntax error it gives the file, line, column and expected text.
func misread(name string, err error) error {
	if in := (*history.FileError)(nil); errors.As(err, &in) {
		name, err = in.Name, in.Err
	}
	if at := (*history.SyntaxError)(nil); errors.As(err, &at) {
		return badly("%s:%d:%d: want %s", name, at.Line, at.Column, at.Want)
	}
	return badly("cannot read %s: %w", name, cause(err))
}

func filled[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func (a *app) printJudged(j judged, asJSON bool) error {
	if asJSON {
		enc := json.NewEncoder(a.out)
		enc.SetEscapeHTML(false)
		return enc.Encode(j)
	}
	line := fmt.Sprintf("%-7s %s: %s", j.Verdict, escape.Line(j.File), strings.ReplaceAll(j.Reason, "\n", " "))
	if len(j.Broken) > 0 {
		line += "; violated: " + strings.Join(j.Broken, ", ")
		if len(j.Holds) > 0 {
			line += "; still holds: " + strings.Join(j.Holds, ", ")
		}
	}
	for _, assumption := range j.Assumptions {
		line += "\n        assumed: " + escape.Line(assumption)
	}
	_, err := fmt.Fprintln(a.out, line)
	return err
}
