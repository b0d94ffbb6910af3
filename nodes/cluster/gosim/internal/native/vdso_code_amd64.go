//go:build linux

package native

// The version of the vDSO's symbols, and its ELF hash.
const vdsoVersion, vdsoVersionHash = "LINUX_2.6", 0x3ae75f6

// vdsoFunctions returns the code of the guest's vDSO. Each reading advances the [clockPage] by 250 ns. At the page's
// limit they make the system call instead, so that a loop which polls the clock still yields.
func vdsoFunctions() []vdsoFunction {
	loadClock := "\x48\xb9" + string(pack(uint64(clockAddress)))
	return []vdsoFunction{
		{"__vdso_clock_gettime", "" +
			"\x83\xff\x07" + // 0: cmp edi,0x7
			"\x77\x48" + // 3: ja 4d
			"\xb8\xf3\x00\x00\x00" + // 5: mov eax,0xf3
			"\x0f\xa3\xf8" + // a: bt eax,edi
			"\x73\x3e" + // d: jae 4d
			loadClock + // f: movabs rcx,clockAddress
			"\x48\x8b\x01" + // 19: mov rax,[rcx]
			"\x48\x3b\x41\x10" + // 1c: cmp rax,[rcx+0x10]
			"\x7d\x2b" + // 20: jge 4d
			"\x48\x05\xfa\x00\x00\x00" + // 22: add rax,0xfa
			"\x48\x89\x01" + // 28: mov [rcx],rax
			"\xba\x21\x00\x00\x00" + // 2b: mov edx,0x21
			"\x0f\xa3\xfa" + // 30: bt edx,edi
			"\x73\x04" + // 33: jae 39
			"\x48\x03\x41\x08" + // 35: add rax,[rcx+0x8]
			"\x31\xd2" + // 39: xor edx,edx
			"\xb9\x00\xca\x9a\x3b" + // 3b: mov ecx,0x3b9aca00
			"\x48\xf7\xf1" + // 40: div rcx
			"\x48\x89\x06" + // 43: mov [rsi],rax
			"\x48\x89\x56\x08" + // 46: mov [rsi+0x8],rdx
			"\x31\xc0" + // 4a: xor eax,eax
			"\xc3" + // 4c: ret
			"\xb8\xe4\x00\x00\x00" + // 4d: mov eax,0xe4
			"\x0f\x05" + // 52: syscall
			"\xc3" + // 54: ret
			""},
		{"__vdso_gettimeofday", "" +
			"\x48\x85\xf6" + // 55: test rsi,rsi
			"\x75\x44" + // 58: jne 9e
			"\x48\x85\xff" + // 5a: test rdi,rdi
			"\x74\x3f" + // 5d: je 9e
			loadClock + // 5f: movabs rcx,clockAddress
			"\x48\x8b\x01" + // 69: mov rax,[rcx]
			"\x48\x3b\x41\x10" + // 6c: cmp rax,[rcx+0x10]
			"\x7d\x2c" + // 70: jge 9e
			"\x48\x05\xfa\x00\x00\x00" + // 72: add rax,0xfa
			"\x48\x89\x01" + // 78: mov [rcx],rax
			"\x48\x03\x41\x08" + // 7b: add rax,[rcx+0x8]
			"\x31\xd2" + // 7f: xor edx,edx
			"\xb9\x00\xca\x9a\x3b" + // 81: mov ecx,0x3b9aca00
			"\x48\xf7\xf1" + // 86: div rcx
			"\x48\x89\x07" + // 89: mov [rdi],rax
			"\x89\xd0" + // 8c: mov eax,edx
			"\x31\xd2" + // 8e: xor edx,edx
			"\xb9\xe8\x03\x00\x00" + // 90: mov ecx,0x3e8
			"\xf7\xf1" + // 95: div ecx
			"\x48\x89\x47\x08" + // 97: mov [rdi+0x8],rax
			"\x31\xc0" + // 9b: xor eax,eax
			"\xc3" + // 9d: ret
			"\xb8\x60\x00\x00\x00" + // 9e: mov eax,0x60
			"\x0f\x05" + // a3: syscall
			"\xc3" + // a5: ret
			""},
		{"__vdso_time", "" +
			"\x48\x85\xff" + // a6: test rdi,rdi
			"\x75\x2b" + // a9: jne d6
			loadClock + // ab: movabs rcx,clockAddress
			"\x48\x8b\x01" + // b5: mov rax,[rcx]
			"\x48\x3b\x41\x10" + // b8: cmp rax,[rcx+0x10]
			"\x7d\x18" + // bc: jge d6
			"\x48\x05\xfa\x00\x00\x00" + // be: add rax,0xfa
			"\x48\x89\x01" + // c4: mov [rcx],rax
			"\x48\x03\x41\x08" + // c7: add rax,[rcx+0x8]
			"\x31\xd2" + // cb: xor edx,edx
			"\xb9\x00\xca\x9a\x3b" + // cd: mov ecx,0x3b9aca00
			"\x48\xf7\xf1" + // d2: div rcx
			"\xc3" + // d5: ret
			"\xb8\xc9\x00\x00\x00" + // d6: mov eax,0xc9
			"\x0f\x05" + // db: syscall
			"\xc3" + // dd: ret
			""},
	}
}
