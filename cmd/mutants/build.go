package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/mutants/mutant"
)

// An insertion is text to insert into a file at a byte offset.
type insertion struct {
	file *mutation.File
	at   int
	text string
}

// markers returns the insertions that record in mutant.Reached which statements run.
func markers(c *mutation.Code) (all []insertion, err error) {
	if len(c.Statements) > len(mutant.Reached) {
		return nil, fmt.Errorf("the code has %d statements, but coverage can track at most %d",
			len(c.Statements), len(mutant.Reached))
	}
	for i, s := range c.Statements {
		all = append(all, insertion{s.File, c.Set.Position(s.From).Offset, fmt.Sprintf("mutant_.Reached[%d] = true; ", i)})
	}
	return all, nil
}

// mutants returns the insertions that add, for each given mutation, a mutated copy of the enclosing function's body.
// mutant.Chosen selects a copy at run time. Mutants are numbered from 1.
func mutants(c *mutation.Code, drawn []*mutation.Site) (all []insertion) {
	for i, p := range drawn {
		open, end := c.Set.Position(p.Func.Body.Lbrace).Offset+1, c.Set.Position(p.Func.Body.Rbrace).Offset
		body := string(p.File.Text[open:p.From]) + p.Text + string(p.File.Text[p.To:end])
		switch r := p.Func.Type.Results; {
		case r == nil:
			body = fmt.Sprintf("func() {%s}(); return", body)
		case labelled(p.Func): // a label may occur only once in a function
			results := string(p.File.Text[c.Set.Position(r.Pos()).Offset:c.Set.Position(r.End()).Offset])
			body = fmt.Sprintf("return func() %s {%s}()", results, body)
		}
		body = fmt.Sprintf(" if mutant_.Chosen == %d {%s};", i+1, body)
		all = append(all, insertion{p.File, open, body})
	}
	return all
}

func labelled(fn *ast.FuncDecl) (yes bool) {
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		_, is := n.(*ast.LabeledStmt)
		yes = yes || is
		return !yes
	})
	return yes
}

// build compiles the package at path with the insertions applied, and returns the executable. It uses an overlay, so the source
// files do not change.
func build(ctx context.Context, c *mutation.Code, root, path, scratch, name string,
	all []insertion) (program string, err error) {
	slices.SortStableFunc(all, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	by := map[*mutation.File][]insertion{}
	for _, i := range all {
		by[i.file] = append(by[i.file], i)
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for i, f := range c.Files {
		if by[f] == nil && !f.Rewritten {
			continue
		}
		var out bytes.Buffer
		at := c.Set.Position(f.Tree.Name.End()).Offset
		out.Write(f.Text[:at])
		if by[f] != nil {
			out.WriteString(`; import mutant_ "faultlab/cmd/mutants/mutant"`)
		}
		for _, i := range by[f] {
			out.Write(f.Text[at:i.at])
			out.WriteString(i.text)
			at = i.at
		}
		out.Write(f.Text[at:])
		instead := filepath.Join(scratch, fmt.Sprintf("%s-%d.go", name, i))
		if err := os.WriteFile(instead, out.Bytes(), 0o600); err != nil {
			return "", err
		}
		overlay.Replace[f.Path] = instead
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	list := filepath.Join(scratch, name+".json")
	if err := os.WriteFile(list, text, 0o600); err != nil {
		return "", err
	}
	program = filepath.Join(scratch, name+".exe")
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-overlay", list, "-o", program, path)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets go build stop its compilers and clean up
	cmd.WaitDelay = 10 * time.Second
	said, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil {
		return "", fmt.Errorf("build %s with the mutants: %w\n%s", path, err, said)
	}
	return program, nil
}

// try runs a trial in a child process, and returns its results.
func try(ctx context.Context, program string, processors int, t mutant.Trial) ([]mutant.Result, error) {
	argument, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program, trialWord, string(argument))
	cmd.Env = append(os.Environ(), fmt.Sprint("GOMAXPROCS=", processors))
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	hold, err := cmd.StdinPipe() // the child exits when this process does
	if err != nil {
		return nil, err
	}
	defer hold.Close()
	err = cmd.Run()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	var results []mutant.Result
	for d := json.NewDecoder(&out); d.More(); {
		var r mutant.Result
		if err := d.Decode(&r); err != nil {
			return nil, fmt.Errorf("read the result of a trial: %w", err)
		}
		results = append(results, r)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		results = append(results, crashResult(exit, said.String()))
	} else if err != nil {
		return nil, err
	}
	return results, nil
}

// crashResult returns the result for a child process that crashed. The Go runtime ends a process at once on stack
// overflow or when memory runs out, so no lab can judge those cases.
func crashResult(exit *exec.ExitError, said string) mutant.Result {
	what := exit.Error()
	for line := range strings.Lines(said) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			what = line
			break
		}
	}
	if strings.Contains(what, "stack overflow") || strings.Contains(what, "out of memory") {
		return mutant.Result{Limit: what}
	}
	return mutant.Result{Lab: what}
}
