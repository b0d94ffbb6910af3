package docker

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/errdefs"

	"faultlab/internal/text"
)

const (
	pythonImage         = "python:3.12-slim"
	requirementsFile    = "requirements.txt"
	workspaceRepository = "faultlab/workspace"
)

// workspaceImage returns an image that has lab as /lab. Its base is the image that [ContainerImageEnv] names. Without
// that variable, the base is [pythonImage] if the workspace needs Python or a tool, and otherwise empty.
func (e *engine) workspaceImage(ctx context.Context, w Workspace) (string, error) {
	w.progress("preparing the image")
	base, err := e.workspaceBase(ctx, w)
	if err != nil {
		return "", err
	}
	if base == "" {
		return e.image(ctx)
	}
	path, err := e.ownProgram()
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("docker: read %s: %w", path, err)
	}
	recipe := "FROM " + base + "\nCOPY lab /lab\n"
	sum := sha256.New()
	sum.Write(text)
	io.WriteString(sum, recipe)
	return e.buildOnce(ctx, workspaceRepository, sum, []packed{{"lab", text}}, recipe)
}

// workspaceBase returns the id of the image that runs the programs of a workspace, or "" if they need none.
func (e *engine) workspaceBase(ctx context.Context, w Workspace) (string, error) {
	if ref := strings.TrimSpace(os.Getenv(ContainerImageEnv)); ref != "" {
		seen, err := e.api.ImageInspect(ctx, ref)
		switch {
		case err != nil:
			return "", &Cannot{ContainerImageEnv + "=" + ref + ": " + engineMessage(err), "get the image with docker pull"}
		case seen.Architecture != e.arch:
			return "", &Cannot{
				fmt.Sprintf("%s=%s: the image is for %s, but the Docker engine is %s", ContainerImageEnv, ref, seen.Architecture, e.arch),
				"get the image with docker pull --platform linux/" + e.arch,
			}
		}
		return seen.ID, nil
	}
	var scripts []string
	tools := slices.Clone(w.Tools)
	for _, program := range w.Programs {
		switch {
		case needsPython(program):
			scripts = append(scripts, program)
		case fits(program, e.arch) == nil:
		case filepath.Base(program) == "java":
			tools = append(tools, "java")
		default:
			return "", &Cannot{
				program + " must run in a container, but is neither Python nor a static executable for linux/" + e.arch,
				"set " + ContainerImageEnv + " to an image that can run it",
			}
		}
	}
	if len(scripts)+len(tools) == 0 {
		return "", nil
	}
	packages, err := debianPackages(tools)
	if err != nil {
		return "", err
	}
	return e.pythonBase(ctx, w, packages, requirements(scripts, w.Dir))
}

// debianPackages returns the packages that add the tools to [pythonImage].
func debianPackages(tools []string) (packages []string, err error) {
	for _, tool := range tools {
		switch tool {
		case "python", "python3":
		case "java", "javac", "jar":
			packages = append(packages, "default-jdk-headless")
		case "cargo", "rustc":
			packages = append(packages, "cargo")
		default:
			return nil, &Cannot{
				"lab has no image for the command " + tool, "set " + ContainerImageEnv + " to an image that has its tools",
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(packages))), nil
}

// needsPython reports whether a program is a Python script, or the name of a Python interpreter.
func needsPython(program string) bool {
	if strings.EqualFold(filepath.Ext(program), ".py") || strings.HasPrefix(filepath.Base(program), "python") {
		return true
	}
	f, err := os.Open(program)
	if err != nil {
		return false
	}
	defer f.Close()
	line, _ := bufio.NewReader(io.LimitReader(f, 256)).ReadString('\n')
	return strings.HasPrefix(line, "#!") && strings.Contains(line, "python")
}

// requirements returns the text of the requirements.txt beside each script, or else of that in dir.
func requirements(scripts []string, dir string) []byte {
	var texts []string
	for _, script := range scripts {
		data, err := os.ReadFile(filepath.Join(filepath.Dir(script), requirementsFile))
		if err != nil {
			data, _ = os.ReadFile(filepath.Join(dir, requirementsFile)) // the file is optional
		}
		texts = append(texts, string(text.Decode(data)))
	}
	slices.Sort(texts)
	return []byte(strings.TrimSpace(strings.Join(slices.Compact(texts), "\n")))
}

// pythonBase returns [pythonImage] with some Debian packages, and with the packages of a requirements file.
func (e *engine) pythonBase(ctx context.Context, w Workspace, debian []string, required []byte) (string, error) {
	const instead = "set " + ContainerImageEnv + " to an image that has the program's tools and packages"
	seen, err := e.api.ImageInspect(ctx, pythonImage)
	if errdefs.IsNotFound(err) {
		w.progress("pulling " + pythonImage)
		if err = e.pull(ctx, pythonImage, ""); err == nil {
			seen, err = e.api.ImageInspect(ctx, pythonImage)
		}
	}
	if err != nil {
		return "", &Cannot{"cannot pull " + pythonImage + ": " + engineMessage(err), instead}
	}
	image := seen.ID
	if names := strings.Join(debian, " "); names != "" {
		// The installation of Java needs the folder of manual pages, which a slim image lacks.
		steps := "RUN mkdir -p /usr/share/man/man1 && apt-get update && apt-get install -y --no-install-recommends " + names
		image, err = e.install(ctx, w, image, names, steps+"\n", nil)
		if err != nil {
			return "", &Cannot{err.Error(), instead}
		}
	}
	if len(required) > 0 {
		steps := "COPY " + requirementsFile + " /\nRUN python3 -m pip install --no-cache-dir -r /" + requirementsFile + "\n"
		image, err = e.install(ctx, w, image, "the packages of "+requirementsFile, steps, required)
		if err != nil {
			return "", &Cannot{err.Error(), "correct the file, or " + instead}
		}
	}
	return image, nil
}

// install returns the id of the image that the steps of a Dockerfile make of base. The steps have the network and a
// requirements file, and run only once. what names the software for the user.
func (e *engine) install(ctx context.Context, w Workspace, base, what, steps string, required []byte) (string, error) {
	recipe := "FROM " + base + "\n" + steps
	sum := sha256.Sum256(append([]byte(recipe), required...))
	tag := hex.EncodeToString(sum[:8])
	ref := workspaceRepository + ":" + tag
	if _, err := e.api.ImageInspect(ctx, ref); err != nil {
		w.progress("installing " + what)
		var problem string // the last error of pip or apt-get
		log := textLines(func(line string) {
			if strings.Contains(line, "ERROR") || strings.Contains(line, "E: ") {
				problem = line
			}
		})
		err := e.buildIn(ctx, "default", workspaceRepository, tag, []packed{{requirementsFile, required}}, recipe, log)
		log.flush()
		if err != nil {
			return "", fmt.Errorf("cannot install %s: %s", what, cmp.Or(problem, engineMessage(err)))
		}
	}
	seen, err := e.api.ImageInspect(ctx, ref)
	return seen.ID, err
}
