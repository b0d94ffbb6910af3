//go:build linux && (amd64 || arm64)

package gosim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"faultlab/internal/coverage"
)

func TestCoverageAddsUpOverProcessesAndGoToolCoverReadsIt(t *testing.T) {
	c := start(t, 1,
		Service{ID: "a", Program: program(t, "search", "order")},
		Service{ID: "b", Program: program(t, "search", "stop", "exit")})
	c.runFor(time.Second) // a has exited, and b waits
	before, known := c.Coverage(), coverage.Reached{}
	c.must(c.Terminate("b", 15, time.Second))
	c.runFor(time.Second)
	c.must(c.Close())
	after := c.Coverage()
	if !known.Add(before.Reached) || !known.Add(after.Reached) || known.Add(before.Reached) {
		t.Errorf("the shutdown must reach new blocks: %v, then %v", before.Count(), after.Count())
	}

	var profile, table bytes.Buffer
	c.must(after.WriteProfile(&profile))
	c.must(after.WriteTable(&table))
	file := filepath.Join(t.TempDir(), "coverage.out")
	c.must(os.WriteFile(file, profile.Bytes(), 0o666))
	out, err := exec.Command("go", "tool", "cover", "-func", file).CombinedOutput()
	c.must(err)
	total := fmt.Sprintf("%.1f%%", 100*float64(after.Count().Reached)/float64(after.Count().Statements))
	for _, want := range []string{`order\s+100.0%`, `stalls\s+0.0%`, `stop\s+71.4%`, `\(statements\)\s+` + total} {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("go tool cover does not print %s:\n%s", want, out)
		}
	}
	if !regexp.MustCompile(total + ` .* faultlab/.*/search\n`).Match(table.Bytes()) {
		t.Errorf("the table lacks the package:\n%s", &table)
	}
}

func TestRepeatedCoveragePackageIsListedOnce(t *testing.T) {
	c := start(t, 1, Service{ID: "a", Program: program(t, "search", "stop", "exit")})
	c.runFor(time.Second)
	p, le := c.services["a"].process, binary.LittleEndian
	// The counters make room for a list that has the program's first package twice.
	const entrySize = 64
	at := p.Real.Shared.Counters
	entry := readMemory(p, le.Uint64(readMemory(p, p.Real.Shared.CoverageMeta, 8)), entrySize)
	c.must(p.Real.Write(at, slices.Concat(le.AppendUint64(le.AppendUint64(nil, at+16), 2), entry, entry)))
	if got := new(covered).list(p, at); len(got) != 2 || got[0] == nil || got[1] != nil {
		t.Errorf("got %v", got)
	}
}

func TestDamagedCoverageMetadataIsSkipped(t *testing.T) {
	valid := binary.LittleEndian.AppendUint32(make([]byte, 40), 1)
	valid = append(valid, 0, 0, 0, 0, 1, 1, 'p', 1, 0, 0, 3, 1, 4, 1, 2, 0)
	if p := decodePackage("id", valid); p == nil || p.Path != "p" || len(p.Blocks) != 1 || p.Blocks[0].Statements != 2 {
		t.Fatalf("got %+v", p)
	}
	for i := range valid {
		if decodePackage("id", valid[:i]) != nil {
			t.Errorf("the first %d bytes were accepted", i)
		}
	}
	for at, field := range map[int]string{8: "path", 43: "functions", 48: "strings", 49: "length", 51: "blocks", 53: "file"} {
		damaged := bytes.Clone(valid)
		if damaged[at] = 0x7f; decodePackage("id", damaged) != nil {
			t.Errorf("an invalid number for the %s was accepted", field)
		}
	}
}
