package cli

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
)

// nodeServerCommand returns the hidden command that runs as process 1 in the container of a third-party server.
func (a *app) nodeServerCommand() *cobra.Command {
	var words []string
	var prepare bool
	c := &cobra.Command{
		Use:    "node-server SYSTEM",
		Short:  "Run an installed server as one node, and forward client requests to it",
		Hidden: true,
		Args:   atMost(1, "one system"),
		RunE: func(c *cobra.Command, args []string) error {
			l, err := a.serverLab(args)
			if err != nil {
				return err
			}
			set, err := l.System.Server.Set(words)
			if err != nil {
				return usage.Errorf("--set: %w", err)
			}
			if prepare {
				if p, is := l.System.Server.New(set).(nodes.Preparer); is {
					return p.Prepare(c.Context())
				}
				return nil
			}
			err = server.Run(c.Context(), l.System, set, os.Getenv("LAB_LISTEN"), os.Getenv("LAB_DATA"), a.out)
			if _, ok := errors.AsType[*server.Ended](err); ok {
				return &statusError{Failed, err}
			}
			return err
		},
	}
	c.Flags().StringArrayVar(&words, "set", nil, "a `setting`, such as sync_interval=always")
	c.Flags().BoolVar(&prepare, "prepare", false, "prepare the image that is being built, and exit")
	return c
}

// serverLab returns the lab of the server that args names.
func (a *app) serverLab(args []string) (labs.Lab, error) {
	var names []string
	for _, l := range a.labs {
		if l.System.Server == nil {
			continue
		}
		if len(args) > 0 && args[0] == l.Name {
			return l, nil
		}
		names = append(names, l.Name)
	}
	if len(args) == 0 {
		return labs.Lab{}, usage.Errorf("no server given (%s)", usage.Choices(names))
	}
	return labs.Lab{}, usage.Errorf("%s", usage.Unknown("server", args[0], names))
}
