// Package installed says where this machine keeps its programs and libraries. The sandbox of processes and the simulator
// both show these folders to a user's program.
package installed

import (
	"path/filepath"
	"slices"
	"strings"
)

// Folders returns the folders of the operating system's programs and libraries.
func Folders() []string {
	return []string{"/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/nix"}
}

// Contains reports whether a clean, absolute path lies in one of the [Folders].
func Contains(path string) bool {
	return slices.ContainsFunc(Folders(), func(folder string) bool { return Within(path, folder) })
}

// Within reports whether path is folder or lies inside it. Both are clean and absolute.
func Within(path, folder string) bool {
	const separator = string(filepath.Separator)
	return path == folder || strings.HasPrefix(path, strings.TrimSuffix(folder, separator)+separator)
}

// Real returns the absolute path of a file, without symbolic links if the file exists.
func Real(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}

// Project returns the outermost folder around a real path that is not one of the standard folders below /usr and /opt:
// /usr/local/share/course for /usr/local/share/course/submissions/ada. The files beside a private file are probably
// private too. A path outside /usr and /opt is returned unchanged.
func Project(path string) string {
	if !Within(path, "/usr") && !Within(path, "/opt") {
		return path
	}
	standard := []string{"usr", "opt", "local", "bin", "sbin", "etc", "lib", "lib32", "lib64", "libexec", "share", "src"}
	parts := strings.Split(path[1:], "/")
	if i := slices.IndexFunc(parts, func(part string) bool { return !slices.Contains(standard, part) }); i >= 0 {
		return "/" + strings.Join(parts[:i+1], "/")
	}
	return path
}
