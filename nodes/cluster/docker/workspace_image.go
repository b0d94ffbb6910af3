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
)

const (
	pythonImage         = "python:3.12-slim"
	requirementsFile    = "requirements.txt"
	workspaceRepository = "faultlab/workspace"
)

// workspaceImage returns an image that has lab as /lab. Its base is the image that [ContainerImageEnv] names. Without
// that variable, the base is [pythonImage] if a program of the workspace needs Python, and otherwise empty.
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
	for _, program := range w.Programs {
		if needsPython(program) {
			scripts = append(scripts, program)
		} else if fits(program, e.arch) != nil {
			return "", &Cannot{
				program + " must run in a container, but is neither Python nor a static executable for linux/" + e.arch,
				"set " + ContainerImageEnv + " to an image that can run it",
			}
		}
	}
	if len(scripts) == 0 {
		return "", nil
	}
	return e.pythonBase(ctx, w, requirements(scripts, w.Dir))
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
		text, err := os.ReadFile(filepath.Join(filepath.Dir(script), requirementsFile))
		if err != nil {
			text, _ = os.ReadFile(filepath.Join(dir, requirementsFile)) // the file is optional
		}
		texts = append(texts, strings.TrimPrefix(string(text), "\ufeff"))
	}
	slices.Sort(texts)
	return []byte(strings.TrimSpace(strings.Join(slices.Compact(texts), "\n")))
}

// pythonBase returns [pythonImage] with the packages of a requirements file.
func (e *engine) pythonBase(ctx context.Context, w Workspace, packages []byte) (string, error) {
	const instead = "set " + ContainerImageEnv + " to an image that has Python and the program's packages"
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
	if len(packages) == 0 {
		return seen.ID, nil
	}
	recipe := "FROM " + seen.ID + "\nCOPY " + requirementsFile + " /\n" +
		"RUN python3 -m pip install --no-cache-dir -r /" + requirementsFile + "\n"
	sum := sha256.Sum256(append([]byte(recipe), packages...))
	tag := hex.EncodeToString(sum[:8])
	ref := workspaceRepository + ":" + tag
	if _, err := e.api.ImageInspect(ctx, ref); err != nil {
		w.progress("installing the packages of " + requirementsFile)
		var problem string // pip's last error
		log := textLines(func(line string) {
			if strings.Contains(line, "ERROR") {
				problem = line
			}
		})
		err := e.buildIn(ctx, "default", workspaceRepository, tag, []packed{{requirementsFile, packages}}, recipe, log)
		if log.flush(); err != nil {
			why := "cannot install the packages of " + requirementsFile + ": " + cmp.Or(problem, engineMessage(err))
			return "", &Cannot{why, "correct the file, or " + instead}
		}
	}
	seen, err = e.api.ImageInspect(ctx, ref)
	return seen.ID, err
}
