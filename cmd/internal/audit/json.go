package audit

import (
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"

	"faultlab/internal/text"
)

// fields maps the names of an object's fields, in lower case, to pointers that receive their values.
type fields map[string]any

// readJSON decodes the wanted fields of the object in a file, in any formatting and in UTF-8 or UTF-16. It returns
// ErrInvalid for content that would mislead a reader because no proof covers it: a repeated field, an unknown field
// inside a wanted one, or a second value.
func readJSON(path string, wanted fields) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := decode(text.Decode(data), wanted); err != nil {
		return fmt.Errorf("the file %w: %w", ErrInvalid, reworded(err))
	}
	return nil
}

func decode(data []byte, wanted fields) error {
	if bytes.IndexByte(data, 0) >= 0 {
		return text.ErrZeroByte
	}
	in := jsontext.NewDecoder(bytes.NewReader(data),
		jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false),
		jsontext.AllowDuplicateNames(false), json.RejectUnknownMembers(true),
		json.WithUnmarshalers(json.JoinUnmarshalers(
			json.UnmarshalFromFunc(readInteger[int64]), json.UnmarshalFromFunc(readInteger[uint64]))))
	seen, err := readObject(in, wanted)
	if err != nil {
		return err
	}
	if _, err := in.ReadToken(); !errors.Is(err, io.EOF) {
		return errors.New("more text follows its first JSON value")
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if !seen[name] {
			return fmt.Errorf("it is not an object with the field %q", name)
		}
	}
	return nil
}

// readObject reads one value. If it is an object, the result has the names of its fields in lower case.
func readObject(in *jsontext.Decoder, wanted fields) (seen map[string]bool, err error) {
	if in.PeekKind() != jsontext.KindBeginObject {
		return nil, in.SkipValue()
	}
	seen = map[string]bool{}
	_, err = in.ReadToken()
	for err == nil {
		var token jsontext.Token
		token, err = in.ReadToken()
		if token.Kind() != jsontext.KindString { // the end of the object, or an error
			break
		}
		name := strings.ToLower(strings.ToUpper(token.String())) // package json also folds non-ASCII letters
		switch {
		case seen[name]:
			err = &jsontext.SyntacticError{JSONPointer: in.StackPointer(), Err: jsontext.ErrDuplicateName}
		case wanted[name] == nil:
			err = in.SkipValue()
		default:
			err = json.UnmarshalDecode(in, wanted[name])
		}
		seen[name] = true
	}
	return seen, err
}

// readInteger decodes a whole number in any notation.
func readInteger[T int64 | uint64](in *jsontext.Decoder, to *T) error {
	if in.PeekKind() != jsontext.KindNumber {
		return errors.ErrUnsupported // which selects the usual decoding
	}
	number, err := in.ReadValue()
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(plain(jsonv1.Number(number))), to)
}

// plain rewrites a whole number such as 5.0 or 1.7e+18 in digits, without rounding it.
func plain(number jsonv1.Number) jsonv1.Number {
	if f, _ := number.Float64(); !strings.ContainsAny(string(number), ".eE") || math.Abs(f) > math.MaxUint64 {
		return number
	}
	if exact, ok := new(big.Rat).SetString(string(number)); ok && exact.IsInt() {
		return jsonv1.Number(exact.Num().String())
	}
	return number
}

// reworded describes an error of package json without the names of Go types.
func reworded(err error) error {
	syntax, isSyntax := errors.AsType[*jsontext.SyntacticError](err)
	meaning, isMeaning := errors.AsType[*json.SemanticError](err)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("it is empty or cut short")
	case isSyntax && errors.Is(err, jsontext.ErrDuplicateName):
		return fmt.Errorf("the field %.40q is repeated", strings.ToLower(syntax.JSONPointer.LastToken()))
	case isSyntax:
		return fmt.Errorf("read it as JSON: %w", syntax.Err)
	case !isMeaning:
		return err
	case errors.Is(err, json.ErrUnknownName):
		return fmt.Errorf("the field %.40q is unknown", meaning.JSONPointer.LastToken())
	}
	path := strings.Join(slices.Collect(meaning.JSONPointer.Tokens()), ".")
	if meaning.JSONKind == jsontext.KindString && meaning.Err != nil { // a hash or a signature
		return fmt.Errorf("the field %.80s: %w", path, meaning.Err)
	}
	value := strings.TrimSpace(fmt.Sprintf("%s %s", meaning.JSONKind, []byte(meaning.JSONValue)))
	return fmt.Errorf("the field %.80s cannot hold the JSON %.40s", path, value)
}
