package regression

import (
	"maps"
	"os"
	"os/exec"
	"slices"

	"github.com/distribution/reference"

	"faultlab/labs"
	"faultlab/labs/compose"
)

// OtherSubject returns the kind of thing in which the file's system differs from that of a run, or "" if there is none.
// A lab's name does not identify a system: programs share a workload's lab, and compose projects may share a name.
// name is the regression's file.
func (r *File) OtherSubject(name string, lab labs.Lab, o labs.Options) string {
	flags := maps.Collect(r.Flags())
	paths, with := compose.Source(lab)
	bin := flags["bin"]
	if found, err := exec.LookPath(bin); err == nil {
		bin = found
	}
	isFirst := func(path string, of []string) bool { return len(of) > 0 && physical(path) == physical(of[0]) }
	otherScript := func(arg string) bool {
		_, err := os.Stat(arg)
		return err == nil && !slices.ContainsFunc(o.Program, func(w string) bool { return physical(w) == physical(arg) })
	}
	switch {
	case len(r.Compose) > 0 && !isFirst(r.ComposePaths(name)[0], paths):
		return "compose file"
	case len(r.Compose) > 0 && physical(ResolveWorkload(name, flags["workload"])) != physical(with.Workload):
		return "--workload"
	case bin != "" && (!isFirst(bin, o.Program) || slices.ContainsFunc(r.Args, otherScript)):
		return "program"
	case flags["image"] != "" && repository(flags["image"]) != repository(o.Image):
		return "image"
	}
	return ""
}

// repository returns the name of an image without its tag and digest.
func repository(image string) string {
	if named, err := reference.ParseNormalizedNamed(image); err == nil {
		return named.Name()
	}
	return image
}
