package compose

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// withPorts adds the listening addresses of the nodes to a *ClientError, because a wrong address is a frequent cause.
// If the parameter "always" is false, it lists only the nodes that are running but unreachable.
func (c *simulated) withPorts(err error, always bool) error {
	problem := (*ClientError)(nil)
	if !errors.As(err, &problem) {
		return err
	}
	lines := []string{problem.Advice}
	unreachable := false
	for _, id := range c.system.about.Config.Nodes {
		switch ports := c.Listening(id); {
		case !c.Running(id):
		case len(ports) == 0:
			lines, unreachable = append(lines, fmt.Sprintf("%s accepts no TCP connections from other machines.", id)), true
		case always:
			lines = append(lines, fmt.Sprintf("%s listens on TCP %s.", id, strings.Trim(fmt.Sprint(ports), "[]")))
		}
	}
	if unreachable {
		lines = append(lines, `A server must listen on all interfaces, as in ":8080", and not on localhost.`)
	}
	problem.Advice = strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
	return err
}
