package main

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	imageProgram = "usr/local/bin/holdfast"
	imageZones   = "usr/share/zoneinfo.zip"
	// openToAll lets the container run under any user ID. All that holdfast makes in such a folder is private.
	openToAll = 0o1777
)

// imageConfig agrees with docs/ops/docker/Dockerfile, so that either image can use the other's volume.
func imageConfig() oci.ImageConfig {
	return oci.ImageConfig{
		User: "4710:4710", Entrypoint: []string{"/" + imageProgram, "container"}, WorkingDir: "/",
		Env: []string{
			"PATH=/usr/local/bin", "ZONEINFO=/" + imageZones,
			"HOLDFAST_HOME=/data", "HOLDFAST_NODE=/data/node", "HOLDFAST_CACHE=/data/cache",
		},
		Volumes:      map[string]struct{}{"/data": {}},
		ExposedPorts: map[string]struct{}{"4710/tcp": {}, "4820/tcp": {}, "9000/tcp": {}, "9002/tcp": {}},
	}
}

// dockerManifest lets releases of Docker before 25 load the archive.
type dockerManifest struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// image returns an OCI archive with one layer, and no base image.
func (r *release) image(arch string, files []file) ([]byte, error) {
	content, err := imageFiles(files)
	if err != nil {
		return nil, err
	}
	plain, err := r.tar(content)
	if err != nil {
		return nil, err
	}
	var b blobs
	platform := oci.Platform{OS: "linux", Architecture: arch}
	layer := b.add(oci.MediaTypeImageLayerGzip, compress(plain))
	config := b.add(oci.MediaTypeImageConfig, b.encode(json.Marshal(oci.Image{
		Created: &r.date, Platform: platform, Config: imageConfig(),
		RootFS: oci.RootFS{Type: "layers", DiffIDs: []digest.Digest{digest.FromBytes(plain)}},
	})))
	version := specs.Versioned{SchemaVersion: 2}
	manifest := b.add(oci.MediaTypeImageManifest, b.encode(json.Marshal(oci.Manifest{
		Versioned: version, MediaType: oci.MediaTypeImageManifest, Config: config, Layers: []oci.Descriptor{layer},
	})))
	name := "holdfast:" + r.version
	manifest.Platform = &platform
	manifest.Annotations = map[string]string{oci.AnnotationRefName: name, "io.containerd.image.name": "docker.io/library/" + name}
	b.files = append(b.files,
		file{oci.ImageLayoutFile, 0o644, b.encode(json.Marshal(oci.ImageLayout{Version: oci.ImageLayoutVersion}))},
		file{oci.ImageIndexFile, 0o644, b.encode(json.Marshal(oci.Index{Versioned: version, MediaType: oci.MediaTypeImageIndex, Manifests: []oci.Descriptor{manifest}}))},
		file{"manifest.json", 0o644, b.encode(json.Marshal([]dockerManifest{{blobPath(config), []string{name}, []string{blobPath(layer)}}}))},
	)
	archive, err := r.tar(b.files)
	return archive, errors.Join(b.err, err)
}

// blobs collects the content-addressed files of an image, and the first error.
type blobs struct {
	files []file
	err   error
}

func (b *blobs) encode(data []byte, err error) []byte {
	b.err = errors.Join(b.err, err)
	return data
}

func (b *blobs) add(mediaType string, data []byte) oci.Descriptor {
	d := oci.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(data), Size: int64(len(data))}
	b.files = append(b.files, file{blobPath(d), 0o644, data})
	return d
}

func blobPath(d oci.Descriptor) string {
	return path.Join(oci.ImageBlobsDir, d.Digest.Algorithm().String(), d.Digest.Encoded())
}

// imageFiles takes the program and the licences from a release's files, and adds what a system would provide.
func imageFiles(files []file) ([]file, error) {
	root, err := output(nil, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	zones, err := os.ReadFile(filepath.Join(strings.TrimSpace(root), "lib", "time", "zoneinfo.zip"))
	all := []file{
		{name: "data/", mode: openToAll},
		{name: "tmp/", mode: openToAll},
		{"etc/passwd", 0o644, []byte("root:x:0:0::/:\nholdfast:x:4710:4710::/data:\n")},
		{"etc/group", 0o644, []byte("root:x:0:\nholdfast:x:4710:\n")},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, authorities()},
		{imageZones, 0o644, zones},
	}
	places := map[string]string{"holdfast": imageProgram, "copyright": "usr/share/doc/holdfast/copyright"}
	for _, f := range files {
		if place, isWanted := places[f.name]; isWanted {
			all = append(all, file{place, f.mode, f.data})
		}
	}
	slices.SortFunc(all, byName)
	return all, err
}

// authorities returns Mozilla's root certificates, without those whose limits a PEM file cannot state.
func authorities() []byte {
	text := []byte("# The root certificates of Mozilla's NSS, under the Mozilla Public License 2.0.\n")
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}
