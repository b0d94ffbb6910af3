package image

import (
	"context"
	"fmt"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// fetchFromRegistry pulls an image with the user's Docker logins. The pull policy applies to the cache.
func (l *Loader) fetchFromRegistry(ctx context.Context, c *cache, service types.ServiceConfig) (v1.Hash, error) {
	reference, err := name.ParseReference(service.Image)
	if err != nil {
		return v1.Hash{}, err
	}
	policy, maxAge, err := service.GetPullPolicy()
	if err != nil {
		return v1.Hash{}, err
	}
	if policy != types.PullPolicyAlways && policy != types.PullPolicyRefresh {
		maxAge = forever
	}
	digest, err := c.remember(ctx, "registry "+reference.Name(), maxAge, func() (source, error) {
		if policy == types.PullPolicyNever {
			return source{}, fmt.Errorf("its pull_policy is %s", policy)
		}
		l.progress("pulling " + service.Image)
		return pull(ctx, reference)
	})
	if err != nil {
		err = fmt.Errorf("no Docker engine answers, and %s cannot be pulled: %w\n"+
			"check the name, start Docker, or name an archive, as in image: oci-archive:./server.tar", service.Image, err)
	}
	return digest, err
}

// pull reads the configuration of an image. The layers are downloaded when they are opened.
func pull(ctx context.Context, reference name.Reference) (pulled source, err error) {
	image, err := remote.Image(reference, remote.WithContext(ctx), remote.WithPlatform(platform()),
		remote.WithAuthFromKeychain(authn.DefaultKeychain),
		remote.WithRetryBackoff(remote.Backoff{Duration: 200 * time.Millisecond, Factor: 3, Steps: 3}))
	if err != nil {
		return pulled, err
	}
	if pulled.config, err = image.RawConfigFile(); err != nil {
		return pulled, err
	}
	layers, err := image.Layers()
	for _, layer := range layers {
		pulled.layers = append(pulled.layers, layer.Uncompressed)
	}
	return pulled, err
}
