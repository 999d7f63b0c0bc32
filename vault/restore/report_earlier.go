package restore

import (
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/vault/catalog"
)

// Earlier returns the IDs of the snapshots that earlier recoveries have restored into the target,
// as their reports name them. It must be called before Begin.
func (r *Report) Earlier() []string {
	all := append(reportedSnapshots(filepath.Join(r.target, ReportName), r.target), reportedSnapshots(r.Path, r.target)...)
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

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
	if folder, _ := filepath.Abs(target); !filled || line.Folder != folder && path != filepath.Join(target, ReportName) {
		return nil
	}
	return line.Snapshots
}

// noteChosen names all snapshots that were restored into the target, now or before.
func (r *Run) noteChosen(chosen []catalog.Snapshot) {
	if len(chosen) == 0 {
		return
	}
	var e Chosen
	for _, snap := range chosen {
		e.IDs = append(e.IDs, snap.ID())
	}
	for _, id := range r.cfg.Earlier {
		if !slices.Contains(e.IDs, id) {
			e.Others = append(e.Others, id)
		}
	}
	r.out.Mixed = len(e.Others) > 0
	r.tell(e)
}
