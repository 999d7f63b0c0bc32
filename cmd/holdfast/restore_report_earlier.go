package main

import (
	"encoding/json"
	"io"
	"os"
	"slices"

	"holdfast/vault/catalog"
)

// This file lets a recovery notice that its target was filled from other snapshots.

// reportedSnapshots returns the IDs in the first line of a recovery's report, if there is one.
func reportedSnapshots(path string) []string {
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
	}
	_ = json.NewDecoder(io.LimitReader(f, 16<<20)).Decode(&line) // another line names none
	return line.Snapshots
}

// snapshots begins a recovery's report with all snapshots that were restored into its target, now
// or before. It returns the short IDs of those that are no longer chosen.
func (r *restoreReport) snapshots(chosen []catalog.Snapshot) (others []string) {
	if !r.whole || len(chosen) == 0 {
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
	if !r.inTarget {
		return others
	}
	if r.write(map[string]any{"message_type": "snapshots", "snapshot_ids": all}); r.err == nil {
		r.err = r.out.Flush()
	}
	return others
}

// tellMixed warns before a recovery adds to files of other snapshots.
func (r *restoring) tellMixed(chosen []catalog.Snapshot) {
	if others := r.report.snapshots(chosen); len(others) > 0 {
		r.end.mixed = true
		r.warn("an earlier run restored other snapshots into this target (%s): their old and deleted files stay, which can corrupt a database; recover into an empty folder", some(others))
	}
}
