package regression

// This file has the regressions of Go tests. Their field promise is the name of the test.

// GoTestLab is the field lab of a Go test's regression, and the name of the folder for Go tests in a store.
const GoTestLab = "go-test"

// SetPackage records the folder of a Go package. name is the regression's file.
func (r *File) SetPackage(name, dir string) { r.Package = relativeTo(name, physical(dir)) }

// PackagePath returns the absolute path of the package's folder. name is the regression's file.
func (r *File) PackagePath(name string) string { return resolve(name, r.Package) }

// IsGoTest reports whether the file is the regression of a test in the folder dir. name is the regression's file.
func (r *File) IsGoTest(name, dir, test string) bool {
	return r.Lab == GoTestLab && r.ID() == test && physical(r.PackagePath(name)) == physical(dir)
}
