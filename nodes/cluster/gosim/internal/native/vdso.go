//go:build linux && (amd64 || arm64)

package native

import (
	"debug/elf"
	"slices"
)

// A vdsoFunction is a symbol of the vDSO with its machine code.
type vdsoFunction struct{ name, code string }

// vdsoCodeOffset is where the first function starts.
const vdsoCodeOffset = 0x400

// vdso returns a shared object with the clock functions. Go requires a table of versions, and glibc then requires the
// version of each symbol.
func vdso() []byte {
	const (
		dynamicAt, hashAt, versionsAt, indexesAt = 0x100, 0x1a0, 0x1c0, 0x1f0
		symbolsAt, namesAt                       = 0x200, 0x300

		objectName, versionIndex = "\x00linux-vdso.so.1\x00", 2
	)
	names, code := objectName+vdsoVersion+"\x00", ""
	functions := vdsoFunctions()
	count := uint32(len(functions))
	symbols := []elf.Sym64{{}}
	hash := []uint32{1, count + 1, count, 0} // one bucket, whose chain leads from the last symbol to the first
	for i, f := range functions {
		symbols = append(symbols, elf.Sym64{
			Name: uint32(len(names)), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1,
			Value: uint64(vdsoCodeOffset + len(code)), Size: uint64(len(f.code)),
		})
		hash = append(hash, uint32(i))
		names += f.name + "\x00"
		code += f.code
	}
	dynamic := pack([]int64{
		int64(elf.DT_VERDEF), versionsAt, int64(elf.DT_VERSYM), indexesAt, int64(elf.DT_SONAME), 1,
		int64(elf.DT_HASH), hashAt, int64(elf.DT_SYMTAB), symbolsAt, int64(elf.DT_SYMENT), elf.Sym64Size,
		int64(elf.DT_STRTAB), namesAt, int64(elf.DT_STRSZ), int64(len(names)), int64(elf.DT_NULL), 0,
	})
	page := make([]byte, pageSize)
	copy(page, elfHeader(elf.ET_DYN, 0, codeSegment(0, pageSize), elf.Prog64{
		Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamicAt, Vaddr: dynamicAt,
		Filesz: uint64(len(dynamic)), Memsz: uint64(len(dynamic)),
	}))
	copy(page[dynamicAt:], dynamic)
	const definitionSize = 20 // of an Elf64_Verdef, which an Elf64_Verdaux with the name follows
	copy(page[versionsAt:], pack([]uint16{1, 0, versionIndex, 1},
		[]uint32{vdsoVersionHash, definitionSize, 0}, []uint32{uint32(len(objectName)), 0}))
	copy(page[indexesAt:], pack(uint16(0), slices.Repeat([]uint16{versionIndex}, len(functions))))
	copy(page[hashAt:], pack(hash))
	copy(page[symbolsAt:], pack(symbols))
	copy(page[namesAt:], names)
	copy(page[vdsoCodeOffset:], code)
	return page
}
