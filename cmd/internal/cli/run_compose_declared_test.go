package cli

import (
	"os"
	"strings"
	"testing"

	"faultlab/cmd/internal/phrase"
)

// The runs have no fault that could exercise the checks, and the simulator stands in for the containers.
func TestUnjudgedDeclarationsAppearInTheTextAndTheSummary(t *testing.T) {
	const drains, majority = "G1 drains not judged: lab cannot see the requests", "no fault of a minority lasted"
	for _, c := range []struct {
		declared, flags string
		status          int
		want            string
	}{
		{"drains: [db1]\n  ignore: [drains]", "--nemesis none", Held, drains},
		{"drains: [db1]\n  ignore: [drains]", "--nemesis kill:all --set durable=no", Failed, drains},
		{"quorums: [db1, db2, db3]", "--nemesis none", Held, majority},
		{"quorums: [db1, db2, db3]\n  failover_within: 5s", "--nemesis none", Held, majority},
		{"nemesis: [pause]\n  dependencies: [db2]", "--nemesis all", Held, "http"},
	} {
		shop(t)
		put(t, "app/compose.yaml", shopFile+"  "+c.declared+"\n")
		for _, line := range []string{
			"lab run app --time 10s --rate 30 " + c.flags,
			"lab run app --time 10s --rate 30 --seeds 2 --store set " + c.flags,
			"lab summary set --seeds 2",
		} {
			text := typeShop(t, c.status, line+" --format text --format markdown=summary.md")
			summary, err := os.ReadFile("summary.md")
			if err != nil {
				t.Fatal(err)
			}
			wantAll(t, text, c.want)
			wantAll(t, strings.ReplaceAll(string(summary), `\`, ""), c.want)
		}
	}
}

func TestPassingSetNamesTheDeclarationThatWouldTestTimeouts(t *testing.T) {
	const advice = "to test timeouts and 5xx replies, set x-lab.dependencies and use --on sim"
	for declared, want := range map[string]bool{"": true, "  dependencies: [db2]\n": false} {
		shop(t)
		put(t, "app/compose.yaml", shopFile+declared)
		out := typeShop(t, Held, "lab run app --nemesis none --time 5s --rate 30 --seeds 2")
		if strings.Contains(phrase.OneLine(out), advice) != want {
			t.Errorf("with %q, the output is\n%s", declared, out)
		}
	}
}
