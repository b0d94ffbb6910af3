package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"
)

// runPostStart runs the post_start hooks of a service in order, and stops at the first hook that fails. The service's
// log gets their output.
func (c *Compose) runPostStart(ctx context.Context, s *service) *StartError {
	for i, hook := range s.config.PostStart {
		var tail []string
		output := textLines(func(line string) {
			tail = appendTail(tail, line)
			c.log(s, "post_start: "+line)
		})
		command := HookCommand(hook)
		command.Stdout, command.Stderr = output, output
		status, err := c.Exec(ctx, s.id, command)
		output.flush()
		if why := HookFailure(i, status, err); why != "" {
			return &StartError{Service: string(s.id), Why: why, Log: tail}
		}
	}
	return nil
}

// HookCommand returns the command of a post_start hook.
func HookCommand(hook types.ServiceHook) Command {
	command := Command{Args: hook.Command, User: hook.User, Dir: hook.WorkingDir}
	for _, name := range slices.Sorted(maps.Keys(hook.Environment)) {
		if value := hook.Environment[name]; value != nil {
			command.Env = append(command.Env, name+"="+*value)
		}
	}
	return command
}

// HookFailure describes the result of the post_start hook with index i, with the service as its subject. It returns ""
// if the hook has succeeded.
func HookFailure(i, status int, err error) string {
	var why string
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		why = "did not end in time"
	case err != nil:
		why = "could not run: " + engineMessage(err)
	case status != 0:
		why = fmt.Sprintf("exited with status %d", status)
	default:
		return ""
	}
	return fmt.Sprintf("failed in post_start: hook %d %s", i+1, why)
}
