package state

import "reflect"

// Field returns the value at a path of field names, which may be unexported. It follows pointers. The result is invalid
// if v is invalid, a pointer is nil, or a field does not exist.
func Field(v reflect.Value, names ...string) reflect.Value {
	for _, name := range names {
		v = reflect.Indirect(v)
		if v.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		v = v.FieldByName(name)
	}
	return v
}
