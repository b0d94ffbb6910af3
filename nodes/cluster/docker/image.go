package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// dockerfile is docker/Dockerfile without its argument, so that an installed program can build its image.
// A test compares the two.
const dockerfile = "FROM scratch\nCOPY lab /lab\nENTRYPOINT [\"/lab\"]\n"

// repository is the name of our images. Each is tagged by the hash of the program in it.
const repository = "faultlab/node"

// image returns the Docker image that contains the running binary. It builds the image if the engine lacks it.
func (e *engine) image(ctx context.Context) (string, error) {
	path, err := e.ownProgram()
	if err != nil {
		return "", err
	}
	return e.imageOf(ctx, path)
}

// ownProgram returns the path of the build of this program that runs in the engine's containers.
func (e *engine) ownProgram() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("docker: find this program: %w", err)
	}
	return program(self, e.arch)
}

// imageOf returns the Docker image that contains the binary at path.
func (e *engine) imageOf(ctx context.Context, path string) (string, error) {
	files, err := inside(path)
	if err != nil {
		return "", fmt.Errorf("docker: read %s: %w", path, err)
	}
	sum := sha256.New()
	for _, f := range files {
		sum.Write(f.text)
	}
	recipe := dockerfile
	if len(files) > 1 {
		recipe += withLibraries
	}
	return e.buildOnce(ctx, repository, sum, files, recipe)
}

// buildOnce returns the image that is tagged with the hash sum. It builds the image if the engine lacks it.
func (e *engine) buildOnce(ctx context.Context, repository string, sum hash.Hash, files []packed, recipe string) (string, error) {
	tag := hex.EncodeToString(sum.Sum(nil)[:8])
	ref := repository + ":" + tag
	if _, err := e.api.ImageInspect(ctx, ref); err == nil {
		return ref, nil
	} else if !errdefs.IsNotFound(err) {
		return "", fmt.Errorf("docker: look for the image %s: %w", ref, err)
	}
	return ref, e.build(ctx, repository, tag, files, recipe)
}

// build builds an image from files and a Dockerfile.
func (e *engine) build(ctx context.Context, repository, tag string, files []packed, recipe string) error {
	var log strings.Builder
	err := e.buildIn(ctx, "none", repository, tag, files, recipe, &log)
	if err == nil {
		return nil
	}
	if step := failedStep(log.String()); step != nil {
		return step
	}
	return &Cannot{
		"cannot build the image: " + oneLine(err.Error()),
		"check the Docker engine's disk space (docker system df) and its log",
	}
}

// buildIn is like build, but the steps of the Dockerfile have the named network, and their output goes to log.
func (e *engine) buildIn(ctx context.Context, network, repository, tag string, files []packed, recipe string,
	log io.Writer) error {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range append(files, packed{"Dockerfile", []byte(recipe)}) {
		h := &tar.Header{Name: f.name, Mode: 0o755, Size: int64(len(f.text))}
		if strings.HasSuffix(f.name, "/") {
			h.Typeflag, h.Mode = tar.TypeDir, 0o1777
		}
		err := w.WriteHeader(h)
		if err == nil {
			_, err = w.Write(f.text)
		}
		if err != nil {
			return fmt.Errorf("docker: pack the image: %w", err)
		}
	}
	if err := w.Close(); err != nil {
		return fmt.Errorf("docker: pack the image: %w", err)
	}
	_, err := e.runBuild(ctx, &archive, log, client.ImageBuildOptions{
		Tags: []string{repository + ":" + tag}, Labels: map[string]string{labelImage: tag}, NetworkMode: network,
	})
	return err
}

// program returns the path of a lab binary that can run in an empty container: this one, or one next to it that was built for
// the engine's architecture.
func program(self, arch string) (string, error) {
	why := fits(self, arch)
	if why == nil || errors.Is(why, errDynamic) && len(libraries()) > 0 {
		return self, nil
	}
	if resolved, err := filepath.EvalSymlinks(self); err == nil {
		self = resolved
	}
	sibling := filepath.Join(filepath.Dir(self), "lab-linux-"+arch)
	err := fits(sibling, arch)
	if err == nil {
		return sibling, nil
	}
	if !errors.Is(err, os.ErrNotExist) {
		why = err
	}
	return "", &Cannot{
		fmt.Sprintf("no lab binary can run in the containers: %v", why),
		fmt.Sprintf("build one in a clone of the repository: CGO_ENABLED=0 GOOS=linux GOARCH=%s go build -trimpath "+
			"-buildvcs=false -o %s ./cmd/lab", arch, quoted(sibling)),
	}
}

// errDynamic is why most binaries from a plain go build cannot run in an empty container: they need the C library.
var errDynamic = errors.New("is linked dynamically")

func quoted(path string) string {
	if strings.ContainsAny(path, " '\"$&;()") {
		return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
	}
	return path
}

// fits returns an error if the program cannot run in an empty Linux container on that architecture.
func fits(path, arch string) error {
	f, err := elf.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%s is not a Linux executable", path)
	}
	defer f.Close()
	machine := map[string]elf.Machine{
		"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64, "386": elf.EM_386, "arm": elf.EM_ARM, "ppc64le": elf.EM_PPC64, "s390x": elf.EM_S390, "riscv64": elf.EM_RISCV,
	}[arch]
	if f.Machine != machine {
		return fmt.Errorf("%s is for %s, but the Docker engine is %s",
			path, strings.ToLower(strings.TrimPrefix(f.Machine.String(), "EM_")), arch)
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			return fmt.Errorf("%s %w", path, errDynamic)
		}
	}
	return nil
}
