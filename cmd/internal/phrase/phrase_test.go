package phrase

import (
	"testing"
	"time"
)

func TestPhrasesFormatCountsDurationsAndReasons(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Duration(time.Hour), "1h"},
		{Duration(10 * time.Minute), "10m"},
		{Duration(90 * time.Second), "1m30s"},
		{Aside("") + Colon(""), ""},
		{Colon("a") + Aside("b"), ": a  (b)"},
		{Sentence("lost. \n"), "lost."},
		{OneLine(" a\n\tb "), "a b"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestOneSeedIsNotARange(t *testing.T) {
	if got := Seeds(7, 1) + "; " + Seeds(7, 3); got != "seed 7; seeds 7 to 9" {
		t.Error(got)
	}
}
