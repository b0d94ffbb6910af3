package nemesis

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
)

const cleanPlan = `format: 1
faults: # two of them
  - kind: pause
    at: 1s
    for: 2s
    role: leader of A1
  - {kind: loss, at: 4s, for: 1s, nodes: [a1, b1], quality: {loss_per_mille: 300, cut: true}}
`

func inUTF16(text string, bigEndian bool) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(text)) {
		if bigEndian {
			u = u<<8 | u>>8
		}
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

func TestPlanParsingToleratesEditorArtifacts(t *testing.T) {
	want, err := ReadPlan(strings.NewReader(cleanPlan))
	if err != nil {
		t.Fatal(err)
	}
	var asJSON bytes.Buffer
	if err := WritePlan(&asJSON, want); err != nil {
		t.Fatal(err)
	}
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(cleanPlan) }
	for name, text := range map[string]string{
		"BOM":                 "\ufeff" + cleanPlan,
		"UTF-16":              inUTF16("\ufeff"+with("\n", "\r\n"), false),
		"UTF-16, big-endian":  inUTF16("\ufeff"+cleanPlan, true),
		"CR":                  with("\n", "\r"),
		"Ctrl-Z":              cleanPlan + "\x1a",
		"spaces at line ends": with("\n", " \t\n"),
		"tabs between tokens": with(": ", ":\t"),
		"tabs on empty lines": with("\n", "\n\t\n\t# comment\n"),
		"quoted numbers":      with("format: 1", `format: "1"`, "300", "'300'"),
		"True":                with("true", "True, hold: False"),
		"TRUE":                with("true", "TRUE, hold: FALSE"),
		"null strings":        with("at: 4s", "at: 4s, role: null, form: ~"),
		"JSON with a BOM":     "\ufeff" + asJSON.String(),
		"JSON in UTF-16":      inUTF16("\ufeff"+asJSON.String(), false),
		"JSON with tabs":      strings.ReplaceAll(asJSON.String(), "  ", "\t"),
	} {
		if got, err := ReadPlan(strings.NewReader(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// endless is a file like /dev/zero.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestInvalidYAMLIsReportedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(cleanPlan, "    at", "\tat", 1):     "plan:4: the line is indented with a tab",
		strings.Replace(cleanPlan, "  - {", " \t- {", 1):    "plan:7: the line is indented with a tab",
		strings.Replace(cleanPlan, "- k", "-\tk", 1):        "plan:3: invalid YAML: found a tab character",
		strings.Replace(cleanPlan, "two", "zw\xf6lf", 1):    "plan:2: the line is not valid UTF-8",
		strings.Replace(cleanPlan, "pause", "\x1b[1mx", 1):  "plan:3: the line has the control character U+001B",
		strings.Replace(cleanPlan, "true", "!!bool 1", 1):   `plan:7:88: "1": cut must be true or false, without quotes`,
		"```yaml\n" + cleanPlan + "```\n":                   "plan:1: the line is a Markdown code fence",
		"format: 1\nfaults:\n- &f {kind: kill}\n- *f\n":     "plan:4:3: a plan cannot use YAML aliases",
		strings.Replace(cleanPlan, "t: 1\n", "t: one\n", 1): `plan:1:9: "one": format must be an integer`,
	} {
		if _, err := ReadPlan(strings.NewReader(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, not %s", err, want)
		}
	}
	if _, err := ReadPlan(endless{}); err == nil || !strings.Contains(err.Error(), "limit of 32 MiB") {
		t.Errorf("an endless plan: %v", err)
	}
}

func TestPlanWithPastedCharactersIsRefusedWithTheCause(t *testing.T) {
	const quotes, space = "typographic quotes", "a special space or an invisible character"
	for _, c := range []struct{ plain, pasted, place, cause string }{
		{"leader of A1", "“leader of A1”", "plan:6: ", quotes},
		{"leader of A1", "“leader: A1”", "plan:6: ", quotes},
		{"a1", "‘a1’", "plan:7: ", quotes},
		{"a1, b1", "„a1, b1“", "plan:7: ", quotes},
		{"role", "“role”", "plan:6: ", quotes},
		{cleanPlan, "{\"format\": 1,\n“faults”: []}", "plan:2:", quotes},
		{"- kind", "– kind", "plan:3: ", "a typographic dash"},
		{"a1, b1", "a1,\u00a0b1", "plan:7: ", space},
		{"pause", "pause\u200b", "plan:3: ", space},
		{"    at", "\u00a0\u00a0\u00a0\u00a0at", "plan:4: ", space},
		{"at: 1s", "at:\u00a01s", "plan:4: ", space},
		{cleanPlan, inUTF16(cleanPlan, false), "plan:1: ", "UTF-16 without a byte order mark"},
		{cleanPlan, inUTF16(cleanPlan, true), "plan:1: ", "UTF-16 without a byte order mark"},
	} {
		_, err := ReadPlan(strings.NewReader(strings.Replace(cleanPlan, c.plain, c.pasted, 1)))
		if err == nil || !strings.HasPrefix(err.Error(), c.place) || !strings.Contains(err.Error(), c.cause) {
			t.Errorf("%q: %v", c.pasted, err)
		}
	}
}
