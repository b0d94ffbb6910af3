package grade

import (
	"strings"
	"testing"
)

func TestAKeyIsTheSameHoweverItsFileIsSaved(t *testing.T) {
	const want = "0123456789\nabcdefghij"
	crlf := strings.ReplaceAll(want+"\n", "\n", "\r\n")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(crlf, ""), "\x00") + "\x00"
	for _, file := range []string{want, " " + want + "\n", crlf, "\ufeff" + crlf, utf16} {
		if key, err := Key([]byte(file)); string(key) != want {
			t.Errorf("%q: got %q, error %v", file, key, err)
		}
	}
}
