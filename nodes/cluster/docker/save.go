package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"

	"faultlab/nodes/cluster/host"
)

// diskMax is the most bytes of one node's disk that are kept in memory between Close and SaveDisks.
const diskMax = 256 << 20

// A stored holds one file of a node's disk: its name below the node's data folder, and its contents.
type stored struct {
	name string
	text []byte
}

// files reads the data folder of a node from its sidecar. It omits the copy that is kept for rollback faults.
func (e *engine) files(ctx context.Context, holder string) ([]stored, error) {
	r, err := e.api.CopyFromContainer(ctx, holder, client.CopyFromContainerOptions{SourcePath: nodeFolder + "/."})
	if err != nil {
		return nil, err
	}
	defer r.Content.Close()
	var all []stored
	left := int64(diskMax)
	for t := tar.NewReader(r.Content); ; {
		h, err := t.Next()
		if err == io.EOF {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		name := path.Clean(h.Name)
		if h.Typeflag != tar.TypeReg || !filepath.IsLocal(filepath.FromSlash(name)) || strings.HasPrefix(name, host.Saved+"/") {
			continue
		}
		if left -= h.Size; left < 0 {
			return all, fmt.Errorf("the disk holds more than %d MiB", diskMax>>20)
		}
		var text bytes.Buffer
		if _, err := io.Copy(&text, t); err != nil {
			return all, err
		}
		all = append(all, stored{name, text.Bytes()})
	}
}

// SaveDisks writes the files that each node had in its data folder when the cluster was closed to DIR/<node>/disk.
func (c *Cluster) SaveDisks(dir string) error {
	var errs []error
	for _, m := range c.members {
		for _, f := range m.kept {
			to := filepath.Join(dir, string(m.id), "disk", filepath.FromSlash(f.name))
			err := os.MkdirAll(filepath.Dir(to), 0o777)
			if err == nil {
				err = os.WriteFile(to, f.text, 0o666)
			}
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("docker: save disks: %w", err)
	}
	return nil
}
