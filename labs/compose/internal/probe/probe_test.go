package probe

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func parse(script string) (Request, error) {
	command, grep, piped := strings.Cut(script, " | ")
	if !piped {
		return Parse(strings.Fields(command), nil)
	}
	return Parse(strings.Fields(command), strings.Fields(grep))
}

func TestParseTranslatesCurlWgetAndNetcat(t *testing.T) {
	const url = "http://localhost:80/a?b=c"
	for script, want := range map[string]Request{
		"curl " + url: {URL: url},
		"/usr/bin/curl -fsSLk localhost:80/a?b=c":        {URL: url, Fail: true, Follow: true, Insecure: true},
		"curl --fail -m 1.5 -o /dev/null " + url:         {URL: url, Fail: true, Timeout: 1500 * time.Millisecond},
		"curl -XPUT -H A:b -dk=v " + url:                 {URL: url, Method: "PUT", Headers: []string{"A:b"}, Body: "k=v"},
		"curl -s " + url + " | grep -qi a+b":             {URL: url, Match: `(?i)a\+b`},
		"wget -nv --tries=1 --spider " + url:             {URL: url, Method: "HEAD", Fail: true, Follow: true},
		"wget -qO- --post-data=a=b " + url + " | grep x": {URL: url, Method: "POST", Body: "a=b", Match: "x", Fail: true, Follow: true},
		"nc -zw 2 localhost 80":                          {Address: "localhost:80", Timeout: 2 * time.Second},
	} {
		got, err := parse(script)
		if got.printsBody = false; err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, error %v", script, got, err)
		}
	}
}

func TestParseRefusesUnsupportedOptionsAndFilters(t *testing.T) {
	for script, want := range map[string]string{
		"curl --cacert a.pem https://a": "does not know the option --cacert",
		"curl -f":                       "exactly one address",
		"curl a -m":                     "-m needs a value",
		"curl a -m soon":                "-m: ",
		"curl a -d @file":               "as text",
		"nc -z a":                       "exactly one address",
		"curl a | jq .ok":               "the only filter",
		"curl -I a | grep 200":          "the only filter",
		"curl a | grep -v down":         "the only filter",
		"curl a | grep o.*k":            "without special characters",
	} {
		if _, err := parse(script); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", script, err)
		}
	}
}
