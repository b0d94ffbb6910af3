package history_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"faultlab/checker/history"
)

// written is the value of the one event in a file.
func written(t *testing.T, file string) history.Value {
	t.Helper()
	h, err := history.Collect(history.ReadAny(strings.NewReader(file)))
	if err != nil || len(h.Ops) != 1 {
		t.Fatalf("%s: %d operations, %v", file, len(h.Ops), err)
	}
	return h.Ops[0].In.(history.Jepsen).Value
}

func asEDN(t *testing.T, value string) string {
	return written(t, `{:type :ok, :f :write, :process 0, :value `+value+`}`).String()
}

func asJSON(t *testing.T, value string) string {
	return written(t, `{"type":"ok","f":"write","process":0,"value":`+value+`}`).String()
}

// compare says that the texts of each group are one value, and those of different groups are not.
func compare(t *testing.T, read func(*testing.T, string) string, groups [][]string) {
	t.Helper()
	from := map[string]string{}
	for _, same := range groups {
		first := read(t, same[0])
		if other, known := from[first]; known {
			t.Errorf("%s and %s are both %s", other, same[0], first)
		}
		from[first] = same[0]
		for _, text := range same[1:] {
			if got := read(t, text); got != first {
				t.Errorf("%s is %s, and %s is %s", same[0], first, text, got)
			}
		}
	}
}

func TestEDNValueEqualityMatchesClojure(t *testing.T) {
	compare(t, asEDN, [][]string{
		{`"\uD83D\uDE00"`, `"😀"`},
		{`\A`, `\u0041`, `\o101`},
		{`\newline`, `\u000a`, `\u000A`},
		{`\backspace`, `\u0008`},
		{`"A"`, `"\u0041"`, `"\101"`},
		{`12`, `12N`, `+12`, `0xC`, `014`, `2r1100`, `24/2`},
		{`-9223372036854775808`, `-0x8000000000000000`},
		{`9223372036854775808`, `9223372036854775808N`, `0x8000000000000000`},
		{`1.0`, `1.`, `10e-1`},
		{`0.0`, `-0.0`},
		{`1.5M`, `1.50M`, `15e-1M`},
		{`1/3`, `2/6`},
		{`[1 2]`, `(1 2)`, `[1, 2]`, `[1 #_3 2]`, "[1 ; 3\n 2]", `[#_ #_ 3 4 1 2]`, `^{:m 1} [1 2]`},
		{`#{1 2 3}`, `#{3 2 1}`},
		{`{:a 1, "b" [2]}`, `{"b" [2] :a 1}`},
		{`{:a/b 1, :c 2}`, `#:a{:b 1, :_/c 2}`},
		{`#uuid "F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6"`, `#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"`},
		{`#inst "1985-04-12T23:20:50.52Z"`, `#inst "1985-04-12T23:20:50.520-00:00"`, `#inst "1985-04-13T00:20:50.52+01:00"`},
		{`nil`}, {`:nil`}, {`"nil"`}, {`true`}, {`:true`}, {`"true"`},
		{`"\uD83D\uDE01"`}, {`"\uD83D"`}, {`"\uD83E"`}, {`"\uDE00"`},
		{`:a`}, {`"a"`}, {`a`}, {`\a`}, {`:a/b`}, {`"a/b"`}, {`":a"`}, {`::a`},
		{`:A`}, {`1`}, {`"1"`}, {`:1`}, {`\1`}, {`1M`}, {`1.5`}, {`0.3333333333333333`}, {`9223372036854775807`}, {`9223372036854775809`}, {`9.223372036854775808e18`},
		{`[2 1]`}, {`{1 2}`}, {`#{1 2}`}, {`[[1] 2]`}, {`[1 [2]]`}, {`"[1 2]"`}, {`{:a 1, :b [2]}`}, {`{:b 1, :c 2}`},
		{`"f81d4fae-7dec-11d0-a765-00a0c91e6bf6"`}, {`#inst "1985-04-12"`}, {`#jepsen.Record{:a 1}`}, {`{:a 1}`},
		{`##Inf`}, {`##-Inf`}, {`""`}, {`[]`}, {`{}`}, {`#{}`},
	})
}

func TestJSONValuesAreEqualOnlyIfEquivalent(t *testing.T) {
	compare(t, asJSON, [][]string{
		{`"\uD83D\uDE00"`, `"😀"`},
		{`"A\n/"`, `"\u0041\u000a\/"`},
		{`1`, `1.0`, `1e0`, `10E-1`, `0.1e+1`},
		{`0`, `-0`, `-0.0`},
		{`18446744073709551616`, `18446744073709551616.0`, `1.8446744073709551616e19`},
		{`0.1`, `0.10`, `1e-1`},
		{`{"a":1,"b":2}`, `{"b":2,"a":1}`},
		{`{"10":1}`, `{"1\u0030":1}`},
		{`"\ud83d"`}, {`"\ud83e"`}, {`"\ude00"`}, {`"\ufffd"`}, {"\"\xe8\""}, {"\"\xe9\""}, {`"\ud83d\ude01"`},
		{`-9223372036854775808`}, {`9223372036854775807`}, {`9223372036854775808`}, {`18446744073709551615`}, {`9007199254740993`}, {`9007199254740992`},
		{`"1"`}, {`null`}, {`"null"`}, {`"nil"`}, {`true`}, {`"true"`}, {`[1,2]`}, {`[2,1]`}, {`[]`}, {`{}`}, {`""`}, {`1.5`}, {`1e300`}, {`"a"`}, {`"A"`}, {`" a"`},
	})
}

func TestReaderRejectsAmbiguousSyntax(t *testing.T) {
	for text, want := range map[string]string{
		`{:type :ok, :process 0, :value {:a 1, :a 2}}`:                                       "line 1, column 33: want a map that has each key once, not a twice",
		`{:type :ok, :process 0, :value 1, :value 2}`:                                        "want each field only once, not :value twice",
		`{:type :ok, :process 0, :value \nonsense}`:                                          "line 1, column 32: want a character",
		`{:type :ok, :process 0, :value "\8"}`:                                               "want an escape",
		`{:type :ok, :process 0, :value 1_000.5}`:                                            "line 1, column 32: want a number",
		`{:type :ok, :process 0, :value 1` + strings.Repeat("0", 20_000) + `}`:               "line 1, column 32: want a number of fewer digits",
		`{"type":"ok","process":0,"value":{"a":1,"a":2}}`:                                    "line 1, column 34: want an object that has each name once, not a twice",
		`{"type":"ok","process":0,"value":1,"value":2}`:                                      "line 1, column 44: want each field only once",
		`{"type":"ok","process":0,"value":1` + strings.Repeat("0", 20_000) + `1}`:            "line 1, column 34: want a number of fewer digits",
		`{"type":"ok","process":0,"value":{` + many(40) + `,"7":1}}`:                         "each name once, not 7 twice",
		`{"index":0,"client":"a","in":{"f":"w","f":"r"},"call":1,"return":2,"outcome":"ok"}`: "each name once, not f twice",
	} {
		_, err := history.Collect(history.ReadAny(strings.NewReader(text)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.90s:\n got %v\nwant %s", text, err, want)
		}
	}
}

func many(n int) string {
	var members []string
	for i := range n {
		members = append(members, fmt.Sprintf(`"%d":0`, i))
	}
	return strings.Join(members, ",")
}

// short is a history in every dialect, all of which say the same.
var short = map[string]string{
	"edn":           "{:process 0, :type :invoke, :f :write, :value \"é\"}\n{:process 0, :type :ok, :f :write, :value \"é\"}\n{:process 1, :type :invoke, :f :read}\n{:process 1, :type :ok, :f :read, :value \"é\"}\n",
	"JSON lines":    `{"process":0,"type":"invoke","f":"write","value":"é"}` + "\n" + `{"process":0,"type":"ok","f":"write","value":"é"}` + "\n" + `{"process":1,"type":"invoke","f":"read"}` + "\n" + `{"process":1,"type":"ok","f":"read","value":"é"}` + "\n",
	"JSON array":    `[{"process":0,"type":"invoke","f":"write","value":"é"},` + "\n" + `{"process":0,"type":"ok","f":"write","value":"é"},` + "\n" + `{"process":1,"type":"invoke","f":"read"},` + "\n" + `{"process":1,"type":"ok","f":"read","value":"é"}]` + "\n",
	"JSON, spread":  "{\n  \"process\":0,\n  \"type\":\"invoke\",\"f\":\"write\",\"value\":\"é\"}\n" + `{"process":0,"type":"ok","f":"write","value":"é"}` + "\n{\n" + `"process":1,"type":"invoke","f":"read"}{"process":1,"type":"ok","f":"read","value":"é"}` + "\n",
	"history.txt":   "0\t:invoke\t:write\t\"é\"\n:nemesis\t:info\t:start\t#<Object x>\n0\t:ok\t:write\t\"é\"\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t\"é\"\n",
	"ours":          `{"format":1,"index":0,"client":"0","in":{"type":"write","value":"é"},"out":{"type":"write_ok"},"call":1,"return":2,"outcome":"ok"}` + "\n" + `{"index":1,"client":"1","in":{"type":"read"},"out":{"type":"read_ok","value":"é"},"call":3,"return":4,"outcome":"ok"}` + "\n",
	"ours, array":   `[{"format":1,"index":0,"client":"0","in":{"type":"write","value":"é"},"out":{"type":"write_ok"},"call":1,"return":2,"outcome":"ok"}` + ",\n" + `{"index":1,"client":"1","in":{"type":"read"},"out":{"type":"read_ok","value":"é"},"call":3,"return":4,"outcome":"ok"}]`,
	"ours, spread":  "{\n\"format\":1,\"index\":0,\"client\":\"0\",\"in\":{\n\"type\":\"write\",\"value\":\"é\"},\"out\":{\"type\":\"write_ok\"},\"call\":1,\"return\":2,\"outcome\":\"ok\"}\n" + `{"index":1,"client":"1","in":{"type":"read"},"out":{"type":"read_ok","value":"é"},"call":3,"return":4,"outcome":"ok"}`,
	"with comments": "; who wrote this?\n[{:process 0, :type :invoke, :f :write, :value \"\\u00e9\"} #_{:type :none}\n{:process 0, :type :ok, :f :write, :value \"é\"}\n{:process 1, :type :invoke, :f :read}\n{:process 1, :type :ok, :f :read, :value \"é\"}]",
}

func TestEveryDialectIsReadInEveryEncoding(t *testing.T) {
	wide := func(order binary.AppendByteOrder, mark bool) func(string) string {
		return func(text string) string {
			if mark {
				text = "\ufeff" + text
			}
			var b []byte
			for _, unit := range utf16.Encode([]rune(text)) {
				b = order.AppendUint16(b, unit)
			}
			return string(b)
		}
	}
	encodings := map[string]func(string) string{
		"as it is":             func(text string) string { return text },
		"with old Macs' lines": func(text string) string { return strings.ReplaceAll(text, "\n", "\r") },
		"with a mark":          func(text string) string { return "\ufeff" + text },
		"with Windows' lines":  func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") },
		"as UTF-16LE":          wide(binary.LittleEndian, true),
		"as UTF-16BE":          wide(binary.BigEndian, true),
		"packed": func(text string) string {
			var b bytes.Buffer
			z := gzip.NewWriter(&b)
			fmt.Fprint(z, wide(binary.LittleEndian, true)(text))
			z.Close()
			return b.String()
		},
	}
	for dialect, text := range short {
		for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
			_, err := history.Collect(history.ReadAny(strings.NewReader(wide(order, false)(text))))
			if !strings.Contains(fmt.Sprint(err), "UTF-16 without a byte order mark") {
				t.Errorf("%s, in %v without a mark: %v", dialect, order, err)
			}
		}
		for how, encode := range encodings {
			if how == "with old Macs' lines" && dialect == "with comments" {
				continue // whose lines mean something
			}
			h, err := history.Collect(history.ReadAny(strings.NewReader(encode(text))))
			got := tell(t, h, err)
			if err != nil || len(h.Ops) != 2 || !strings.Contains(got, `write "é" -> ok`) && !strings.Contains(got, "write é -> ok") || strings.Count(got, "é") < 3 {
				t.Errorf("%s %s:\n%s", dialect, how, got)
			}
		}
	}
}

func TestHistoryTxtAllowsMultilineErrors(t *testing.T) {
	const text = "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tjava.net.Timeout: it\n\tat a.b(C.java:5)\n1 says no\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t[1 \"a\tb\"]\n"
	h, err := history.Collect(history.ReadAny(strings.NewReader(text)))
	if got, want := tell(t, h, err), "0 write 1 -> unknown 1 [1,2]\n1 read nil -> ok [1 \"a\\tb\"] [3,4]"; got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	for text, want := range map[string]string{
		"0\t:invoke\t:write\t1\nwhat?\n": "line 2, column 1: want a process, a type, a function and a value, as in history.txt (or check history.edn",
		"0\t:invoke\t:write\n":           "line 1, column 17: want a value",
		"0\t:invoke\t:write\t[1\n":       "line 1, column 20: want ]",
	} {
		if _, err := history.Collect(history.ReadAny(strings.NewReader(text))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q:\n got %v\nwant %s", text, err, want)
		}
	}
}

func TestEventsWithoutProcessRequireSingleClient(t *testing.T) {
	for text, want := range map[string]string{
		`{:type :info, :value "up"} {:type :log, :value "x"} {:type :invoke, :process 0, :f :read} {:type :sleep, :value 1} {:type :info, :f :kill} {:type :ok, :process 0, :f :read, :value 1}`: "0 read nil -> ok 1 [1,2]",
		`{:type "Invoke", :process 0, :f :read} {:type " OK", :process 0, :f :read, :value 1}`:                                                                                                   "0 read nil -> ok 1 [1,2]",
		`{"process":0,"f":"read"}`: `line 1, column 1: want "type" among the fields`,
		`{:type :invoke, :f :read} {:type :ok, :f :read, :value 1} {:type :invoke, :f :write, :value 2} {:type :info, :f :write}`: "0 read nil -> ok 1 [1,2]\n0 write 2 -> unknown [3,4]",
		"{:type :invoke, :f :read}\n{:type :invoke, :f :read}":                                                                    "line 2, column 1: want a process, since the operation before this one has not ended",
		"{:type :invoke, :process 0, :f :read}\n{:type :ok, :f :read}":                                                            "line 2, column 1: want a process, since other lines have one",
		"{:type :invoke, :f :read}\n{:type :ok, :f :read}\n{:type :ok, :process 0, :f :read}":                                     "line 1, column 1: want a process, since other lines have one",
	} {
		h, err := history.Collect(history.ReadAny(strings.NewReader(text)))
		if got := tell(t, h, err); got != strings.TrimSpace(want) {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func FuzzJepsenText(f *testing.F) {
	f.Add([]byte("0\t:invoke\t:write\t[1 \"a\"]\n:nemesis\t:info\t:start\t#<x>\n0\t:info\t:write\t1/2\twhy\n not\n"))
	f.Fuzz(func(t *testing.T, data []byte) { fuzz(t, history.JepsenText, data) })
}
