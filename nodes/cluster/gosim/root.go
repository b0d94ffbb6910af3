package gosim

import (
	"path/filepath"

	"faultlab/nodes/cluster/gosim/internal/launch"
	"faultlab/nodes/cluster/gosim/internal/rootfs"
	"faultlab/nodes/internal/installed"
)

// A Root is a read-only tree of files below the disk of a machine. A machine that changes a file changes its own copy.
// Machines and clusters may share a Root, which also shares its caches.
type Root struct {
	dir     *rootfs.Entry
	isImage bool // and not the files of this machine
}

// ArchiveRoot returns the files of a container image. The layers are uncompressed tar files, from the lowest to the
// highest. They must not change afterwards.
func ArchiveRoot(layers ...string) (*Root, error) {
	dir, err := rootfs.OpenLayers(layers)
	if err != nil {
		return nil, err
	}
	return &Root{dir: dir, isImage: true}, nil
}

// hostRootOf returns a selection of this machine's files, and the programs and libraries that are installed on it. Of the
// installed files the root has only those that every user may read. It has no special files, and its symbolic links lead
// only to its own files.
func hostRootOf(h rootfs.Host) *Root {
	h.Public = append(h.Public, installed.Folders()...)
	for _, pattern := range []string{ // the part of /etc that belongs to libraries and interpreters
		"alternatives", "ld.so.cache", "ld-musl-*", "java", "java-*", "python3*", "perl", "php", "mime.types", "protocols",
		"services", "ssl/certs", "ssl/openssl.cnf", "crypto-policies",
	} {
		found, _ := filepath.Glob("/etc/" + pattern) // the patterns are valid
		h.Public = append(h.Public, found...)
	}
	return &Root{dir: h.Open()}
}

// A HostProgram is a command of this machine that [FromHost] has prepared for simulated machines. Clusters may share it.
type HostProgram struct {
	Root    *Root   // the installed programs and libraries, the program's interpreter and its own files
	Program Program // its Dir is /app, which has the program's own files
	// Digest is a hash of the command, the program's own files and its interpreter. It does not depend on their folder.
	Digest string
}

// HostOptions are the options of [FromHost].
type HostOptions struct {
	// Dir is the absolute path at which relative paths in the command start. If it is "", only absolute paths name files.
	Dir string
	// Hidden lists files and folders that the program must not find among the installed files. For a path below /usr,
	// the surrounding folder is hidden too: all of /usr/share/course for /usr/share/course/key. If the program's folder holds
	// a hidden path, the program gets only those files of the folder that the command names.
	Hidden []string
	// Untrusted, unless it is "", is the absolute path of a folder whose files may be hostile, although the command is not.
	// They cannot select any file outside that folder, except for the files of the interpreters in PATH that every user may
	// read.
	Untrusted string
}

// FromHost prepares a command of this machine: an executable, a script, or an interpreter with its arguments. It executes
// nothing. It finds interpreters in PATH, JAVA_HOME, virtual environments and behind the shims of pyenv and its relatives.
//
// The first file that the command names, other than an interpreter, determines the program's folder. The simulated
// machine gets these files of that folder, with fixed times and permissions:
//
//   - the files that the command names, whose paths in the command are replaced;
//   - unless the program is an executable, the source files, node_modules, and the files whose names are in the script.
//
// The program does not get the environment of this process. An error starts with the first word of the command.
func FromHost(command []string, o HostOptions) (*HostProgram, error) {
	plan, err := launch.Resolve(command, o.Dir, o.Untrusted, o.Hidden...)
	if err != nil {
		return nil, err
	}
	program := Program{Args: plan.Args, Env: plan.Env, Dir: launch.Folder}
	return &HostProgram{Root: hostRootOf(plan.Host), Program: program, Digest: plan.Digest()}, nil
}
