package grade

import (
	"maps"
	"os"
	"path/filepath"
)

// Within adapts a Go build to the layout of a submission, in which the main package may be below go.mod. The folders are
// those of [Assignment.Unpack]. It also returns the folder of the module, which is root unless a parent has the go.mod.
func (b *Build) Within(to, root string) (adapted *Build, module string) {
	adapted, module = new(*b), root
	if len(b.Files) > 0 { // the kit is part of the test
		return adapted, root
	}
	hasModule := func(folder string) bool {
		info, err := os.Stat(filepath.Join(folder, "go.mod"))
		return err == nil && info.Mode().IsRegular()
	}
	for !hasModule(module) {
		if below, err := filepath.Rel(to, module); err != nil || below == "." || !filepath.IsLocal(below) {
			return adapted, root
		}
		module = filepath.Dir(module)
	}
	if module != root { // the kit's go.mod would hide the student's
		adapted.supplied = maps.Clone(b.supplied)
		delete(adapted.supplied, "go.mod")
		delete(adapted.supplied, "go.sum")
		return adapted, module
	}
	last := len(b.Run) - 1
	if last < 0 || b.Run[last] != "." || !b.runsLab() && b.Run[0] != "go" || contains(root, "*.go") {
		return adapted, root
	}
	if mains := ownFiles(root, func(name string) bool { return filepath.Base(name) == "main.go" }); len(mains) == 1 {
		adapted.Run = append(b.Run[:last:last], "./"+filepath.ToSlash(filepath.Dir(mains[0])))
	}
	return adapted, root
}
