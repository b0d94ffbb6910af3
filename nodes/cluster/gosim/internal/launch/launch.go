// Package launch finds the files that a command of this machine needs on a simulated machine: its interpreter, and the
// program's own files. It only reads files, and executes nothing.
package launch

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/rootfs"
	"faultlab/nodes/internal/installed"
)

// Folder is the directory of a simulated machine that has the program's own files.
const Folder = "/app"

// systemPath is the end of PATH on a simulated machine.
const systemPath = "/usr/local/bin:/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin"

// A Plan is a command for a simulated machine, with the files that it needs beyond those of the operating system.
type Plan struct {
	Args, Env []string
	Host      rootfs.Host

	dir       string   // of relative paths; "" if the command has none
	untrusted string   // the folder of hostile files, or ""
	folder    string   // the real folder that appears as Folder; "" until the program's first file is known
	bytes     int64    // the size of Host.Files
	path      []string // the start of PATH
	programs  []string // the real interpreters
}

// Resolve returns the plan of a command. Relative paths start at dir. If dir is "", only absolute paths name files.
// The files in the folder untrusted, unless it is "", can select no file outside it except for an interpreter.
// If a hidden path lies below the program's folder, the program gets only the files of that folder that the command names.
func Resolve(command []string, dir, untrusted string, hidden ...string) (*Plan, error) {
	if len(command) == 0 {
		return nil, errors.New("the command is empty")
	}
	p := &Plan{dir: dir, untrusted: untrusted}
	p.Host.Files, p.Host.Moved = map[string]rootfs.File{}, map[string]string{}
	p.Host.PublicOnly = untrusted != ""
	for _, name := range hidden {
		name = installed.Real(name)
		p.Host.Hidden = append(p.Host.Hidden, name, installed.Project(name))
	}
	if err := p.resolve(command); err != nil {
		if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Path == command[0] {
			err = failed.Err
		}
		return nil, fmt.Errorf("%s: %w", command[0], err)
	}
	p.Env = append(p.Env, "HOME=/root", "LANG=C.UTF-8", "PATH="+strings.Join(append(p.path, systemPath), ":"),
		"PYTHONDONTWRITEBYTECODE=1") // a power loss could tear a compiled file
	return p, nil
}

func (p *Plan) resolve(command []string) error {
	first := p.absolute(command[0])
	bare := !strings.Contains(command[0], "/") && !isRegular(first)
	interpreted := bare || !p.isUntrusted(first) && isInstalled(first)
	if !interpreted {
		if err := p.addProgram(cmp.Or(first, command[0])); err != nil {
			return err
		}
	}
	for _, word := range command[1:] {
		if file := p.absolute(word); isRegular(file) {
			var err error
			if word, err = p.addArgument(file); err != nil {
				return err
			}
		}
		p.Args = append(p.Args, word)
	}
	if !interpreted {
		return nil
	}
	if p.folder == "" { // as for python3 -m package
		p.folder = p.dir
	}
	if bare {
		first = command[0]
	}
	interpreter, err := p.addInterpreter(first)
	if err != nil {
		return err
	}
	p.Args = slices.Insert(p.Args, 0, interpreter)
	return p.addSources()
}

// absolute returns the path of the file that a word may name, or "".
func (p *Plan) absolute(word string) string {
	switch {
	case filepath.IsAbs(word):
		return filepath.Clean(word)
	case p.dir == "":
		return ""
	}
	return filepath.Join(p.dir, word)
}

func (p *Plan) isUntrusted(file string) bool {
	return p.untrusted != "" && installed.Within(file, p.untrusted)
}

// addProgram adds the user's own executable or script, and starts the command line with it.
func (p *Plan) addProgram(file string) error {
	switch info, err := os.Stat(file); {
	case err != nil:
		return err
	case info.IsDir():
		return errors.New("it is a folder, not a program")
	case !info.Mode().IsRegular():
		return errors.New("it is not a regular file")
	case info.Mode()&0o111 == 0:
		return fmt.Errorf("it is not executable (chmod +x %s)", file)
	}
	name, err := p.addFile(file)
	if err != nil {
		return err
	}
	text := p.Host.Files[name].Data
	if bytes.HasPrefix(text, []byte(elf.ELFMAG)) {
		p.Args = []string{name}
		return checkExecutable(text)
	}
	words, err := interpreterLine(name, text)
	if err != nil {
		return err
	}
	if words[0], err = p.addNamedInterpreter(words[0]); err != nil {
		return err
	}
	p.Args = append(words, name)
	return errors.Join(p.addMentioned(text, isShell(words[0])), p.addSources())
}

// checkExecutable returns an error unless an ELF file is for the simulated processor.
func checkExecutable(data []byte) error {
	var header elf.Header64
	_, err := binary.Decode(data, binary.LittleEndian, &header)
	if err != nil || header.Ident[elf.EI_CLASS] != byte(elf.ELFCLASS64) || header.Machine != uint16(abi.ELFMachine) {
		return errors.New("it is not an executable for " + abi.Arch + ", which the simulator needs")
	}
	return nil
}

// interpreterLine returns the interpreter of a script with its arguments. A script without a #! line is for the shell.
func interpreterLine(name string, text []byte) ([]string, error) {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	rest, found := strings.CutPrefix(string(line), "#!")
	words := strings.Fields(rest)
	switch {
	case found && len(words) > 0:
	case len(text) == 0 || bytes.IndexByte(text[:min(len(text), 512)], 0) >= 0:
		return nil, errors.New("it is not a script, a Linux executable or WebAssembly")
	case isSource(name) && path.Ext(name) != ".sh":
		return nil, errors.New("its first line must name its interpreter, as in #!/usr/bin/env python3")
	default:
		return []string{"/bin/sh"}, nil
	}
	if path.Base(words[0]) == "env" {
		command := words[1:]
		if len(command) > 0 && command[0] == "-S" {
			command = command[1:]
		}
		if len(command) > 0 && command[0][0] != '-' && !strings.Contains(command[0], "=") {
			return command, nil
		}
	}
	return words, nil
}

// Digest returns a hash of the command, the program's files, its interpreters and the index of the shared libraries. It
// does not depend on where the program's files are.
func (p *Plan) Digest() string {
	all := sha256.New()
	fmt.Fprintf(all, "%q %q", p.Args, p.Env)
	for _, name := range slices.Sorted(maps.Keys(p.Host.Files)) {
		file := p.Host.Files[name]
		fmt.Fprintf(all, "%q %t %d:", name, file.Executable, len(file.Data))
		all.Write(file.Data)
	}
	for _, name := range append([]string{abi.Linker, "/etc/ld.so.cache"}, p.programs...) {
		if file, err := os.Open(name); err == nil {
			size, _ := io.Copy(all, file) // the run reports a file that cannot be read
			fmt.Fprintf(all, ":%d", size)
			file.Close()
		}
	}
	return fmt.Sprintf("%x", all.Sum(nil))
}

func isRegular(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
