package gosim

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// The Go release that the overlay supports, and the patch release with which the overlay was tested.
const (
	supportedRelease = "Go 1.27"
	testedRelease    = "go1.27.5"
)

// untestedGoVariable allows another release, if that release passes the self-test.
const untestedGoVariable = "LAB_UNTESTED_GO"

// A toolchain is the output of go env.
type toolchain struct{ GOROOT, GOVERSION, GOMODCACHE, GOFLAGS string }

// selectToolchain finds the release of Go that go.mod and GOTOOLCHAIN select, and prepares it for the overlay.
func (b *builder) selectToolchain(ctx context.Context) (t toolchain, err error) {
	var out bytes.Buffer
	err = b.run(ctx, &out, "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOFLAGS")
	if err != nil {
		return t, machineErrorf("%v", err)
	}
	if err := json.Unmarshal(out.Bytes(), &t); err != nil {
		return t, machineErrorf("read the output of go env: %v", err)
	}
	if allowed, _ := strconv.ParseBool(os.Getenv(untestedGoVariable)); !allowed && !t.supported() {
		return t, machineErrorf("%v\nTo try your release after a self-test, set %s=1.",
			t.unsupported("the simulator needs "+supportedRelease), untestedGoVariable)
	}
	if inside, err := filepath.Rel(t.GOMODCACHE, t.GOROOT); err != nil || !filepath.IsLocal(inside) {
		return t, nil
	}
	// The go command refuses to overlay files in the module cache, so give the toolchain a second path outside the
	// cache.
	alias := filepath.Join(b.temp, "goroot")
	if os.Symlink(t.GOROOT, alias) != nil { // Windows requires a privilege
		if err := os.CopyFS(alias, os.DirFS(t.GOROOT)); err != nil {
			return t, fmt.Errorf("copy the Go toolchain out of the module cache: %w", err)
		}
	}
	t.GOROOT = alias
	b.goPath = t.command()
	b.env = append(b.env, "GOROOT="+alias, "GOTOOLCHAIN=local")
	return t, nil
}

// command returns the path of the toolchain's own go command. The one on PATH may select a release for each module.
func (t toolchain) command() string { return filepath.Join(t.GOROOT, "bin", "go") }

// language returns a version such as "go1.27", or "" if GOVERSION has none.
func (t toolchain) language() string {
	release, _, _ := strings.Cut(strings.TrimPrefix(t.GOVERSION, "devel "), " ")
	return version.Lang(release)
}

// supported reports whether lab's tests cover the toolchain's release.
func (t toolchain) supported() bool { return t.language() == version.Lang(testedRelease) }

// unsupported returns the error for a toolchain that lab cannot use. It names the tested release.
func (t toolchain) unsupported(why string) error {
	fix := "Set GOTOOLCHAIN=" + testedRelease + ", and go downloads that release."
	if version.Compare(t.language(), "go1.21") < 0 { // has no GOTOOLCHAIN
		fix = "Install " + testedRelease + " from https://go.dev/dl."
	}
	return machineErrorf("cannot build with %s: %s.\n%s", t.GOVERSION, why, fix)
}
