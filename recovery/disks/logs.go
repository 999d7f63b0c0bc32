package disks

import (
	"context"
	"iter"
	"path/filepath"
	"strconv"
	"strings"

	"holdfast/bucket/journal"
	"holdfast/internal/ident"
	"holdfast/store/disk"
	"holdfast/store/logs"
)

const (
	logsName = "logs"

	maxRecordHeader = 8 << 10 // more than any code needs
)

// LogFile is a row of a bucket's log, or a marker that names the shard which begins with it. Nothing in it is verified.
type LogFile struct {
	logs.Name
	Size    int64
	Path    string    // empty for a marker
	Gap     int64     // where the log begins in that file
	Segment ident.CID // of a marker
}

// Logs is what the volumes have of a vault's logs.
type Logs struct {
	Files []LogFile
	// Listed has the nodes whose volumes have logs of the vault, and could be listed in full.
	Listed map[ident.PublicKey]bool
}

// Logs returns the folder of a vault's logs, which only a node's main volume has.
func (v *Volume) Logs(vault ident.CID) string { return filepath.Join(v.Dir, logsName, vault.Hex()) }

// Logs lists a vault's logs, and reads none of them.
func (s *Set) Logs(ctx context.Context, vault ident.CID) Logs {
	all := Logs{Listed: map[ident.PublicKey]bool{}}
	for _, v := range s.Volumes {
		lanes, whole := 0, true
		for lane, dir := range s.lanes(v, vault) {
			if ctx.Err() != nil {
				return all
			}
			lanes++
			whole = s.addLogs(&all, lane, dir) && whole
		}
		if lanes > 0 && whole {
			all.Listed[v.Node] = true
		}
	}
	return all
}

// lanes yields the folders of a vault's logs on a volume.
func (s *Set) lanes(v *Volume, vault ident.CID) iter.Seq2[ident.PublicKey, string] {
	return func(yield func(ident.PublicKey, string) bool) {
		for e := range s.List(v.Logs(vault)) {
			if e.Name() == logs.GuardName {
				continue
			}
			if key, ok := disk.ParseDigest(e.Name()); ok && !yield(key.Hash(), filepath.Join(v.Logs(vault), e.Name())) {
				return
			}
		}
	}
}

// addLogs reports whether it could list all of a lane's folder.
func (s *Set) addLogs(all *Logs, lane ident.PublicKey, dir string) (whole bool) {
	whole = true
	for e := range s.list(dir, func() { whole = false }) {
		if name, layout, ok := logs.ParseFileName(lane, e.Name()); ok {
			info, err := e.Info()
			if err != nil {
				whole = false
				continue
			}
			all.Files = append(all.Files, LogFile{Name: name, Size: layout.Size(info.Size()), Gap: layout.Gap, Path: filepath.Join(dir, e.Name())})
		} else if f, ok := parseLogMarker(lane, e.Name()); ok {
			all.Files = append(all.Files, f)
		}
	}
	return whole
}

// parseLogMarker reads NAME_closed_SERIAL_SIZE_TIME_SEGMENT_INDEX, and the same with covered.
func parseLogMarker(lane ident.PublicKey, text string) (LogFile, bool) {
	parts := strings.Split(text, "_")
	if len(parts) != 7 || parts[1] != "closed" && parts[1] != "covered" {
		return LogFile{}, false
	}
	name, named := logs.ParseName(lane, parts[0])
	size, err := strconv.ParseUint(parts[3], 10, 32)
	segment, ok := disk.ParseDigest(parts[5])
	return LogFile{Name: name, Size: int64(size), Segment: segment}, named && err == nil && ok
}

// Row returns a log's file for a reader that verifies it. Bad blocks read as zeros, so they cost only their own records.
func (s *Set) Row(f LogFile) journal.Row {
	return journal.Row{Index: f.Row, Size: f.Size, Read: func(_ context.Context, offset, size int64) ([]byte, error) {
		file, err := s.Open(f.Path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		p := make([]byte, size)
		_, _ = file.ReadAt(p, f.Gap+offset)
		return p, nil
	}}
}

// FirstRecord returns the header that a segment begins with, if it is a closed log. Only a shard that verifies counts,
// and nothing is mended.
func (sh *Shelf) FirstRecord(cid ident.CID) (journal.Header, bool) {
	seg, err := sh.segment(cid)
	if err != nil {
		return journal.Header{}, false
	}
	p := make([]byte, min(seg.RowSize(), maxRecordHeader))
	for _, files := range seg.rows {
		for _, f := range files {
			// The first look is cheap, and enough for the segments of snapshots.
			if !f.with(func(file *Careful) bool { _, _ = file.ReadAt(p, seg.start); return true }) {
				continue
			}
			if _, err := journal.ParseHeader(p); err == nil && f.readRange(0, p) {
				h, err := journal.ParseHeader(p)
				return h, err == nil
			}
		}
	}
	return journal.Header{}, false
}
