package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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
		command := Command{Args: hook.Command, User: hook.User, Dir: hook.WorkingDir, Stdout: output, Stderr: output}
		for _, name := range slices.Sorted(maps.Keys(hook.Environment)) {
			if value := hook.Environment[name]; value != nil {
				command.Env = append(command.Env, name+"="+*value)
			}
		}
		status, err := c.Exec(ctx, s.id, command)
		output.flush()
		var why string
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			why = "did not end in time"
		case err != nil:
			why = "could not run: " + engineMessage(err)
		case status != 0:
			why = fmt.Sprintf("exited with status %d", status)
		default:
			continue
		}
		failed := s.startError("failed in post_start: hook %d %s", i+1, why)
		failed.Log = tail
		return failed
	}
	return nil
}
