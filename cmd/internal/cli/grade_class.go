package cli

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"faultlab/cmd/internal/grading"
	"faultlab/internal/pool"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/gosim"
)

// gradeClass implements "lab grade --all", which grades every submission of a class.
func (m *grader) gradeClass(ctx context.Context) error {
	rules, err := m.rulesHash()
	if err != nil {
		return err
	}
	class := &grading.Class{
		Assignment: m.assignment, Lab: m.lab, File: m.path, Source: m.all, Dir: cmp.Or(m.to, gradebooks), Shared: m.to == "",
		Version: versionID(),
		Rules:   rules, Command: m.childCommand, Progress: m.out, Warnings: m.err,
		SameSeeds:   m.secret == nil || m.assignment.SameSeeds,
		CanSimulate: func() bool { return gosim.OrdinaryAvailable() == nil },
	}
	if m.part != "" {
		class.Part, class.Parts, err = parsePart(m.part)
		if err != nil {
			return err
		}
	}
	if m.quiet {
		class.Progress = io.Discard
	}
	if !m.trust { // warm the caches once, and not in every process at the same time
		class.Prepare = func(ctx context.Context) {
			for i := range m.assignment.Build {
				m.warmCache(ctx, &m.assignment.Build[i]) // only a submission that selects this build reports an error
			}
		}
	}
	if err = class.Grade(ctx); errors.Is(err, grading.ErrInterrupted) {
		fmt.Fprintln(m.out, "interrupted: the gradebook is incomplete; run the same command again to continue")
		return silentExit{Unknown}
	}
	return err
}

// rulesHash returns a hash of all inputs of a grade other than the submission.
func (m *grader) rulesHash() ([]byte, error) {
	build, err := buildID()
	if err != nil {
		return nil, err
	}
	key := hmac.New(sha256.New, m.secret)
	key.Write([]byte("which key it is"))
	h := sha256.New()
	err = json.NewEncoder(h).Encode([]any{grading.Rules(m.assignment), build, m.public, m.trust, m.store, key.Sum(nil)})
	return h.Sum(nil), err
}

// childCommand returns the lab grade process for one submission of a class.
func (m *grader) childCommand(ctx context.Context, s grade.Submission, jsonPath, htmlPath string) (*exec.Cmd, error) {
	self, err := executable()
	if err != nil {
		return nil, err
	}
	args := []string{
		"grade", m.path, "--in-class", "--quiet", "--format", "json=" + jsonPath, "--format", "html=" + htmlPath,
	}
	for _, p := range s.Paths {
		args = append(args, "--submission", p)
	}
	for _, path := range []string{m.all, cmp.Or(m.to, gradebooks), m.key, m.store} {
		args = append(args, "--hide", path)
	}
	if m.store != "" {
		args = append(args, "--store", filepath.Join(m.store, strings.TrimSuffix(filepath.Base(htmlPath), ".html")))
	}
	if m.secret != nil || !m.public {
		args = append(args, "--student", s.Student)
	}
	if m.public {
		args = append(args, "--public")
	}
	if m.trust {
		args = append(args, "--trust")
	}
	c := exec.CommandContext(ctx, self, args...)
	processors := max(1, runtime.GOMAXPROCS(0)/pool.Jobs(ctx))
	c.Env = append(os.Environ(), gradeKeyEnv+"="+string(m.secret), fmt.Sprint("GOMAXPROCS=", processors))
	return c, nil
}
