package pack

import "reflect"

// Same says whether two values hold the same, as far as they are to be packed: a list of nothing is as good as none, and
// fields with the tag pack:"-" do not count. So a value that was written and read back can be compared with what it was: a
// field that was forgotten is not missed before the day on which somebody needs it.
func Same[T any](a, b T) bool { return same(reflect.ValueOf(&a).Elem(), reflect.ValueOf(&b).Elem()) }

func same(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Interface:
		return a.IsNil() == b.IsNil() && (a.IsNil() || a.Elem().Type() == b.Elem().Type() && same(a.Elem(), b.Elem()))
	case reflect.Pointer:
		return a.IsNil() == b.IsNil() && (a.IsNil() || same(a.Elem(), b.Elem()))
	case reflect.Struct:
		for i := range a.NumField() {
			if !same(a.Field(i), b.Field(i)) && a.Type().Field(i).Tag.Get("pack") != "-" { // a tag takes long to find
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
