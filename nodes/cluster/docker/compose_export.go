package docker

import (
	"context"
	"fmt"
	"io"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes"
)

// ExportImage finds, pulls or builds the image of a service, as [StartCompose] does, and starts no container. It calls use
// with the image's id and with a function that returns the image in the format of docker save. The error is a *Cannot if
// there is no usable engine.
func ExportImage(ctx context.Context, project *types.Project, config types.ServiceConfig, progress func(string),
	use func(id string, save func() (io.ReadCloser, error)) error) error {
	wanted := newService(nodes.ID(config.Name))
	wanted.config = config
	services := []*service{wanted}
	for _, name := range project.ServiceNames() { // another service may build the image
		if name != config.Name {
			s := newService(nodes.ID(name))
			s.config = project.Services[name]
			services = append(services, s)
		}
	}
	c, err := launchCompose(ctx, nodes.Spec{}, services, func(ctx context.Context, c *Compose) error {
		c.project, c.options.Progress = project, progress
		if err := c.obtainImage(ctx, []*service{wanted}); err != nil {
			return err
		}
		return use(wanted.image, func() (io.ReadCloser, error) {
			archive, err := c.engine.api.ImageSave(ctx, []string{wanted.image})
			if err != nil {
				return nil, fmt.Errorf("docker: export the image of %s: %w", wanted.id, err)
			}
			return archive, nil
		})
	})
	if err != nil {
		return err
	}
	return c.Close()
}
