package crashtest

import (
	"io/fs"
	"os"
)

// ReadDir returns the tree of a directory of the operating system.
func ReadDir(dir string) (Tree, error) {
	tree, root := Tree{}, os.DirFS(dir)
	return tree, fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case e.IsDir():
			tree[name+"/"] = ""
		default:
			var data []byte
			data, err = fs.ReadFile(root, name)
			tree[name] = string(data)
		}
		return err
	})
}
