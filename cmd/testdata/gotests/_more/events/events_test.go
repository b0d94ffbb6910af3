// Package events has tests whose events must be the same under go test and lab go test.
package events

import (
	"fmt"
	"testing"
)

func TestMarkers(t *testing.T) {
	t.Attr("owner", "the payments team")
	t.Logf("want \x1b[31m%d\x1b[0m", 3)
	t.Errorf("the record %s was lost after the restart", []byte{'k', 0x16, 0x0e, 0x0f, 0x1b})
}

func TestLines(t *testing.T) {
	t.Error("one\ntwo\n\nthree")
	fmt.Print("no line end before a log")
	t.Log("logged")
	fmt.Print("no line end before an error")
	t.Error("wrong")
	fmt.Print("no line end before a frame")
}

func TestSubtests(t *testing.T) {
	t.Run("parallel", func(t *testing.T) {
		t.Parallel()
		t.Attr("issue", "12")
		t.Fatal("fatal")
	})
	t.Run("skipped", func(t *testing.T) { t.Skip("not now") })
}
