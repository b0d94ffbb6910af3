package crashfs_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/nodes/internal/crashfs"
)

// A buffer is the Contents of a file that is never extended or truncated.
type buffer struct {
	crashfs.Contents
	data []byte
}

func (b buffer) Size() (int64, error)                    { return int64(len(b.data)), nil }
func (b buffer) ReadAt(p []byte, at int64) (int, error)  { return bytes.NewReader(b.data).ReadAt(p, at) }
func (b buffer) WriteAt(p []byte, at int64) (int, error) { return len(p), nil }

// corruptOne chooses the damage to one of the files, and leaves them unchanged.
func corruptOne(form string, files map[string][]byte, seed uint64) (string, error) {
	visit := func(path string, use func(crashfs.Contents) error) error { return use(buffer{data: files[path]}) }
	random := rand.New(rand.NewPCG(seed, 0))
	return crashfs.CorruptionNamed(form).ApplyToOneOf(slices.Sorted(maps.Keys(files)), visit, random)
}

func TestCorruptionHitsClassesAndTheirFilesEqually(t *testing.T) {
	files := map[string][]byte{"meta": []byte("7"), "snap-1": []byte("x"), "snap-2": bytes.Repeat([]byte("x"), 1<<16)}
	for i := range 100 {
		files[fmt.Sprintf("wal/%d.log", i)] = bytes.Repeat([]byte("x"), 1<<14)
	}
	hits := map[string]int{}
	for seed := range uint64(600) {
		description, err := corruptOne("bit-flip", files, seed)
		must(t, err)
		hits[description[:strings.IndexAny(description, "/:")]]++
	}
	for name, want := range map[string]int{"meta": 200, "wal": 200, "snap-1": 100, "snap-2": 100} {
		if got := hits[name]; got < want*3/4 || got > want*5/4 {
			t.Errorf("%s has %d hits, want about %d", name, got, want)
		}
	}
}

func TestCorruptionFavorsHeaderAndTailOfPreallocatedFile(t *testing.T) {
	const written = 100_000
	data := make([]byte, 1<<19)
	copy(data, bytes.Repeat([]byte("x"), written))
	var header, tail, middle int
	for seed := range uint64(400) {
		description, err := corruptOne("bit-flip", map[string][]byte{"wal": data}, seed)
		must(t, err)
		var bit, at int
		_, err = fmt.Sscanf(description, "wal: bit %d of byte %d", &bit, &at)
		must(t, err)
		switch {
		case at >= written:
			t.Fatalf("unused space was hit: %s", description)
		case at < 256:
			header++
		case at >= written-256:
			tail++
		default:
			middle++
		}
	}
	if header < 40 || tail < 40 || middle < 200 {
		t.Errorf("the header has %d hits, the tail %d, and the rest %d", header, tail, middle)
	}
}

func TestCorruptionSkipsFilesThatItCannotChange(t *testing.T) {
	files := map[string][]byte{"meta": []byte("one page"), "unused": make([]byte, 1<<14)}
	if description, err := corruptOne("misdirect", files, 1); !errors.Is(err, crashfs.ErrUnsuitable) {
		t.Fatalf("got %q, %v", description, err)
	}
	files["log"] = bytes.Repeat([]byte("abc"), 1<<12)
	for seed := range uint64(20) {
		if description, err := corruptOne("misdirect", files, seed); !strings.HasPrefix(description, "log: ") {
			t.Fatalf("got %q, %v", description, err)
		}
	}
}
