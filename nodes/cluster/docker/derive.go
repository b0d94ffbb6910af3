package docker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
)

// This file derives the image of a node from an image that has the server. That image may lack a shell, /tmp and
// /etc/passwd, so each step of the build runs this program.

// derive builds a node image on top of the base image r.From, and returns the new image's name.
func (e *engine) derive(ctx context.Context, r Recipe) (string, error) {
	if !regexp.MustCompile(`^([\w.-]+(:[\w.-]+)?)?$`).MatchString(r.User) {
		return "", &BadImage{r.From, fmt.Sprintf("cannot run as %q: give NAME, UID, NAME:GROUP or UID:GID", r.User)}
	}
	base, err := e.inspect(ctx, r.From)
	if err != nil {
		return "", err
	}
	lab, err := e.self()
	if err != nil {
		return "", err
	}
	if len(lab) > 1 {
		return "", &Cannot{
			"this program is linked dynamically, and the image may lack its libraries",
			"build it with CGO_ENABLED=0",
		}
	}
	var user string
	var command []string
	if c := base.Config; c != nil {
		user, command = c.User, slices.Concat(c.Entrypoint, c.Cmd)
	}
	// The new image is named by a hash that covers the Dockerfile. Include the base image's id, because a tag can move
	// to another image.
	ref, err := e.packed(ctx, lab, "# "+base.ID+"\n"+derivation(r, user, command))
	if step, failed := errors.AsType[*stepError](err); failed {
		return "", &BadImage{r.From, "cannot run " + r.System.Name + ": " + step.Error()}
	}
	return ref, err
}

// derivation returns the Dockerfile for a base image that has this user and runs this command.
func derivation(r Recipe, user string, command []string) string {
	name, _, _ := strings.Cut(user, ":")
	switch root := name == "" || name == "root" || name == "0"; {
	case r.User != "":
		user = r.User
	case root && r.System.Server != nil && r.System.Server.Unprivileged:
		user = serverUser + ":" + serverUser
	case user == "":
		user = "0"
	}
	// The label comes first so that Clean also finds the layers of a build that failed.
	recipe := "FROM " + r.From + "\nLABEL " + labelImage + "=partial\nCOPY lab /lab\n"
	// The server binary may be in a folder that is known only from the base image's command.
	if len(command) > 0 && regexp.MustCompile(`^/[\w./+-]+$`).MatchString(command[0]) {
		recipe += "ENV PATH=$PATH:" + path.Dir(command[0]) + "\n"
	}
	recipe += fmt.Sprintf("USER 0\nRUN [\"/lab\", %q, %q]\nUSER %s\nHEALTHCHECK NONE\nSTOPSIGNAL SIGTERM\n", accountCommand, user, user)
	return recipe + prepareStep(r.System) + entry(r.System)
}

// prepareStep returns the line of a Dockerfile that calls the adapter if it is a nodes.Preparer.
func prepareStep(s nodes.System) string {
	return fmt.Sprintf("RUN [\"/lab\", %q, %q, \"--prepare\"]\n", serverCommand, s.Name)
}

// setUpAccount is the command node-account. It makes /tmp writable for every user, and gives a numeric user an entry in
// /etc/passwd, without which initdb does not run. Both paths are below root.
func setUpAccount(root, user string) error {
	tmp, passwd := filepath.Join(root, "tmp"), filepath.Join(root, "etc", "passwd")
	err := errors.Join(os.MkdirAll(tmp, 0o777), os.Chmod(tmp, 0o777|fs.ModeSticky), os.MkdirAll(filepath.Dir(passwd), 0o755))
	if err != nil {
		return err
	}
	text, err := os.ReadFile(passwd)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	name, _, _ := strings.Cut(user, ":")
	var entries []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSuffix(line, "\n")
		if fields := strings.Split(line, ":"); len(fields) > 2 && (fields[0] == name || fields[2] == name) {
			return nil
		}
		entries = append(entries, line)
	}
	if _, err := strconv.Atoi(name); err != nil {
		return fmt.Errorf("/etc/passwd has no user %s", name)
	}
	entries = append(entries, fmt.Sprintf("lab%s:x:%[1]s:%[1]s::/tmp:/bin/sh\n", name))
	return os.WriteFile(passwd, []byte(strings.Join(entries, "\n")), 0o644)
}

// A stepError is an error that the lab binary reported while it ran as a step of a Docker build.
type stepError struct{ text string }

func (e *stepError) Error() string { return e.text }

// failedStep returns the error in the log of a failed build, or nil if this program reported none.
func failedStep(log string) *stepError {
	// The engine wraps standard error in colour codes.
	report := regexp.MustCompile(`(?m)(?:^|\x1b\[91m)lab: (?:` + accountCommand + `: )?(\PC+)`)
	if found := report.FindStringSubmatch(log); found != nil {
		return &stepError{found[1]}
	}
	return nil
}
