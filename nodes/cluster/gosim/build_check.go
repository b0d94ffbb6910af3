package gosim

import (
	"bytes"
	"context"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// IsProgram reports whether [Build] made the file, in any version of lab.
func IsProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	_, err = interfaceOf(path, info)
	return err == nil
}

// Check returns nil if the simulator can run the file: [Build] made it, for this version of the interface to lab.
// The error starts with the path.
func Check(path string) error {
	err := checkFile(path)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func checkFile(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return errors.New("is a folder, not a binary from lab build")
	case !info.Mode().IsRegular():
		return errors.New("is not a regular file")
	}
	built, err := interfaceOf(path, info)
	switch {
	case err != nil:
		return err
	case built.machine != abi.ELFMachine:
		return fmt.Errorf("was built for another architecture than %s;\nrun lab build again, with -arch %[1]s", Arch)
	case built.version != abi.Version:
		return fmt.Errorf("was made by another version of lab (interface %d, not %d);\nrun lab build again",
			built.version, abi.Version)
	case !built.static:
		return errors.New("is not a static executable as Go's linker writes it; run lab build again")
	case runtime.GOOS != "windows" && info.Mode()&0o111 == 0:
		return errors.New("is not executable; run chmod +x on it")
	}
	return nil
}

// identified caches, by path, the files that were recognized as output of [Build], so that a multi-seed run reads each
// file only once.
var identified sync.Map

type identity struct {
	file fs.FileInfo
	programInterface
}

// A programInterface is what a program expects of the simulator.
type programInterface struct {
	version int // abi.Version
	machine elf.Machine
	static  bool // see isStatic
}

// interfaceOf returns the interface of a program that [Build] made. For any other file, the error says what kind of
// file it is.
func interfaceOf(path string, info fs.FileInfo) (programInterface, error) {
	if value, ok := identified.Load(path); ok {
		known := value.(identity)
		if os.SameFile(known.file, info) && known.file.Size() == info.Size() && known.file.ModTime().Equal(info.ModTime()) {
			return known.programInterface, nil
		}
	}
	built, err := readInterface(path)
	if err == nil {
		identified.Store(path, identity{info, built})
	}
	return built, err
}

func readInterface(path string) (programInterface, error) {
	const only = ";\nthe simulator needs a Go program that lab build made"
	f, err := os.Open(path)
	if err != nil {
		return programInterface{}, err
	}
	defer f.Close()
	head := make([]byte, len(elf.ELFMAG))
	n, _ := f.Read(head) // a file that cannot be read is not a binary
	if bytes.HasPrefix(head[:n], []byte("#!")) {
		return programInterface{}, errors.New("is a script" + only)
	}
	if string(head[:n]) != elf.ELFMAG {
		return programInterface{}, errors.New("is not a Linux executable" + only)
	}
	if compressedNames(f) {
		return programInterface{}, errors.New("is not a Go program" + only)
	}
	executable, err := elf.NewFile(f)
	if err != nil {
		return programInterface{}, errors.New("is truncated or damaged; run lab build again")
	}
	if executable.Section(".go.buildinfo") == nil {
		return programInterface{}, errors.New("is not a Go program" + only)
	}
	// Finding the text of overlay.Notice is not enough by itself: the text could be part of a file that an ordinary
	// program embeds.
	rest, _ := findInSection(executable, ".rodata", overlay.NoticePrefix(), 10)
	digits, _, _ := bytes.Cut(rest, []byte(")"))
	version, err := strconv.Atoi(string(digits))
	if _, attaches := findInSection(executable, ".gopclntab", "runtime.labAttach\x00", 0); err != nil || !attaches {
		return programInterface{}, errors.New("is an ordinary Go binary;\nbuild it with lab build in place of go build")
	}
	return programInterface{version, executable.Machine, isStatic(executable, f)}, nil
}

// isStatic reports whether Linux accepts the headers of an executable, and loads no other file for it. Linux would map
// a program interpreter with lab's permissions, so a program could read any other executable by naming it as such.
func isStatic(executable *elf.File, f io.ReaderAt) bool {
	const maxSegments = 32
	var header elf.Header64
	if binary.Read(io.NewSectionReader(f, 0, 1<<10), binary.LittleEndian, &header) != nil {
		return false
	}
	usual := int(header.Phentsize) == binary.Size(elf.Prog64{}) && header.Phnum > 0 && header.Phnum <= maxSegments
	return usual && executable.Type == elf.ET_EXEC && !slices.ContainsFunc(executable.Progs, func(p *elf.Prog) bool {
		return p.Type == elf.PT_INTERP || p.Type == elf.PT_GNU_PROPERTY
	})
}

// compressedNames reports whether elf.NewFile might decompress the section names. The file is untrusted, and a small
// file could expand to gigabytes. Go's linker writes neither compressed names nor an extended section index.
func compressedNames(f io.ReaderAt) bool {
	read := func(offset uint64, into any) bool {
		return binary.Read(io.NewSectionReader(f, int64(offset), 1<<10), binary.LittleEndian, into) == nil
	}
	var header elf.Header64
	var names elf.Section64
	if !read(0, &header) {
		return false
	}
	usual := header.Ident[elf.EI_CLASS] == byte(elf.ELFCLASS64) && header.Ident[elf.EI_DATA] == byte(elf.ELFDATA2LSB)
	if !usual || header.Shnum == 0 {
		return true
	}
	return read(header.Shoff+uint64(header.Shstrndx)*uint64(header.Shentsize), &names) &&
		elf.SectionFlag(names.Flags)&elf.SHF_COMPRESSED != 0
}

// findInSection returns the n bytes that follow a text in a section. It does not search a compressed section.
func findInSection(f *elf.File, name, text string, n int) (following []byte, found bool) {
	s := f.Section(name)
	if s == nil || s.Flags&elf.SHF_COMPRESSED != 0 || s.Type == elf.SHT_NOBITS {
		return nil, false
	}
	for part := range overlappingParts(s.Open(), len(text)+n) {
		if _, rest, found := bytes.Cut(part, []byte(text)); found && len(rest) >= n {
			return rest[:n], true
		}
	}
	return nil, false
}

// Use makes a service run another binary from its next boot on, with the same arguments. The path "" selects the binary
// that the service was started with.
func (c *Cluster) Use(_ context.Context, id nodes.ID, path string) error {
	m, err := c.service("upgrade", id)
	if err != nil {
		return err
	}
	if path == "" {
		path = m.firstPath
	}
	if err := Check(path); err != nil {
		return err
	}
	m.service.Program.Path = path
	return nil
}
