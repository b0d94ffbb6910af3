package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/containerd/errdefs"
	"github.com/moby/go-archive"
	"github.com/moby/moby/api/types/build"
	"github.com/moby/moby/client"
	"github.com/moby/patternmatcher/ignorefile"
)

// This file finds, pulls and builds the images of a project.

// builtRepository is the repository name of the images that lab builds for services. lab never reassigns the user's own
// image tags.
const builtRepository = "faultlab/compose"

// obtainImages sets the image of each service and of the sidecars. Services with the same build or image share the work.
func (c *Compose) obtainImages(ctx context.Context) error {
	c.progress("preparing the images")
	groups := map[string][]*service{}
	for _, s := range c.services {
		source := c.imageSource(s).config
		key, _ := json.Marshal([]any{source.Image, source.Build, source.Platform, source.PullPolicy})
		groups[string(key)] = append(groups[string(key)], s)
	}
	tasks := []func(context.Context) error{func(ctx context.Context) (err error) {
		c.sidecarImage, err = c.engine.image(ctx)
		return err
	}}
	for _, group := range groups {
		tasks = append(tasks, func(ctx context.Context) error { return c.obtainImage(ctx, group) })
	}
	err := firstError(ctx, tasks, func(ctx context.Context, task func(context.Context) error) error { return task(ctx) })
	if err != nil {
		return err
	}
	return firstError(ctx, c.options.Images, func(ctx context.Context, ref string) error {
		if _, err := c.otherImage(ctx, ref); err != nil {
			return &StartError{Why: "the upgrade fault " + err.Error()}
		}
		return nil
	})
}

// imageSource returns the service that builds the image of s. It returns s itself if no other service does.
func (c *Compose) imageSource(s *service) *service {
	for _, other := range c.services {
		if s.config.Build == nil && other.config.Build != nil && other.config.Image == s.config.Image {
			return other
		}
	}
	return s
}

// obtainImage finds, pulls or builds the image that a group of services share, and assigns it to them.
func (c *Compose) obtainImage(ctx context.Context, group []*service) error {
	s := c.imageSource(group[0])
	policy, maxAge, err := s.config.GetPullPolicy()
	if err != nil {
		return s.startError("has an %v", err)
	}
	// A service with both an "image" and a "build" key is built, unless its pull_policy prefers an existing image.
	builds := s.config.Build != nil
	var id string
	if !builds || s.config.Image != "" && s.config.PullPolicy != "" && policy != types.PullPolicyBuild {
		if id, err = c.findImage(ctx, s.config.Image, s.config.Platform, policy, maxAge); err != nil && !builds {
			return s.startError("%v", err)
		}
	}
	if id == "" {
		if id, err = c.buildImage(ctx, s); err != nil {
			return err
		}
	}
	seen, err := c.engine.api.ImageInspect(ctx, id)
	if err != nil {
		return fmt.Errorf("docker: inspect the image of %s: %w", s.id, err)
	}
	image := valueOf(seen.Config)
	for _, s := range group {
		s.firstImage, s.image, s.nextImage, s.tty = id, id, id, s.config.Tty
		s.imageVolumes = slices.Sorted(maps.Keys(image.Volumes))
		s.health = NewHealthCheck(image.Healthcheck, image.Shell, s.config.HealthCheck)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.images[s.config.Image] = id
	return nil
}

// otherImage returns the id of an image for an upgrade.
func (c *Compose) otherImage(ctx context.Context, ref string) (id string, err error) {
	c.mu.Lock()
	id = c.images[ref]
	c.mu.Unlock()
	if id != "" {
		return id, nil
	}
	if id, err = c.findImage(ctx, ref, "", types.PullPolicyMissing, 0); err != nil {
		return "", err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.images[ref] = id
	return id, nil
}

// findImage returns the id of an image, and pulls the image if the pull policy requires it. The error text has the form
// "needs ...", so the caller must prepend a subject.
func (c *Compose) findImage(ctx context.Context, ref, platform, policy string, maxAge time.Duration) (string, error) {
	if err := CheckReference(ref); err != nil {
		return "", fmt.Errorf("has an invalid image: %w", err)
	}
	seen, err := c.engine.api.ImageInspect(ctx, ref)
	missing := errdefs.IsNotFound(err)
	if err != nil && !missing {
		return "", fmt.Errorf("needs the image %s: %s", ref, engineMessage(err))
	}
	stale := policy == types.PullPolicyAlways ||
		policy == types.PullPolicyRefresh && time.Since(seen.Metadata.LastTagTime) > maxAge
	switch {
	case !missing && !stale:
		return seen.ID, nil
	case policy == types.PullPolicyNever:
		return "", fmt.Errorf("needs the image %s, which is not on the Docker engine, and its pull_policy is never", ref)
	}
	c.progress("pulling %s", ref)
	if err = c.engine.pull(ctx, ref, platform); err == nil {
		seen, err = c.engine.api.ImageInspect(ctx, ref)
	}
	if err != nil {
		return "", fmt.Errorf("needs the image %s, which cannot be pulled: %s\n"+
			"check the name, or provide the image with docker login, docker pull or docker load", ref, engineMessage(err))
	}
	return seen.ID, nil
}

// buildImage builds the image of a service and returns its id.
func (c *Compose) buildImage(ctx context.Context, s *service) (string, error) {
	c.progress("building the image of %s", s.id)
	config := s.config.Build
	key, _ := json.Marshal([]any{config, s.config.Platform})
	tag := fmt.Sprintf("%.8x", sha256.Sum256(key))
	options := client.ImageBuildOptions{
		Tags: []string{builtRepository + ":" + tag}, Labels: map[string]string{labelImage: tag},
		Dockerfile: sentDockerfile, Target: config.Target, BuildArgs: config.Args,
		NoCache: config.NoCache, PullParent: config.Pull, NetworkMode: config.Network,
		ExtraHosts: config.ExtraHosts.AsList(":"), ShmSize: int64(config.ShmSize),
		AuthConfigs: allCredentials(), Platforms: parsePlatform(s.config.Platform),
	}
	maps.Copy(options.Labels, config.Labels)
	recipe, _, err := readDockerfile(config)
	if err != nil {
		return "", s.startError("cannot be built: %v", err)
	}
	if id, end, err := c.engine.openSession(ctx, options.AuthConfigs); err == nil {
		defer end()
		options.Version, options.SessionID = build.BuilderBuildKit, id
	} else if needsBuildKit.Match(recipe) && !c.engine.podman { // Podman's own builder has these features
		return "", s.startError("cannot be built: its Dockerfile has a heredoc or a platform argument, "+
			"and the engine offers no BuildKit: %s", engineMessage(err))
	}
	files, err := buildContext(config)
	if err != nil {
		return "", s.startError("cannot be built: %v", err)
	}
	if options.SessionID != "" {
		files, options.Dockerfile = withoutAdditions(files, config)
	}
	defer files.Close()
	var tail []string
	log := textLines(func(line string) { tail = appendTail(tail, line) })
	id, err := c.engine.runBuild(ctx, files, log, options)
	if log.flush(); err != nil {
		why := "cannot be built: " + engineMessage(err) +
			"\nif docker compose build works, give the service an image name and pull_policy: never"
		return "", &StartError{Service: string(s.id), Why: why, Log: tail}
	}
	return id, nil
}

// needsBuildKit matches the parts of a Dockerfile that the classic builder gets wrong without an error.
var needsBuildKit = regexp.MustCompile(`(?m)^[^#\n]*(<<-?["']?[A-Za-z_]|\b(TARGET|BUILD)(PLATFORM|OS|ARCH|VARIANT)\b)`)

// readDockerfile returns the text and the path of the Dockerfile of a build.
func readDockerfile(config *types.BuildConfig) (recipe []byte, path string, err error) {
	if path = cmp.Or(config.Dockerfile, "Dockerfile"); !filepath.IsAbs(path) {
		path = filepath.Join(config.Context, path)
	}
	if config.DockerfileInline != "" {
		return []byte(config.DockerfileInline), path, nil
	}
	if recipe, err = os.ReadFile(path); err != nil {
		return nil, "", fmt.Errorf("read the Dockerfile: %w", err)
	}
	return recipe, path, nil
}

// withoutAdditions adapts the result of buildContext to BuildKit, which removes no file from an archive. It also
// returns the name of the Dockerfile in the new archive. A Dockerfile at the top of the context keeps its name.
func withoutAdditions(files io.ReadCloser, config *types.BuildConfig) (io.ReadCloser, string) {
	remove := func(string, *tar.Header, io.Reader) (*tar.Header, []byte, error) { return nil, nil, nil }
	changes := map[string]archive.TarModifierFunc{".dockerignore": remove}
	name := sentDockerfile
	recipe, path, err := readDockerfile(config)
	if err == nil && config.DockerfileInline == "" && filepath.Dir(path) == filepath.Clean(config.Context) {
		name = filepath.Base(path)
		changes[sentDockerfile], changes[name] = remove, regularFile(recipe)
	}
	return archive.ReplaceFileTarWrapper(files, changes), name
}

// regularFile returns a modifier that adds or replaces a file in an archive.
func regularFile(text []byte) archive.TarModifierFunc {
	return func(string, *tar.Header, io.Reader) (*tar.Header, []byte, error) {
		return &tar.Header{Typeflag: tar.TypeReg, Mode: 0o644}, text, nil
	}
}

// sentDockerfile is the name of the Dockerfile in the archive that the engine receives.
const sentDockerfile = ".lab.Dockerfile"

// buildContext returns the archive of a build: the files that .dockerignore does not exclude, and the Dockerfile.
func buildContext(config *types.BuildConfig) (io.ReadCloser, error) {
	dir, err := filepath.EvalSymlinks(config.Context)
	if err != nil {
		return nil, fmt.Errorf("read the build context: %w", err)
	}
	recipe, path, err := readDockerfile(config)
	if err != nil {
		return nil, err
	}
	ignore, err := os.ReadFile(path + ".dockerignore")
	if errors.Is(err, fs.ErrNotExist) {
		ignore, err = os.ReadFile(filepath.Join(dir, ".dockerignore"))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	excluded, err := ignorefile.ReadAll(bytes.NewReader(ignore))
	if err != nil {
		return nil, fmt.Errorf("read .dockerignore: %w", err)
	}
	files, err := archive.TarWithOptions(dir, &archive.TarOptions{
		ExcludePatterns: excluded, ChownOpts: &archive.ChownOpts{},
	})
	if err != nil {
		return nil, fmt.Errorf("read the build context: %w", err)
	}
	// The classic builder removes these two files before COPY if .dockerignore lists them.
	return archive.ReplaceFileTarWrapper(files, map[string]archive.TarModifierFunc{
		sentDockerfile:  regularFile(recipe),
		".dockerignore": regularFile([]byte(sentDockerfile + "\n.dockerignore\n")),
	}), nil
}
