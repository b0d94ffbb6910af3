package docker

import (
	"bytes"
	"debug/elf"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A binary from a plain go build needs the C library, which an empty container lacks. This process has loaded all the libraries
// that it needs, so those files are added to its image.

// withLibraries is appended to dockerfile if the program needs libraries.
const withLibraries = "COPY root /\nENV LD_LIBRARY_PATH=/lib\n"

// A packed is a file in the build context of an image. A name that ends in a slash is a world-writable directory.
type packed struct {
	name string
	text []byte
}

// inside returns the files for the image of a program. For a dynamically linked program, they include its loader and
// the libraries of this process, in the folder "root".
func inside(path string) ([]packed, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	files := []packed{{"lab", text}}
	loader := interpreter(text)
	if loader == "" {
		return files, nil
	}
	if text, err = os.ReadFile(loader); err != nil {
		return nil, err
	}
	files = append(files, packed{"root" + loader, text})
	for _, path := range libraries() {
		if text, err = os.ReadFile(path); err != nil {
			return nil, err
		}
		name := filepath.Base(path)
		if f, err := elf.NewFile(bytes.NewReader(text)); err == nil { // use the name that programs link to
			if names, err := f.DynString(elf.DT_SONAME); err == nil && len(names) > 0 {
				name = names[0]
			}
		}
		files = append(files, packed{"root/lib/" + name, text})
	}
	return files, nil
}

// interpreter returns the path of a program's dynamic loader, or "" if it has none.
func interpreter(program []byte) string {
	f, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return ""
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			path, _ := io.ReadAll(p.Open())
			return strings.TrimRight(string(path), "\x00")
		}
	}
	return ""
}

// libraries returns the shared objects that this process has loaded, or nil if the system does not list them.
func libraries() (paths []string) {
	maps, _ := os.ReadFile("/proc/self/maps")
	for _, line := range strings.Split(string(maps), "\n") {
		if at := strings.IndexByte(line, '/'); at > 0 && strings.Contains(filepath.Base(line[at:]), ".so") && !slices.Contains(paths, line[at:]) {
			paths = append(paths, line[at:])
		}
	}
	return paths
}
