package gosim

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"faultlab/internal/gohelper"
	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// fileListPackage is the import path of a package that is given as a list of files.
const fileListPackage = "command-line-arguments"

// An overlayFile is the argument of go build -overlay.
type overlayFile struct{ Replace map[string]string }

// readUserOverlay initializes the build overlay from the user's -overlay file, whose paths are relative to dir.
func (b *builder) readUserOverlay(dir string) error {
	name := b.all.value("overlay")
	if name == "" {
		return nil
	}
	var file overlayFile
	text, err := os.ReadFile(absolute(dir, name))
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil {
		return buildErrorf("-overlay %s: %v", name, err)
	}
	for from, to := range file.Replace {
		if to != "" {
			to = absolute(dir, to)
		}
		b.replace[absolute(dir, from)] = to
	}
	return nil
}

// addRuntime adds the simulator's changes to the standard library, and the compiler flags that they need.
func (b *builder) addRuntime(t toolchain) error {
	b.flags = append(b.flags, b.all.pointFlags(t.GOROOT, b.raced...)...)
	if b.raced != nil {
		b.flags = append(b.flags, b.raceLinkerFlags()...)
	}
	src := filepath.Join(t.GOROOT, "src")
	files, err := overlay.Files(os.DirFS(src), overlay.Options{Tests: b.tests, Race: b.raced != nil})
	if err != nil {
		return t.unsupported("lab's changes do not fit its source\n(" + err.Error() + ")")
	}
	for name, text := range files {
		path := filepath.Join(src, name)
		if _, taken := b.replace[path]; taken {
			return buildErrorf("-overlay replaces %s, which lab build must change itself", name)
		}
		if err := b.overlay(path, []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// addHelper adds BuildOptions.Helper to the main packages that need it. A lab.go on disk takes precedence.
func (b *builder) addHelper(packages []listedPackage) error {
	build := gohelper.Build{Packages: packages, Replace: b.replace}
	for _, p := range packages {
		hasCopy := slices.Contains(p.GoFiles, gohelper.FileName)
		if len(b.Helper) == 0 || p.Name != "main" || !hasCopy && !b.lacksServe(p) {
			continue
		}
		if p.ImportPath == fileListPackage && !hasCopy {
			b.Packages = append(b.Packages, filepath.Join(filepath.Dir(b.Packages[0]), gohelper.FileName))
		}
		if text := build.Overlay(p, b.Helper); text != nil {
			if err := b.overlay(filepath.Join(p.Dir, gohelper.FileName), text); err != nil {
				return err
			}
		}
	}
	return nil
}

// lacksServe reports whether a package calls a function Serve that it does not declare.
func (b *builder) lacksServe(p listedPackage) bool {
	var calls, declares bool
	for _, name := range p.GoFiles {
		b.inspect(filepath.Join(p.Dir, name), func(node ast.Node) {
			switch node := node.(type) {
			case *ast.CallExpr:
				calls = calls || isIdentifier(node.Fun, "Serve")
			case *ast.FuncDecl:
				declares = declares || node.Recv == nil && node.Name.Name == "Serve"
			case *ast.ValueSpec:
				for _, name := range node.Names {
					declares = declares || name.Name == "Serve"
				}
			}
		})
	}
	return calls && !declares
}

func isIdentifier(e ast.Expr, name string) bool {
	identifier, ok := e.(*ast.Ident)
	return ok && identifier.Name == name
}

// inspect visits the syntax tree of a Go file. It leaves syntax errors to the compiler.
func (b *builder) inspect(path string, visit func(ast.Node)) {
	if file, err := parser.ParseFile(token.NewFileSet(), b.actual(path), nil, parser.SkipObjectResolution); err == nil {
		for node := range ast.Preorder(file) {
			visit(node)
		}
	}
}

// overlaid reports whether the overlay changes a file of a package.
func (b *builder) overlaid(p listedPackage) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(b.replace)), func(path string) bool {
		return filepath.Dir(path) == p.Dir
	})
}

// actual returns the file that the go command reads for path once the overlay is applied.
func (b *builder) actual(path string) string {
	if to, replaced := b.replace[path]; replaced {
		return to
	}
	return path
}

// overlay gives a file new content. Empty content removes the file.
func (b *builder) overlay(path string, content []byte) error {
	if len(content) == 0 {
		b.replace[path] = ""
		return nil
	}
	to := filepath.Join(b.temp, strconv.Itoa(len(b.replace))+"-"+filepath.Base(path))
	b.replace[path] = to
	return os.WriteFile(to, content, 0o666)
}

// writeOverlay writes the current overlay to a file, and returns the -overlay flag for that file.
func (b *builder) writeOverlay() (flag string, err error) {
	text, err := json.Marshal(overlayFile{b.replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(b.temp, "overlay.json")
	return "-overlay=" + path, os.WriteFile(path, text, 0o666)
}
