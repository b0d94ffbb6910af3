package ledger

import (
	"errors"
	"fmt"
	"testing"
)

func TestAuditIgnoresOnlyEmptySegmentsAtTheEnd(t *testing.T) {
	entry := func(index uint64) [][]byte { return [][]byte{(&Entry{Shard: "EU1", Index: index}).Canonical()} }
	partial := &Stored{Records: entry(0)}
	for name, c := range map[string]struct {
		segments []*Stored // nil: the file is missing
		intact   bool
	}{
		"an empty segment follows":    {[]*Stored{partial, {}}, true},
		"two empty segments follow":   {[]*Stored{partial, {}, {}}, true},
		"a damaged segment follows":   {[]*Stored{partial, {Damage: errors.New("torn")}}, false},
		"entries follow":              {[]*Stored{partial, {}, {Records: entry(512)}}, false},
		"a file is missing before it": {[]*Stored{nil, {}}, false},
	} {
		var files []*Stored
		for n, s := range c.segments {
			if s != nil {
				files = append(files, &Stored{Log: fmt.Sprint("EU1.", n), Records: s.Records, Damage: s.Damage})
			}
		}
		a := &Audit{config: Config{}.withDefaults()}
		a.replica("l1", "EU1", files)
		if (len(a.Faults) == 0) != c.intact {
			t.Errorf("%s: the faults are %v", name, a.Faults)
		}
	}
}
