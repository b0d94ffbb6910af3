package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/nodes/cluster/docker"
)

func (a *app) imageCommand() *cobra.Command {
	var r docker.Recipe
	c := &cobra.Command{
		Use:   "image SERVER|PROGRAM|--package NAME",
		Short: "Build a Docker image of an installed server or program, without a registry",
		Long: `image builds a local Docker image from an installed program and its shared libraries. It prints
the name of the image, for use with lab run --image.

A SERVER is a database that has a lab, such as etcd. Its image includes an adapter for the node
protocol, so it also works with other labs whose requests it supports. lab run builds this image
automatically. --from takes the server from a local image, such as an official one. That
image's entry point is not used.

A PROGRAM is the path of an executable that implements the node protocol itself.

With --package the image is an ordinary one, for a compose file or a Dockerfile. It has installed
Debian packages with their dependencies, a shell and the core utilities. It has the packages' system
accounts and configuration, but none of this machine's data, login accounts or passwords.`,
		Example: `  lab image SERVER
  lab run PROGRAMS --image faultlab/SERVER
  lab image SERVER --from registry.example/SERVER:3.6 --tag SERVER-36
  lab image ./mynode --tag mynode
  lab image --package zookeeper --tag zookeeper-standin`,
		Args: atMost(1, "one server or program"),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("package") {
				if len(args) > 0 || r.From != "" || r.User != "" {
					return usage.Errorf("--package takes no server, program, --from or --user; " +
						"separate packages with commas")
				}
				r.Packages = strings.Fields(strings.ToLower(strings.Join(r.Packages, " ")))
				if len(r.Packages) == 0 {
					return usage.Errorf("--package is empty; name an installed Debian package")
				}
				r.Warn = func(text string) { fmt.Fprintln(c.ErrOrStderr(), "lab:", text) }
			} else if err := a.imageSource(&r, args); err != nil {
				return err
			}
			for _, ref := range []string{r.Tag, r.From} {
				if err := docker.CheckReference(ref); ref != "" && err != nil {
					return usage.Errorf("%w", err)
				}
			}
			ref, err := docker.Build(c.Context(), r)
			if err != nil {
				return withStatus(err)
			}
			fmt.Fprintln(a.out, ref)
			return nil
		},
	}
	c.Flags().StringVar(&r.Tag, "tag", "", "the `name` of the image (default: faultlab/SERVER or faultlab/PROGRAM)")
	c.Flags().StringVar(&r.From, "from", "", "take the server from this local `image` instead of this machine")
	c.Flags().StringVar(&r.User, "user", "", "with --from, the `user` that runs the server (default: the image's user)")
	c.Flags().StringSliceVar(&r.Packages, "package", nil, "make an ordinary image of these installed Debian `packages`")
	return c
}

// imageSource sets the server or program of a recipe from the arguments of lab image.
func (a *app) imageSource(r *docker.Recipe, args []string) error {
	l, err := a.serverLab(args)
	if err != nil {
		info, missing := os.Stat(append(args, "")[0])
		if missing != nil || !info.Mode().IsRegular() {
			return err
		}
		r.Program = args[0]
	}
	if r.System = l.System; r.Program != "" && (r.From != "" || r.User != "") {
		return usage.Errorf("--from and --user apply only to a server that has a lab, not to the program %s", r.Program)
	}
	return nil
}
