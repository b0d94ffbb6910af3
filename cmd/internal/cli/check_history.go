package cli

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
	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/cause"
	"faultlab/labs"
)

// A historyFlags holds the flags of lab check --model.
type historyFlags struct {
	model, initial, nullRead, failedCAS string
	consistency, anomalies              []string
	linearizable, sequential, wfr       bool
	budget                              int
	pictures, order                     string
	merge                               bool
	negativeBalances                    bool
	limits                              limits

	porcupineAll bool        // also applies to a run folder
	store        store.Store // receives a history on which the checkers disagree
}

// historyFlagNames lists the flags that require --model.
var historyFlagNames = []string{
	"initial", "null-read", "failed-cas", "consistency", "anomalies", "linearizable-keys", "sequential-keys",
	"wfr-keys", "budget", "pictures", "merge", "order", "time-limit", "memory-limit", "negative-balances",
}

func (q *historyFlags) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&q.model, "model", "",
		"judge history files by this `model` (lab list checkers), or by your own in a .star file")
	f.StringVar(&q.initial, "initial", "",
		"the initial `value` of a register, counter, bank, linearizable collection or mutex; "+
			"{\"x\":0,\"y\":0} for several registers or accounts")
	f.StringVar(&q.nullRead, "null-read", "", "the meaning of a read of null, `initial|unobserved`: "+
		"it saw the initial state, or its result was not recorded, as in Knossos's files (default: initial)")
	f.BoolVar(&q.negativeBalances, "negative-balances", false, "allow negative balances in the model bank")
	f.BoolVar(&q.merge, "merge", false, "read all files as one history, such as the logs of several clients")
	f.StringVar(&q.order, "order", "", "the source of the real-time order of Jepsen's events, `lines|times` "+
		"(default: lines, unless the times contradict them or --merge is given)")
	f.StringVar(&q.failedCAS, "failed-cas", "nothing", "what a failed compare-and-set proves, `nothing|mismatch`; "+
		"mismatch means that the value differed from the expected one")
	f.StringSliceVar(&q.consistency, "consistency", nil, "the consistency `models` that transactions must satisfy, "+
		"by Elle's or Adya's names, such as PL-3 (default: strict-serializable, unless --anomalies is given)")
	f.StringSliceVar(&q.anomalies, "anomalies", nil, "look only for these `anomalies`, and for those that imply them")
	f.BoolVar(&q.linearizable, "linearizable-keys", false,
		"assume that each key is linearizable, to infer the order of its versions")
	f.BoolVar(&q.sequential, "sequential-keys", false,
		"assume that each key is sequentially consistent, to infer the order of its versions")
	f.BoolVar(&q.wfr, "wfr-keys", false,
		"assume that writes follow reads within a transaction, to infer the order of versions")
	f.IntVar(&q.budget, "budget", 0, "the maximum number of search `steps` per object or history (default: 20 million)")
	f.StringVar(&q.pictures, "pictures", "",
		"write pictures of failures into this `folder`: .dot and .svg for cycles, HTML for linearizability")
	q.limits.flags(c)
	c.Flags().BoolVar(&q.porcupineAll, "porcupine-all", false, runspec.PorcupineHelp)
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
func (q *historyFlags) starlarkModel() (checker.Model, error) {
	source, err := labs.ReadFile(q.model)
	if err != nil {
		return checker.Model{}, usage.Errorf("cannot read %s: %w", q.model, usage.Cause(err))
	}
	program, err := checker.LoadStarlark(q.model, source)
	if err != nil {
		return checker.Model{}, usage.Errorf("%w", err)
	}
	return program.Model(), nil
}

// validate validates the flags, and returns the model and its options.
func (q *historyFlags) validate() (m checker.Model, question checker.Question, err error) {
	m, ok := checker.ModelNamed(q.model)
	if strings.EqualFold(filepath.Ext(q.model), ".star") {
		if m, err = q.starlarkModel(); err != nil {
			return m, question, err
		}
		ok = true
	}
	// A name such as serializable is an isolation level. It belongs in --consistency, because --model must also say which
	// operations the history has.
	if !ok && txn.KnownModel(q.model) {
		return m, question, usage.Errorf("%s is a consistency model for transactions: use --model list-append "+
			"--consistency %s, or the same with --model rw-register", q.model, txn.Plain(q.model))
	}
	if !ok {
		return m, question, usage.Errorf("%s", usage.Unknown("model", q.model, modelNames()))
	}
	// This flag replaces the model, so it comes before the checks that use the model.
	if q.negativeBalances {
		if m, ok = m.WithNegativeBalances(); !ok {
			return m, question, usage.Errorf("--negative-balances is for the model bank, not %s", m.Name)
		}
	}
	if q.initial != "" {
		v, err := history.Parse(q.initial)
		if err != nil {
			return m, question, usage.Errorf("--initial %s: expected a number, a word, null, "+
				"or an object such as {\"x\":0,\"y\":0}", q.initial)
		}
		question.Initial = &v
	}
	if q.order != "" && q.order != "lines" && q.order != "times" {
		return m, question, usage.Errorf("%s", usage.Unknown("--order", q.order, []string{"lines", "times"}))
	}
	if q.failedCAS != "nothing" && q.failedCAS != "mismatch" {
		return m, question, usage.Errorf("%s", usage.Unknown("--failed-cas", q.failedCAS, []string{"nothing", "mismatch"}))
	}
	for _, name := range q.consistency {
		if !txn.KnownModel(name) {
			return m, question, usage.Errorf("%s", usage.Unknown("consistency model", name, txn.Models()))
		}
	}
	for _, name := range q.anomalies {
		known := func(anomaly string) bool { return txn.Plain(anomaly) == txn.Plain(name) }
		if m.Anomalies != nil && !slices.ContainsFunc(m.Anomalies, known) {
			return m, question, usage.Errorf("%s", usage.Unknown("anomaly of "+m.Name, name, m.Anomalies))
		}
	}
	if q.budget < 0 {
		return m, question, usage.Errorf("--budget %d: it must be at least 0", q.budget)
	}
	if err := q.limits.check(); err != nil {
		return m, question, err
	}
	question.Race = true
	question.NullRead, question.Mismatch, question.Steps = q.nullRead, q.failedCAS == "mismatch", q.budget
	question.Txn = txn.Options{
		Models: q.consistency, Anomalies: q.anomalies, LinearizableKeys: q.linearizable, SequentialKeys: q.sequential,
		WFRKeys: q.wfr,
	}
	if err := m.Accepts(question); err != nil { // before any file is read
		return m, question, usage.Errorf("%w", err)
	}
	return m, question, nil
}

// A historyResult is the result for one history, as --format json prints it.
type historyResult struct {
	File        string                       `json:"file"`
	Model       string                       `json:"model"`
	Verdict     history.Verdict              `json:"verdict"`
	Reason      string                       `json:"reason"`
	Anomalies   map[string][]checker.Example `json:"anomalies"`
	Holds       []string                     `json:"holds"`
	Broken      []string                     `json:"broken"`
	Ops         []int                        `json:"ops"`
	Assumptions []string                     `json:"assumptions"`
	Porcupine   *history.Confirmation        `json:"porcupine,omitempty"`

	picture func(io.Writer) error // writes the model's own page; nil if it has none
}

// judgeFiles judges each file, and prints its result as soon as it is known. A file that cannot be read is reported on
// standard error, and the other files are still judged.
func (a *app) judgeFiles(ctx context.Context, q *historyFlags, out *output.Writer, files []string) error {
	if q.limits.memory > 0 { // Pace would replace the limit, and reserves memory that counts towards it
		defer debug.SetGCPercent(debug.SetGCPercent(memory.Frugal))
	} else {
		_, stop := memory.Pace(2, memory.Generous) // the reader and the checker each allocate as much as a run
		defer stop()
	}
	m, question, err := q.validate()
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return usage.Errorf("no history given: name one or more files, or - for standard input")
	}
	if i := slices.Index(files, standardInput); i >= 0 && slices.Contains(files[i+1:], standardInput) {
		return usage.Errorf("- is given twice, but standard input can be read only once")
	}
	drawn, err := openPictures(q.pictures)
	if err != nil {
		return err
	}
	if err := a.openOutput(out); err != nil {
		return err
	}
	defer out.Discard()
	var results []output.History
	count := map[history.Verdict]int{}
	unreadable := 0
	histories := [][]string{files}
	if !q.merge {
		histories = slices.Collect(slices.Chunk(files, 1))
	}
	for _, names := range histories {
		found, err := q.judgeHistory(ctx, m, question, names)
		var bad *usage.Error
		switch {
		case errors.As(err, &bad):
			unreadable++
			results = append(results, output.History{
				File: strings.Join(names, " + "), Verdict: history.Undecided(cause.Incomplete), Reason: bad.Error(),
			})
			fmt.Fprintf(a.err, "lab: %s\n", bad)
			continue
		case err != nil:
			return err
		}
		count[found.Verdict]++
		result, err := found.printable()
		if err != nil {
			return err
		}
		if err := out.PrintHistory(result); err != nil {
			return err
		}
		results = append(results, result)
		a.unsaved.note(drawn.draw(found, a.err))
	}
	summary := ""
	if len(histories) > 1 && !out.Quiet {
		summary = fmt.Sprintf("%d files: %d pass, %d fail, %d unknown",
			len(files), count[history.Pass], count[history.Fail], count[history.Undetermined])
		if unreadable > 0 {
			summary += fmt.Sprintf(", %d could not be read", unreadable)
		}
	}
	if err := out.PrintHistories(m.Name, results, summary); err != nil {
		return err
	}
	switch {
	case unreadable > 0:
		return silentExit{Usage}
	case count[history.Fail] > 0:
		return silentExit{Failed}
	case count[history.Undetermined] > 0:
		return silentExit{Unknown}
	}
	return nil
}

// judgeHistory judges the history in one or more files or run folders, within the limits. An unreadable or malformed
// file gives a *usage.Error.
func (q *historyFlags) judgeHistory(ctx context.Context, m checker.Model, question checker.Question,
	names []string) (historyResult, error) {
	var files []*historyInput
	for _, name := range names {
		file, err := openHistory(name)
		if err != nil {
			return historyResult{}, err
		}
		defer file.Close()
		files = append(files, newHistoryInput(name, file))
	}
	name := strings.Join(names, " + ")
	found := make(chan checker.Judgement, 1)
	failed := make(chan error, 1)
	question.Confirm = q.confirmation()
	late := q.limits.within(ctx, func(ctx context.Context) {
		question.Context = ctx
		if r, err := q.judge(m, question, files); err != nil {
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
			if _, ok := errors.AsType[*labs.Crash](err); ok {
				return historyResult{}, err
			}
			if errors.Is(err, checker.ErrModelBug) {
				return historyResult{}, usage.Errorf("%s was not judged: %w", name, err)
			}
			return historyResult{}, historyError(name, err)
		case r = <-found:
		}
		if why := question.Confirm.Disagreement; why != "" {
			return historyResult{}, disputedHistory(q.store, name, why, files)
		}
		r.Porcupine = question.Confirm.Results()
	}
	if r.Anomalies == nil {
		r.Anomalies = map[string][]checker.Example{}
	}
	return historyResult{
		File: name, Model: m.Name, Verdict: r.Verdict, Reason: r.Reason, Anomalies: r.Anomalies, Holds: nonNil(r.Holds),
		Broken: nonNil(r.Broken), Ops: nonNil(r.Ops), Assumptions: nonNil(r.Assumptions), picture: r.Picture,
		Porcupine: r.Porcupine,
	}, nil
}

// judge reads and judges a history. If a file's timestamps contradict the order of its lines, judge reads the file
// again and orders it by timestamp.
func (q *historyFlags) judge(m checker.Model, question checker.Question,
	inputs []*historyInput) (r checker.Judgement, err error) {
	defer labs.Recover(&err)
	files := make([]history.File, len(inputs))
	for i, in := range inputs {
		files[i] = history.File{Name: in.name, Text: in}
	}
	order := map[string]history.Order{"": history.Checked, "lines": history.ByLines, "times": history.ByTimes}[q.order]
	r, err = m.Judge(history.Ahead(history.ReadFiles(files, order)), question)
	var at *history.SyntaxError
	if !errors.Is(err, history.ErrOrder) || !errors.As(err, &at) {
		return r, err
	}
	if files[0].Text = inputs[0].reread(); files[0].Text == nil {
		return r, err
	}
	r, err = m.Judge(history.Ahead(history.ReadFiles(files, history.ByTimes)), question)
	note := fmt.Sprintf("the lines are not in real-time order: line %d has an earlier time than a line before it "+
		"(--order lines ignores times)", at.Line)
	r.Assumptions = slices.Insert(r.Assumptions, 0, note)
	return r, err
}

const (
	historyFile   = "history.jsonl" // in a run folder
	standardInput = "-"
)

// openHistory opens a history file, the history in a run folder, or standard input.
func openHistory(name string) (io.ReadCloser, error) {
	path := name
	if name == standardInput {
		return io.NopCloser(os.Stdin), nil
	}
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		path = historyIn(name)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Errorf("cannot read %s: %w", path, usage.Cause(err))
	}
	return file, nil
}

// historyIn returns the path of the history in a run folder of lab, Jepsen or Maelstrom.
func historyIn(folder string) string {
	for _, name := range []string{historyFile, "history.edn", "history.json", "history.txt", "jepsen.log"} {
		for _, suffix := range []string{"", ".gz"} {
			path := filepath.Join(folder, name+suffix)
			if _, err := os.Stat(path); err == nil {
				return path
			}
		}
	}
	return filepath.Join(folder, historyFile)
}

// historyError returns the error for an unreadable file. For a syntax error it gives the file, line, column and
// expected text.
func historyError(name string, err error) error {
	if in, ok := errors.AsType[*history.FileError](err); ok {
		name, err = in.Name, in.Err
	}
	if at, ok := errors.AsType[*history.SyntaxError](err); ok {
		return usage.Errorf("%s:%d:%d: want %s", name, at.Line, at.Column, at.Want)
	}
	return usage.Errorf("cannot read %s: %w", name, usage.Cause(err))
}

func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// printable returns the result with its text and its JSON.
func (j historyResult) printable() (output.History, error) {
	var encoded strings.Builder
	enc := json.NewEncoder(&encoded)
	enc.SetEscapeHTML(false)
	err := enc.Encode(j)
	line := fmt.Sprintf("%-7s %s: %s", j.Verdict, escape.Line(j.File), strings.ReplaceAll(j.Reason, "\n", " "))
	if len(j.Broken) > 0 {
		line += "; violated: " + strings.Join(j.Broken, ", ")
		if len(j.Holds) > 0 {
			line += "; still holds: " + strings.Join(j.Holds, ", ")
		}
	}
	if j.Porcupine != nil {
		line += "; " + j.Porcupine.String()
	}
	for _, assumption := range j.Assumptions {
		line += "\n        assumed: " + escape.Line(assumption)
	}
	return output.History{File: j.File, Verdict: j.Verdict, Reason: j.Reason, Text: line + "\n", JSON: encoded.String()}, err
}
