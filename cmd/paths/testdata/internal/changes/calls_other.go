//go:build !linux

package changes

func makeHarmlessCalls() { panic("the harmless calls need Linux") }
