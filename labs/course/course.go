// Package course generates the course that lab course new writes: eight assignments and four projects, with handouts,
// starters, solutions and autograders. The sources are in _files.
package course

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"text/template"
)

//go:embed _files
var source embed.FS

// goMod is the go.mod of starters and solutions. It cannot be embedded, because a folder with a go.mod is another module.
const goMod = "module node\n\ngo 1.27.0\n"

// A language is a programming language with starters. Each has its own handouts, because they include the commands to type.
type language struct {
	folder  string
	ext     string // of source files
	starter string
	helpers map[string][]byte // files beside each starter

	Go    bool
	Bin   string // the flags of lab run that select the node
	Build string // the command that builds the node; "" if none is needed
}

func languages() []language {
	return []language{
		{folder: "go", ext: ".go", starter: "main.go", helpers: goHelpers(), Go: true, Bin: "--bin node.bin", Build: "lab build -o node.bin ."},
		{folder: "python", ext: ".py", starter: "main.py", helpers: map[string][]byte{"node.py": text("node.py")}, Bin: "--on sim --bin ./main.py"},
	}
}

// HowToGrade returns the start of a handout's section on grading.
func (language) HowToGrade() string {
	return "Run this command in this folder. It prints your points, and a command that repeats each failure:\n\n" +
		"    lab grade assignment.yaml --public --trust\n\n" +
		"Your teacher's grade also uses secret seeds, which can find rarer bugs."
}

func goHelpers() map[string][]byte {
	return map[string][]byte{"node.go": text("node.go"), "go.mod": []byte(goMod)}
}

// Options select a variant of the course.
type Options struct {
	Consensus string // how students get consensus in the projects; "" means ConsensusLibrary
	// LabVersion is the version of lab that the assignments pin, such as 1.1. If it is empty, they accept any version.
	LabVersion string
}

// Values of Options.Consensus.
const (
	ConsensusLibrary = "library" // the starters include Raft
	ConsensusService = "service" // the starters include a client of lab's consensus service
	ConsensusNone    = "none"    // students implement consensus
)

// Files returns the content of each file of the course, by its path with slashes. It fails only for invalid options.
func (o Options) Files() (map[string][]byte, error) {
	o.Consensus = cmp.Or(o.Consensus, ConsensusLibrary)
	if !slices.Contains([]string{ConsensusLibrary, ConsensusService, ConsensusNone}, o.Consensus) {
		return nil, fmt.Errorf("consensus %q: want %s, %s or %s", o.Consensus, ConsensusLibrary, ConsensusService, ConsensusNone)
	}
	all := assignmentFiles()
	maps.Copy(all, o.projectFiles())
	all["README.md"] = render("README.md", o)
	for name, text := range all {
		if path.Base(name) == "assignment.yaml" && o.LabVersion != "" {
			const first = "format: 1\n"
			all[name] = bytes.Replace(text, []byte(first), []byte(first+"lab-version: "+o.LabVersion+"\n"), 1)
		}
	}
	return all, nil
}

// assignmentFiles returns the eight assignments, their solutions and the autograders.
func assignmentFiles() folder {
	all := folder{}
	for _, name := range slices.Concat(below("autograders"), below("solutions")) {
		all[name] = text(name)
		if path.Base(name) == "main.go" {
			all.add(path.Dir(name), goHelpers())
		}
	}
	for _, l := range languages() {
		for _, dir := range glob("assignments/*") {
			all.add(path.Join(l.folder, path.Base(dir)), assignmentHandout(dir, l))
		}
	}
	return all
}

// assignmentHandout returns the folder that students get for the assignment whose sources are in dir.
func assignmentHandout(dir string, l language) folder {
	files := folder{}
	for _, from := range below(dir) {
		switch name := path.Base(from); {
		case name == "README.md":
			files[name] = render(from, l)
		case name == l.starter || !strings.HasPrefix(name, "main."):
			files[name] = text(from)
		}
	}
	if files[l.starter] != nil { // otherwise students submit a fault plan
		maps.Copy(files, l.helpers)
		files["guide.md"] = render("guide.md", l)
		builds{language: l, Ordinary: true, Own: l.starter}.addTo(files)
	}
	return files
}

// text returns the contents of an embedded file.
func text(name string) []byte {
	b, err := source.ReadFile("_files/" + name)
	if err != nil {
		panic(err)
	}
	return b
}

// below returns the embedded files in a folder and its subfolders.
func below(dir string) (names []string) {
	err := fs.WalkDir(source, "_files/"+dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, strings.TrimPrefix(name, "_files/"))
		}
		return err
	})
	if err != nil {
		panic(err)
	}
	return names
}

// render executes an embedded template.
func render(name string, data any) []byte { return renderWith(ruleMarks(), name, data) }

// renderWith is like render, with other functions in place of [ruleMarks].
func renderWith(marks template.FuncMap, name string, data any) []byte {
	var b bytes.Buffer
	if err := template.Must(template.New(name).Funcs(marks).Parse(string(text(name)))).Execute(&b, data); err != nil {
		panic(err)
	}
	return b.Bytes()
}
