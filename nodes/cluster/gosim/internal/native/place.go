//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file describes where a thread is, for messages. It does not change the run.

// Place returns the place of the container's thread that ran last, or "".
func (g *container) Place() string {
	if g.current == nil {
		return ""
	}
	return g.current.place()
}

// Threads returns a line for each thread, with its call and its place.
func (p *process) Threads() string {
	var text strings.Builder
	for _, t := range p.threads {
		state := "runnable"
		if t.call != nil {
			state = "in " + abi.CallName(t.number)
		}
		fmt.Fprintf(&text, "thread %d of %s [%s]: %s\n", t.id, path.Base(p.Program.Args[0]), state, t.place())
	}
	return text.String()
}

// place returns the function, the file and the address of the thread's next instruction. Most calls are made in the C
// library, so it adds the caller in another file if the top of the stack has one.
func (t *thread) place() string {
	if t.tracee == nil || t.space == nil {
		return ""
	}
	text, file := t.space.describe(*t.regs.pc())
	if !strings.HasPrefix(path.Base(file), "libc.") && !strings.HasPrefix(path.Base(file), "ld-musl") {
		return text
	}
	stack := make([]byte, 1024)
	_ = t.Real.Read(*t.regs.sp(), stack) // the bytes beyond the stack stay zero
	for stack = t.regs.withLink(stack); len(stack) > 0; stack = stack[8:] {
		address := le.Uint64(stack)
		if r, _ := t.space.at(address); r.followsCall(address) && r.source.name != file {
			caller, _ := t.space.describe(address)
			return text + ", called from " + caller
		}
	}
	return text
}

// followsCall reports whether an address in the region can be a return address.
func (r region) followsCall(address uint64) bool {
	if r.protection&unix.PROT_EXEC == 0 || r.source == nil {
		return false
	}
	code := within(r.source.data, r.offset+address-r.start-6, 6)
	return code != nil && endsWithCall(code)
}

// describe returns a text such as "main (/app/server+0x1139)", and the file. addr2line understands the number.
func (s *space) describe(address uint64) (text, file string) {
	r, mapped := s.at(address)
	switch {
	case !mapped:
		return fmt.Sprintf("the address %#x", address), ""
	case r.source == nil:
		return fmt.Sprintf("generated code at %#x", address), ""
	}
	file, address = r.source.name, r.offset+address-r.start
	o, err := parseObject(r.source.data)
	if err != nil {
		return fmt.Sprintf("%s+%#x", file, address), file
	}
	address = o.addressOf(address)
	text = fmt.Sprintf("%s+%#x", file, address)
	for f := range o.functions() {
		if address-f.address < f.size {
			const longest = 100
			name := unix.ByteSliceToString(f.name[:min(len(f.name), longest)])
			return fmt.Sprintf("%s (%s)", strings.ToValidUTF8(name, "?"), text), file
		}
	}
	return text, file
}
