package image

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"runtime"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// This file chooses among the images of an archive.

// A candidate is one image of an archive.
type candidate struct {
	source
	tag      string // "" if the archive does not name the image
	platform v1.Platform
}

func platform() v1.Platform { return v1.Platform{OS: "linux", Architecture: runtime.GOARCH} }

// variantOf returns the variant in a service's platform, such as v3, or "" if the platform is not this machine's.
func variantOf(text string) string {
	if p, err := v1.ParsePlatform(text); err == nil && p.Satisfies(platform()) {
		return p.Variant
	}
	return ""
}

// choose returns the only image for this machine. Among several, it prefers the given variant of the architecture. If
// that is "", it prefers the baseline variant among images with one tag.
func choose(all []candidate, variant string) (source, error) {
	baseline := map[string]string{"amd64": "v1", "arm64": "v8"}[runtime.GOARCH]
	usable := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.platform.Satisfies(platform()) })
	preferred := slices.DeleteFunc(slices.Clone(usable), func(c candidate) bool {
		return cmp.Or(c.platform.Variant, baseline) != cmp.Or(variant, baseline)
	})
	oneTag := !slices.ContainsFunc(usable, func(c candidate) bool { return c.tag != usable[0].tag })
	if len(preferred) > 0 && (variant != "" || oneTag) {
		usable = preferred
	}
	switch len(usable) {
	case 0:
		return source{}, fmt.Errorf("the simulator needs an image for %s, and the archive has only %s",
			platform(), describe(all))
	case 1:
		return usable[0].source, nil
	}
	advice := "save only one"
	if slices.ContainsFunc(usable, func(c candidate) bool { return c.platform.Variant != usable[0].platform.Variant }) {
		advice += ", or name its variant in the service's key platform"
	}
	return source{}, fmt.Errorf("the archive has %d images for this machine: %s; %s",
		len(usable), describe(usable), advice)
}

// describe lists the first images, each with its tag, the start of its ID and its platform.
func describe(images []candidate) string {
	const most = 10
	var names []string
	for _, c := range images[:min(len(images), most)] {
		id := sha256.Sum256(c.config)
		names = append(names, fmt.Sprintf("%q (ID %x, built for %s)", cmp.Or(c.tag, "<none>"), id[:6], c.platform))
	}
	if len(images) > most {
		names = append(names, "and others")
	}
	return strings.Join(names, ", ")
}
