//go:build linux

package native

import (
	"bufio"
	"bytes"
	"debug/elf"
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

var moreFiles = flag.String("files", "", "further ELF files to compare with objdump, separated by commas")

const linker = abi.Linker

func TestPatchesAndLengthsAgreeWithObjdump(t *testing.T) {
	if _, err := exec.LookPath("objdump"); err != nil {
		t.Skip("this test needs objdump")
	}
	line := regexp.MustCompile(`^ *([0-9a-f]+):\t([0-9a-f ]+)\t(\S+)`)
	for name := range strings.FieldsFuncSeq(linker+","+*moreFiles, func(r rune) bool { return r == ',' }) {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Skip(err)
		}
		o, err := parseObject(data)
		if err != nil {
			t.Fatal(name, err)
		}
		objdump := exec.Command("objdump", "-d", "--insn-width=15", name)
		output, _ := objdump.StdoutPipe()
		if err := objdump.Start(); err != nil {
			t.Fatal(err)
		}
		var got, want []uint64
		for lines := bufio.NewScanner(output); lines.Scan(); {
			m := line.FindStringSubmatch(lines.Text())
			if m == nil {
				continue
			}
			address, _ := strconv.ParseUint(m[1], 16, 64)
			code := o.bytesAt(address, uint64(len(strings.Fields(m[2]))))
			if slices.Contains(strings.Fields("cpuid rdtsc rdtscp rdrand rdseed rdpid xgetbv xsave xsave64"), m[3]) {
				want = append(want, address+uint64(countPrefixes(code)))
			}
			// Other files have data between their functions.
			if n := instructionLength(code); n != len(code) && name == linker {
				t.Errorf("%s: length %d for %s", name, n, lines.Text())
			}
		}
		if err := objdump.Wait(); err != nil {
			t.Fatal(err)
		}
		for _, offset := range findRevealing(data) {
			got = append(got, o.addressOf(offset))
		}
		missing := slices.DeleteFunc(slices.Clone(want), func(a uint64) bool { return slices.Contains(got, a) })
		wrong := slices.DeleteFunc(slices.Clone(got), func(a uint64) bool { return slices.Contains(want, a) })
		t.Logf("%s: objdump finds %d instructions, of which these are not patched: %x", name, len(want), missing)
		if len(wrong) > 0 || len(missing) > 0 && name == linker { // objdump also decodes the data of other files
			t.Errorf("%s: wrongly patched: %x", name, wrong)
		}
	}
}

func TestPatchCountPerFileIsBounded(t *testing.T) {
	const size = 8 * maxMatches
	data := bytes.Repeat([]byte{escape, opIdentify}, size/2)
	copy(data, elfHeader(elf.ET_DYN, pageSize, codeSegment(0, size)))
	if n := len(findRevealing(data)); n == 0 || n > maxMatches {
		t.Errorf("%d patches", n)
	}
}

func TestDamagedFilesCauseNoPanic(t *testing.T) {
	original, err := os.ReadFile(linker)
	if err != nil {
		t.Skip(err)
	}
	const headers, sections = 640, 1600 // bytes at the start and at the end
	random := rand.New(rand.NewPCG(1, 2))
	accepted := 0
	for range 500 {
		data := slices.Clone(original)
		for range 1 + random.IntN(6) {
			at := []int{random.IntN(headers), len(data) - 8 - random.IntN(sections)}[random.IntN(2)]
			le.PutUint32(data[at&^3:], []uint32{0, 1<<32 - 1, 1 << 31, random.Uint32N(1 << 18)}[random.IntN(4)])
		}
		for _, offset := range findRevealing(data) {
			if offset >= uint64(len(data)) || data[offset] != escape {
				t.Fatalf("a patch at %#x", offset)
			}
		}
		if _, err := parseObject(data); err == nil {
			accepted++
			s := space{regions: []region{{end: uint64(len(data)), source: &source{data: data}}}}
			s.describe(random.Uint64N(uint64(len(data))))
		}
	}
	if accepted == 0 || accepted == 500 {
		t.Errorf("%d of 500 files were accepted", accepted)
	}
}
