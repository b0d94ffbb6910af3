package debian

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ErrNoDatabase means that the machine does not manage its packages with dpkg.
var ErrNoDatabase = errors.New("this machine has no Debian package database")

// A NotInstalledError lists the requested packages that are not installed.
type NotInstalledError struct{ Names []string }

func (e *NotInstalledError) Error() string {
	if len(e.Names) == 1 {
		return "the package " + e.Names[0] + " is not installed"
	}
	return "the packages " + strings.Join(e.Names, ", ") + " are not installed"
}

// A pkg is an installed package.
type pkg struct {
	name, arch string
	essential  bool
	depends    [][]string        // each dependency is a list of alternatives
	provides   []string          // virtual packages
	conffiles  map[string]string // by path, the MD5 sum of the file as it was shipped
}

// A database is dpkg's record of the installed packages.
type database struct {
	dir      string
	packages []*pkg // sorted by name
	// providers maps a real or virtual package name to the packages of the machine's architecture that provide it. The
	// real package is first.
	providers map[string][]*pkg
}

func openDatabase(root string) (*database, error) {
	db := &database{dir: filepath.Join(root, "var/lib/dpkg"), providers: map[string][]*pkg{}}
	status, err := os.ReadFile(filepath.Join(db.dir, "status"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNoDatabase
	}
	if err != nil {
		return nil, fmt.Errorf("read the package database: %w", err)
	}
	native := ""
	for stanza := range strings.SplitSeq(string(status), "\n\n") {
		if p := parsePackage(stanza); p != nil {
			db.packages = append(db.packages, p)
			if p.name == "dpkg" {
				native = p.arch
			}
		}
	}
	slices.SortStableFunc(db.packages, func(a, b *pkg) int { return cmp.Compare(a.name, b.name) })
	for _, p := range db.packages {
		if p.arch != native && p.arch != "all" {
			continue
		}
		db.providers[p.name] = slices.Insert(db.providers[p.name], 0, p)
		for _, name := range p.provides {
			db.providers[name] = append(db.providers[name], p)
		}
	}
	return db, nil
}

// parsePackage parses one stanza of the status file. It returns nil unless the package is installed.
func parsePackage(stanza string) *pkg {
	fields := map[string]string{}
	for line := range strings.SplitSeq(strings.ReplaceAll(stanza, "\n ", "\x00"), "\n") {
		name, value, _ := strings.Cut(line, ":")
		fields[name] = strings.TrimSpace(strings.ReplaceAll(value, "\x00", "\n"))
	}
	if !strings.HasSuffix(fields["Status"], " installed") && !strings.Contains(fields["Status"], " triggers-") {
		return nil
	}
	p := &pkg{
		name:      fields["Package"],
		arch:      fields["Architecture"],
		essential: fields["Essential"] == "yes",
		depends:   parseRelations(fields["Pre-Depends"] + "," + fields["Depends"]),
		provides:  slices.Concat(parseRelations(fields["Provides"])...),
		conffiles: map[string]string{},
	}
	for line := range strings.Lines(fields["Conffiles"]) {
		if words := strings.Fields(line); len(words) >= 2 {
			p.conffiles[words[0]] = words[1]
		}
	}
	return p
}

// parseRelations returns the names in a field such as "a (>= 1), b:any | c". dpkg has already checked the versions.
func parseRelations(field string) (relations [][]string) {
	for relation := range strings.SplitSeq(field, ",") {
		var names []string
		for choice := range strings.SplitSeq(relation, "|") {
			if words := strings.FieldsFunc(choice, func(r rune) bool { return strings.ContainsRune(" \n(:", r) }); len(words) > 0 {
				names = append(names, words[0])
			}
		}
		if len(names) > 0 {
			relations = append(relations, names)
		}
	}
	return relations
}

// closure returns the named packages, the essential packages and all their dependencies, sorted by name.
func (db *database) closure(names []string) ([]*pkg, error) {
	var queue [][]string
	var missing []string
	for _, name := range names {
		if len(db.providers[name]) == 0 {
			missing = append(missing, name)
		}
		queue = append(queue, []string{name})
	}
	if len(missing) > 0 {
		return nil, &NotInstalledError{missing}
	}
	for _, p := range db.packages {
		if p.essential {
			queue = append(queue, []string{p.name})
		}
	}
	selected := map[*pkg]bool{}
	for i := 0; i < len(queue); i++ {
		var candidates []*pkg
		for _, name := range queue[i] {
			candidates = append(candidates, db.providers[name]...)
		}
		if len(candidates) == 0 {
			continue
		}
		// A dependency on a single real package selects that package, even if another package provides the name.
		exact := len(queue[i]) == 1 && candidates[0].name == queue[i][0]
		if exact {
			candidates = candidates[:1]
		}
		if !slices.ContainsFunc(candidates, func(p *pkg) bool { return selected[p] }) {
			selected[candidates[0]] = true
			queue = append(queue, candidates[0].depends...)
		}
	}
	return slices.SortedFunc(maps.Keys(selected), func(a, b *pkg) int { return cmp.Compare(a.name, b.name) }), nil
}

// info returns a control file of a package, such as "list" or "postinst". It returns "" if there is no such file.
func (db *database) info(p *pkg, kind string) string {
	return cmp.Or(db.read("info/"+p.name+":"+p.arch+"."+kind), db.read("info/"+p.name+"."+kind))
}

// read returns a file of the database, or "" if there is no such file.
func (db *database) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(db.dir, name))
	return string(text)
}

// paths returns the files and directories that a package installed.
func (db *database) paths(p *pkg) []string {
	return slices.DeleteFunc(strings.Split(db.info(p, "list"), "\n"), func(path string) bool {
		return !strings.HasPrefix(path, "/") || path == "/."
	})
}

// A diversion records a dpkg-divert entry, by which one package redirects a file of any other package to another path.
type diversion struct{ to, by string }

func (db *database) diversions() map[string]diversion {
	all := map[string]diversion{}
	for lines := range slices.Chunk(strings.Split(db.read("diversions"), "\n"), 3) {
		if len(lines) == 3 {
			all[lines[0]] = diversion{to: lines[1], by: lines[2]}
		}
	}
	return all
}
