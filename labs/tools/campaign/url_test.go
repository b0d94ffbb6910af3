package campaign

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestRedactRemovesEverySecret(t *testing.T) {
	for urls, want := range map[string]string{
		"nats://a:4222,b":                    "nats://a:4222,b",
		"nats://SECRET@a,nats://SECRET@b":    "nats://a,nats://b",
		"SECRET@a:4222, SECRET@b":            "a:4222,b",
		"nats://a, tls://u:SECRET@[::1]:1":   "nats://a, tls://[::1]:1",
		"u:SECRET@a":                         "a",
		" NATS://SECRET@SECRET@a":            " NATS://a",
		"nats://SECRET/SECRET#%@a":           "nats://a",
		"nats://SECRET,SECRET?,SECRET@a,u@b": "nats://a,b",
		"wss://a/path?token=SECRET":          "wss://a/path",
	} {
		if got := Redact(urls); got != want {
			t.Errorf("%q: got %q, want %q", urls, got, want)
		}
	}
}

func TestAnInvalidURLIsRefusedWithoutItsSecret(t *testing.T) {
	for _, urls := range []string{
		"http://SECRET@a", "nats://a,http://SECRET@b", "nats://SECRET@a:port", "nats://SECRET/x@a", "SECRET#x@a",
		"nats://u:SECRET%@a", "nats://u:SECRET,x@a", "SECRET x@a",
	} {
		if err := checkURLs(urls); err == nil || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%q: %v", urls, err)
		}
	}
	for _, urls := range []string{"a", "T@a:1, u:p%2F@b,", "tls://T@[::1]:1", "wss://a/path"} {
		if err := checkURLs(urls); err != nil {
			t.Errorf("%q: %v", urls, err)
		}
	}
}

func TestATokenInAnOlderFileIsNotShown(t *testing.T) {
	for saved, want := range map[string]string{"SECRET@a": "a", "'SECRET!@a, SECRET!@b'": "'a,b'"} {
		var c Campaign
		err := json.Unmarshal([]byte(`{"seeds": 2, "command": "lab run x --workers `+saved+`"}`), &c)
		if err != nil || c.Seeds != 2 || c.Command != "lab run x --workers "+want {
			t.Errorf("%q, %v", c.Command, err)
		}
	}
}
