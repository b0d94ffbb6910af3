//go:build !linux

package browsertest

import "os/exec"

func start(browser *exec.Cmd) error { return browser.Start() }
