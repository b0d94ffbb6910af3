package host

import (
	"crypto/sha256"
	"fmt"
	"io"
	"reflect"
	"strings"
)

// versionOf returns the version of a system's messages. It changes with each type and field, so no release has to count it.
func versionOf(bodies []any) string {
	sum, seen := sha256.New(), map[reflect.Type]bool{}
	for _, body := range bodies {
		describeType(sum, reflect.TypeOf(body), seen)
	}
	return fmt.Sprintf("%.4x", sum.Sum(nil))
}

func describeType(w io.Writer, t reflect.Type, seen map[reflect.Type]bool) {
	if fmt.Fprintln(w, t.Name(), t.Kind()); seen[t] {
		return
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			if f.IsExported() || strings.HasPrefix(f.PkgPath, "faultlab/") { // our types may pack unexported fields
				fmt.Fprintln(w, f.Name, f.Tag)
				describeType(w, f.Type, seen)
			}
		}
	case reflect.Map:
		describeType(w, t.Key(), seen)
		fallthrough
	case reflect.Slice, reflect.Array, reflect.Pointer:
		describeType(w, t.Elem(), seen)
	}
}
