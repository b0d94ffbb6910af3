package protocol

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"faultlab/nodes/wire"
)

type (
	get struct {
		Key string `json:"key" doc:"The key, as a|b."`
	}
	getOK struct {
		version
		State string           `json:"state" enum:"open,closed"`
		Rows  []row            `json:"rows"`
		Sums  map[string]int64 `json:"sums,omitempty"`
		Cause string           `json:"cause,omitempty" enum:"funds"`
		Hash  uint64           `json:"hash,omitempty,string"`
		Pair  [2]bool          `json:"pair,omitzero"`
		Data  []byte           `json:"data,omitempty"`
		Host  netip.Addr       `json:"host,omitzero"`
		Any   json.RawMessage  `json:"any,omitempty"`
		Local int              `json:"-"`
	}
	version struct {
		Version uint64 `json:"version" required:"true"`
	}
	row struct {
		Seq  int  `json:"seq"`
		Next *row `json:"next,omitempty"`
	}
	put  struct{}
	busy struct {
		Why string `json:"why"`
	}
)

func sample(zeroIsOptional bool) *Protocol {
	p := New("sample", zeroIsOptional)
	p.Add("Reads a key.", get{"k"}, []any{getOK{State: "open"}, busy{}})
	p.Add("A key may be empty.", get{}, []any{getOK{State: "closed"}})
	p.AddError(get{}, wire.KeyNotFound, "The key does not exist.")
	p.Add("Writes.", put{}, []any{busy{"later"}})
	return p
}

func compile(t *testing.T, p *Protocol) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	if err := c.AddResource("sample.json", parse(t, string(p.Schema()))); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("sample.json")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func parse(t *testing.T, text string) any {
	t.Helper()
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader([]byte(text)))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestTheCheckAndTheSchemaAgree(t *testing.T) {
	const valid = `"type":"get_ok","version":1,"state":"open","rows":[]`
	for _, c := range []struct {
		fields, want string
		zeroExcuses  bool // the reply is valid if zero values are optional
	}{
		{fields: valid},
		{fields: valid + `,"rows":null,"sums":null,"cause":"","unknown":1`},
		{fields: valid + `,"rows":[{"seq":-1,"next":{"seq":2}}],"sums":{"a":1},"hash":"7","pair":[true,false],"data":"AA==","any":[{}]`},
		{fields: `"type":"error","code":1000`},
		{fields: `"type":"error","code":"busy"`, want: `the field "code" of error must be a 64-bit integer, not "busy"`},
		{fields: `"type":"got"`, want: `the type of a reply to get must be get_ok, busy or error, not "got"`},
		{fields: `"type":"get_ok","state":"open","rows":[]`, want: `the field "version" of get_ok is required, but missing`},
		{fields: `"type":"get_ok","version":1,"state":"open"`, want: `"rows" of get_ok is required`, zeroExcuses: true},
		{fields: valid + `,"rows":[{"seq":1},{"seq":1,"next":{}}]`, want: `"rows[1].next.seq" of get_ok is required`, zeroExcuses: true},
		{fields: valid + `,"rows":[null]`, want: `"rows[0]" of get_ok must be an object, not null`, zeroExcuses: true},
		{fields: valid + `,"version":null`, want: `must be an unsigned 64-bit integer, not null`},
		{fields: valid + `,"version":-1`, want: `must be an unsigned 64-bit integer, not -1`},
		{fields: valid + `,"version":1.5`, want: `not 1.5`},
		{fields: valid + `,"state":"ajar"`, want: `"state" of get_ok must be one of "open", "closed", not "ajar"`},
		{fields: valid + `,"rows":{}`, want: `must be a list, not {}`},
		{fields: valid + `,"sums":{"a":"1"}`, want: `"sums.a" of get_ok must be a 64-bit integer, not "1"`},
		{fields: valid + `,"hash":7`, want: `must be a string that holds an unsigned 64-bit integer, not 7`},
		{fields: valid + `,"pair":[true]`, want: `must be a list of 2 elements`},
		{fields: valid + `,"pair":[true,0]`, want: `"pair[1]" of get_ok must be true or false`},
	} {
		for _, zeroIsOptional := range []bool{false, true} {
			p, reply := sample(zeroIsOptional), "{"+c.fields+"}"
			wantValid := c.want == "" || c.zeroExcuses && zeroIsOptional
			if err := p.Check(get{}, []byte(reply)); (err == nil) != wantValid || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s, zeroIsOptional %t: got %v, want %q", reply, zeroIsOptional, err, c.want)
			}
			if err := compile(t, p).Validate(parse(t, reply)); (err == nil) != wantValid {
				t.Errorf("%s, zeroIsOptional %t: the schema returns %v", reply, zeroIsOptional, err)
			}
		}
	}
}

func TestCheckEnforcesRulesBeyondSchema(t *testing.T) {
	for _, c := range []struct {
		request     any
		reply, want string
	}{
		{get{}, `{"type":"busy","Why":"field names ignore case"}`, ""},
		{row{}, `{"type":"the request is not declared"}`, ""},
		{put{}, `{"type":"get_ok","version":1,"state":"open","rows":[]}`, `must be busy or error, not "get_ok"`},
		{get{}, `{"type":"get_ok","version":1,"state":"open","rows":[],"data":"?"}`, "must be a string in base64"},
		{get{}, `{"type":"get_ok","version":1,"state":"open","rows":[],"host":"?"}`, "must be a valid addr"},
	} {
		if err := sample(false).Check(c.request, []byte(c.reply)); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.reply, err, c.want)
		}
	}
}

func TestTheReferenceHasEveryFieldReplyAndError(t *testing.T) {
	page := sample(false).Reference()
	for _, want := range []string{
		"### `init`", "| [`get`](#get) | `get_ok`, `busy` |", "A key may be empty.", `request  {"type":"get","key":"k"}`,
		"| `key` | string | yes | The key, as a\\|b. |", "| `version` | integer ≥ 0 | yes |", "| `state` | string: `open`, `closed` | yes |",
		"| `rows` | list of [Row](#type-row) | yes |", "| `sums` | map of integer | no |", "### Type Row", "### Reply `busy`",
		"| 20 (key-does-not-exist) | yes | The key does not exist. |", "| 13 (crash) | no |",
	} {
		if strings.Count(page, want) != 1 {
			t.Errorf("the reference has %q %d times", want, strings.Count(page, want))
		}
	}
	if strings.Contains(page, "Local") || !strings.Contains(sample(true).Reference(), "| `seq` | integer | unless zero |") {
		t.Error("the reference ignores json:\"-\" or zeroIsOptional")
	}
	for code := range wire.Code(1000) {
		if code.Definite() && !slices.ContainsFunc(errorCodes, func(e errorCode) bool { return e.code == code }) {
			t.Errorf("the definite code %d is not documented", code)
		}
	}
}
