//go:build linux && amd64

package gosim

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/native"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the text of lab list system-calls")

// rowsByNumber returns the row of each system call in the table.
func rowsByNumber(t *testing.T) map[int]native.Row {
	rows := map[int]native.Row{}
	for _, topic := range native.Table() {
		for _, row := range topic.Rows {
			for name := range strings.FieldsSeq(row.Names) {
				number, exists := abi.CallNumber(name)
				if _, repeated := rows[number]; repeated || !exists {
					t.Errorf("%s is repeated, or is not a system call", name)
				}
				rows[number] = row
			}
		}
	}
	return rows
}

func TestTableOfCallsMatchesInstalledHandlers(t *testing.T) {
	m := start(t, 1, conformance(t, "machine")).services["a"]
	rows := rowsByNumber(t)
	for number := range kernel.CallCount {
		switch row, listed := rows[number]; {
		case m.Handles(number) && !listed:
			t.Errorf("%s has a handler, but no row", abi.CallName(number))
		case listed && row.NeedsMachine() && !m.Handles(number):
			t.Errorf("%s has a row, but no handler", abi.CallName(number))
		case listed && (row.Level == native.Partial) != (row.Note != ""):
			t.Errorf("%s must have a note if and only if its support is partial", abi.CallName(number))
		}
	}
}

func TestRefusedCallsFailQuietlyAndUnsupportedCallsAreReported(t *testing.T) {
	executable, rows := ordinaryConformance(t), rowsByNumber(t)
	// probe returns the output of a program that makes the selected calls.
	probe := func(numbers []int) string {
		args := []string{executable, "probe", "/tmp"}
		for _, number := range numbers {
			args = append(args, strconv.Itoa(number))
		}
		return strings.Join(runSimulated(t, 1, onRoot(t, args[0], args[1:]...)), "\n")
	}
	var refused, unsupported []int
	for number := range kernel.CallCount {
		if row, listed := rows[number]; row.Level == native.Refused && listed {
			refused = append(refused, number)
		} else if !listed && isCall(number) {
			unsupported = append(unsupported, number)
		}
	}
	output := probe(refused)
	for _, number := range refused {
		if !strings.Contains(output, fmt.Sprintf("call %d E", number)) || strings.Contains(output, "does not support") {
			t.Fatalf("%s is not refused quietly:\n%s", abi.CallName(number), output)
		}
	}
	for numbers := range slices.Chunk(unsupported, 50) { // a run reports a limited number of features
		output = probe(numbers)
		for _, number := range numbers {
			if want := fmt.Sprintf("call %d ENOSYS", number); !strings.Contains(output, want) ||
				!strings.Contains(output, "does not support "+abi.CallName(number)) {
				t.Fatalf("%s is not reported:\n%s", abi.CallName(number), output)
			}
		}
	}
}

func isCall(number int) bool {
	_, exists := abi.CallNumber(abi.CallName(number))
	return exists
}

func TestListOfSystemCallsIsCurrent(t *testing.T) {
	const path = "../../../cmd/internal/cli/list_system_calls.txt"
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	switch text := listOfCalls(rowsByNumber(t)); {
	case text == string(old):
	case !*rewrite:
		t.Errorf("%s is stale: run make generate", path)
	default:
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

// listOfCalls returns the name of each topic, followed by one line for each of its calls.
func listOfCalls(listed map[int]native.Row) string {
	var b strings.Builder
	for _, topic := range native.Table() {
		fmt.Fprintln(&b, topic.Name)
		for _, row := range topic.Rows {
			support := row.Level.String()
			if row.Note != "" {
				support += ": " + row.Note
			}
			for name := range strings.FieldsSeq(row.Names) {
				fmt.Fprintf(&b, "%s\t%s\n", name, support)
			}
		}
	}
	fmt.Fprintln(&b, "Other calls")
	for number := range kernel.CallCount {
		if _, has := listed[number]; !has && isCall(number) {
			fmt.Fprintf(&b, "%s\tunsupported\n", abi.CallName(number))
		}
	}
	return b.String()
}
