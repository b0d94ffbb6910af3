package gosim

import (
	"bytes"
	"encoding/json"

	"faultlab/nodes"
)

// SinkFile is the path of a device that passes the lines written to it to Options.Receive. It exists on each machine if
// that option is set. Unlike other devices, it may be truncated.
const SinkFile = "/dev/lab/sdk.jsonl"

// maxSinkLine is the length at which a line of SinkFile is split.
const maxSinkLine = 4 << 20

// openSink returns the function that handles the writes to one open SinkFile.
func (m *machine) openSink() (write func([]byte)) {
	receive := func(line []byte) {
		for _, text := range m.cluster.options.Receive(m.member.ID, line) {
			m.cluster.log(m.member.ID, text)
			m.printed([]byte(text))
		}
	}
	l := &lines{take: receive, max: maxSinkLine}
	return func(data []byte) {
		if l.write(data); bytes.HasSuffix(data, []byte("}")) && json.Valid(l.partial) { // the line end may never come
			l.flush()
		}
	}
}

// A Receiver gets each line that a program writes to SinkFile, before the write returns. It returns lines for the machine's
// log, which can trigger faults as the program's own output does. line is valid only during the call.
type Receiver func(from nodes.ID, line []byte) (log []string)
