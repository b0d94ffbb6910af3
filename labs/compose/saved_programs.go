package compose

import (
	"context"
	"strings"

	"faultlab/labs"
)

// Programs describes the programs that [Load] and a run would build or execute for these arguments, one line each.
// A service's line stands for all commands in its container. Programs only reads the compose files.
func Programs(ctx context.Context, paths []string, o Options) (lines []string, err error) {
	f, _, err := loadFile(ctx, paths, &o)
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	for _, path := range f.Paths {
		lines = append(lines, "compose file: "+path)
	}
	for _, name := range f.Project.ServiceNames() {
		s := f.Project.Services[name]
		source := "the image " + s.Image
		if program, ok := f.Programs[name]; ok && (f.Simulated || lacksImage(s)) {
			source = "the Go program " + program.Package
		} else if s.Build != nil {
			source = "an image built from " + s.Build.Context
		}
		if upgrade := f.Settings.Upgrade[name]; upgrade != "" {
			source += ", upgraded to " + upgrade
		}
		lines = append(lines, "service "+name+" runs "+source)
	}
	if client := f.Settings.Client; len(client.Command) > 0 {
		where := "client on this machine: "
		if client.Service != "" {
			where = "client in " + client.Service + ": "
		}
		lines = append(lines, where+f.Secrets().Command(client.Command))
	}
	if len(o.Command) > 0 {
		lines = append(lines, "command on this machine: "+strings.Join(o.Command, " "))
	}
	return f.Secrets().Lines(lines), nil
}
