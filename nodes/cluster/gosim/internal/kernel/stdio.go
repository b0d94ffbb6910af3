package kernel

import "faultlab/nodes/cluster/gosim/internal/abi"

// An output is standard output or standard error: a pipe whose reader takes all data at once.
type output struct {
	take  func([]byte)
	queue Queue
}

func (p *Process) openStandardFiles() {
	p.Machine.connect(p.stdin)
	p.inputOpen = true
	p.install(0, &Description{File: readEnd{p.stdin}, Flags: ReadOnly}, false)
	p.install(1, &Description{File: &output{take: p.Program.Stdout}, Flags: WriteOnly}, false)
	p.install(2, &Description{File: &output{take: p.Program.Stderr}, Flags: WriteOnly}, false)
}

// Input appends data to the standard input of the process.
func (p *Process) Input(data []byte) {
	if p.inputOpen && p.stdin.readers.open > 0 {
		p.Machine.NoteInput()
		p.stdin.data.Write(data)
		p.stdin.notify(&p.stdin.readers, In)
	}
}

// UnreadInput returns the number of bytes of standard input that the process has not read.
func (p *Process) UnreadInput() int { return p.stdin.data.Len() }

// CloseInput ends the standard input of the process.
func (p *Process) CloseInput() {
	if p.inputOpen {
		p.inputOpen = false
		writeEnd{p.stdin}.Close()
	}
}

func (o *output) Write(_ *Call, data []byte) (int, error) {
	o.take(data)
	return len(data), nil
}

func (o *output) Put(data []byte, _ int64) { o.take(data) }
func (o *output) Queue() *Queue            { return &o.queue }
func (*output) Room() (int, bool)          { return abi.OutboxSize, false }
func (*output) Ready() Events              { return Out }
func (*output) Mode() uint32               { return pipeMode }
func (*output) Close()                     {}

// Fcntl answers as for any other pipe.
func (*output) Fcntl(c *Call) (int64, error) { return new(Pipe).Fcntl(c) }
