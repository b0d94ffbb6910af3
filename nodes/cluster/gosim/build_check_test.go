//go:build linux && (amd64 || arm64)

package gosim

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unsafe"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// edited returns the path of a changed copy of a program.
func edited(t *testing.T, p Program, mode os.FileMode, edit func([]byte) []byte) string {
	t.Helper()
	data, err := os.ReadFile(p.Path)
	path := filepath.Join(t.TempDir(), "copy")
	if err == nil {
		err = os.WriteFile(path, edit(data), mode)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func replacing(old, new string) func([]byte) []byte {
	return func(data []byte) []byte { return bytes.ReplaceAll(data, []byte(old), []byte(new)) }
}

func TestCheckExplainsEachKindOfUnusableBinary(t *testing.T) {
	p := program(t, "core")
	if err := Check(p.Path); err != nil || !IsProgram(p.Path) {
		t.Fatalf("a program is refused: %v", err)
	}
	self, err := os.Executable() // contains the overlay's source, as lab does
	if err != nil {
		t.Fatal(err)
	}
	holding := func(text string) string { return edited(t, p, 0o755, func([]byte) []byte { return []byte(text) }) }
	for _, test := range []struct {
		path, want string
		program    bool
	}{
		{self, "is an ordinary Go binary", false},
		{edited(t, p, 0o755, replacing("runtime.labAttach", "runtime.somethang")), "is an ordinary Go binary", false},
		{edited(t, p, 0o755, replacing(".go.buildinfo", ".no.buildinfo")), "is not a Go program", false},
		{holding("#!/bin/sh\n"), "is a script", false},
		{holding(""), "is not a Linux executable", false},
		{edited(t, p, 0o755, func(data []byte) []byte { return data[:100] }), "truncated", false},
		{edited(t, p, 0o755, markNamesCompressed), "is not a Go program", false},
		{t.TempDir(), "is a folder", false},
		{filepath.Join(t.TempDir(), "missing"), "no such file", false},
		{os.DevNull, "is not a regular file", false},
		{edited(t, p, 0o755, replacing(overlay.Notice(abi.Version), overlay.Notice(0))), "interface 0, not", true},
		{edited(t, p, 0o755, markForRISCV), "with -arch " + Arch, true},
		{edited(t, p, 0o644, bytes.Clone), "chmod +x", true},
	} {
		err := Check(test.path)
		if err == nil || !strings.HasPrefix(err.Error(), test.path+": ") || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
		if IsProgram(test.path) != test.program {
			t.Errorf("%s: IsProgram is %t", test.want, !test.program)
		}
	}
}

func TestAFileThatChangesIsCheckedAgain(t *testing.T) {
	path := edited(t, program(t, "core"), 0o755, bytes.Clone)
	if err := Check(path); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if Check(path) == nil {
		t.Error("a script that replaced the program is accepted")
	}
}

func TestScriptIsRefusedAsGoProgramWithoutRunning(t *testing.T) {
	dir := t.TempDir()
	script, witness := Program{Path: filepath.Join(dir, "script"), Args: []string{"script"}}, filepath.Join(dir, "ran")
	if err := os.WriteFile(script.Path, []byte("#!/bin/sh\n: >"+witness+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	spec := nodes.Spec{Topology: nodes.Topology{Members: []nodes.Member{{ID: "a"}}}}
	_, startErr := Start(spec, []Service{{ID: "a", Program: script}}, Options{})
	c := start(t, 1, Service{ID: "a", Program: program(t, "core")})
	_, clientErr := c.StartClient(ClientOptions{Member: nodes.Member{ID: "client"}, Program: script})
	for _, err := range []error{startErr, clientErr, c.Use(t.Context(), "a", script.Path)} {
		if err == nil || !strings.Contains(err.Error(), "is a script") {
			t.Errorf("got %v", err)
		}
	}
	if _, err := os.Stat(witness); err == nil {
		t.Error("the script ran")
	}
}

func markForRISCV(data []byte) []byte {
	binary.LittleEndian.PutUint16(data[unsafe.Offsetof(elf.Header64{}.Machine):], uint16(elf.EM_RISCV))
	return data
}

// markNamesCompressed sets SHF_COMPRESSED on the section that has the names of all sections.
func markNamesCompressed(data []byte) []byte {
	var header elf.Header64
	if _, err := binary.Decode(data, binary.LittleEndian, &header); err != nil {
		panic(err)
	}
	flags := data[header.Shoff+uint64(header.Shstrndx)*uint64(header.Shentsize)+8:]
	binary.LittleEndian.PutUint64(flags, uint64(elf.SHF_COMPRESSED))
	return data
}
