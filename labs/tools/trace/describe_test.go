package trace

import (
	"testing"

	"faultlab/nodes"
)

func TestDescriptionDoesNotEscapeHTML(t *testing.T) {
	e := Describer(nodes.System{})(nodes.Action{Body: map[string]string{"key": "<a&b>"}})
	if e.Text != "key:<a&b>" || e.Body != `{"key":"<a&b>"}` {
		t.Errorf("the text is %s, and the body %s", e.Text, e.Body)
	}
}
