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

// Lookup returns the value of a key in a B-tree whose items have the fields key and value, or the zero Value.
func Lookup(tree reflect.Value, key string) reflect.Value {
	for node := reflect.Indirect(tree).FieldByName("root"); !node.IsNil(); {
		items, children := Field(node, "items"), Field(node, "children")
		i := 0
		for i < items.Len() && Field(items.Index(i), "key").String() < key {
			i++
		}
		if i < items.Len() && Field(items.Index(i), "key").String() == key {
			return Field(items.Index(i), "value")
		}
		if children.Len() == 0 {
			break
		}
		node = children.Index(i)
	}
	return reflect.Value{}
}
