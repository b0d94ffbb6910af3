package audit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxDepth limits the nesting of a file. An export has five levels.
const maxDepth = 100

// readJSON decodes the named fields of the object in a file into value, in any formatting and in UTF-8 or UTF-16. It
// returns ErrInvalid for content that would mislead a reader because no proof covers it: a repeated field, an unknown
// field inside a named one, or a second value.
func readJSON(path string, value any, fields ...string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := decode(text, value, fields); err != nil {
		return fmt.Errorf("the file %w: %w", ErrInvalid, err)
	}
	return nil
}

func decode(text []byte, value any, fields []string) error {
	encoding := unicode.UTF8
	switch bytes.IndexByte(text, 0) { // for UTF-16 without a byte order mark
	case 0:
		encoding = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	case 1:
		encoding = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	}
	in := json.NewDecoder(transform.NewReader(bytes.NewReader(text), unicode.BOMOverride(encoding.NewDecoder())))
	in.UseNumber()
	parsed, err := readValue(in, 0)
	// After Decoder.More, the end of the input is a SyntaxError that wraps nothing.
	cutShort := err != nil && strings.HasPrefix(err.Error(), "unexpected end of JSON input")
	if cutShort || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("it is empty or cut short")
	}
	if err != nil {
		return fmt.Errorf("read it as JSON: %w", err)
	}
	if _, err := in.Token(); !errors.Is(err, io.EOF) {
		return errors.New("more text follows its first JSON value")
	}
	object, _ := parsed.(map[string]any)
	named := map[string]any{}
	for _, name := range fields {
		field, found := object[name]
		if !found {
			return fmt.Errorf("it is not an object with the field %q", name)
		}
		named[name] = field
	}
	text, _ = json.Marshal(named) // it holds only parsed JSON
	in = json.NewDecoder(bytes.NewReader(text))
	in.DisallowUnknownFields()
	err = in.Decode(value)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("the field %.80s cannot hold the JSON %.40s", wrong.Field, wrong.Value)
	}
	return err
}

// readValue parses one value. The result has field names in lower case, and whole numbers in plain digits.
func readValue(in *json.Decoder, depth int) (any, error) {
	token, err := in.Token()
	if number, ok := token.(json.Number); ok {
		return plain(number), nil
	}
	if token != json.Delim('{') && token != json.Delim('[') {
		return token, err
	}
	if depth == maxDepth {
		return nil, fmt.Errorf("it has more than %d levels", maxDepth)
	}
	items := []any{} // for an object, names and values alternate
	for in.More() {
		item, err := readValue(in, depth+1)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	if end, err := in.Token(); end != json.Delim('}') {
		return items, err
	}
	object := map[string]any{}
	for pair := range slices.Chunk(items, 2) {
		name := strings.ToLower(strings.ToUpper(pair[0].(string))) // package json also folds non-ASCII letters
		if _, repeated := object[name]; repeated {
			return nil, fmt.Errorf("the field %.40q is repeated", name)
		}
		object[name] = pair[1]
	}
	return object, nil
}

// plain rewrites a whole number such as 5.0 or 1.7e+18 in digits, without rounding it.
func plain(number json.Number) json.Number {
	if f, _ := number.Float64(); !strings.ContainsAny(string(number), ".eE") || math.Abs(f) > math.MaxUint64 {
		return number
	}
	if exact, ok := new(big.Rat).SetString(string(number)); ok && exact.IsInt() {
		return json.Number(exact.Num().String())
	}
	return number
}
