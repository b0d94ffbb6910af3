package file

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file finds the names in --set that nothing reads.

// maxSources is the number of the client's files that are searched for a name.
const maxSources = 200

// maxSourceDepth is the number of levels of folders below the client that are searched.
const maxSourceDepth = 2

var (
	referenced = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`)
	quotedName = regexp.MustCompile(`["']([A-Za-z_][\w.-]*)["']`)
)

// warnUnusedSet adds a warning for each name in --set that neither the compose files nor the client use. declared has
// the names in x-lab.set. A client may compute a name, so this is never an error.
func (l *loading) warnUnusedSet(client Client, declared []string) {
	if len(l.options.Set) == 0 {
		return
	}
	known := slices.Concat(declared, l.inEnv, l.variableNames())
	source := clientSource(client)
	candidates := slices.Sorted(slices.Values(known)) // of equally near names, the first is suggested
	for _, m := range quotedName.FindAllStringSubmatch(source, -1) {
		candidates = append(candidates, m[1])
	}
	for _, name := range slices.Sorted(maps.Keys(l.options.Set)) {
		if slices.Contains(known, name) || strings.HasPrefix(name, "COMPOSE_") || hasWord(source, name) {
			continue
		}
		switch hint := didYouMean(name, candidates); {
		case source != "":
			l.warnings = append(l.warnings,
				fmt.Sprintf("--set %q: neither the compose file nor the client's source has this name%s", name, hint))
		case hint != "" || client.Command == nil: // a client without source may read any name
			l.warnings = append(l.warnings, fmt.Sprintf("--set %q: the compose file does not use this name%s", name, hint))
		}
	}
}

// ClientNames returns the names with a prefix that the client's source contains. If the client computes names from the
// prefix, or has no source, it may read others too, and complete is false.
func (f *File) ClientNames(prefix string) (names []string, complete bool) {
	source := clientSource(f.Settings.Client)
	names = regexp.MustCompile(regexp.QuoteMeta(prefix)+`[\w-]*`).FindAllString(source, -1)
	hidden := source == "" && f.Settings.Client.Command != nil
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
// and below them, which the client may import. It returns "" if it finds none.
func clientSource(client Client) string {
	var paths []string
	for _, word := range client.Command {
		if client.Service != "" { // the path is one in the container
			word = filepath.Base(word)
		}
		path := absolute(client.Dir, word)
		dir, extension := path, ".go"
		if isFile(path) {
			paths = append(paths, path)
			dir, extension = filepath.Dir(path), filepath.Ext(path)
		}
		if extension != "" && len(sourceFiles(dir, extension, 0)) > 0 {
			paths = append(paths, sourceFiles(dir, extension, maxSourceDepth)...)
		}
	}
	var source strings.Builder
	for _, path := range paths[:min(len(paths), maxSources)] {
		if text, err := ReadText(path); err == nil {
			source.WriteString(text + "\n")
		}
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
