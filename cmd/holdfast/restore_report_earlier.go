package main

import (
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/vault/catalog"
)

// This file lets a recovery notice that its target was filled from other snapshots.

// reportedSnapshots returns the IDs that a recovery's report begins with, if it is of this target.
func reportedSnapshots(path, target string) []string {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	var line struct {
		Snapshots []string `json:"snapshot_ids"`
		Folder    string   `json:"folder"`
	}
	lines := json.NewDecoder(io.LimitReader(f, 16<<20))
	for range 2 {
		_ = lines.Decode(&line) // a line of another type changes nothing
	}
	there, _ := os.ReadDir(target)
	filled := slices.ContainsFunc(there, fs.DirEntry.IsDir)
	if folder, _ := filepath.Abs(target); !filled || line.Folder != folder && path != filepath.Join(target, reportName) {
		return nil
	}
	return line.Snapshots
}

// nameSnapshots writes the line that reportedSnapshots reads, at once: the run may be killed.
func (r *restoreReport) nameSnapshots(ids []string) {
	if !r.whole && (r.onlyMissing || len(r.earlier) == 0) {
		return
	}
	folder, _ := filepath.Abs(r.target)
	if r.write(map[string]any{"message_type": "snapshots", "snapshot_ids": ids, "folder": folder}); r.err == nil && r.out != nil {
		r.err = r.out.Flush()
	}
}

// snapshots begins a recovery's report with all snapshots that were restored into its target, now
// or before. It returns the short IDs of those that are no longer chosen.
func (r *restoreReport) snapshots(chosen []catalog.Snapshot) (others []string) {
	if !r.unfiltered || len(chosen) == 0 {
		return nil
	}
	var all []string
	for _, snap := range chosen {
		all = append(all, snap.ID())
	}
	for _, id := range r.earlier {
		if !slices.Contains(all[:len(chosen)], id) {
			all, others = append(all, id), append(others, id[:min(len(id), 8)])
		}
	}
	r.nameSnapshots(all)
	return others
}

// tellMixed warns before a recovery adds to files of other snapshots.
func (r *restoring) tellMixed(chosen []catalog.Snapshot) {
	if others := r.report.snapshots(chosen); len(others) > 0 {
		r.end.mixed = true
		r.warn("an earlier run restored other snapshots into this target (%s): their old and deleted files stay, which can corrupt a database; recover into an empty folder", some(others))
	}
}
