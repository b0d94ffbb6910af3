package audit

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func rewrite(path string, edits ...func(string) string) func() {
	return func() {
		for _, edit := range edits {
			text, _ := os.ReadFile(path)
			os.WriteFile(path, []byte(edit(string(text))), 0o666)
		}
	}
}

func replace(pattern, with string) func(string) string {
	return func(text string) string { return regexp.MustCompile(pattern).ReplaceAllString(text, with) }
}

// asFloats reads every number as a float, and prints it in the given format.
func asFloats(format byte, precision int) func(string) string {
	return func(text string) string {
		return regexp.MustCompile(`:\d+`).ReplaceAllStringFunc(text, func(field string) string {
			f, _ := strconv.ParseFloat(field[1:], 64)
			return ":" + strconv.FormatFloat(f, format, precision, 64)
		})
	}
}

func asUTF16(order unicode.Endianness, mark unicode.BOMPolicy) func(string) string {
	return func(text string) string {
		text, _ = unicode.UTF16(order, mark).NewEncoder().String(text)
		return text
	}
}

func TestFilesVerifyWithoutLedger(t *testing.T) {
	const second = "archive/US1.1.json"
	original, other := t.TempDir(), t.TempDir()
	r, forger := newReplica(800, 7), newReplica(700, 8)
	if err := errors.Join(r.audit(t, original, ""), forger.audit(t, other, "")); err != nil {
		t.Fatal(err)
	}
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	receipt := func(edits ...func(string) string) func() { return rewrite("receipt", edits...) }
	exact, amount := entry(5, 7).Time, `"amount":7`
	restored := fmt.Sprint("exact time is ", exact)
	for name, c := range map[string]struct {
		change func()
		want   error
		says   string
	}{
		"unchanged":       {receipt(), nil, "not checked: that the ledger"},
		"BOM and CRLF":    {receipt(replace(`^`, "\ufeff"), replace(`,`, ",\r\n  ")), nil, ""},
		"UTF-16":          {receipt(asUTF16(unicode.LittleEndian, unicode.UseBOM)), nil, ""},
		"unmarked UTF-16": {receipt(asUTF16(unicode.BigEndian, unicode.IgnoreBOM)), ErrInvalid, "UTF-16 without a byte order mark"},
		"reordered":       {receipt(replace(`^\{(.*),("proof":.*)\}`, `{$2,"type":"receipt",$1}`)), nil, ""},
		"upper case":      {receipt(replace(`"entry"`, `"Entry"`), replace(amount, `"AMOUNT":7`)), nil, ""},
		"fewest digits":   {receipt(asFloats('f', -1)), nil, restored},
		"exact floats":    {receipt(asFloats('f', 1)), nil, restored},
		"exponents":       {receipt(asFloats('e', 16)), nil, restored},

		"rounded forgery": {receipt(asFloats('f', -1), replace(amount, amount+"0")), ErrInvalid, "did not help"},
		"edited time":     {receipt(replace(fmt.Sprint(exact), fmt.Sprint(exact+1))), ErrInvalid, "content"},
		"fraction":        {receipt(replace(amount, amount+".00000000000000000001")), ErrInvalid, "entry.amount"},
		"repeated field":  {receipt(replace(amount, `"amount":9,"Amount":7`)), ErrInvalid, "repeated"},
		"repeated head":   {receipt(replace(`^\{`, `{"HEAD":{},`)), ErrInvalid, `"head" is repeated`},
		"long s":          {receipt(replace(`"size"`, `"ſize":1,"size"`)), ErrInvalid, "repeated"},
		"repeated other":  {receipt(replace(`^\{`, `{"x":{"a":1,"a":2},`)), ErrInvalid, `"a" is repeated`},
		"wrong type":      {receipt(replace(amount, `"amount":"7"`)), ErrInvalid, "entry.amount cannot hold the JSON string"},
		"negative size":   {receipt(replace(`"size":`, `"size":-`)), ErrInvalid, "head.size cannot hold the JSON number -800"},
		"short hash":      {receipt(replace(`"root":"..`, `"root":"`)), ErrInvalid, "head.root"},
		"array":           {receipt(replace(`.+`, `[]`)), ErrInvalid, "not an object"},
		"empty":           {receipt(replace(`.+`, "")), ErrInvalid, "empty"},
		"deep":            {receipt(replace(`^`, strings.Repeat("[", 100_000))), ErrInvalid, "depth"},
		"added field":     {receipt(replace(amount, amount+`,"fee":1`)), ErrInvalid, "fee"},
		"name only":       {receipt(replace(`\}$`, `,"x"}`)), ErrInvalid, "JSON"},
		"second value":    {receipt(replace(`$`, `{}`)), ErrInvalid, "more text"},
		"cut short":       {receipt(replace(`\}$`, "")), ErrInvalid, "cut short"},
		"no signature":    {receipt(replace(`"sig":"[^"]*"`, `"sig":""`)), ErrInvalid, "missing"},
		"other signer":    {receipt(replace(`"l1"`, `"l2"`)), ErrInvalid, "signature"},
		"no path":         {receipt(replace(`\[.*\]`, `[]`)), ErrInvalid, "missing"},
		"foreign receipt": {forger.saveReceipt, ErrInvalid, "differ"},

		"no proof":        {rewrite(second, replace(`"proof":.*`, `"proof":{}}`)), ErrInvalid, "missing"},
		"lowest hash":     {rewrite(second, replace(`\["....`, `["0000`)), ErrInvalid, "audit path"},
		"rounded export":  {rewrite(second, asFloats('f', -1)), ErrInvalid, "rounded"},
		"renamed segment": {func() { os.Rename(second, "archive/US1.9.json") }, ErrInvalid, "starts at"},
		"foreign segment": {func() { os.Rename(other+"/US1.1.json", second) }, ErrInvalid, "differ"},
		"gap":             {func() { os.Remove(second) }, ErrIncomplete, "US1.1.json"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			os.CopyFS("archive", os.DirFS(original))
			r.saveReceipt()
			c.change()
			var out strings.Builder
			job := Job{Export: "archive", Receipt: "receipt"}
			err := job.Run(t.Context(), &out)
			if !errors.Is(err, c.want) || !strings.Contains(fmt.Sprint(&out, err), c.says) {
				t.Errorf("got %v after %q, want %v with %q", err, &out, c.want, c.says)
			}
			job.Address, job.Shard = down.URL, "US1"
			if err := job.Run(t.Context(), &out); err == nil || errors.Is(err, ErrInvalid) != (c.want == ErrInvalid) {
				t.Errorf("with an unavailable ledger: %v", err)
			}
		})
	}
}
