package pack

import "testing"

func TestPackedDataSurvivesBufferReuse(t *testing.T) {
	write := func(s string) []byte { return Bytes(func(p *Pack) { p.Text(&s) }) }
	first := write("first")
	var shared, copied string
	Share(first, func(p *Pack) { p.Text(&shared) })
	second := write("other")
	Read(second, func(p *Pack) { p.Text(&copied) })
	clear(second)
	write("third")
	if string(first) != "\x05first" || shared != "first" || copied != "other" {
		t.Errorf("written %q, shared %q, copied %q", first, shared, copied)
	}
}

func TestUnpackNeverReadsPastEnd(t *testing.T) {
	for name, read := range map[string]func(*Pack){
		"text":   func(p *Pack) { p.Text(new(string)) },
		"octets": func(p *Pack) { p.Octets(make([]byte, 4)) },
		"sum":    func(p *Pack) { p.Sum(new(uint64)) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("it was read")
				}
			}()
			Share([]byte("\x05longer than that")[:3], read)
		})
	}
}
