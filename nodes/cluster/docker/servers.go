package docker

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"faultlab/nodes"
)

// This file builds images from programs installed on this machine, without a registry. An image has the program and the shared
// libraries that it needs. A server's image also has this program, as process 1.

// serverUser is the user id under which servers run, because some refuse to run as root.
const serverUser = "1000"

// StartServer is like [StartImage], but the nodes run the system's server as it is installed on this machine. The image
// is built if the engine lacks it. The adapter runs in a copy of this program, which must pass its arguments to
// cmd.Main, as for [Start].
func StartServer(spec nodes.Spec) (*Foreign, error) {
	return startForeign(spec, func(ctx context.Context, e *engine) (*image, error) {
		ref, err := e.server(ctx, spec.System)
		if err != nil {
			return nil, err
		}
		theirs, err := e.foreign(ctx, spec, ref)
		if err == nil {
			theirs.lab = true
		}
		return theirs, err
	})
}

// words returns the arguments that pass the settings to the program in a server's image.
func words(spec nodes.Spec) (all []string) {
	if spec.System.Server == nil {
		return nil
	}
	for _, word := range spec.System.Server.Words(spec.Settings) {
		all = append(all, "--set", word)
	}
	return all
}

// A Recipe describes the image to build.
type Recipe struct {
	System nodes.System // its Server must be installed here; unset if Program is used
	// Program is the path of a program that acts as a node without an adapter; see [StartImage].
	Program string
	From    string // an image on the engine that has the server, instead of the installed one
	User    string // the user that runs the server; "" for the default
	Tag     string // the image's name; "" derives it from the program's name

	// Static means that Program is the statically linked program of a compose service. The image has it in
	// /usr/local/bin, and is named by its content, so Tag does not apply.
	Static bool

	// Packages are Debian packages that are installed on this machine. If any are given, the result is a
	// general-purpose image with their files, their dependencies and a shell. Of the fields above, only Tag then
	// applies.
	Packages []string
	// Warn, if not nil, is called for each file of a package that is left out of the image.
	Warn func(text string)
}

// Build makes an image, and returns its name.
func Build(ctx context.Context, r Recipe) (ref string, err error) {
	e, err := connect(ctx)
	if err != nil {
		return "", err
	}
	ref = cmp.Or(r.Tag, "faultlab/"+strings.ToLower(filepath.Base(cmp.Or(r.Program, r.System.Name))))
	made := ""
	switch {
	case len(r.Packages) > 0:
		ref = cmp.Or(r.Tag, "faultlab/debian-"+strings.ReplaceAll(r.Packages[0], "+", "p"))
		if made, err = e.packageImage(ctx, r); err != nil {
			return "", err
		}
	case r.Static:
		return e.staticImage(ctx, r.Program)
	case r.Program != "":
		files, err := e.gather([]string{r.Program}, "")
		if err != nil {
			return "", err
		}
		made, err = e.packed(ctx, files, fmt.Sprintf("FROM scratch\nCOPY root /\nENV LD_LIBRARY_PATH=%s\nENTRYPOINT [%q]\n", folders(files), absolute(r.Program)))
		if err != nil {
			return "", err
		}
	case r.From != "":
		if made, err = e.derive(ctx, r); err != nil {
			return "", err
		}
	default:
		if made, err = e.server(ctx, r.System); err != nil {
			return "", err
		}
	}
	if _, err := e.api.ImageTag(ctx, client.ImageTagOptions{Source: made, Target: ref}); err != nil {
		return "", fmt.Errorf("docker: tag the image %s: %w", ref, err)
	}
	return ref, nil
}

// staticImage returns an image that has only a program, and the folders for temporary files and for $HOME.
func (e *engine) staticImage(ctx context.Context, program string) (string, error) {
	if err := fits(program, e.arch); err != nil {
		return "", &Cannot{err.Error(), "give the service an image"}
	}
	text, err := os.ReadFile(program)
	if err != nil {
		return "", err
	}
	at := "/usr/local/bin/" + filepath.Base(program)
	return e.packed(ctx, []packed{{"root" + at, text}, {"root/tmp/", nil}, {"root/root/", nil}},
		fmt.Sprintf("FROM scratch\nCOPY root /\nENV HOME=/root\nENTRYPOINT [%q]\n", at))
}

func entry(s nodes.System) string {
	return fmt.Sprintf("ENTRYPOINT [\"/lab\", %q, %q]\nCMD []\n", serverCommand, s.Name)
}

const serverCommand = "node-server" // of this program

// self returns the files of this program and of the libraries that it needs.
func (e *engine) self() ([]packed, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("docker: find this program: %w", err)
	}
	if self, err = program(self, e.arch); err != nil {
		return nil, err
	}
	return inside(self)
}

// server returns the image of a system's server. It builds the image if the engine lacks it.
func (e *engine) server(ctx context.Context, s nodes.System) (string, error) {
	lab, err := e.self()
	if err != nil {
		return "", err
	}
	files, err := e.gather(append([]string{s.Server.Program}, s.Server.Needs...), "install it (sudo "+
		"apt-get install "+s.Server.Package+"), or derive an image from a local one (lab image "+s.Name+" --from IMAGE)")
	if err != nil {
		return "", err
	}
	files = append(append(files, lab...), packed{"root/tmp/", nil},
		packed{"root/etc/passwd", []byte("root:x:0:0::/:/bin/sh\nserver:x:" + serverUser + ":" + serverUser + "::/tmp:/bin/sh\n")},
		packed{"root/etc/group", []byte("root:x:0:\nserver:x:" + serverUser + ":\n")})
	recipe := fmt.Sprintf("FROM scratch\nCOPY root /\nENV PATH=%s:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=%s HOME=/tmp\nUSER %s:%s\n",
		filepath.Dir(absolute(s.Server.Program)), folders(files), serverUser, serverUser)
	if s.Server.Prepare != "" {
		recipe += "RUN " + s.Server.Prepare + "\n"
	}
	ref, err := e.packed(ctx, files, recipe+"COPY lab /lab\n"+prepareStep(s)+entry(s))
	if step, failed := errors.AsType[*stepError](err); failed {
		return "", &Cannot{"the installed " + s.Name + " cannot be prepared: " + step.Error(), "reinstall " + s.Server.Package}
	}
	return ref, err
}

// packed returns the image for the given files and Dockerfile text. It builds the image if the engine lacks it.
func (e *engine) packed(ctx context.Context, files []packed, recipe string) (string, error) {
	sum := sha256.New()
	fmt.Fprint(sum, recipe)
	for _, f := range files {
		fmt.Fprintln(sum, f.name, len(f.text))
		sum.Write(f.text)
	}
	return e.buildOnce(ctx, "faultlab/server", sum, files, recipe)
}

// gather reads files of this machine and the libraries that they need. Each name is a program in PATH, a path or a glob. If a
// glob matches several versions, the last is used.
func (e *engine) gather(wanted []string, fix string) ([]packed, error) {
	var all []packed
	have := map[string]bool{}
	var add func(path string) error
	add = func(path string) error {
		if have[path] {
			return nil
		}
		have[path] = true
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		all = append(all, packed{"root" + path, text})
		needs, err := e.libraries(path, text)
		for _, l := range needs {
			if err == nil {
				err = add(l)
			}
		}
		return err
	}
	for _, name := range wanted {
		path, err := find(name)
		if err != nil {
			return nil, &Cannot{"this machine has no " + name, fix}
		}
		err = filepath.WalkDir(path, func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a symbolic link may dangle
				return nil
			}
			return add(path)
		})
		if cannot, ok := errors.AsType[*Cannot](err); ok {
			return nil, cannot
		}
		if err != nil {
			return nil, fmt.Errorf("docker: read the dependencies of %s: %w", name, err)
		}
	}
	return all, nil
}

func absolute(path string) string {
	if found, err := find(path); err == nil {
		return found
	}
	return path
}

func find(name string) (string, error) {
	if !strings.ContainsRune(name, filepath.Separator) {
		if path, err := exec.LookPath(name); err == nil {
			return filepath.Abs(path)
		}
		for _, dir := range []string{"/usr/sbin", "/usr/local/sbin", "/sbin"} { // which only root may have in its PATH
			path := filepath.Join(dir, name)
			if _, err := os.Stat(path); err == nil {
				return path, nil
			}
		}
		return "", exec.ErrNotFound
	}
	found, err := filepath.Glob(name)
	if err != nil || len(found) == 0 {
		return "", os.ErrNotExist
	}
	slices.SortFunc(found, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }) // 9 before 10
	return filepath.Abs(found[len(found)-1])
}

// libraries returns the paths of the loader and the libraries that an ELF file needs directly, or nil for any other file.
func (e *engine) libraries(path string, text []byte) (all []string, err error) {
	if !strings.HasPrefix(string(text[:min(4, len(text))]), elf.ELFMAG) {
		return nil, nil
	}
	if err := fits(path, e.arch); err != nil && !errors.Is(err, errDynamic) {
		return nil, &Cannot{err.Error(), "use --image with an image for the engine's architecture"}
	}
	f, err := elf.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if loader := interpreter(text); loader != "" {
		all = append(all, loader)
	}
	names, err := f.ImportedLibraries()
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, tag := range []elf.DynTag{elf.DT_RPATH, elf.DT_RUNPATH} {
		paths, _ := f.DynString(tag)
		for _, p := range paths {
			dirs = append(dirs, strings.Split(strings.ReplaceAll(p, "$ORIGIN", filepath.Dir(path)), ":")...)
		}
	}
	dirs = append(append(dirs, configured("/etc/ld.so.conf")...), "/lib64", "/usr/lib64", "/lib", "/usr/lib")
	for _, name := range names {
		i := slices.IndexFunc(dirs, func(dir string) bool {
			found, err := elf.Open(filepath.Join(dir, name))
			if err != nil {
				return false
			}
			defer found.Close()
			return found.Machine == f.Machine && found.Class == f.Class
		})
		if i < 0 {
			return nil, &Cannot{
				fmt.Sprintf("%s needs the library %s, which was not found", path, name),
				"install the library, or add its folder to /etc/ld.so.conf",
			}
		}
		all = append(all, filepath.Join(dirs[i], name))
	}
	return all, nil
}

// configured returns the directories listed in an ld.so.conf file and in the files that it includes.
func configured(path string) (dirs []string) {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line, _, _ := strings.Cut(lines.Text(), "#")
		line = strings.TrimSpace(line)
		if pattern, includes := strings.CutPrefix(line, "include "); includes {
			more, _ := filepath.Glob(strings.TrimSpace(pattern))
			for _, m := range more {
				dirs = append(dirs, configured(m)...)
			}
		} else if line != "" {
			dirs = append(dirs, line)
		}
	}
	return dirs
}

// folders returns the directories of the libraries among files, in the format of LD_LIBRARY_PATH.
func folders(files []packed) string {
	var dirs []string
	for _, f := range files {
		dir := strings.TrimPrefix(filepath.Dir(f.name), "root")
		if strings.Contains(filepath.Base(f.name), ".so") && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return strings.Join(dirs, ":")
}
