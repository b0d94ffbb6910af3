package gosim

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"strings"
)

// The Go releases that the overlay supports. Each is given as the patch release with which the overlay was tested.
const (
	oldestRelease     = "go1.26.8"
	newestRelease     = "go1.27.3"
	supportedReleases = "Go 1.26 or 1.27"
)

// A toolchain is the output of go env.
type toolchain struct{ GOROOT, GOVERSION, GOMODCACHE, GOFLAGS, GOEXPERIMENT string }

// selectToolchain finds the release of Go that go.mod and GOTOOLCHAIN select, and prepares it for the overlay.
func (b *builder) selectToolchain(ctx context.Context) (t toolchain, err error) {
	var out bytes.Buffer
	err = b.run(ctx, &out, "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOFLAGS", "GOEXPERIMENT")
	if err != nil {
		return t, machineErrorf("%v", err)
	}
	if err := json.Unmarshal(out.Bytes(), &t); err != nil {
		return t, machineErrorf("read the output of go env: %v", err)
	}
	if version.Compare(t.language(), version.Lang(oldestRelease)) < 0 ||
		version.Compare(t.language(), version.Lang(newestRelease)) > 0 {
		return t, t.unsupported("the simulator needs " + supportedReleases)
	}
	// With this experiment, the default since Go 1.27, small allocations bypass the function that preempts goroutines.
	const experiment = "sizespecializedmalloc"
	if t.language() != "go1.26" || strings.Contains(t.GOEXPERIMENT, experiment) {
		b.env = append(b.env, "GOEXPERIMENT="+strings.TrimPrefix(t.GOEXPERIMENT+",no"+experiment, ","))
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
	t.GOROOT, b.goPath = alias, filepath.Join(alias, "bin", "go")
	b.env = append(b.env, "GOROOT="+alias, "GOTOOLCHAIN=local")
	return t, nil
}

// language returns a version such as "go1.26", or "" if GOVERSION has none.
func (t toolchain) language() string {
	release, _, _ := strings.Cut(strings.TrimPrefix(t.GOVERSION, "devel "), " ")
	return version.Lang(release)
}

// unsupported returns the error for a toolchain that lab cannot use. It names the nearest tested release.
func (t toolchain) unsupported(why string) error {
	nearest := oldestRelease
	if version.Compare(t.language(), version.Lang(newestRelease)) >= 0 {
		nearest = newestRelease
	}
	fix := "Set GOTOOLCHAIN=" + nearest + ", and go downloads that release."
	if version.Compare(t.language(), "go1.21") < 0 { // has no GOTOOLCHAIN
		fix = "Install " + nearest + " from https://go.dev/dl."
	}
	return machineErrorf("cannot build with %s: %s.\n%s", t.GOVERSION, why, fix)
}
