// API servers accept uploads. They store each file in a shared blob store, scan it, and then publish it in a shared
// catalog. A sweeper deletes the blobs of failed uploads, which are the blobs that are unpublished after a grace period.
package main

import (
	"os"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/service"
)

// scanTime stands for the virus scan of one file.
const scanTime = 50 * time.Millisecond

func main() {
	switch os.Args[1] {
	case "api":
		a := &api{}
		rpc.Serve(map[string]rpc.Handler{
			"add": rpc.Handle(a.upload), "list": rpc.Handle(a.list), "audit": rpc.Handle(a.audit),
		})
	case "sweeper":
		service.Repeat("sweep", new(sweeper).sweep)
	case "blobs":
		serveBlobs()
	case "catalog":
		serveCatalog()
	}
}

type api struct{ stores rpc.Client }

func (a *api) upload(file int) (any, error) {
	if err := a.stores.Call("blobs", "put", file, nil); err != nil {
		return nil, rpc.Rejected(err.Error())
	}
	time.Sleep(scanTime)
	return nil, a.stores.Call("catalog", "publish", file, nil)
}

func (a *api) list(any) (files []int, err error) {
	err = a.stores.Call("catalog", "list", nil, &files)
	return files, err
}

// audit returns the published files that have no blob.
func (a *api) audit(any) (missing []int, err error) {
	files, err := a.list(nil)
	if err != nil {
		return nil, err
	}
	err = a.stores.Call("blobs", "missing", files, &missing)
	return missing, err
}

type sweeper struct {
	stores rpc.Client
	swept  int // the number of uploads that the sweeper has examined since it started
}

func (s *sweeper) sweep() error {
	var old, orphans []int
	if err := s.stores.Call("blobs", "uploads", query{Skip: s.swept, MinAge: scale.Duration()}, &old); err != nil {
		return err
	}
	if len(old) == 0 {
		return nil
	}
	// The bug: an upload that outlasts the grace period can still publish the file whose blob the sweeper deletes.
	method := "unpublished"
	if !bug.On("swept-before-publish") {
		method = "abandon"
	}
	if err := s.stores.Call("catalog", method, old, &orphans); err != nil {
		return err
	}
	if len(orphans) > 0 {
		if err := s.stores.Call("blobs", "delete", orphans, nil); err != nil {
			return err
		}
	}
	s.swept += len(old)
	return nil
}
