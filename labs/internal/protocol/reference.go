package protocol

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes/wire"
)

const conventions = `## Conventions

Each message is one line of JSON with the fields ~src~, ~dest~ and ~body~. This page describes the bodies. The field
~type~ names the type of a body. A request also has a ~msg_id~, which its reply repeats as ~in_reply_to~. The examples
omit those two fields.

- A node may answer any request with an [error](#errors).
- An optional field that is absent or ~null~ means 0, ~false~, or an empty string, list or map, unless its description
  says otherwise. A required list or map may be ~null~, which means that it is empty.
- An integer has no fraction and no exponent. Unknown fields are ignored.
- A reply with the wrong type, without a required field, or with a value of the wrong type is a protocol violation.
`

// Reference returns the reference in Markdown. Its top headings have level 2.
func (p *Protocol) Reference() string {
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(conventions, "~", "`"))
	if p.shapes.zeroIsOptional {
		b.WriteString("- A field that is required \"unless zero\" may be omitted when its value is 0, `false` or empty.\n")
	}
	b.WriteString("\n## Requests\n\n| request | replies |\n|---|---|\n")
	for _, r := range p.requests {
		fmt.Fprintf(&b, "| [`%s`](#%[1]s) | %s |\n", r.name, quoted(r.replyNames(), ", "))
	}
	shared := p.sharedReplies()
	for _, r := range p.requests {
		r.write(&b, shared)
	}
	if len(shared) > 0 {
		b.WriteString("\n## Shared replies\n")
	}
	for _, m := range shared {
		fmt.Fprintf(&b, "\n### Reply `%s`\n\n```text\n%s\n```\n", m.name, m.text)
		writeFields(&b, m.fields)
	}
	if len(p.shapes.order) > 0 {
		b.WriteString("\n## Types\n")
	}
	for _, s := range p.shapes.order {
		fmt.Fprintf(&b, "\n### Type %s\n", s.name)
		writeFields(&b, s.fields)
	}
	p.writeErrors(&b)
	return b.String()
}

// sharedReplies returns the replies that have fields and answer more than one request.
func (p *Protocol) sharedReplies() (shared []*message) {
	uses := map[string]int{}
	for _, r := range p.requests {
		for _, m := range r.replies {
			if uses[m.name]++; uses[m.name] == 2 && len(m.fields) > 0 {
				shared = append(shared, m)
			}
		}
	}
	return shared
}

func (r *request) replyNames() (names []string) {
	for _, m := range r.replies {
		names = append(names, m.name)
	}
	return names
}

// write writes the section of a request. It links to the shared replies instead of listing their fields.
func (r *request) write(b *strings.Builder, shared []*message) {
	fmt.Fprintf(b, "\n### `%s`\n", r.name)
	for _, x := range r.examples {
		fmt.Fprintf(b, "\n%s\n\n```text\nrequest  %s\n", strings.TrimSpace(x.about), x.request)
		for i, m := range x.replies {
			if i == 0 {
				fmt.Fprintf(b, "reply    %s\n", m.text)
			} else if !slices.ContainsFunc(shared, func(o *message) bool { return o.text == m.text }) {
				fmt.Fprintf(b, "or       %s\n", m.text)
			}
		}
		b.WriteString("```\n")
	}
	if len(r.fields) > 0 {
		fmt.Fprintf(b, "\nFields of `%s`:\n", r.name)
		writeFields(b, r.fields)
	}
	var links []string
	for _, m := range r.replies {
		if slices.ContainsFunc(shared, func(o *message) bool { return o.name == m.name }) {
			links = append(links, fmt.Sprintf("[`%s`](#reply-%[1]s)", m.name))
		} else if len(m.fields) > 0 {
			fmt.Fprintf(b, "\nFields of `%s`:\n", m.name)
			writeFields(b, m.fields)
		}
	}
	if len(links) > 0 {
		fmt.Fprintf(b, "\nShared replies: %s.\n", strings.Join(links, ", "))
	}
	if len(r.errors) > 0 {
		b.WriteString("\n| error code | definite | when |\n|---|---|---|\n")
	}
	for _, e := range r.errors {
		fmt.Fprintf(b, "| %s | %s | %s |\n", codeLabel(e.code), yesNo(e.code.Definite()), cell(e.when))
	}
}

func (p *Protocol) writeErrors(b *strings.Builder) {
	fmt.Fprintf(b, "\n## Errors\n\n```text\n%s\n```\n", Encode(wire.Error{Code: wire.Unavailable, Text: "no leader"}))
	writeFields(b, p.failure.fields)
	b.WriteString("\nA definite error states that the request has not taken effect and never will. After any other error, as after a\n" +
		"timeout, the request may or may not take effect. A code that is not listed here is not definite.\n" +
		"\n| error code | definite | meaning |\n|---|---|---|\n")
	for _, e := range errorCodes {
		fmt.Fprintf(b, "| %s | %s | %s |\n", codeLabel(e.code), yesNo(e.code.Definite()), e.meaning)
	}
}

func writeFields(b *strings.Builder, fields []field) {
	if len(fields) == 0 {
		b.WriteString("\nIt has no fields.\n")
		return
	}
	b.WriteString("\n| field | type | required | description |\n|---|---|---|---|\n")
	for _, f := range fields {
		need := [...]string{optional: "no", unlessZero: "unless zero", required: "yes"}[f.presence]
		fmt.Fprintf(b, "| `%s` | %s | %s | %s |\n", f.name, f.shape.markdown(), need, cell(f.doc))
	}
}

// markdown returns the name of a shape in a table of fields.
func (s *shape) markdown() string {
	switch {
	case len(s.enum) > 0:
		return `string: ` + quoted(s.enum, ", ")
	case s.kind == objectKind:
		return fmt.Sprintf("[%s](#type-%s)", s.name, strings.ToLower(s.name))
	case s.kind == mapKind:
		return "map of " + s.elem.markdown()
	case s.kind == listKind && s.length > 0:
		return fmt.Sprintf("list of %d × %s", s.length, s.elem.markdown())
	case s.kind == listKind:
		return "list of " + s.elem.markdown()
	case s.kind == integerKind && s.unsigned():
		return "integer ≥ 0"
	}
	return [...]string{
		anyKind: "any", booleanKind: "boolean", integerKind: "integer", numberKind: "number", stringKind: "string",
		decimalKind: "string (decimal integer)", base64Kind: "string (base64)",
	}[s.kind]
}

func codeLabel(code wire.Code) string {
	if i := slices.IndexFunc(errorCodes, func(e errorCode) bool { return e.code == code }); i >= 0 {
		return fmt.Sprintf("%d (%s)", code, errorCodes[i].name)
	}
	return fmt.Sprint(int(code))
}

// quoted joins words as Markdown code.
func quoted(words []string, separator string) string {
	return "`" + strings.Join(words, "`"+separator+"`") + "`"
}

// cell makes a text fit for a cell of a Markdown table.
func cell(text string) string {
	return strings.ReplaceAll(strings.Join(strings.Fields(text), " "), "|", `\|`)
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
