package gosim

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// This file lets a user build with a release of Go that lab does not support, if that release passes the self-test.

const untestedGoVariable = "LAB_UNTESTED_GO"

func allowsUntestedGo() bool {
	allowed, _ := strconv.ParseBool(os.Getenv(untestedGoVariable))
	return allowed
}

// requireSelfTest returns an error unless the toolchain passes the self-test, or has passed it with this lab before.
func (b *builder) requireSelfTest(ctx context.Context, t toolchain) error {
	record := t.passRecord()
	if _, err := os.Stat(record); err == nil {
		return nil
	}
	if err := Available(); err != nil {
		return t.unsupported("the self-test for an untested release cannot run here\n(" + err.Error() + ")")
	}
	b.warn(t.GOVERSION + " is untested, so lab runs a self-test first")
	if err := b.selfTest(ctx, t); err != nil {
		return t.unsupported("it fails lab's self-test\n(" + err.Error() + ")")
	}
	if record != "" && os.MkdirAll(filepath.Dir(record), 0o777) == nil {
		_ = os.WriteFile(record, []byte(t.GOVERSION+"\n"), 0o666) // without the record, the self-test runs again
	}
	return nil
}

// passRecord returns the path of the file that records a pass of the self-test, or "" if a pass cannot be recorded. The
// path changes when lab or the go command is replaced.
func (t toolchain) passRecord() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	lab, _ := os.Executable() // Stat fails for "" too
	goCommand, _ := exec.LookPath(t.command())
	key := fmt.Appendf(nil, "%q %q %s", t.GOVERSION, t.GOEXPERIMENT, Arch)
	for _, path := range []string{lab, goCommand} {
		info, err := os.Stat(path)
		if err != nil {
			return ""
		}
		key = fmt.Appendf(key, " %d %d", info.Size(), info.ModTime().UnixNano())
	}
	return filepath.Join(cache, "lab", "self-tests", fmt.Sprintf("%x", sha256.Sum256(key)))
}
