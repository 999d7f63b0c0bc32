package offsite

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of where a disk is.
//
// SPEC: A run writes only to a folder whose marker has the destination's ID.

const (
	markerLabel = "holdfast off-site copy "
	markerHelp  = "\n\nThis folder holds encrypted backups. To read them, you need the recovery kit:\n\n    holdfast recover --phrase-file KIT --offsite THIS-FOLDER\n"
	maxMarker   = 4 << 10
	idSize      = 16

	// maxNeighbours is how many folders beside the last known one are looked at.
	maxNeighbours = 256
)

var (
	errUnplugged = fmt.Errorf("%w: its disk is not connected", remote.ErrAway)
	errUnmarked  = errors.New("the folder's file " + layout.Marker + " is lost or damaged; find the cause, remove this copy, and add the folder again")
)

// ErrWiped says that a copy's disk is connected, and no longer has the copy.
var ErrWiped = errors.New("its disk is connected, but the copy is no longer on it")

// markerOf returns the ID in a folder's marker, and "" if it has none.
func markerOf(s remote.Store) string {
	p, _ := remote.Read(context.Background(), s, remote.Version{Name: layout.Marker}, maxMarker) // one that cannot be read is none
	line, _, _ := strings.Cut(string(p), "\n")
	id, labelled := strings.CutPrefix(strings.TrimSpace(line), markerLabel)
	if raw, err := hex.DecodeString(id); !labelled || err != nil || len(raw) != idSize {
		return ""
	}
	return strings.ToLower(id)
}

// IDIn returns the ID of the copy in a folder, and "" for a folder without a marker, such as a download.
func IDIn(at remote.Address) string {
	conn, err := remote.Open(at, remote.Credentials{}, remote.Options{})
	if err != nil {
		return ""
	}
	defer conn.Close()
	return markerOf(conn)
}

func mark(ctx context.Context, s remote.Store, id string) error {
	_, err := s.Put(ctx, layout.Marker, []byte(markerLabel+id+markerHelp), noLock)
	return err
}

// foundDisk is a destination's folder, opened.
type foundDisk struct {
	remote.Conn
	at         remote.Address
	fileSystem string // see mounts.Identity
}

// findDisk takes a disk that does not answer for one that is away.
func findDisk(c Config, s destination.Record, upload int64) (foundDisk, error) {
	found, err := stall.Within("", s.Address.Folder(), stall.SpinUp, func() (foundDisk, error) { return searchDisk(c, s, upload) })
	if errors.Is(err, stall.ErrHung) {
		err = fmt.Errorf("%w: its disk %w", remote.ErrAway, stall.ErrHung)
	}
	return found, err
}

// searchDisk reads each marker through the open folder, so the disk cannot change in between.
func searchDisk(c Config, s destination.Record, upload int64) (foundDisk, error) {
	failure := errUnplugged
	for i, dir := range placesOf(s.Address.Folder()) {
		at, err := remote.ParseAddress(dir)
		if _, absent := os.Stat(filepath.Join(dir, layout.Marker)); err != nil || absent != nil {
			if i == 0 && os.IsPermission(absent) {
				failure = absent
			}
			continue
		}
		conn, err := c.connect(at, remote.Credentials{}, upload)
		if err != nil {
			continue
		}
		// A copy of the folder on this machine's own disk must not pass for the disk.
		if markerOf(conn) == s.ID && (i == 0 || s.SameDisk || !mounts.Shared(dir, c.Home.Dir)) {
			return foundDisk{conn, at, mounts.Identity(dir)}, nil
		}
		conn.Close()
	}
	switch {
	case !errors.Is(failure, errUnplugged):
	case isUnmarked(c, s.Address):
		failure = errUnmarked
	case s.FileSystem != mounts.Identity(c.Home.Dir) && isConnected(s.FileSystem, s.Address.Folder()):
		failure = ErrWiped
	}
	return foundDisk{}, failure
}

// isConnected reports whether a file system is mounted where a folder was, or beside that place.
//
// SPEC: A copy is gone, and not away, if its file system is mounted and the copy is not on it.
func isConnected(fileSystem, last string) bool {
	if fileSystem == "" {
		return false
	}
	existing := last
	for _, absent := os.Stat(existing); absent != nil && existing != filepath.Dir(existing); _, absent = os.Stat(existing) {
		existing = filepath.Dir(existing)
	}
	isBeside := func(point string) bool {
		return filepath.Dir(point) == existing || filepath.Dir(point) == filepath.Dir(existing)
	}
	return mounts.Identity(existing) == fileSystem || slices.ContainsFunc(mounts.LocalPoints(), func(point string) bool {
		return isBeside(point) && mounts.Identity(point) == fileSystem
	})
}

// isUnmarked reports whether a folder has a copy without a marker, as ransomware leaves it. Its disk is not away.
func isUnmarked(c Config, at remote.Address) bool {
	if _, absent := os.Stat(filepath.Join(at.Folder(), layout.Ledgers)); absent != nil {
		return false
	}
	conn, err := c.connect(at, remote.Credentials{}, 0)
	if err != nil {
		return false
	}
	defer conn.Close()
	return markerOf(conn) == ""
}

// placesOf returns where a folder may be now, its last place first: its path, or an end of it, below each mount
// point and below the neighbours of the folder and of its parent.
func placesOf(last string) []string {
	bases := slices.Concat(mounts.LocalPoints(), neighbours(last), neighbours(filepath.Dir(last)))
	places, end := []string{last}, ""
	for rest := last; ; rest, end = filepath.Dir(rest), filepath.Join(filepath.Base(rest), end) {
		for _, base := range bases {
			places = append(places, filepath.Join(base, end))
		}
		if rest == filepath.Dir(rest) {
			return places
		}
	}
}

// neighbours leaves out the mount points, of which some may hang.
func neighbours(dir string) (all []string) {
	parent, err := os.Open(filepath.Dir(dir) + string(filepath.Separator) + ".")
	if err != nil {
		return nil
	}
	defer parent.Close()
	entries, _ := parent.ReadDir(maxNeighbours) // those that were read will do
	mounted := mounts.Points()
	for _, e := range entries {
		if path := filepath.Join(filepath.Dir(dir), e.Name()); e.IsDir() && !slices.Contains(mounted, path) {
			all = append(all, path)
		}
	}
	return all
}
