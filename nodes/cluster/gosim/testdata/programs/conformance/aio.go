package main

import (
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

func aioCases() []func() { return []func(){asynchronousTransfers, asynchronousErrors} }

const aioRead, aioWrite, aioFsync = 0, 1, 2

// An aioRequest has the layout of struct iocb.
type aioRequest struct {
	data, _           uint64
	operation, _      uint16
	fd                int32
	buffer            *byte
	length, offset, _ int64
	flags, resultFD   int32
}

func aioSetup(capacity uintptr) (context uintptr, err error) {
	_, err = result(unix.Syscall(unix.SYS_IO_SETUP, capacity, uintptr(unsafe.Pointer(&context)), 0))
	return context, err
}

func aioSubmit(context uintptr, requests ...*aioRequest) (int, error) {
	return result(unix.Syscall(unix.SYS_IO_SUBMIT, context, uintptr(len(requests)), uintptr(unsafe.Pointer(&requests[0]))))
}

// aioResults returns the result of each completed request, by the request's data.
func aioResults(context, least uintptr, timeout *unix.Timespec) (map[int64]int64, error) {
	var events [8][4]int64
	n, err := result(unix.Syscall6(unix.SYS_IO_GETEVENTS, context, least, uintptr(len(events)),
		uintptr(unsafe.Pointer(&events)), uintptr(unsafe.Pointer(timeout)), 0))
	results := map[int64]int64{}
	for _, e := range events[:n] {
		results[e[0]] = e[2]
	}
	return results, err
}

func asynchronousTransfers() {
	context, fd, done := get(aioSetup(8)), create("f", "content"), counter(0, 0)
	data, into := []byte("CON"), make([]byte, 10)
	defer runtime.KeepAlive(data)
	show(aioResults(context, 1, &unix.Timespec{Nsec: 1000}))
	show(aioSubmit(context, &aioRequest{data: 1, operation: aioWrite, fd: int32(fd), buffer: &data[0], length: 3}))
	show(aioResults(context, 1, nil))
	show(aioSubmit(context,
		&aioRequest{data: 2, operation: aioRead, fd: int32(fd), buffer: &into[0], length: 10, offset: 2},
		&aioRequest{data: 3, operation: aioFsync, fd: int32(fd), flags: 1, resultFD: int32(done)}))
	show(take(done))
	show(aioResults(context, 2, nil))
	show(into)
	show(os.ReadFile("f"))
	show(raw(unix.SYS_IO_DESTROY, int(context)))
	show(aioResults(context, 0, nil))
}

func asynchronousErrors() {
	show(aioSetup(0))
	context, fd := get(aioSetup(8)), int32(create("f", ""))
	show(aioSubmit(context, &aioRequest{fd: closedFD}))
	show(aioSubmit(context, &aioRequest{fd: fd, operation: 99}))
	show(aioSubmit(context, &aioRequest{fd: int32(get(open("f", unix.O_RDONLY))), operation: aioWrite}))
	show(aioSubmit(context, &aioRequest{fd: fd, flags: 1, resultFD: fd}))
	show(aioSubmit(context, &aioRequest{fd: fd}, &aioRequest{fd: closedFD}))
	show(aioResults(context, 9, nil))
	show(aioResults(context, 1, nil))
}
