package file

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/internal/policy"
)

// This file finds the variables, profiles and settings that would have no effect.

// maxSources is the number of the client's files that are searched for a name.
const maxSources = 200

// maxSourceDepth is the number of levels of folders below the client that are searched.
const maxSourceDepth = 2

var (
	referenced = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`)
	// importLine matches the lines that may name another file of a program, including those in the import block of Go.
	importLine = regexp.MustCompile(`(?m)^.*\b(import|from|require\w*|include|source|use|mod)\b.*$|^\s*(\w+ )?"[\w./-]+"$`)
	quotedName = regexp.MustCompile(`["']([A-Za-z_][\w.-]*)["']`)
)

// checkSetNames records a problem for each name in --set that neither the compose files nor the client use. A client may
// compute a name, so a name in x-lab.set counts as used, unless it looks like a misspelt variable.
func (l *loading) checkSetNames(client Client, r *settingsReader) {
	if len(r.set) == 0 {
		return
	}
	used := slices.Concat(l.inEnv, l.variableNames(), []string{"COMPOSE_PROFILES", "COMPOSE_PROJECT_NAME"})
	source := clientSource(client)
	isUsed := func(name string) bool { return slices.Contains(used, name) || readsName(source, name) }
	slices.Sort(used) // of equally near names, the first is suggested
	unset := slices.DeleteFunc(slices.Clone(used), func(name string) bool { return slices.Contains(r.declared, name) })
	for _, e := range r.root.get("set").entries() {
		waived := slices.Contains(r.root.get("ignore").words(), "set."+e.key)
		if hint := didYouMean(e.key, unset); hint != "" && !isUsed(e.key) && !waived {
			e.rejectf("nothing uses this variable%s (if the client reads it, add set.%s to x-lab.ignore)", hint, e.key)
		}
	}
	_, complete := clientNames(client, policy.RequestKnobPrefix)
	candidates := slices.Concat(r.declared, used)
	for _, m := range quotedName.FindAllStringSubmatch(source, -1) {
		candidates = append(candidates, m[1])
	}
	for _, name := range slices.Sorted(maps.Keys(l.options.Set)) {
		if isUsed(name) || slices.Contains(r.declared, name) || strings.HasPrefix(name, policy.RequestKnobPrefix) && !complete {
			continue
		}
		advice := ""
		if client.Command != nil {
			advice = "\nif the client reads it, give it a default in x-lab.set"
		}
		l.problems = append(l.problems,
			fmt.Errorf("--set %q: the compose file has no such variable%s%s", name, didYouMean(name, candidates), advice))
	}
}

// checkProfiles records a problem for each profile in --profile and in x-lab.profiles that no service has.
func (l *loading) checkProfiles(p *types.Project, r *settingsReader) {
	var known []string
	for _, s := range p.AllServices() {
		known = append(known, s.Profiles...)
	}
	known = slices.Compact(slices.Sorted(slices.Values(known)))
	for _, name := range slices.Concat(l.options.Profiles, r.root.get("profiles").words()) {
		switch message := unknown("profile", name, known); {
		case name == "*" || slices.Contains(known, name):
		case slices.Contains(l.options.Profiles, name):
			l.problems = append(l.problems, fmt.Errorf("--profile: %s", message))
		default:
			r.root.get("profiles").rejectf("%s", message)
		}
	}
}

// checkIncludedSettings records a problem for each included file that has x-lab, unless x-lab.ignore allows it. roots are
// the documents whose x-lab applies.
func (l *loading) checkIncludedSettings(f *File, roots []*node) {
	for _, d := range l.documents {
		if n := d.root.child(extension); n != nil && !d.base && !slices.Contains(roots, d.root) && !f.Ignores("include") {
			l.problems = append(l.problems, n.at.errorf("lab does not read x-lab in an included file: "+
				"name the file on the command line instead, or add include to x-lab.ignore"))
		}
	}
}

// readsName reports whether the source of a client has a name as a string, or as a field of its settings.
func readsName(source, name string) bool {
	name = regexp.QuoteMeta(name)
	use, err := regexp.Compile("[\"'`]" + name + "[\"'`,]|\\b[sS]et(tings)?\\??\\." + name + `\b`)
	return err == nil && use.MatchString(source)
}

// ClientNames returns the names with a prefix that the client's source contains. If the client computes names from the
// prefix, or has no source, it may read others too, and complete is false.
func (f *File) ClientNames(prefix string) (names []string, complete bool) {
	return clientNames(f.Settings.Client, prefix)
}

func clientNames(client Client, prefix string) (names []string, complete bool) {
	source := clientSource(client)
	names = regexp.MustCompile(regexp.QuoteMeta(prefix)+`[\w-]*`).FindAllString(source, -1)
	hidden := source == "" && client.Command != nil
	computes := slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, "-") })
	return names, !hidden && !computes
}

// hasWord reports whether a text has the name as a whole word.
func hasWord(text, name string) bool {
	word, err := regexp.Compile(`(^|\W)` + regexp.QuoteMeta(name) + `(\W|$)`)
	return err == nil && word.MatchString(text)
}

// references returns the variables that the key and the text of a node interpolate.
func references(n *node) (names []string) {
	for _, m := range referenced.FindAllStringSubmatch(strings.ReplaceAll(n.key+" "+n.text, "$$", ""), -1) {
		names = append(names, m[1])
	}
	return names
}

// variableNames returns the variables that the compose files interpolate or pass on.
func (l *loading) variableNames() (names []string) {
	for _, d := range l.documents {
		d.root.walk(func(n *node) {
			names = append(names, references(n)...)
			if n.key != "environment" && n.key != "args" {
				return
			}
			n.walk(func(entry *node) {
				if entry.isNull() { // NAME:
					names = append(names, entry.key)
				} else if entry == n || entry.key == "" { // - NAME, or the variable of a secret
					names = append(names, entry.text)
				}
			})
		})
	}
	return names
}

// clientSource returns the text of the files that the client's command names, and of the files of the same type beside
// and below them that those import. It returns "" if it finds none.
func clientSource(client Client) string {
	var own, others []string
	for _, word := range client.Command {
		if client.Service != "" { // the path is one in the container
			word = filepath.Base(word)
		}
		path := absolute(client.Dir, word)
		dir, extension := path, ".go"
		if isFile(path) {
			own = append(own, path)
			dir, extension = filepath.Dir(path), filepath.Ext(path)
		} else {
			own = append(own, sourceFiles(dir, extension, 0)...)
		}
		if extension != "" && len(sourceFiles(dir, extension, 0)) > 0 {
			others = append(others, sourceFiles(dir, extension, maxSourceDepth)...)
		}
	}
	others = slices.DeleteFunc(others, func(path string) bool { return slices.Contains(own, path) })
	var source strings.Builder
	for i := 0; i < min(len(own), maxSources); i++ {
		text, err := ReadText(own[i])
		if err != nil {
			continue
		}
		source.WriteString(text + "\n")
		imports := strings.Join(importLine.FindAllString(text, -1), "\n")
		others = slices.DeleteFunc(others, func(path string) bool {
			module := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
			below := filepath.Dir(path) != filepath.Dir(own[0])
			imported := hasWord(imports, module) || below && hasWord(imports, filepath.Base(filepath.Dir(path)))
			if imported {
				own = append(own, path)
			}
			return imported
		})
	}
	return source.String()
}

// sourceFiles returns the user's files with an extension in dir, followed by those in depth levels of its subfolders.
func sourceFiles(dir, extension string, depth int) (paths []string) {
	var below []string
	entries, _ := os.ReadDir(dir) // most words of a command are not paths
	for _, e := range entries {
		switch name := e.Name(); {
		case name[0] == '.' || slices.Contains([]string{"lab.py", "lab.go", "node_modules", "vendor", "venv"}, name):
		case e.IsDir() && depth > 0:
			below = append(below, sourceFiles(filepath.Join(dir, name), extension, depth-1)...)
		case filepath.Ext(name) == extension:
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return append(paths, below...)
}
