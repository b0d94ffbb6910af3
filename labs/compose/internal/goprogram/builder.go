package goprogram

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"faultlab/labs/compose/internal/client/launch"
	"faultlab/labs/compose/internal/filecache"
	"faultlab/nodes/cluster/gosim"
)

// A Binary is a program that the simulator can run.
type Binary struct {
	Path string
	Hash string // SHA-256, in hexadecimal
}

// A Builder makes the binaries of one project. They are private copies, so that a multi-seed run is not affected when
// the user or another lab process builds the programs again. The copies are removed by Close, or when the process ends.
type Builder struct {
	guard    *launch.Guard
	cache    filecache.Cache // has the latest binary of each package
	progress func(step string)
	made     map[string]Binary
}

// NewBuilder returns a builder that reports each build to progress. The caller calls Close.
func NewBuilder(progress func(step string)) (*Builder, error) {
	guard, err := launch.NewGuard()
	if err != nil {
		return nil, err
	}
	const cacheLimit = 1 << 30 // bytes
	cache := filecache.User("programs", cacheLimit)
	return &Builder{guard: guard, cache: cache, progress: progress, made: map[string]Binary{}}, nil
}

// Close removes the binaries.
func (b *Builder) Close() { b.guard.Close() }

// Build returns the binary of a source, which it builds at most once. helper is nil for a server. For a client it is the
// text of lab.go, and the binary gets no coverage counters.
func (b *Builder) Build(ctx context.Context, s Source, helper []byte) (Binary, error) {
	key := s.key(helper != nil)
	if made, ok := b.made[key]; ok {
		return made, nil
	}
	made := Binary{Path: filepath.Join(b.guard.Dir, key)}
	var err error
	if s.binary != "" {
		err = copyProgram(made.Path, s.binary)
	} else {
		err = b.compile(ctx, s, helper, made.Path)
	}
	if err != nil {
		return Binary{}, err
	}
	if made.Hash, err = hashFile(made.Path); err != nil {
		return Binary{}, err
	}
	b.made[key] = made
	return made, nil
}

func (s Source) key(isClient bool) string {
	args := slices.Concat(s.Flags, s.packages)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %t%s%s", s.binary, s.dir, args, isClient, s.Race, s.text))
	return hex.EncodeToString(sum[:12])
}

// BuildNative returns the path of a static binary for containers, which it builds at most once.
func (b *Builder) BuildNative(ctx context.Context, s Source) (string, error) {
	if s.binary != "" {
		return "", &gosim.BuildError{Text: "a binary from lab build runs only in the simulator;\n" +
			"name its package, or give the service an image"}
	}
	to := filepath.Join(b.guard.Dir, "native", s.key(false), s.Name)
	if _, err := os.Stat(to); err == nil {
		return to, nil
	}
	b.progress("building " + s.Label + " for containers")
	return to, gosim.Build(ctx, gosim.BuildOptions{Dir: s.dir, Args: []string{"-o", to}, Packages: s.packages, Native: true})
}

// compile builds a package. It first copies the cached binary to the output path, so that "go build" can keep the
// binary if it is up to date.
func (b *Builder) compile(ctx context.Context, s Source, helper []byte, to string) error {
	b.progress("building " + s.Label + " for the simulator")
	key := filepath.Base(to)
	if s.text != nil {
		s.dir = to + ".source"
		if err := errors.Join(os.Mkdir(s.dir, 0o700), os.WriteFile(filepath.Join(s.dir, "main.go"), s.text, 0o600)); err != nil {
			return err
		}
	}
	if !b.cache.Fetch(key, func(cached string) error { return copyProgram(to, cached) }) {
		_ = os.Remove(to)
	}
	args := append([]string{"-o", to}, s.Flags...)
	if s.Race != "" {
		args = append(args, "-race="+s.Race)
	}
	err := gosim.Build(ctx, gosim.BuildOptions{
		Dir: s.dir, Args: args, Packages: s.packages,
		NoCoverage: helper != nil || s.text != nil, Helper: helper,
	})
	if err != nil {
		return err
	}
	if !gosim.IsProgram(to) {
		return &gosim.BuildError{Text: "it is not a main package"}
	}
	b.cache.Keep(key, func(cached string) error { return copyProgram(cached, to) })
	return nil
}

func copyProgram(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	// A process that is forked while the file is open for writing would keep others from executing the file.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return hex.EncodeToString(hash.Sum(nil)), err
}
