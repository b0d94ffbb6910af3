package debian

import (
	"archive/tar"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file adds the files that packages do not ship but generate during their installation.

// isMachineFile reports whether a path identifies this machine, or has its accounts, keys or network settings.
func isMachineFile(name string) bool {
	for _, prefix := range []string{
		"passwd", "group", "shadow", "gshadow", "subuid", "subgid", "security/opasswd", "sudoers",
		"hostname", "hosts", "resolv.conf", "machine-id", "mailname", "fstab", "mtab", "crypttab",
		"environment", "localtime", "timezone", "ssh/", "ssl/private/", "apt/", "network/",
	} {
		if strings.HasPrefix(name, "/etc/"+prefix) {
			return true
		}
	}
	return false
}

// addAccounts writes /etc/passwd and /etc/group with the system accounts only, and with no passwords.
// It returns the numeric ids by name.
func (t *Tree) addAccounts() (users, groups map[string]int) {
	const firstLogin, nobody = 1000, 65534
	filter := func(name string, fieldCount int, edit func(fields []string)) map[string]int {
		ids := map[string]int{}
		var kept strings.Builder
		text, _ := os.ReadFile(t.host(name))
		for line := range strings.SplitSeq(string(text), "\n") {
			fields := strings.Split(line, ":")
			if len(fields) != fieldCount {
				continue
			}
			if id, err := strconv.Atoi(fields[2]); err == nil && (id < firstLogin || id == nobody) {
				ids[fields[0]], fields[1] = id, "*"
				edit(fields)
				kept.WriteString(strings.Join(fields, ":") + "\n")
			}
		}
		t.putText(name, kept.String())
		return ids
	}
	users = filter("/etc/passwd", 7, func([]string) {})
	groups = filter("/etc/group", 4, func(fields []string) {
		fields[3] = strings.Join(slices.DeleteFunc(strings.Split(fields[3], ","), func(member string) bool {
			_, system := users[member]
			return !system
		}), ",")
	})
	return users, groups
}

// addAlternatives adds the links of update-alternatives, such as /usr/bin/java. Each link leads to this machine's
// choice if the tree has it, and otherwise to the choice in the tree that has the highest priority.
func (t *Tree) addAlternatives() {
	files, _ := os.ReadDir(filepath.Join(t.db.dir, "alternatives"))
	for _, file := range files {
		// The file has two parts. The first has the mode, the main link, and a name and a path for each secondary link.
		// The second has, for each alternative, its target, its priority and the target of each secondary link.
		first, second, _ := strings.Cut(t.db.read("alternatives/"+file.Name()), "\n\n")
		links := strings.Split(first, "\n")
		links[0] = file.Name()
		current, _ := os.Readlink(t.host("/etc/alternatives/" + file.Name()))
		var best []string
		bestPriority := 0
		for choice := range slices.Chunk(strings.Split(second, "\n"), len(links)/2+1) {
			if len(choice) < max(2, len(links)/2+1) || !t.has(choice[0]) {
				continue
			}
			priority, _ := strconv.Atoi(choice[1])
			if best == nil || choice[0] == current || priority > bestPriority && best[0] != current {
				best, bestPriority = slices.Concat(choice[:1], choice[2:]), priority
			}
		}
		for i, target := range best {
			if t.has(target) {
				t.putLink("/etc/alternatives/"+links[2*i], target)
				t.putLink(links[2*i+1], "/etc/alternatives/"+links[2*i])
			}
		}
	}
}

// addRuntimeDirs adds the standard empty directories, and those that systemd-tmpfiles would create at boot, such as
// /run/mysqld.
func (t *Tree) addRuntimeDirs(users, groups map[string]int) {
	t.put("/tmp", &entry{header: tar.Header{Typeflag: tar.TypeDir, Mode: 0o1777}})
	for _, name := range []string{"/usr/local/bin", "/usr/local/sbin", "/usr/local/lib", "/opt", "/srv", "/mnt"} {
		t.put(name, &entry{header: tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}})
	}
	t.putLink("/var/run", "/run")
	t.dirs["/var/run"] = t.addDir("/run")
	for _, name := range slices.Sorted(maps.Keys(t.entries)) {
		if path.Base(path.Dir(name)) != "tmpfiles.d" {
			continue
		}
		text, _ := os.ReadFile(t.host(name))
		for line := range strings.Lines(string(text)) {
			fields := append(strings.Fields(line), "-", "-", "-", "-", "-") // type, path, mode, user, group
			if !strings.EqualFold(fields[0], "d") || !path.IsAbs(fields[1]) || strings.Contains(fields[1], "%") {
				continue
			}
			mode, err := strconv.ParseInt(fields[2], 8, 64)
			if err != nil {
				mode = 0o755
			}
			header := tar.Header{Typeflag: tar.TypeDir, Mode: mode, Uid: users[fields[3]], Gid: groups[fields[4]]}
			t.put(path.Clean(fields[1]), &entry{header: header})
		}
	}
}

// addGenerated adds the configuration, caches and empty directories that maintainer scripts created.
func (t *Tree) addGenerated() {
	// foreign has the paths of the packages that are not in the tree.
	foreign := map[string]bool{}
	for _, p := range t.db.packages {
		if !slices.Contains(t.packages, p) {
			for _, name := range t.db.paths(p) {
				foreign[name], foreign["/usr"+name] = true, true // /lib is /usr/lib
			}
		}
	}
	addFiles := func(pattern string, wanted func(base string) bool) {
		matches, _ := filepath.Glob(t.host(pattern))
		for _, match := range matches {
			relative, _ := filepath.Rel(t.root, match)
			if name := "/" + filepath.ToSlash(relative); !foreign[name] && wanted(path.Base(name)) {
				t.addIfPublic(name)
			}
		}
	}
	all := func(string) bool { return true }

	// Caches under /usr: Python's bytecode, and files such as the JVM's class archive in a package's own directory.
	for _, name := range slices.Sorted(maps.Keys(t.entries)) {
		if !strings.HasPrefix(name, "/usr/lib/") && !strings.HasPrefix(name, "/usr/share/") || isDocumentation(name) {
			continue
		}
		if t.entries[name].header.Typeflag != tar.TypeDir {
			continue
		}
		if !foreign[name] {
			addFiles(name+"/*", func(base string) bool { return !strings.HasPrefix(base, ".") })
		}
		addFiles(name+"/__pycache__/*.pyc", func(base string) bool {
			module, _, _ := strings.Cut(base, ".")
			return t.has(name + "/" + module + ".py")
		})
	}

	// The output of ldconfig, pam-auth-update and update-ca-certificates.
	addFiles("/etc/ld.so.cache", all)
	addFiles("/etc/pam.d/common-*", all)
	if t.has("/usr/sbin/update-ca-certificates") {
		addFiles("/etc/ssl/certs/*", all)
	}

	// A file under /etc counts as generated if a script names its path, or both its directory and its base name.
	// Files that an administrator added are therefore left out.
	mention := regexp.MustCompile(`/(etc|var|run)(/[\w+-][\w.+-]*)+`)
	for _, p := range t.packages {
		script := t.db.info(p, "preinst") + t.db.info(p, "postinst")
		for _, name := range slices.Compact(slices.Sorted(slices.Values(mention.FindAllString(script, -1)))) {
			info, err := os.Stat(t.host(name))
			configuration := strings.HasPrefix(name, "/etc/")
			switch {
			case err != nil:
			case info.IsDir():
				t.addDir(name)
				if configuration {
					addFiles(name+"/*", func(base string) bool { return strings.Contains(script, "/"+base) })
				}
			case configuration:
				addFiles(name, all)
			}
		}
	}
}

// addIfPublic adds a file or a symbolic link if every user of this machine may read it.
func (t *Tree) addIfPublic(name string) {
	info, err := os.Lstat(t.host(name))
	if err != nil || info.IsDir() || !isPublic(info) || isMachineFile(name) {
		return
	}
	for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
		if parent, err := os.Stat(t.host(dir)); err != nil || parent.Mode()&0o001 == 0 {
			return
		}
	}
	t.add(name, name, info)
}
