package report

import (
	"encoding/xml"
	"io"
	"strings"
	"testing"
)

// A picture is a file of its own, whatever stands in requests and replies.
func TestAPictureIsXML(t *testing.T) {
	r := fake(40)
	id := ""
	for _, j := range r.Judged {
		if p := Picture(r, j.ID); p != "" {
			id = j.ID
			d := xml.NewDecoder(strings.NewReader(p))
			for {
				if _, err := d.Token(); err == io.EOF {
					break
				} else if err != nil {
					t.Fatalf("%v in\n%s", err, p)
				}
			}
			if !strings.Contains(p, `<g class="op`) || !strings.Contains(p, `class="who"`) {
				t.Errorf("nothing is drawn:\n%s", p)
			}
		}
	}
	if id == "" {
		t.Error("no failure was drawn")
	}
}
