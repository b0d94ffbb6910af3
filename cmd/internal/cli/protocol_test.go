package cli

import (
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestProtocolPrintsTheReferenceOrTheSchemaOfALabOrStage(t *testing.T) {
	type Ping struct{}
	type Pong struct{}
	l := register.Lab()
	l.Internal.Stages = []labs.Lab{{Name: "first", Protocol: []labs.Endpoint{{About: "Tests the node.", Request: Ping{}, Replies: []any{Pong{}}}}}}
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{l.Name + " --stage 1", Held, "### `ping`"},
		{l.Name + " --stage 1 --schema", Held, `"$ref": "#/$defs/pong"`},
		{l.Name + " --stage 2", Usage, "stages 1 to 1"},
		{l.Name, Usage, "declares no protocol"},
		{"", Usage, "takes the name of one lab"},
	} {
		status, out, err := labOf(t, t.Context(), l, terminal.Screen{Width: 80}, strings.Fields("protocol "+c.args)...)
		if status != c.status || !strings.Contains(out+err, c.want) {
			t.Errorf("lab protocol %s: status %d, want %d and %q:\n%s%s", c.args, status, c.status, c.want, out, err)
		}
	}
}
