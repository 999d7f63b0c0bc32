package bench

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Part is a piece of the benchmark that can be chosen.
type Part string

// The parts, in the order in which they run.
const (
	Primitives Part = "primitives" // what the data path is made of
	Put        Part = "put"        // the large file in
	Get        Part = "get"        // and out
	Range      Part = "range"      // the first byte of a random range of it
	Tree       Part = "tree"       // a tree of small files in and out
	Commit     Part = "commit"     // a backup of one small file
	Again      Part = "again"      // a second backup of what has not changed
	Changed    Part = "changed"    // a backup after one percent has changed
	Many       Part = "many"       // many tiny files, snapshots and objects, beside restic
	Degraded   Part = "degraded"   // restores with half of the nodes dead

	// These run over an emulated line.
	Upload  Part = "upload"  // a first backup and its restore, beside restic
	Uplinks Part = "uplinks" // a restore from nodes with slow lines
	Hang    Part = "hang"    // small commands, also while a node hangs
	Grown   Part = "grown"   // a tree that grew over many backups, and a vault with many commits
	Friend  Part = "friend"  // a first copy at a friend, and a recovery from there

	S3 Part = "s3" // the gateway: all of the parts below

	// These have an emulated line between the gateway and the nodes.
	S3Puts    Part = "s3-puts"    // small objects from one, two and many clients
	S3Ranges  Part = "s3-ranges"  // sequential and random ranges of a large object
	S3Uplinks Part = "s3-uplinks" // a large object from nodes with slow lines

	S3Small Part = "s3-small" // small objects on loopback, beside MinIO
	S3Large Part = "s3-large" // large objects on loopback, beside MinIO
	S3Keys  Part = "s3-keys"  // a bucket with many keys

	// These have a store of their own on one disk, in place of node processes.
	Store      Part = "store"       // backups and restores of both sources, beside restic and kopia
	StoreSmall Part = "store-small" // the same within 256 MiB
	StoreNight Part = "store-night" // unchanged backups of many tiny files, beside kopia
	StoreS3    Part = "store-s3"    // small and large objects, beside MinIO on four drives
	StoreStart Part = "store-start" // the time to start, and the cost of being idle

	Features Part = "features" // every feature once, in a store of its own: all parts whose names begin so

	FeaturesStart   Part = "features-start"   // small commands
	FeaturesTree    Part = "features-tree"    // a dozen snapshots of small files
	FeaturesShapes  Part = "features-shapes"  // patterns, lists of files, and one large folder
	FeaturesLarge   Part = "features-large"   // streams, sparse images and large files
	FeaturesS3      Part = "features-s3"      // one S3 client, beside MinIO on one drive
	FeaturesCAR     Part = "features-car"     // CAR files, beside Kubo
	FeaturesLibrary Part = "features-library" // the Go package

	Aged Part = "aged" // the features that could grow with a vault's past, after many snapshots of many files
	Year Part = "year" // the guards against losses, after a year of nightly snapshots

	Cluster Part = "cluster" // backups, restores and S3 on node processes, beside Garage
)

// Parts lists them all.
func Parts() []Part {
	parts := []Part{Primitives, Put, Get, Range, Tree, Commit, Again, Changed, Many, Degraded, Upload, Uplinks, Hang, Grown, Friend, S3}
	return slices.Concat(parts, s3Parts(), []Part{Store, StoreSmall, StoreNight, StoreS3, StoreStart, Features}, featureParts(), []Part{Aged, Year, Cluster})
}

func featureParts() []Part {
	return []Part{FeaturesStart, FeaturesTree, FeaturesShapes, FeaturesLarge, FeaturesS3, FeaturesCAR, FeaturesLibrary}
}

func s3Parts() []Part { return []Part{S3Puts, S3Ranges, S3Uplinks, S3Small, S3Large, S3Keys} }

// ErrPart says that there is no such part.
var ErrPart = errors.New("not a part of the benchmark")

// ParseParts reads a list of parts; none is all.
func ParseParts(names []string) ([]Part, error) {
	if len(names) == 0 {
		return Parts(), nil
	}
	var parts []Part
	for _, name := range names {
		p := Part(strings.TrimSpace(name))
		if !slices.Contains(Parts(), p) {
			return nil, fmt.Errorf("%w: %q", ErrPart, name)
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// choice is what a run consists of. What a chosen part needs runs with it, and is
// measured too. Parts that work with both sources take those that are chosen, or
// both if none is.
type choice struct {
	parts      map[Part]bool
	file, tree bool // the sources
}

func choose(parts []Part) choice {
	c := choice{parts: map[Part]bool{}}
	for _, p := range parts {
		c.parts[p] = true
	}
	for _, p := range s3Parts() {
		c.parts[p] = c.parts[p] || c.parts[S3]
	}
	for _, p := range featureParts() {
		c.parts[p] = c.parts[p] || c.parts[Features]
	}
	c.file, c.tree = c.parts[Put] || c.parts[Get] || c.parts[Range], c.parts[Tree]
	if both := c.parts[Again] || c.parts[Changed] || c.parts[Degraded]; both && !c.file && !c.tree {
		c.file, c.tree = true, true
	}
	if c.file {
		c.parts[Put] = true
	}
	if c.tree {
		c.parts[Tree] = true
	}
	return c
}

// varying keeps the parts of S3 whose figures vary most between runs.
func (c choice) varying() choice {
	return choose(slices.DeleteFunc([]Part{S3Puts, S3Ranges, S3Small, S3Large}, func(p Part) bool { return !c.parts[p] }))
}

// storeBackups reports whether a contender needs both sources.
func (c choice) storeBackups() bool { return c.parts[Store] || c.parts[StoreSmall] || c.parts[Cluster] }

// network reports whether anything needs one.
func (c choice) network() bool {
	return c.file || c.tree || c.parts[Commit] || c.parts[Many]
}
