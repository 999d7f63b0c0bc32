package dbfolder

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/snapshot/dblog"
)

const (
	versionName = "PG_VERSION"
	labelName   = "backup_label"
	controlName = "global/pg_control"

	maxSmallFile = 1 << 20 // of the base's files that are read
	maxDepth     = 16
)

var labelStart = lazy.Regexp(`(?m)^START WAL LOCATION: [0-9A-F/]{3,17} \(file ([0-9A-F]{24})\)$`)

// dataFolder is the layout for PostgreSQL: the server's own folder.
type dataFolder struct {
	server dblog.Server
	size   int64 // of the base's stream
}

func (*dataFolder) logFolder() string { return "pg_wal" }

func (d *dataFolder) readStart(base io.Reader) (dblog.Position, error) {
	for archive := tar.NewReader(base); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return startIn(nil)
		}
		if err != nil {
			return dblog.Position{}, unpackError(err)
		}
		if path.Clean(h.Name) == labelName {
			label, err := io.ReadAll(io.LimitReader(archive, maxSmallFile))
			if err != nil {
				return dblog.Position{}, unpackError(err)
			}
			return startIn(label)
		}
	}
}

func startIn(label []byte) (dblog.Position, error) {
	m := labelStart().FindSubmatch(label)
	if m == nil {
		return dblog.Position{}, fmt.Errorf("%w: it has no %s that names the start of the log", ErrMisfit, labelName)
	}
	return dblog.Position{File: string(m[1])}, nil
}

func unpackError(err error) error {
	if errors.Is(err, tar.ErrHeader) || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%w: it is no whole tar archive: %w", ErrMisfit, err)
	}
	return fmt.Errorf("unpack the base: %w", err)
}

// writeBase takes only folders and regular files, and neither their owners nor their modes. The files cannot be larger
// than the stream.
func (d *dataFolder) writeBase(ctx context.Context, root *os.Root, base io.Reader) (dblog.Position, error) {
	var version []byte
	left, buffer := d.size, make([]byte, 1<<20)
	for archive := tar.NewReader(base); ctx.Err() == nil; {
		h, err := archive.Next()
		if err == io.EOF {
			return d.checkBase(root, version)
		}
		if err != nil {
			return dblog.Position{}, unpackError(err)
		}
		left -= h.Size
		name := path.Clean(h.Name)
		isInside := filepath.IsLocal(name) && strings.Count(name, "/") < maxDepth
		switch {
		case !isInside || left < 0:
			return dblog.Position{}, fmt.Errorf("%w: it has the entry %.100q, which is outside the folder or too large", ErrMisfit, h.Name)
		case d.isLeftOut(name):
		case h.Typeflag == tar.TypeDir:
			err = root.MkdirAll(name, 0o700)
		case h.Typeflag != tar.TypeReg:
			return dblog.Position{}, fmt.Errorf("%w: its entry %.100q is a link or a special file", ErrMisfit, h.Name)
		case name == versionName:
			version, err = io.ReadAll(io.LimitReader(archive, maxSmallFile))
		default:
			err = writeFile(root, name, archive, buffer)
		}
		if err != nil {
			return dblog.Position{}, unpackError(err)
		}
	}
	return dblog.Position{}, context.Cause(ctx)
}

// isLeftOut is true for the base's own log, which could reach beyond the chosen second, and for what would make the
// server a standby or tell of a running one.
func (d *dataFolder) isLeftOut(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return slices.Contains([]string{d.logFolder(), lostAndFound, "standby.signal", "recovery.signal", "postmaster.pid", "tablespace_map"}, top)
}

func writeFile(root *os.Root, name string, content io.Reader, buffer []byte) error {
	create := func() (*os.File, error) { return root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) }
	f, err := create()
	if errors.Is(err, fs.ErrNotExist) {
		if err := root.MkdirAll(path.Dir(name), 0o700); err != nil {
			return err
		}
		f, err = create()
	}
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{f}, content, buffer) // File.ReadFrom would use a small buffer of its own
	return errors.Join(err, f.Close())
}

func (d *dataFolder) checkBase(root *os.Root, version []byte) (dblog.Position, error) {
	if major := strings.TrimSpace(string(version)); major != d.server.Major {
		return dblog.Position{}, fmt.Errorf("%w: it is of PostgreSQL %.10q, and the log of %s", ErrMisfit, major, d.server.Major)
	}
	label, err := readSmall(root, labelName)
	if err != nil {
		return dblog.Position{}, err
	}
	control, err := readSmall(root, controlName)
	if err != nil {
		return dblog.Position{}, err
	}
	// This file is the last of a base, so it also shows that the stream is whole.
	if system, _, _ := strings.Cut(d.server.ID, "/"); !isControlOf(control, system) {
		return dblog.Position{}, fmt.Errorf("%w: its %s is missing, or of another server", ErrMisfit, controlName)
	}
	return startIn(label)
}

// readSmall returns nil for a file that is absent.
func readSmall(root *os.Root, name string) ([]byte, error) {
	f, err := root.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxSmallFile+1))
	if len(content) > maxSmallFile {
		return nil, fmt.Errorf("%w: its %s has more than %d bytes", ErrMisfit, name, maxSmallFile)
	}
	return content, err
}

func (d *dataFolder) finish(root *os.Root, dir string, _ dblog.Position, log dblog.Log) (Result, error) {
	if err := root.Mkdir(path.Join(d.logFolder(), "archive_status"), 0o700); err != nil {
		return Result{}, err
	}
	isMinimal, err := writeSettings(root)
	if err != nil {
		return Result{}, err
	}
	result, owner := startOf(d.server.Major, dir)
	result.Log = log
	if isMinimal {
		result.Warnings = append(result.Warnings, "the server kept its settings outside its data folder, so postgresql.conf and pg_hba.conf "+
			"are minimal ones, with local access only; add your own settings before clients return")
	}
	return result, complete(root, versionName, []byte(d.server.Major+"\n"), owner)
}
