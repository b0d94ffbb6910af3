package grade

import (
	"strings"
	"testing"
)

func TestTheFieldRaceChangesBothCommandsOfABuild(t *testing.T) {
	for _, c := range []struct{ race, run, want string }{
		{"true", "lab build .", "lab build -race .; lab build -race sort"},
		{"Effects", "lab build .", "lab build -race=effects .; lab build -race=effects sort"},
		{"false", "make", "make; lab build sort"},
		{"true", "go build .", "race: it needs a build that runs lab build"},
		{"often", "lab build .", "race: often: use true, false or effects"},
	} {
		b := Build{Race: c.race, Run: strings.Fields(c.run), Warm: Command{"lab", "build", "sort"}}
		err := b.addRace()
		got := strings.Join(b.Run, " ") + "; " + strings.Join(b.Warm, " ")
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
