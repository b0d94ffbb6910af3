package mdtable

import (
	"errors"
	"testing"
)

func generate(name, arg string) (Table, error) {
	if name != "ids" {
		return Table{}, errors.New("no such table")
	}
	return Table{Head: []string{"id", "text"}, Rows: [][]string{{"A", arg}, {"B", "x |\ny"}}}, nil
}

func TestExtraColumnsFollowTheirRows(t *testing.T) {
	const head, tail = "before\n<!-- table ids queue -->\n", "<!-- /table -->\nafter\n"
	const old = head + "| id | old | note |\n|---|---|---|\n| B | old | kept |\n| C | old | dropped |\n" + tail
	const want = head + "\n| id | text | note |\n|---|---|---|\n| A | queue | |\n| B | x \\| y | kept |\n\n" + tail
	for _, page := range []string{old, want} {
		if got, err := Update(page, generate); err != nil || got != want {
			t.Errorf("error %v, page:\n%s", err, got)
		}
	}
}

func TestAnErrorStartsWithTheLineOfItsMarker(t *testing.T) {
	for page, want := range map[string]string{
		"\n<!-- table x -->\n<!-- /table -->\n": "2: no such table",
		"<!-- table ids -->\n":                  "1: the closing line <!-- /table --> is missing",
	} {
		if _, err := Update(page, generate); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
