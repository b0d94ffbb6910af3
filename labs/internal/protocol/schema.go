package protocol

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A schema is a JSON Schema, with the keywords that this package uses.
type schema struct {
	Dialect     string `json:"$schema,omitempty"`
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
	Ref         string `json:"$ref,omitempty"`

	Type     any    `json:"type,omitempty"` // a name, or a list of names
	Const    string `json:"const,omitempty"`
	Enum     []any  `json:"enum,omitempty"`
	Minimum  *int   `json:"minimum,omitempty"`
	Pattern  string `json:"pattern,omitempty"`
	Encoding string `json:"contentEncoding,omitempty"`

	Items    *schema `json:"items,omitempty"`
	MinItems int     `json:"minItems,omitempty"`
	MaxItems int     `json:"maxItems,omitempty"`

	Required   []string           `json:"required,omitempty"`
	Properties map[string]*schema `json:"properties,omitempty"`
	Values     *schema            `json:"additionalProperties,omitempty"`

	AnyOf    []*schema          `json:"anyOf,omitempty"`
	Examples []json.RawMessage  `json:"examples,omitempty"`
	Defs     map[string]*schema `json:"$defs,omitempty"`
}

// Schema returns a JSON Schema (draft 2020-12) that accepts the body of every request and reply. Each type of body has a
// definition under its name in $defs.
func (p *Protocol) Schema() []byte {
	defs := map[string]*schema{p.failure.name: p.failure.schema("in_reply_to")}
	defs[p.failure.name].Description = errorSummary()
	for _, r := range p.requests {
		s := r.schema("msg_id")
		for _, x := range r.examples {
			s.Description += strings.Join(strings.Fields(x.about), " ") + " "
			s.Examples = append(s.Examples, json.RawMessage(x.request))
		}
		s.Description += fmt.Sprintf("Replies: %s.", strings.Join(append(r.replyNames(), p.failure.name), ", "))
		defs[r.name] = s
		for _, m := range r.replies {
			defs[m.name] = m.schema("in_reply_to")
		}
	}
	root := schema{Dialect: "https://json-schema.org/draft/2020-12/schema", Title: "Message bodies of " + p.name, Defs: defs}
	for _, name := range slices.Sorted(maps.Keys(defs)) {
		root.AnyOf = append(root.AnyOf, &schema{Ref: "#/$defs/" + name})
	}
	for _, s := range p.shapes.order {
		defs[s.name] = objectSchema(s.fields)
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(root); err != nil {
		panic(err)
	}
	return text.Bytes()
}

func errorSummary() string {
	codes := map[bool][]string{}
	for _, e := range errorCodes {
		codes[e.code.Definite()] = append(codes[e.code.Definite()], codeLabel(e.code))
	}
	return fmt.Sprintf("Answers any request. Definite codes, after which the request never takes effect: %s. Indefinite codes: %s, and all others.",
		strings.Join(codes[true], ", "), strings.Join(codes[false], ", "))
}

// schema returns the schema of a body. idField is the field that pairs requests with replies.
func (m *message) schema(idField string) *schema {
	s := objectSchema(m.fields)
	s.Required = append([]string{"type"}, s.Required...)
	s.Properties["type"] = &schema{Const: m.name}
	s.Properties[idField] = &schema{Type: "integer"}
	return s
}

func objectSchema(fields []field) *schema {
	s := &schema{Type: "object", Properties: map[string]*schema{}}
	for _, f := range fields {
		s.Properties[f.name] = f.shape.schema(f.nullable)
		s.Properties[f.name].Description = f.doc
		if f.presence == required {
			s.Required = append(s.Required, f.name)
		} else if len(f.shape.enum) > 0 {
			s.Properties[f.name].Enum = append(s.Properties[f.name].Enum, "")
		}
	}
	return s
}

func (s *shape) schema(nullable bool) *schema {
	out := &schema{}
	switch s.kind {
	case anyKind:
		return out
	case objectKind:
		out.Ref = "#/$defs/" + s.name
		if nullable {
			return &schema{AnyOf: []*schema{out, {Type: "null"}}}
		}
		return out
	case booleanKind:
		out.Type = "boolean"
	case integerKind:
		out.Type = "integer"
		if s.unsigned() {
			out.Minimum = new(int)
		}
	case numberKind:
		out.Type = "number"
	case stringKind:
		out.Type = "string"
		for _, value := range s.enum {
			out.Enum = append(out.Enum, value)
		}
	case decimalKind:
		out.Type, out.Pattern = "string", "^-?[0-9]+$"
		if s.unsigned() {
			out.Pattern = "^[0-9]+$"
		}
	case base64Kind:
		out.Type, out.Encoding = "string", "base64"
	case listKind:
		out.Type, out.Items, out.MinItems, out.MaxItems = "array", s.elem.schema(s.nullElems), s.length, s.length
	case mapKind:
		out.Type, out.Values = "object", s.elem.schema(s.nullElems)
	}
	if nullable {
		out.Type = []any{out.Type, "null"}
		if out.Enum != nil {
			out.Enum = append(out.Enum, nil)
		}
	}
	return out
}
