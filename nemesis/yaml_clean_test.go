package nemesis

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"go.yaml.in/yaml/v3"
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
		"BOM":                    "\ufeff" + cleanPlan,
		"UTF-16":                 inUTF16("\ufeff"+with("\n", "\r\n"), false),
		"UTF-16, big-endian":     inUTF16("\ufeff"+cleanPlan, true),
		"UTF-16 without BOM":     inUTF16(cleanPlan, false),
		"CR":                     with("\n", "\r"),
		"Ctrl-Z":                 cleanPlan + "\x1a",
		"no-break spaces":        with(" ", "\u00a0"),
		"spaces at line ends":    with("\n", "\u202f\t\n"),
		"tabs between tokens":    with(": ", ":\t", "- ", "-\t"),
		"tabs on empty lines":    with("\n", "\n\t\n\t# comment\n"),
		"zero-width characters":  with("kind", "\u200bki\u00adnd", ": ", ":\u2060 ", "\n", "\ufeff\n"),
		"typographic quotes":     with("leader of A1", "“leader of A1”", "a1", "‘a1’", "format: 1", "format: „1“"),
		"dashes":                 with("- ", "– "),
		"quoted numbers":         with("format: 1", `format: "1"`, "300", "'300'", "true", `"true"`),
		"True":                   with("true", "True, hold: False"),
		"TRUE":                   with("true", "TRUE, hold: FALSE"),
		"quoted True":            with("true", `"True"`),
		"null strings":           with("at: 4s", "at: 4s, role: null, form: ~"),
		"JSON with a BOM":        "\ufeff" + asJSON.String(),
		"JSON in UTF-16":         inUTF16("\ufeff"+asJSON.String(), false),
		"JSON with odd indents":  strings.ReplaceAll(asJSON.String(), "  ", "\t\u00a0"),
		"JSON with curly quotes": strings.ReplaceAll(asJSON.String(), `"pause"`, "“pause”"),
	} {
		if got, err := ReadPlan(strings.NewReader(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// endless is a file like /dev/zero.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestUnrepairableYAMLIsReportedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(cleanPlan, "    at", "\tat", 1):     "plan:4: the line is indented with a tab",
		strings.Replace(cleanPlan, "  - {", " \t- {", 1):    "plan:7: the line is indented with a tab",
		strings.Replace(cleanPlan, "two", "zw\xf6lf", 1):    "plan:2: the line is not valid UTF-8",
		strings.Replace(cleanPlan, "pause", "\x1b[1mx", 1):  "plan:3: the line has the control character U+001B",
		strings.Replace(cleanPlan, "true", "!!bool 1", 1):   `plan:7:88: "1": cut must be true or false`,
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

func TestPlanWithTooManyValuesIsRefusedBeforeParsing(t *testing.T) {
	for _, value := range []string{"a,", "{},", "- ", "– ", "? ", "a: b\r"} {
		_, err := ReadPlan(strings.NewReader(strings.Repeat(value, maxSeparators+1)))
		if err == nil || !strings.Contains(err.Error(), "limit of 1000000 separators") {
			t.Errorf("%q: %v", value, err)
		}
	}
	if _, err := ReadPlan(strings.NewReader("format: 1 #" + strings.Repeat(",", maxSeparators-1))); err != nil {
		t.Errorf("a plan at the limit: %v", err)
	}
}

func TestYAMLCleaningPreservesStringContent(t *testing.T) {
	const text = "a: \"x\u00a0\u200b \\\" “y”\"\n" +
		"b: 'it''s\u00a0x'\n" +
		"c: Part 1:\u00a0“Gossip” – می\u200cخواهم\n" +
		"d: |\n  if x:\n  \t“y”\u00a0\n" +
		"e: \"007\"\n" +
		"f: \"1.10\"\n" +
		"g: “Gossip” and more\n"
	cleaned, err := CleanYAML("x.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	var got, want map[string]string
	if err := yaml.Unmarshal([]byte(text), &want); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(cleaned, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%q, not %q (%v)", got, want, err)
	}
}
