package docker

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/moby/moby/client"

	"faultlab/nodes/cluster/docker/internal/debian"
)

// labelPackages is the label for the digest of an image's Debian packages. It is separate from labelImage because
// images that users build on top of a package image inherit the label, and Clean must not remove the users' images.
const labelPackages = "faultlab.packages"

// packageImage returns the id of an image of the recipe's Debian packages. It imports the image unless the engine has it.
func (e *engine) packageImage(ctx context.Context, r Recipe) (string, error) {
	tree, err := debian.Collect("/", r.Packages)
	if missing, ok := errors.AsType[*debian.NotInstalledError](err); ok {
		return "", &Cannot{err.Error(), "run: sudo apt-get install " + strings.Join(missing.Names, " ")}
	}
	if errors.Is(err, debian.ErrNoDatabase) {
		return "", &Cannot{err.Error(), "use --package on Debian or Ubuntu, or get an image with docker pull or docker load"}
	}
	if err != nil {
		return "", err
	}
	if err := fits("/bin/sh", e.arch); err != nil && !errors.Is(err, errDynamic) {
		return "", &Cannot{err.Error(), "use an engine of this machine's architecture"}
	}
	if r.Warn != nil {
		for _, text := range tree.Omitted {
			r.Warn(text)
		}
	}
	digest := tree.Digest()
	label := labelPackages + "=" + digest
	images, err := e.api.ImageList(ctx, client.ImageListOptions{All: true, Filters: client.Filters{}.Add("label", label)})
	if err != nil {
		return "", fmt.Errorf("docker: list images: %w", err)
	}
	for _, image := range images.Items {
		// A derived image inherits the label, but not the comment.
		if seen, err := e.api.ImageInspect(ctx, image.ID); err == nil && seen.Comment == label {
			return image.ID, nil
		}
	}
	id, err := e.importTree(ctx, tree, label)
	if err != nil {
		return "", fmt.Errorf("docker: import the packages: %w", err)
	}
	return id, nil
}

// importTree streams a file system to the engine, and returns the id of the new image.
func (e *engine) importTree(ctx context.Context, tree *debian.Tree, label string) (string, error) {
	archive, pipe := io.Pipe()
	defer archive.Close()
	go func() {
		buffered := bufio.NewWriterSize(pipe, 1<<20)
		err := tree.WriteTar(buffered)
		if err == nil {
			err = buffered.Flush()
		}
		pipe.CloseWithError(err)
	}()
	reply, err := e.api.ImageImport(ctx, client.ImageImportSource{Source: archive, SourceName: "-"}, "", client.ImageImportOptions{
		Message: label,
		Changes: []string{
			"LABEL " + label,
			"ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8",
			`CMD ["bash"]`,
		},
	})
	if err != nil {
		return "", err
	}
	defer reply.Close()
	for messages := json.NewDecoder(reply); ; {
		var message struct{ Status, Error string }
		switch err := messages.Decode(&message); {
		case err != nil:
			return "", err
		case message.Error != "":
			return "", errors.New(message.Error)
		case strings.HasPrefix(message.Status, "sha256:"):
			return message.Status, nil
		}
	}
}
