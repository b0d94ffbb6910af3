package wire

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestARawBodyIsDescribedByItsOwnFields(t *testing.T) {
	for _, tc := range []struct{ body, kind, text, key, id, answers string }{
		{`{"z": [1, 2], "type": "put", "msg_id": 7, "key": "k"}`, "put", `z [1,2], key "k"`, "k", "7", ""},
		{`{"m":{"type":"inner","msg_id":1},"in_reply_to":"a","type":"ok"}`, "ok", `m {"type":"inner","msg_id":1}`, "", "", `"a"`},
		{`{"s":"a\",\"type\":}\\","key":18446744073709551615}`, "", `s "a\",\"type\":}\\", key 18446744073709551615`, "18446744073709551615", "", ""},
		{`[1, {"type": "x"}]`, "", `[1,{"type":"x"}]`, "", "", ""},
		{`{}`, "", `{}`, "", "", ""},
	} {
		d := RawBody(tc.body).Describe()
		id, answers := RawBody(tc.body).IDs()
		got := []string{d.Type, d.Text, strings.Join(d.Keys, " "), id, answers}
		if want := []string{tc.kind, tc.text, tc.key, tc.id, tc.answers}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", tc.body, got, want)
		}
	}
}

func TestAShortenedBodyKeepsTheFieldsOfTheProtocol(t *testing.T) {
	var many strings.Builder
	for i := range 500 {
		fmt.Fprintf(&many, `"f%d":%d,`, i, i)
	}
	long := `"log":[` + strings.Repeat(`"é\"",`, 2000) + `0],`
	for _, fields := range []string{many.String(), long, long + many.String(), strings.Repeat(long, 9)} {
		for _, limit := range []int{256, 4096} {
			short := RawBody(`{"term":3,` + fields + `"type":"append","msg_id":8,"in_reply_to":9}`).Shorten(limit)
			id, answers := short.IDs()
			d := short.Describe()
			if len(short) > limit || !json.Valid(short) || id != "8" || answers != "9" || d.Type != "append" || !strings.HasPrefix(d.Text, "term 3, ") {
				t.Errorf("limit %d: %s", limit, short)
			}
		}
	}
}

func FuzzRawBody(f *testing.F) {
	for _, seed := range []string{`{"type":"a","b":[{"c":"\\"}]}`, `{"a":"` + strings.Repeat("\xff\\n", 200) + `"}`, `{:,"\`, strings.Repeat("1", 300)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		RawBody(text).Describe()
		if short := RawBody(text).Shorten(256); len(short) > 256 || json.Valid(text) && !json.Valid(short) {
			t.Fatalf("%q became %q", text, short)
		}
	})
}
