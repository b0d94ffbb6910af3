package yamlfile

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func TestFileWithTooManyValuesIsRefusedBeforeParsing(t *testing.T) {
	for _, value := range []string{"a,", "{},", "- ", "? ", "a: b\r"} {
		_, err := Read("x", strings.NewReader(strings.Repeat(value, maxSeparators+1)))
		if err == nil || !strings.Contains(err.Error(), "limit of 1000000 separators") {
			t.Errorf("%q: %v", value, err)
		}
	}
	if _, err := Load("x", strings.NewReader("format: 1 #"+strings.Repeat(",", maxSeparators-1))); err != nil {
		t.Errorf("a file at the limit: %v", err)
	}
}

func TestTypographyInsideTextIsKept(t *testing.T) {
	for written, want := range map[string]string{
		`"“x”"`:               "“x”",
		"'\u00a0x'":           "\u00a0x",
		"|\n  “x”\u00a0":      "“x”\u00a0",
		"“Gossip”-based":      "“Gossip”-based",
		"課題\u3000１":           "課題\u3000１",
		"“Gossip” and more":   "“Gossip” and more",
		"Part\u00a01 – “x”":   "Part\u00a01 – “x”",
		"می\u200cخواهم # “x”": "می\u200cخواهم",
	} {
		documents, err := Load("x", strings.NewReader("a: "+written))
		if err != nil || documents[0].Content[0].Content[1].Value != want {
			t.Errorf("%q is not read as %q: %v", written, want, err)
		}
	}
}

func TestAmbiguousValueIsRefusedWithItsCause(t *testing.T) {
	for written, want := range map[string]string{
		"“the students’ code”":     "typographic quotes",
		"“echo “hi””":              "typographic quotes",
		"“run ‘a b’ now”":          "typographic quotes",
		"[vo\u00adte]":             "invisible character",
		"an elec\u200bted leader":  "invisible character",
		"Q1\u00a0durable-ack":      "special space",
		"x # see: “notes”\n  b: c": "x:2: invalid YAML",
	} {
		if _, err := Load("x", strings.NewReader("a: "+written)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", written, err, want)
		}
	}
}

func TestMarshaledValuesAreReadBack(t *testing.T) {
	want := []string{"“a”", "– b", "c\u00a0", "7", "-", ""}
	data, err := Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	documents, err := Load("x", bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	if err := documents[0].Decode(&got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, want %q: %v", got, want, err)
	}
}

func TestMarshalIndentsListsAndWrapsNoLine(t *testing.T) {
	long := strings.Repeat("word ", 40) + "end"
	data, err := Marshal(map[string][]string{"list": {long, "7"}})
	if want := "list:\n  - " + long + "\n  - \"7\"\n"; err != nil || string(data) != want {
		t.Errorf("got %q, want %q: %v", data, want, err)
	}
}
