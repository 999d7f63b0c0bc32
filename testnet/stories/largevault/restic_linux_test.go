//go:build slow

package largevault

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/crypto/poly1305" //nolint:staticcheck // restic's format prescribes Poly1305-AES
)

// This file measures restic on a repository with the first backup's tree, as many blobs, and a year of snapshots.

// resticRows returns nothing unless restic is installed, or above 1 TB, where it would need gigabytes.
func (r *run) resticRows() []result {
	if _, err := exec.LookPath("restic"); err != nil || r.terabytes > 1 {
		return nil
	}
	r.stopStore()
	if !r.has("restic") {
		r.buildRestic()
	}
	night := func() {
		r.changeSmallSource()
		r.restic("backup", r.path("small"))
		r.restic("forget", "--keep-within", "90d", "--keep-monthly", "12")
	}
	night() // it fills the cache
	return []result{
		{"restic night", r.measure(night)},
		{"restic restore", r.restoring(func(name, target string) {
			r.restic("restore", "latest", "--host", vaultName, "--include", name, "--target", target)
		})},
		{"restic check", r.measure(func() { r.restic("check") })},
	}
}

func (r *run) restic(args ...string) string {
	cmd := r.command(owner, "restic", append([]string{"--quiet", "--repo", r.path("restic"), "--cache-dir", r.path("restic-cache")}, args...)...)
	cmd.Env = append(cmd.Env, "RESTIC_PASSWORD=benchmark")
	return r.output(cmd)
}

// buildRestic writes the repository's files itself, since restic cuts no blob below 512 KiB.
func (r *run) buildRestic() {
	check(os.RemoveAll(r.path("restic")), os.RemoveAll(r.path("restic-cache")))
	r.restic("init", "--repository-version", "1")
	repo := &repository{dir: r.path("restic")}
	check(json.Unmarshal([]byte(r.restic("cat", "masterkey")), &repo.key))
	var groups, group []resticNode
	for folder := range r.entries() {
		group = append(group, repo.folder(numberName(folder), repo.files(folder*filesPerFolder, filesPerFolder)))
		if len(group) == foldersPerGroup || folder == r.entries()-1 {
			groups, group = append(groups, repo.folder(numberName(len(groups)), group)), nil
		}
	}
	for night := 0; night < year; night += r.every {
		work := repo.folder("work", repo.files(r.entries()*filesPerFolder+night*workFiles, workFiles))
		root := repo.folder("", []resticNode{repo.folder(largeRoot, append(groups, work))})
		repo.save("snapshots", resticSnapshot{time.Now().AddDate(0, 0, night-year), root.Subtree, []string{"/" + largeRoot}, vaultName})
	}
	repo.endPack(&repo.data)
	repo.endPack(&repo.trees)
	repo.endIndex()
	r.finish("restic")
}

type (
	resticSnapshot struct {
		Time     time.Time `json:"time"`
		Tree     string    `json:"tree"`
		Paths    []string  `json:"paths"`
		Hostname string    `json:"hostname"`
	}
	resticTree struct {
		Nodes []resticNode `json:"nodes"`
	}
	resticNode struct {
		Name    string      `json:"name"`
		Type    string      `json:"type"`
		Mode    fs.FileMode `json:"mode"`
		MTime   time.Time   `json:"mtime"`
		ATime   time.Time   `json:"atime"`
		UID     int         `json:"uid"`
		GID     int         `json:"gid"`
		Size    int         `json:"size,omitempty"`
		Content []string    `json:"content"`
		Subtree string      `json:"subtree,omitempty"`
	}
	resticIndex struct {
		Packs []resticPack `json:"packs"`
	}
	resticPack struct {
		ID    string       `json:"id"`
		Blobs []resticBlob `json:"blobs"`

		sealed, header []byte
	}
	resticBlob struct {
		ID     string `json:"id"`
		Type   string `json:"type"`
		Offset int    `json:"offset"`
		Length int    `json:"length"`
	}
)

// repository writes one of restic's version 1, which has no compression.
type repository struct {
	dir string
	key struct {
		MAC     struct{ K, R []byte }
		Encrypt []byte
	}
	data, trees resticPack
	index       resticIndex
}

const (
	blobsPerPack  = chunksPerSegment / 2 // a pack has 16 MiB, and a segment 32
	packsPerIndex = 1500                 // restic ends an index file at 50,000 blobs
)

func newResticNode(name, kind string, mode fs.FileMode) resticNode {
	now := time.Now()
	return resticNode{Name: name, Type: kind, Mode: mode | 0o700, MTime: now, ATime: now, UID: os.Getuid(), GID: os.Getgid()}
}

func (r *repository) files(first, count int) (nodes []resticNode) {
	for i := range count {
		n := newResticNode(numberName(i), "file", 0)
		for chunk := range chunksPerFile {
			plain := chunkOf(first+i, chunk)
			n.Content, n.Size = append(n.Content, r.add(&r.data, plain)), n.Size+len(plain)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func (r *repository) folder(name string, nodes []resticNode) resticNode {
	n := newResticNode(name, "dir", fs.ModeDir)
	n.Subtree = r.add(&r.trees, append(must(json.Marshal(resticTree{nodes})), '\n'))
	return n
}

func (r *repository) add(p *resticPack, plain []byte) (id string) {
	sum, sealed := sha256.Sum256(plain), r.seal(plain)
	blob, kind := resticBlob{hex.EncodeToString(sum[:]), "data", len(p.sealed), len(sealed)}, byte(0)
	if p == &r.trees {
		blob.Type, kind = "tree", 1
	}
	p.Blobs, p.sealed = append(p.Blobs, blob), append(p.sealed, sealed...)
	p.header = append(binary.LittleEndian.AppendUint32(append(p.header, kind), uint32(len(sealed))), sum[:]...)
	if len(p.Blobs) == blobsPerPack {
		r.endPack(p)
	}
	return blob.ID
}

func (r *repository) endPack(p *resticPack) {
	if len(p.Blobs) == 0 {
		return
	}
	header := r.seal(p.header)
	file := binary.LittleEndian.AppendUint32(append(p.sealed, header...), uint32(len(header)))
	id := nameOf(file)
	write(filepath.Join(r.dir, "data", id[:2], id), file)
	r.index.Packs, *p = append(r.index.Packs, resticPack{ID: id, Blobs: p.Blobs}), resticPack{}
	if len(r.index.Packs) == packsPerIndex {
		r.endIndex()
	}
}

func (r *repository) endIndex() {
	if len(r.index.Packs) > 0 {
		r.save("index", r.index)
		r.index = resticIndex{}
	}
}

func (r *repository) save(folder string, record any) {
	file := r.seal(must(json.Marshal(record)))
	write(filepath.Join(r.dir, folder, nameOf(file)), file)
}

func nameOf(file []byte) string {
	sum := sha256.Sum256(file)
	return hex.EncodeToString(sum[:])
}

// seal encrypts with AES-256-CTR, and authenticates with Poly1305-AES.
func (r *repository) seal(plain []byte) []byte {
	nonce, text := make([]byte, aes.BlockSize), make([]byte, len(plain))
	rand.Read(nonce)
	cipher.NewCTR(must(aes.NewCipher(r.key.Encrypt)), nonce).XORKeyStream(text, plain)
	var oneTime [32]byte
	var tag [poly1305.TagSize]byte
	copy(oneTime[:], r.key.MAC.R)
	must(aes.NewCipher(r.key.MAC.K)).Encrypt(oneTime[16:], nonce)
	poly1305.Sum(&tag, text, &oneTime)
	return bytes.Join([][]byte{nonce, text, tag[:]}, nil)
}
