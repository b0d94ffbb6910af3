package history_test

import (
	"strings"
	"testing"

	"faultlab/checker/history"
)

func TestJepsensLogIsReadInEveryLayout(t *testing.T) {
	for _, prefix := range []string{
		"INFO  LOGGER - ",
		"INFO [2026-03-01 09:00:00,120] jepsen worker 0 - LOGGER ",
		"2026-03-01 09:00:00,120{GMT}\tINFO\t[jepsen worker 0] LOGGER: ",
		"09:00:00.120 [jepsen worker 0] INFO LOGGER - ",
		"[main] INFO LOGGER - ",
		"control  | INFO [2026-03-01 09:00:00,120] jepsen worker 0 - LOGGER ",
	} {
		for logger, gap := range map[string]string{"jepsen.util": "\t", "jepsen.print": "   "} {
			event := func(fields ...string) string {
				return strings.Replace(prefix, "LOGGER", logger, 1) + strings.Join(fields, gap) + "\n"
			}
			other := strings.Replace(prefix, "LOGGER", "jepsen.core", 1)
			log := other + "Running test\n" + strings.Repeat(" :concurrency 5\n", 2000) +
				event("0", ":invoke", ":write", "3") + event(":nemesis", ":info", ":start", "#<cut>") +
				other + "0\t:ok\t:write\t4\n" + event("0", ":ok", ":write", "3") +
				event("1", ":invoke", ":read", "nil") + "java.net.Timeout\n\tat a.b(C.java:5)\n" +
				event("1", ":info", ":read", "nil", ":timeout") + " :type :ok\n"
			got, _ := readFiles(t, history.Checked, log)
			contains(t, prefix, got, "0 write 3 -> ok 3 [1,2]\n1 read nil -> unknown [3,4]\n", "log messages", "nemesis")
			for line, want := range map[string]string{
				event("2", ":okay", ":read", "1"):               "want a process, a type",
				event("2", ":ok", ":read", "[1"):                "want ]",
				event("2", ":ok", ":read", "13\t:ok\t:read\t1"): "one event on each line",
				event("2", ":inv"):                              "want a process, a type",
				other + "Running test\n":                        "a second test",
			} {
				got, _ = readFiles(t, history.Checked, log+line)
				contains(t, line, got, "line 2011", want)
			}
		}
	}
	got, _ := readFiles(t, history.Checked, "INFO  jepsen.core - Run complete\n")
	contains(t, "no events", got, "want a log with events")
}
