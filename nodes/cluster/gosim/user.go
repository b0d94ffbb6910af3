package gosim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// An account is the identity under which a program starts.
type account struct {
	uid, gid uint32
	groups   []uint32 // supplementary
	home     string
}

// findAccount resolves USER or USER:GROUP as Docker does. Each part is a name or a number. passwd and groups are the
// contents of /etc/passwd and /etc/group.
func findAccount(spec, passwd, groups string) (account, error) {
	userName, groupName, _ := strings.Cut(spec, ":")
	userName = cmp.Or(userName, "0")
	a := account{home: "/"}
	var err error
	if user := findRecord(passwd, userName, 6); user != nil {
		userName, a.home = user[0], user[5]
		a.uid, _ = parseID(user[2])
		a.gid, _ = parseID(user[3])
	} else if a.uid, err = parseID(userName); err != nil {
		return a, fmt.Errorf("/etc/passwd has no user %q", userName)
	}
	if groupName != "" {
		if group := findRecord(groups, groupName, 3); group != nil {
			groupName = group[2]
		}
		if a.gid, err = parseID(groupName); err != nil {
			return a, fmt.Errorf("/etc/group has no group %q", groupName)
		}
		return a, nil
	}
	for line := range strings.Lines(groups) {
		group := strings.Split(strings.TrimSpace(line), ":")
		if len(group) >= 4 && slices.Contains(strings.Split(group[3], ","), userName) {
			if gid, err := parseID(group[2]); err == nil {
				a.groups = append(a.groups, gid)
			}
		}
	}
	return a, nil
}

// findRecord returns the fields of the first line that has this name or number, and at least that many fields.
func findRecord(file, key string, least int) []string {
	for line := range strings.Lines(file) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) >= least && (fields[0] == key || fields[2] == key) {
			return fields
		}
	}
	return nil
}

func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 31)
	return uint32(id), err
}
