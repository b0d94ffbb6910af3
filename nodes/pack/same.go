package pack

import "reflect"

// Same reports whether two values are equal in the parts that are packed. An empty list equals nil, and fields tagged pack:"-"
// are ignored. Comparing a value with its decoded copy reveals a field that was left out of its encoding.
func Same[T any](a, b T) bool { return same(reflect.ValueOf(&a).Elem(), reflect.ValueOf(&b).Elem()) }

func same(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Interface:
		return a.IsNil() == b.IsNil() && (a.IsNil() || a.Elem().Type() == b.Elem().Type() && same(a.Elem(), b.Elem()))
	case reflect.Pointer:
		return a.IsNil() == b.IsNil() && (a.IsNil() || same(a.Elem(), b.Elem()))
	case reflect.Struct:
		for i := range a.NumField() {
			// Looking up a struct tag is slow, so the tag is checked last.
			if !same(a.Field(i), b.Field(i)) && a.Type().Field(i).Tag.Get("pack") != "-" {
				return false
			}
		}
		return true
	case reflect.Slice, reflect.Array:
		if a.Len() != b.Len() {
			return false
		}
		for i := range a.Len() {
			if !same(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	}
	return a.Type().Comparable() && a.Equal(b)
}
