package envelope

import "testing"

func TestEachLineGetsTheNextIDAndKeepsItsOtherFields(t *testing.T) {
	var c Counter
	for _, tc := range []struct{ line, want string }{
		{`{"src":"c0","dest":"n0","body":{"type":"init"}}`, `{"id":0,"src":"c0","dest":"n0","body":{"type":"init"}}`},
		{`{"id":7,"dest":"n0","body":{}}`, `{"id":1,"dest":"n0","body":{}}`},
		{`{"dest":"n0","body":{},"id":null}`, `{"id":2,"dest":"n0","body":{}}`},
		{`{ "dest": "n0" , "id": "x", "id": {"a": 1}, "body": {"a": 1.0} }`, `{"id":3,"dest": "n0","body": {"a": 1.0}}`},
		{`{"dest":"id","body":{"id":5,"a":[{"id":6}]},"hops":2}`, `{"id":4,"dest":"id","body":{"id":5,"a":[{"id":6}]},"hops":2}`},
	} {
		line := []byte(tc.line + "\n")
		if got := c.Number(line); string(got) != tc.want+"\n" || string(line) != tc.line+"\n" {
			t.Errorf("Number(%s) = %q and left %q; want %s", tc.line, got, line, tc.want)
		}
	}
}
