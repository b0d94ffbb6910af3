package spelling

// Guarantee returns the id of a guarantee. It adds the name if the id is a hash, such as "I-4fk2xq".
func Guarantee(id, name string) string {
	if len(id) > 2 && id[1] == '-' {
		return id + " " + name
	}
	return id
}
