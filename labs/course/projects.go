package course

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/ledgerstages"
	"faultlab/labs/internal/project/queuestages"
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

// stages returns the stages of all projects.
func stages() []stage {
	var all []stage
	for _, p := range []project.Project{storestages.Project(), queuestages.Project(), ledgerstages.Project()} {
		var dirs []string
		for i, lab := range p.Labs() {
			dir := glob(fmt.Sprintf("projects/%s/%d-*", p.Design, i+1))[0]
			dirs = append(dirs, dir)
			all = append(all, stage{p.Stages[i], lab, p.Design, i + 1, path.Base(dir), slices.Clone(dirs)})
		}
	}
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
			files, assignment := s.handout(l, o.Consensus)
			all.add(path.Join(l.folder, s.design, s.name), files)
			all.add(path.Join(solutions, l.folder, s.name), s.solution(l, solved))
			if l.Go {
				all.add(solutions+"/wrong", s.wrongSolutions(l, assignment))
			}
		}
	}
	return all
}

// kit returns the library files of a starter or solution. A stage with one node has no consensus file.
func (s stage) kit(l language, consensus string) folder {
	files := folder{"project" + l.ext: text("projects/kit/project" + l.ext)}
	maps.Copy(files, l.helpers)
	if s.Cluster.Replicated() {
		files["consensus"+l.ext] = text("projects/kit/consensus_" + consensus + l.ext)
	}
	return files
}

// handout returns the folder that students get, and the assignment in it.
func (s stage) handout(l language, consensus string) (folder, *grade.Assignment) {
	data := page{language: l, Consensus: consensus, Replicated: s.Cluster.Replicated(), stage: s}
	files := s.kit(l, consensus)
	yaml := render(s.dir()+"/assignment.yaml", data)
	if data.Replicated && consensus != ConsensusService {
		yaml = append(yaml, "services: none # nodes cannot use lab's consensus service\n"...)
	}
	files["assignment.yaml"] = append(yaml, render("build.yaml", builds{Python: !l.Go})...)
	var err error
	if data.assignment, err = grade.Parse(s.dir()+"/assignment.yaml", files["assignment.yaml"]); err != nil {
		panic(err)
	}
	for _, t := range data.assignment.Tasks {
		if t.Plan != "" {
			files[t.Plan] = text(path.Join(s.dir(), t.Plan))
		}
	}
	files["README.md"] = render(s.dir()+"/README.md", data)
	files["guide.md"] = render("projects/kit/guide.md", data)
	files["protocol.md"] = fmt.Appendf(nil, "# Protocol of %s, stage %d\n\n%s", s.design, s.number, s.lab.ProtocolReference())
	files["protocol.schema.json"] = s.lab.ProtocolSchema()
	files[l.starter] = render("projects/starter"+l.ext+".tmpl", data)
	return files, data.assignment
}

// solution returns the reference solution, or nil if the stage has none in this language. It consists of the solution
// files of all stages so far. A later file replaces an earlier one of the same name, and an empty file removes it.
func (s stage) solution(l language, consensus string) folder {
	if len(glob(s.dir()+"/solution/*"+l.ext)) == 0 {
		return nil
	}
	files := s.kit(l, consensus)
	for _, dir := range s.dirs {
		for _, name := range glob(dir + "/solution/*" + l.ext) {
			files[path.Base(name)] = text(name)
		}
	}
	maps.DeleteFunc(files, func(_ string, content []byte) bool { return len(content) == 0 })
	return files
}
