// Package coverage records which blocks of a Go program's code have run.
package coverage

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math/big"
	"slices"
)

// A Package describes the instrumented code of a Go package. It must not be modified after it is added to a Profile.
type Package struct {
	Path   string
	ID     string // differs between packages, and between versions of a package
	Blocks []Block
}

// A Block is a sequence of statements without a branch.
type Block struct {
	File                   string // the import path of the package and the base name
	StartLine, StartColumn uint32
	EndLine, EndColumn     uint32
	Statements             uint32
}

// Reached maps each Package.ID to a bit set of the blocks that have run. It is small, because it does not describe the
// blocks.
type Reached map[string]*big.Int

// Add adds the blocks of other, and reports whether any of them is new.
func (r Reached) Add(other Reached) (news bool) {
	for id, bits := range other {
		known := cmp.Or(r[id], new(big.Int))
		r[id] = new(big.Int).Or(known, bits)
		news = news || r[id].Cmp(known) != 0
	}
	return news
}

// A Profile is the coverage of any number of processes. The zero value is empty.
type Profile struct {
	Reached  Reached
	packages []*Package // in the order in which they were added
}

// Add records that these blocks of a package have run: bit i stands for pkg.Blocks[i].
func (p *Profile) Add(pkg *Package, bits *big.Int) {
	if p.Reached == nil {
		p.Reached = Reached{}
	}
	if p.Reached[pkg.ID] == nil {
		p.packages = append(p.packages, pkg)
	}
	p.Reached.Add(Reached{pkg.ID: bits})
}

// Merge adds the coverage of other.
func (p *Profile) Merge(other *Profile) {
	for _, pkg := range other.packages {
		p.Add(pkg, other.Reached[pkg.ID])
	}
}

// A Count says how many of the instrumented statements have run.
type Count struct {
	Reached    int `json:"reached"`
	Statements int `json:"statements"`
}

func (c Count) percent() float64 { return 100 * float64(c.Reached) / float64(max(1, c.Statements)) }

// String returns the count as in "41.5% of 2400 statements".
func (c Count) String() string {
	return fmt.Sprintf("%.1f%% of %d statements", c.percent(), c.Statements)
}

// Count counts the statements of all packages.
func (p *Profile) Count() Count { return p.count(p.packages...) }

func (p *Profile) count(packages ...*Package) (c Count) {
	for _, pkg := range packages {
		bits := p.Reached[pkg.ID]
		for i, b := range pkg.Blocks {
			c.Statements += int(b.Statements)
			c.Reached += int(b.Statements) * int(bits.Bit(i))
		}
	}
	return c
}

// sorted returns the packages in the order of their paths.
func (p *Profile) sorted() []*Package {
	byPath := func(a, b *Package) int { return cmp.Compare(a.Path, b.Path) }
	return slices.SortedStableFunc(slices.Values(p.packages), byPath)
}

// WriteTable writes a line for each package that has statements, and one for the total.
func (p *Profile) WriteTable(w io.Writer) error {
	out := bufio.NewWriter(w)
	row := func(c Count, name string) {
		fmt.Fprintf(out, "%6.1f%% %8d %10d  %s\n", c.percent(), c.Reached, c.Statements, name)
	}
	fmt.Fprintln(out, "percent  reached statements  package")
	for _, pkg := range p.sorted() {
		if c := p.count(pkg); c.Statements > 0 {
			row(c, pkg.Path)
		}
	}
	row(p.Count(), "total")
	return out.Flush()
}

// WriteProfile writes the format that "go tool cover" reads. That format allows only one version of each package, so
// versions that were added later, as after an upgrade, are omitted.
func (p *Profile) WriteProfile(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, pkg := range slices.CompactFunc(p.sorted(), func(a, b *Package) bool { return a.Path == b.Path }) {
		bits := p.Reached[pkg.ID]
		for i, b := range pkg.Blocks {
			fmt.Fprintf(out, "%s:%d.%d,%d.%d %d %d\n",
				b.File, b.StartLine, b.StartColumn, b.EndLine, b.EndColumn, b.Statements, bits.Bit(i))
		}
	}
	return out.Flush()
}
