package cli

import (
	_ "embed"
	"strings"

	"faultlab/cmd/internal/terminal"
)

// systemCalls has headings, and one line for each system call: its name, a tab and its level of support. A test of package
// gosim generates it from the simulator's table of calls, which is internal and compiles only on Linux.
//
//go:embed list_system_calls.txt
var systemCalls string

// listSystemCalls prints one entry for each system call, so that grep finds a call together with its level.
func (*app) listSystemCalls(p *terminal.Printer) {
	const nameWidth = len("  landlock_create_ruleset") // no name is longer
	p.Paragraph("The simulator supports each system call of an ordinary executable at one of these levels. " +
		"The names are those of Linux on amd64.")
	p.Entries([]terminal.Entry{
		{Name: "  full", About: "the call behaves as on Linux"},
		{Name: "  partial", About: "the note names the difference"},
		{Name: "  ignored", About: "the call succeeds, and has no effect"},
		{Name: "  refused", About: "the call fails as on a Linux without the feature"},
		{Name: "  unsupported", About: "the call fails with ENOSYS, and the run reports it"},
	})
	for line := range strings.Lines(systemCalls) {
		if name, support, isCall := strings.Cut(strings.TrimSpace(line), "\t"); isCall {
			p.AlignedEntries([]terminal.Entry{{Name: "  " + name, About: support}}, nameWidth)
		} else if name != "" {
			p.Line("")
			p.Line(name + ":")
		}
	}
}
