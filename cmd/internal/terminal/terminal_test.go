package terminal

import (
	"bytes"
	"strings"
	"testing"
)

func TestWrappedCommandIsValidShell(t *testing.T) {
	var out bytes.Buffer
	p := NewPrinter(&out, Screen{Width: 24})
	p.Command("lab run register --seed 7 --time 2m")
	if want := "  lab run register \\\n    --seed 7 --time 2m\n"; out.String() != want {
		t.Errorf("%q", out.String())
	}
}

func TestANumberIsNotWrappedAwayFromItsUnit(t *testing.T) {
	if got := strings.Join(Wrap("read (c1, 71.2 s) took 3 ms", 15), "|"); got != "read (c1,|71.2 s) took|3 ms" {
		t.Error(got)
	}
}
