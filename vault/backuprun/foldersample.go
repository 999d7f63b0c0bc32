package backuprun

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// This file draws a few files from each given folder and each disk, by which a later backup recognises them.

const (
	sampledFiles   = 48   // of one folder
	sampledFolders = 256  // in the notes
	longestSampled = 1024 // bytes of a name
)

// folderNote describes a given folder, or a disk below one, as it was when it last held its files.
type folderNote struct {
	Host  string        `cbor:"host,omitempty"`  // empty for the machine itself, whatever it is called
	Path  []byte        `cbor:"path"`            // in the snapshot
	Mount []byte        `cbor:"mount,omitempty"` // the mount point that a given folder lay on, if the system tells it
	Files []sampledFile `cbor:"files,omitempty"`
}

func (n folderNote) equal(other folderNote) bool {
	isSame := func(a, b sampledFile) bool { return a.Size == b.Size && bytes.Equal(a.Name, b.Name) }
	return n.Host == other.Host && bytes.Equal(n.Path, other.Path) && bytes.Equal(n.Mount, other.Mount) && slices.EqualFunc(n.Files, other.Files, isSame)
}

// sampledFile is a file that was not empty.
type sampledFile struct {
	Name []byte `cbor:"name"` // below its folder, with a slash in front
	Size int64  `cbor:"size"`

	rank uint64
}

// folderSampler is safe for concurrent use. Its paths are those of the snapshot. A file counts for the innermost folder.
type folderSampler struct {
	mu      sync.Mutex
	samples map[string][]sampledFile // each has the lowest ranks, in their order
	mounted map[string]bool
}

func newFolderSampler() *folderSampler {
	return &folderSampler{samples: map[string][]sampledFile{}, mounted: map[string]bool{}}
}

// watch begins the sample of a folder, before any of its files is added.
func (s *folderSampler) watch(folder string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isWatched := s.samples[folder]; !isWatched && len(s.samples) < sampledFolders {
		s.samples[folder] = nil
	}
}

// watchDisk is an archiver.Options.AtMount.
func (s *folderSampler) watchDisk(point string) {
	s.watch(point)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mounted[point] = true
}

func (s *folderSampler) isMounted(point string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mounted[point]
}

func (s *folderSampler) add(path string, node *snapshot.Node) {
	if node.Size == 0 || len(path) > longestSampled {
		return
	}
	sum := sha256.Sum256([]byte(path)) // so unchanged folders give the same sample
	rank := binary.BigEndian.Uint64(sum[:])
	s.mu.Lock()
	defer s.mu.Unlock()
	for folder := range treepath.Upward(path) {
		sample, isWatched := s.samples[folder]
		if !isWatched {
			continue
		}
		i, isKnown := slices.BinarySearchFunc(sample, rank, func(f sampledFile, rank uint64) int { return cmp.Compare(f.rank, rank) })
		if !isKnown && i < sampledFiles {
			file := sampledFile{Name: []byte(path[len(folder):]), Size: node.Size, rank: rank}
			s.samples[folder] = slices.Insert(sample[:min(len(sample), sampledFiles-1)], i, file)
		}
		return
	}
}

func (s *folderSampler) of(folder string) []sampledFile {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.samples[folder]
}
