package powerfs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestDamageByFileHitsSmallFiles(t *testing.T) {
	for _, byFile := range []bool{false, true} {
		dir := t.TempDir()
		if _, err := damage(dir, "bit-flip", 1, time.Time{}, byFile); !errors.Is(err, ErrNothingStored) {
			t.Errorf("by file %t: an empty disk gave %v", byFile, err)
		}
		for name, size := range map[string]int{"meta": 100, "1.log": 200_000, "2.log": 200_000} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Repeat("x", size)), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		hits := 0
		for seed := range uint64(100) {
			did, err := damage(dir, "bit-flip", seed, time.Time{}, byFile)
			if err != nil {
				t.Fatal(err)
			}
			hits += strings.Count(did, "meta: ")
		}
		if byFile && (hits < 35 || hits > 65) || !byFile && hits > 5 {
			t.Errorf("by file %t: %d of 100 faults hit the small file", byFile, hits)
		}
	}
}
