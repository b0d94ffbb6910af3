package course

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/ledgerstages"
	"faultlab/labs/internal/project/queuestages"
	"faultlab/labs/internal/project/raftstages"
	"faultlab/labs/internal/project/storestages"
)

// A folder holds file contents by name.
type folder map[string][]byte

// add copies the files of sub into the subfolder dir.
func (f folder) add(dir string, sub folder) {
	for name, content := range sub {
		f[path.Join(dir, name)] = content
	}
}

// A stage is one stage of a project, with its sources.
type stage struct {
	project.Stage
	lab    labs.Lab
	design string
	number int
	name   string   // of its folder: "2-replicated"
	dirs   []string // the source folders of stages 1 to number
}

func (s stage) dir() string { return s.dirs[len(s.dirs)-1] }

// isRaft reports whether the stage belongs to the Raft project. Its students get the main file and write the consensus
// file, whatever Options.Consensus says.
func (s stage) isRaft() bool { return s.design == raftstages.Name }

// stages returns the stages of all projects.
func stages() []stage {
	var all []stage
	add := func(p project.Project, stageLabs []labs.Lab) {
		var dirs []string
		for i, lab := range stageLabs {
			dir := glob(fmt.Sprintf("projects/%s/%d-*", p.Design, i+1))[0]
			dirs = append(dirs, dir)
			all = append(all, stage{p.Stages[i], lab, p.Design, i + 1, path.Base(dir), slices.Clone(dirs)})
		}
	}
	for _, p := range []project.Project{storestages.Project(), queuestages.Project(), ledgerstages.Project()} {
		add(p, p.Labs())
	}
	add(raftstages.Project(), raftstages.Lab().Internal.Stages)
	return all
}

// glob returns the embedded files that match a pattern.
func glob(pattern string) []string {
	found, err := fs.Glob(source, "_files/"+pattern)
	if err != nil {
		panic(err)
	}
	for i := range found {
		found[i] = found[i][len("_files/"):]
	}
	return found
}

// projectFiles returns the folders that students get for each stage, and the teacher's solutions.
func (o Options) projectFiles() folder {
	all := folder{}
	solved := o.Consensus
	if solved == ConsensusNone {
		solved = ConsensusLibrary
	}
	for _, s := range stages() {
		solutions := path.Join("solutions", s.design)
		all[solutions+"/README.md"] = text("projects/" + s.design + "/README.md")
		for _, l := range languages() {
			all.add(path.Join(l.folder, s.design, s.name), s.handout(l, o.Consensus))
			all.add(path.Join(solutions, l.folder, s.name), s.solution(l, solved))
			if l.Go {
				all.add(solutions+"/wrong", s.wrongSolutions(l))
			}
		}
	}
	return all
}

// kit returns the library files of a starter or solution. A stage with one node has no consensus file.
func (s stage) kit(l language, consensus string) folder {
	files := folder{"project" + l.ext: text("projects/kit/project" + l.ext)}
	maps.Copy(files, l.helpers)
	if s.isRaft() {
		files[l.starter] = render("projects/raft/starter/"+l.starter+".tmpl", s.number)
	} else if s.Cluster.Replicated() {
		files["consensus"+l.ext] = text("projects/kit/consensus_" + consensus + l.ext)
	}
	return files
}

// handout returns the folder that students get.
func (s stage) handout(l language, consensus string) folder {
	if s.isRaft() {
		consensus = raftstages.Name
	}
	// Detecting races multiplies the cost of a run, which only a single node can afford.
	races := l.Go && !s.Cluster.Replicated()
	if races {
		l.Build = strings.Replace(l.Build, "build", "build -race=effects", 1)
	}
	data := page{language: l, Consensus: consensus, Replicated: s.Cluster.Replicated(), stage: s}
	files := s.kit(l, consensus)
	yaml := data.assignmentFile()
	if data.Replicated && consensus != ConsensusService && !s.isRaft() {
		yaml = append(yaml, "services: none # nodes cannot use lab's consensus service\n"...)
	}
	files["assignment.yaml"] = yaml
	b := builds{language: l, Ordinary: !l.Go, Own: l.starter, Only: s.isRaft(), races: races}
	var err error
	if data.assignment, err = grade.Parse(s.dir()+"/assignment.yaml", slices.Concat(yaml, render("build.yaml", b))); err != nil {
		panic(err)
	}
	for _, t := range data.assignment.Tasks {
		if t.Plan != "" {
			files[t.Plan] = render(s.plan(t.Plan), data)
		}
	}
	files["README.md"] = render(s.dir()+"/README.md", data)
	files["guide.md"] = data.guide()
	files["protocol.md"] = fmt.Appendf(nil, "# Protocol of %s, stage %d\n\n%s", s.design, s.number, s.lab.ProtocolReference())
	files["protocol.schema.json"] = s.lab.ProtocolSchema()
	if s.isRaft() {
		b.Own = "consensus" + l.ext
		files[b.Own] = text("projects/raft/starter/" + b.Own)
		files["raft.md"] = render("projects/raft/raft.md", data)
	} else {
		files[l.starter] = render("projects/starter"+l.ext+".tmpl", data)
	}
	b.addTo(files)
	return files
}

// plan returns the path of the template of a fault plan, from the latest stage so far that has it, or else from the kit.
func (s stage) plan(name string) string {
	for _, dir := range slices.Backward(s.dirs) {
		if len(glob(path.Join(dir, name))) > 0 {
			return path.Join(dir, name)
		}
	}
	return "projects/kit/" + name
}

// solution returns the reference solution, or nil if the stage has none in this language. It consists of the solution
// files of all stages so far. A later file replaces an earlier one of the same name, and an empty file removes it.
func (s stage) solution(l language, consensus string) folder {
	files := s.kit(l, consensus)
	if s.isRaft() { // one file solves all stages
		files["consensus"+l.ext] = text("projects/raft/solution/consensus" + l.ext)
	} else if len(glob(s.dir()+"/solution/*"+l.ext)) == 0 {
		return nil
	}
	for _, dir := range s.dirs {
		for _, name := range glob(dir + "/solution/*" + l.ext) {
			files[path.Base(name)] = text(name)
		}
	}
	maps.DeleteFunc(files, func(_ string, content []byte) bool { return len(content) == 0 })
	return files
}
